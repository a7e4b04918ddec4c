/* SPDX-License-Identifier: MPL-2.0 */
/* Decides what a link can reach. Like every credential, a link only narrows the access
 * of its owner. It reaches neither history nor symbolic links. It does not open the
 * successor of its folder, whose files its owner has never chosen to send. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "broker/namespace/access/decision.h"
#include "broker/namespace/access/walk.h"
#include "broker/namespace/db/principal.h"
#include "broker/namespace/history/planted.h"
#include "broker/namespace/records/acl.h"
#include "broker/namespace/records/file_link.h"
#include "broker/namespace/records/inode.h"
#include "msgs/auth/names.h"
#include "msgs/path.h"

enum {
    NUMBERS_TRIED = 100, /* after these, the log index makes a name unique */
    EXTENSION_MAX = 32,
};

const Dfs__User *access_link_of_kind (const catalog_t *catalog, uint32_t user,
                                      enum link_kind kind)
{
    const Dfs__User *key = principal_program_key (catalog, user);

    return key && key->link && key->link->kind == kind ? key : NULL;
}

/* --- the reach of a link --- */

/* A download link of dfs 0.4 knows only the directory of its file. */
bool link_opens_folder (const Dfs__User *key)
{
    if (key->has_linked_ns)
        return key->link && key->link->kind == LINK_FOLDER &&
               !PLANTED_HISTORY (ACCESS_BUG_LINK_HAS_OWN_MODES);
    return key->access && (int)key->most == READ && names_is_download_link (key->name);
}

static bool reads_object (const decision_t *d)
{
    return d->action == ACCESS_STAT || d->action == ACCESS_READ ||
           d->action == ACCESS_KEY;
}

/* The owner of the link has not chosen a file that another user has put in its place,
 * so enforced modes must admit others to that file. */
static int limit_of_file (const decision_t *d, uint64_t dir)
{
    Dfs__RecFileLink *link;
    Dfs__RecInode *rec;
    int rc = reads_object (d)
                 ? file_link_read (d->view, d->arena, d->key->id, &link, d->err)
                 : 0;

    if (rc <= 0 || link->inode != d->at->inode || link->dir != dir)
        return rc < 0 ? rc : 0;
    if (!link->foreign)
        return READ;
    if ((rc = inode_must (d->view, d->arena, link->inode, &rec, d->err)) == 0 &&
        !(rec->mode & S_IROTH))
        rc = acl_enforces (d->view, d->arena, dir, d->err);
    return rc < 0 ? rc : rc == 0 ? READ : 0;
}

static int limit_of_folder (const decision_t *d, uint64_t dir)
{
    const place_t *at = d->at;

    if (d->action != ACCESS_READ_IN && !reads_object (d))
        return 0;
    if (reads_object (d) && place_is_directory (at))
        dir = at->inode; /* so that a private directory does not even appear */
    else if (reads_object (d) && at->inode && at->type != DFS__FILE_TYPE__FILE_REGULAR)
        return 0;
    for (unsigned depth = 0; dir && dir != d->key->dir && depth < DEPTH_MAX; depth++) {
        Dfs__RecAcl *acl;
        int rc = acl_get (d->view, d->arena, dir, &acl, d->err);

        if (rc > 0 && acl->closed && !PLANTED_HISTORY (ACCESS_BUG_LINK_ENTERS_PRIVATE))
            return 0;
        if (rc < 0 || (rc = acl_to_parent (d->view, d->arena, &dir, d->err)) < 0)
            return rc;
    }
    return dir == d->key->dir ? READ : 0;
}

/* No result depends on whether a name is taken, except for a request to replace it. */
static int limit_of_upload (const decision_t *d, uint64_t dir)
{
    const place_t *at = d->at;

    if (dir != d->key->dir &&
        !(PLANTED_HISTORY (ACCESS_BUG_LINK_UPLOADS_BELOW) &&
          acl_is_below (d->view, d->arena, dir, d->key->dir, d->err) > 0))
        return 0;
    switch (d->action) {
    case ACCESS_STAT:
    case ACCESS_KEY:
        return at->inode == dir || (!at->inode && !at->name_len) ? READ : 0;
    case ACCESS_PUT:
        return at->inode || at->rest_len ? 0 : ADD;
    case ACCESS_ENSURE:
    case ACCESS_ADD:
        return at->rest_len ? 0 : ADD;
    default:
        return 0;
    }
}

int link_limit (const decision_t *d, uint64_t dir)
{
    const Dfs__LinkTerms *terms = d->key->link;

    if (!d->at || d->view->at || dir == EVERYWHERE)
        return 0;
    if (!terms || terms->kind == LINK_FILE)
        return limit_of_file (d, dir);
    return terms->kind == LINK_FOLDER ? limit_of_folder (d, dir)
                                      : limit_of_upload (d, dir);
}

/* --- uploads --- */

/* Returns the length of NAME without its extension, such as ".pdf" or ".tar.gz". */
static size_t stem_length (const char *name, size_t len)
{
    const char *dot = memrchr (name, '.', len);
    const size_t stem = dot ? (size_t)(dot - name) : 0;

    if (stem == 0 || len - stem > EXTENSION_MAX)
        return len;
    return stem > 4 && memcmp (dot - 4, ".tar", 4) == 0 ? stem - 4 : stem;
}

/* Writes the name of AT with NUMBER to OUT, and returns its length. A long stem loses
 * complete UTF-8 characters, because a refusal would reveal that the name is taken. */
static size_t number_name (const place_t *at, uint64_t number, char *out)
{
    char suffix[24];
    const size_t added =
        (size_t)snprintf (suffix, sizeof suffix, " (%" PRIu64 ")", number);
    const size_t stem = stem_length (at->name, at->name_len);
    const size_t extension = at->name_len - stem;
    size_t kept = stem;

    while (kept + added + extension > NAME_MAX_LEN ||
           (kept > 0 && kept < stem && (at->name[kept] & 0xc0) == 0x80))
        kept--;
    memcpy (mempcpy (mempcpy (out, at->name, kept), suffix, added), at->name + stem,
            extension);
    return kept + added + extension;
}

static int find_free_name (op_t *op, place_t *at, dfs_error_t *err)
{
    char *name = arena_need (op->scratch, NAME_MAX_LEN + 1);
    const size_t mark = arena_mark (op->scratch);
    const place_t wanted = *at;
    int rc = 1;

    *at = (place_t){.parent = wanted.parent, .name = name};
    for (uint64_t n = 2; rc > 0 && n < 2 * NUMBERS_TRIED; n++) {
        Dfs__RecDentry *entry;

        at->name_len = number_name (&wanted, n + (n > NUMBERS_TRIED) * op->index, name);
        rc = dentry_read (op->view, op->scratch, at->parent, name, at->name_len, &entry,
                          err);
        arena_rewind (op->scratch, mark);
    }
    return rc > 0 ? refuse (err, DFS_EAGAIN) : rc;
}

static int read_totals (op_t *op, uint32_t id, Dfs__RecFileLink *out, dfs_error_t *err)
{
    Dfs__RecFileLink *old;
    const int rc = file_link_read (op->view, op->scratch, id, &old, err);

    *out = rc > 0 ? *old : (Dfs__RecFileLink)DFS__REC_FILE_LINK__INIT;
    return rc < 0 ? rc : 0;
}

static int check_limits (op_t *op, const Dfs__User *key, uint64_t size,
                         dfs_error_t *err)
{
    Dfs__RecFileLink totals;
    const int rc = read_totals (op, key->id, &totals, err);
    const uint64_t left = key->link->max_bytes - totals.received_bytes;
    const bool has_slot = totals.received_files < key->link->max_files;

    return rc < 0 || (has_slot && size <= left)
               ? rc
               : fail_reason (err, DFS_ETOOBIG, REASON_UPLOAD_LINK_FULL,
                              reason_if (has_slot, left));
}

int access_admit_upload (op_t *op, const Dfs__OpCommit **commit, dfs_error_t *err)
{
    const Dfs__User *key =
        access_link_of_kind (op->view->catalog, op->user, LINK_UPLOAD);
    const Dfs__OpCommit *given = *commit;
    place_t at;

    if (!key)
        return 0;
    if (!access_allows_links (op->ns, key->owner) || given->object || given->imported ||
        given->lock || given->draft || given->policy ||
        (given->set && given->set->n_xattrs))
        return refuse (err, DFS_EPERM);
    int rc = walk (op->view, op->scratch, WHERE (given), 0, &at, err);
    if (rc == 0 && at.inode && (rc = find_free_name (op, &at, err)) == 0) {
        Dfs__OpCommit *copy =
            memcpy (arena_need (op->scratch, sizeof *copy), given, sizeof *copy);

        copy->has_path_base = true;
        copy->path_base = at.parent;
        copy->path = (ProtobufCBinaryData){at.name_len, (uint8_t *)(uintptr_t)at.name};
        *commit = copy;
        rc = access_require (op->view, op->scratch, SUBJECT_OF (op), &at, ACCESS_ADD,
                             err);
    }
    return rc < 0 ? rc : check_limits (op, key, given->size, err);
}

int access_count_upload (op_t *op, uint64_t size, dfs_error_t *err)
{
    Dfs__RecFileLink totals;

    if (!access_link_of_kind (op->view->catalog, op->user, LINK_UPLOAD))
        return 0;
    const int rc = read_totals (op, op->user, &totals, err);
    set_field (&totals, received_bytes, totals.received_bytes + size);
    set_field (&totals, received_files, totals.received_files + 1);
    return rc < 0 ? rc : file_link_write (op, op->user, &totals, err);
}
