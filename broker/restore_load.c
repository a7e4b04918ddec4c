/* SPDX-License-Identifier: MPL-2.0 */
/* A hash in the log is only the word of the leader of that time, which the other
 * brokers may have outvoted. A difference is therefore reported, but is no error. */
#include "broker/restore_load.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "broker/journal/engine/offline.h"
#include "broker/namespace/db/verify.h"
#include "common/io.h"
#include "common/kv.h"
#include "common/log.h"
#include "common/units.h"

#define RESULT_ARENA (8 * MIB)
#define COMMIT_EVERY 4096 /* log entries per commit */

volatile uint64_t restore_applying;

/* Returns true if all entries before the requested one are applied. */
static bool has_arrived (const load_t *load)
{
    return load->ns && namespace_applied (load->ns) + 1 == load->before;
}

static int open_state (load_t *load, uint64_t index, dfs_error_t *err)
{
    if (namespace_verify (load->data, index, NULL, NULL, err) < 0)
        return err->code;
    if (load->before && index >= load->before)
        return fail (err, DFS_EPRUNED,
                     "the copy of the metadata already includes log entry %" PRIu64,
                     load->before);
    load->ns = namespace_open (load->dir, err);
    return load->ns ? DFS_OK : err->code;
}

static int begin_state (const backup_head_t *head, void *arg, dfs_error_t *err)
{
    load_t *load = arg;
    char dir[PATH_MAX + 16];

    if (load->fd >= 0)
        io_close (load->fd);
    namespace_close (&load->ns);
    load->head = *head;
    load->written = load->entries = 0;
    snprintf (dir, sizeof dir, "%s/namespace", load->dir);
    int rc = io_mkdir (dir, 0700, err);
    if (rc < 0 && rc != DFS_EEXIST)
        return rc;
    if ((rc = kv_forget (dir, err)) < 0) /* the file may hold an earlier state */
        return rc;
    load->fd = io_open (load->data, O_WRONLY | O_CREAT | O_TRUNC, 0600, err);
    return load->fd < 0 ? load->fd : DFS_OK;
}

static int write_state (const void *data, size_t len, void *arg, dfs_error_t *err)
{
    load_t *load = arg;

    int rc = io_pwrite (load->fd, data, len, load->written, err);
    load->written += len;
    if (rc < 0 || load->written < load->head.size)
        return rc;
    rc = io_fsync (load->fd, err);
    io_close (load->fd);
    load->fd = -1;
    return rc < 0 ? rc : open_state (load, load->head.index, err);
}

static int apply_entry (const backup_entry_t *entry, void *arg, dfs_error_t *err)
{
    load_t *load = arg;
    namespace_check_t check;
    Dfs__OpResult *result;

    if (has_arrived (load))
        return fail (err, DFS_ECANCELED, "the requested log entry was reached");
    arena_reset (load->arena);
    restore_applying = entry->index;
    int rc = namespace_apply (load->ns, entry->index, entry->term, entry->data,
                              entry->len, load->arena, &result, err);
    restore_applying = 0;
    load->entry_failed = rc == DFS_EDAMAGED || rc == DFS_EINTERNAL || rc == DFS_ENOMEM;
    if (rc < 0)
        return namespace_entry_failed (entry->index, err);
    if (namespace_checked (load->ns, &check) &&
        memcmp (check.own, check.said, sizeof check.own) != 0 && !load->disputed++)
        log_warn ("hash_differs",
                  "index=%" PRIu64 " err=\"the leader of that time had other metadata "
                  "than this verified copy, so all records are checked\"",
                  check.index);
    return ++load->entries % COMMIT_EVERY == 0 ? namespace_commit (load->ns, err)
                                               : DFS_OK;
}

static void summarize (const load_t *load, restore_result_t *out)
{
    uint32_t incarnation;

    *out = (restore_result_t){.index = namespace_applied (load->ns),
                              .time_ns = namespace_time (load->ns),
                              .entries = load->entries,
                              .entry_failed = load->entry_failed};
    namespace_identity (load->ns, out->cluster_id, &incarnation);
    namespace_totals (load->ns, &out->totals);
}

static int load_backup (load_t *load, const restore_source_t *source,
                        backup_summary_t *found, dfs_error_t *err)
{
    const backup_visitor_t use = {begin_state, write_state, apply_entry, load,
                                  source->keys};
    int rc = backup_read (source->fd, &use, found, err);

    if (rc == DFS_OK && (!load->ns || !namespace_seeded (load->ns)))
        rc = fail (err, DFS_EDAMAGED,
                   "the backup is damaged or truncated at byte %llu, before the end of "
                   "its full copy of the metadata",
                   (unsigned long long)found->end);
    if (rc == DFS_OK && found->damaged)
        rc = fail (
            err, DFS_EDAMAGED,
            "the backup is damaged at byte %llu: it is intact up to log entry %llu",
            (unsigned long long)found->end, (unsigned long long)found->index);
    return rc < 0 ? wrap (err, "%s", source->file) : DFS_OK;
}

static int apply_own_entry (const journal_entry_t *entry, void *arg, dfs_error_t *err)
{
    return apply_entry (&(backup_entry_t){.index = entry->index,
                                          .term = entry->term,
                                          .data = entry->data,
                                          .len = entry->len},
                        arg, err);
}

/* Applies the complete log in DIR, because a follower cannot know which of its last
 * entries the lost leader has acknowledged. */
static int load_own (load_t *load, const char *dir, dfs_error_t *err)
{
    journal_tail_t tail;
    uint64_t applied = 0;

    if (begin_state (&(backup_head_t){0}, load, err) < 0 ||
        namespace_copy_from (dir, load->data, &applied, err) < 0 ||
        open_state (load, applied, err) < 0)
        return err->code;
    return journal_read_tail (dir, applied, apply_own_entry, load, &tail, err);
}

int restore_load (load_t *load, const restore_source_t *source, const char *dir,
                  const char *part, restore_result_t *out, dfs_error_t *err)
{
    backup_summary_t found = {0};

    *load = (load_t){.dir = part,
                     .fd = -1,
                     .arena = arena_new (RESULT_ARENA),
                     .before = source->before};
    snprintf (load->data, sizeof load->data, "%s/namespace/data.mdb", part);
    const int rc = source->file ? load_backup (load, source, &found, err)
                                : load_own (load, dir, err);
    if (!load->ns)
        return rc;
    summarize (load, out);
    if (rc < 0 && !has_arrived (load)) /* later damage does not matter */
        return rc;
    out->cut = has_arrived (load) ? 0 : found.cut;
    out->encrypted = found.encrypted;
    const ProtobufCBinaryData *recovery = &namespace_cluster_keys (load->ns)->recovery;
    if (recovery->len == SECRET_LEN)
        out->recovery_key = keywrap_id (recovery->data);
    return namespace_commit (load->ns, err);
}

void restore_unload (load_t *load)
{
    if (load->fd >= 0)
        io_close (load->fd);
    namespace_abandon (&load->ns);
    arena_destroy (&load->arena);
}
