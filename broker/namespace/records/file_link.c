/* SPDX-License-Identifier: MPL-2.0 */
/* The row (0, key) holds the record of a link, and the row (file, key) is its index.
 * While a link waits for a successor of its file, it also has the row (directory, key).
 * The first file that takes the name ends that wait. */
#include "broker/namespace/records/file_link.h"

#include <fnmatch.h>
#include <string.h>

#include "broker/namespace/db/principal.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/inode.h"
#include "common/units.h"
#include "msgs/features.h"
#include "msgs/path.h"

#define LINKS_MAX   256             /* of one file */
#define WAIT_NS     (60ULL * SEC)   /* between the two steps of a save */
#define NEW_FILE_NS (3600ULL * SEC) /* for writing a temporary file */

int file_link_read (view_t *view, arena_t *arena, uint32_t id, Dfs__RecFileLink **out,
                    dfs_error_t *err)
{
    uint8_t key[KEY_MAX];

    return table_read (view, T_FILE_LINK, key, key_pair (key, 0, id),
                       &dfs__rec_file_link__descriptor, arena, out, err);
}

/* Stores or deletes all rows of LINK. */
static int set_rows (op_t *op, uint32_t id, const Dfs__RecFileLink *link, bool store,
                     dfs_error_t *err)
{
    const uint64_t rows[] = {0, link->inode, link->dir};
    const int n_rows = !link->inode ? 1 : link->has_former_name ? 3 : 2;
    uint8_t key[KEY_MAX];
    int rc = 0;

    for (int i = 0; rc == 0 && i < n_rows; i++) {
        const size_t n = key_pair (key, rows[i], id);
        rc = !store ? table_del (op, T_FILE_LINK, key, n, err)
             : i    ? table_store (op, T_FILE_LINK, key, n, "", 0, PUT_ANY, err)
                    : table_write (op, T_FILE_LINK, key, n, &link->base, PUT_ANY, err);
    }
    return rc;
}

/* An event changes LINK in memory, and then returns true. REC belongs to AT. */
typedef struct name_event {
    bool (*apply) (const op_t *, const struct name_event *, Dfs__RecFileLink *link);
    place_t at;
    bool replaced;
    Dfs__RecInode *rec;
    uint32_t key; /* of the link */
} name_event_t;

/* Applies EVENT, if there is one, to the links of INODE. Returns their number. */
static int visit (op_t *op, uint64_t inode, name_event_t *event, dfs_error_t *err)
{
    const size_t mark = arena_mark (op->scratch);
    uint8_t key[KEY_MAX];
    uint32_t id = 0;

    for (int n = 0;; n++, arena_rewind (op->scratch, mark)) {
        Dfs__RecFileLink *old;
        MDB_val k, v;
        int rc = table_seek (op->view, T_FILE_LINK, key, key_pair (key, inode, id + 1),
                             &k, &v, err);

        if (rc <= 0 || k.mv_size != 16 || get_be64 (k.mv_data) != inode ||
            n == LINKS_MAX)
            return rc < 0 ? rc : n;
        id = (uint32_t)get_be64 ((const uint8_t *)k.mv_data + 8);
        if (!event)
            continue;
        if ((rc = file_link_read (op->view, op->scratch, id, &old, err)) <= 0 ||
            (rc = inode_read (op->view, op->scratch, event->at.inode, &event->rec,
                              err)) <= 0)
            return rc;
        Dfs__RecFileLink link = *old;
        event->key = id;
        if (event->apply (op, event, &link) &&
            ((rc = set_rows (op, id, old, false, err)) < 0 ||
             (rc = set_rows (op, id, &link, true, err)) < 0))
            return rc;
    }
}

static void set_place (Dfs__RecFileLink *link, uint64_t inode, const place_t *at)
{
    link->inode = inode;
    link->dir = at->parent;
    link->name = (ProtobufCBinaryData){at->name_len, (uint8_t *)(uintptr_t)at->name};
    link->has_former_name = false;
}

int file_link_add (op_t *op, uint32_t id, const place_t *file, dfs_error_t *err)
{
    Dfs__RecFileLink link = DFS__REC_FILE_LINK__INIT;
    const int n = visit (op, file->inode, NULL, err);

    if (n == LINKS_MAX)
        return fail_reason (err, DFS_ETOOBIG, REASON_DOWNLOAD_LINK_LIMIT, LINKS_MAX);
    set_place (&link, file->inode, file);
    link.next_inode = op->ns->counters[C_NEXT_INODE];
    return n < 0 ? n : set_rows (op, id, &link, true, err);
}

int file_link_write (op_t *op, uint32_t id, const Dfs__RecFileLink *link,
                     dfs_error_t *err)
{
    return set_rows (op, id, link, true, err);
}

int file_link_remove (op_t *op, uint32_t id, dfs_error_t *err)
{
    Dfs__RecFileLink *link;
    const int rc = file_link_read (op->view, op->scratch, id, &link, err);

    return rc <= 0 ? rc : set_rows (op, id, link, false, err);
}

/* --- following a file; these rules are part of the format --- */

static bool has_name (const place_t *at, ProtobufCBinaryData name)
{
    return name.len == at->name_len && memcmp (name.data, at->name, name.len) == 0;
}

static bool is_backup_name (const place_t *at)
{
    static const char *const patterns[] = {"*~",    "~*",    "*.tmp",
                                           "*.TMP", "*.bak", "*.BAK"};
    char name[NAME_MAX_LEN + 1] = "";

    memcpy (name, at->name, at->name_len);
    for (size_t i = 0; i < sizeof patterns / sizeof *patterns; i++)
        if (fnmatch (patterns[i], name, 0) == 0)
            return true;
    return false;
}

static bool leave (const op_t *op, const name_event_t *event, Dfs__RecFileLink *link)
{
    if (link->dir != event->at.parent || !has_name (&event->at, link->name))
        return false;
    link->former_name = link->name;
    set_field (link, renamed_by, principal_author (op));
    set_field (link, renamed_ns, op->time);
    if (op->to)
        set_place (link, link->inode, op->to);
    link->has_former_name =
        !op->to || (op->to->parent == event->at.parent && is_backup_name (op->to));
    return true;
}

/* After a deletion, only a temporary file that already existed is a successor. */
static bool is_successor (const op_t *op, const name_event_t *event,
                          const Dfs__RecFileLink *link)
{
    const place_t *at = &event->at;
    const bool overwritten = event->replaced && !op->from; /* it keeps its age */
    const bool deleted = !event->replaced && has_name (at, link->name);

    return at->type == DFS__FILE_TYPE__FILE_REGULAR && event->rec->nlink == 1 &&
           at->inode >= link->next_inode &&
           (overwritten || op->time - event->rec->born_ns < NEW_FILE_NS) &&
           link->renamed_by == principal_author (op) &&
           (!op->from || op->from->parent == at->parent) &&
           (!deleted || (op->from && event->rec->born_ns < link->renamed_ns));
}

/* A mount without a mapped caller acts for somebody else than the owner of its key. */
static bool is_by_owner (const op_t *op, uint32_t link)
{
    const Dfs__User *key =
        principal_program_key (op->view->catalog, principal_author (op));

    return !(key && key->mount) &&
           principal_creator (op) == principal_owner (op->view->catalog, link);
}

static bool end_wait (const op_t *op, const name_event_t *event, Dfs__RecFileLink *link)
{
    const bool late = op->time - link->renamed_ns > WAIT_NS;

    if (!late && !has_name (&event->at, link->former_name))
        return false;
    if (!late && is_successor (op, event, link)) {
        set_place (link, event->at.inode, &event->at);
        /* An overwritten file keeps its mode, and needs the permission to write it. */
        if (op->view->level >= FEATURE_OUTSIDERS && (op->from || !event->replaced) &&
            !PLANTED_HISTORY (ACCESS_BUG_LINK_TAKES_ANY_FILE))
            link->has_foreign = link->foreign = !is_by_owner (op, event->key);
    }
    link->has_former_name = false;
    return true;
}

/* A restore can return the file to an earlier name. */
static bool come_back (const op_t *op, const name_event_t *event,
                       Dfs__RecFileLink *link)
{
    set_place (link, link->inode, &event->at);
    return event->rec->restored == op->index;
}

int file_link_note_leaving (op_t *op, place_t at, dfs_error_t *err)
{
    const size_t mark = arena_mark (op->scratch);
    Dfs__RecDentry *old;

    if (table_size (op->view, T_FILE_LINK) == 0)
        return 0;
    int rc =
        dentry_read (op->view, op->scratch, at.parent, at.name, at.name_len, &old, err);
    if (rc > 0 && old->type == DFS__FILE_TYPE__FILE_REGULAR) {
        at.inode = old->inode;
        rc = visit (op, at.inode, &(name_event_t){.apply = leave, .at = at}, err);
    }
    arena_rewind (op->scratch, mark);
    return rc < 0 ? rc : 0;
}

int file_link_note_arrival (op_t *op, place_t at, bool replaced, dfs_error_t *err)
{
    if (table_size (op->view, T_FILE_LINK) == 0)
        return 0;
    int rc =
        visit (op, at.parent, &(name_event_t){end_wait, at, replaced, NULL, 0}, err);
    if (rc >= 0 && at.type == DFS__FILE_TYPE__FILE_REGULAR)
        rc = visit (op, at.inode, &(name_event_t){.apply = come_back, .at = at}, err);
    return rc < 0 ? rc : 0;
}
