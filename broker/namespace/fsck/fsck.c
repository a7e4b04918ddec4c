/* SPDX-License-Identifier: MPL-2.0 */
/* First pass: what each record refers to is tallied. Second pass: what each record says
 * of itself is compared with that. Then the counters, the hash and the tree. */
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/format_level.h"
#include "broker/namespace/db/state_hash.h"
#include "broker/namespace/db/tables.h"
#include "broker/namespace/fsck/fsck.h"
#include "broker/namespace/fsck/fsck_checks.h"

void fsck_fault (fsck_t *f, const char *fmt, ...)
{
    char text[512];
    va_list ap;
    va_start (ap, fmt);
    vsnprintf (text, sizeof text, fmt, ap);
    va_end (ap);
    f->faults++;
    if (f->report)
        f->report (text, f->arg);
}

int fsck_each (fsck_t *f, enum table table, const ProtobufCMessageDescriptor *type,
               fsck_check_f *check)
{
    if (!table_exists (&f->view, table))
        return 0;
    kv_cursor_t *cursor = table_cursor (&f->view, table, f->err);
    if (!cursor)
        return f->err->code;
    MDB_val k, v;
    int rc;
    while ((rc = kv_cursor_get (cursor, &k, &v, MDB_NEXT)) == 0) {
        arena_reset (f->arena);
        void *rec = NULL;
        if (type)
            rec = protobuf_c_message_unpack (type, arena_allocator (f->arena),
                                             v.mv_size, v.mv_data);
        if (type && !rec)
            fsck_fault (f, "%s: cannot decode a record of %zu bytes",
                        table_names[table], v.mv_size);
        else
            check (f, k.mv_data, k.mv_size, rec);
    }
    return table_end_scan (&f->view, table, cursor, rc, f->err);
}

static int check_hash (fsck_t *f, const Dfs__RecState *state)
{
    unsigned __int128 sum;
    int rc = state_hash_sum (&f->view, &sum, f->err);
    if (rc < 0)
        return rc;
    uint8_t hash[16];
    put64 (put64 (hash, (uint64_t)(sum >> 64)), (uint64_t)sum);
    if (memcmp (hash, state->hash.data, 16) != 0)
        fsck_fault (f, "state: the hash of the records differs from the stored hash");
    return 0;
}

static void check_counters (fsck_t *f)
{
    static const struct {
        int counter;
        const char *name;
    } rows[] = {
        {C_FILES, "files"},
        {C_DIRECTORIES, "directories"},
        {C_SYMLINKS, "symlinks"},
        {C_BYTES_LOGICAL, "logical bytes"},
        {C_CHUNKS, "chunks"},
        {C_CHUNK_BYTES, "chunk bytes"},
        {C_INLINE, "inline content records"},
        {C_INLINE_BYTES, "inline bytes"},
        {C_CARRIED, "carried chunks"},
        {C_CARRIED_BYTES, "carried bytes"},
        {C_PAST, "history records"},
        {C_JOBS, "jobs"},
        {C_SESSIONS, "sessions"},
        {C_PAGES, "extent pages"},
        {C_UPLOADS, "uploads"},
        {C_CONDEMNED, "chunks marked for deletion"},
        {C_DROPS, "pending replica deletions"},
        {C_QUOTAS, "quotas"},
        {C_HISTORY_BYTES, "history bytes"},
        {C_KEPT_BYTES, "snapshot bytes"},
    };
    for (size_t i = 0; i < sizeof rows / sizeof rows[0]; i++)
        if (f->counted[rows[i].counter] != f->counters[rows[i].counter])
            fsck_fault (f, "state: %" PRIu64 " %s recorded, but %" PRIu64 " found",
                        f->counters[rows[i].counter], rows[i].name,
                        f->counted[rows[i].counter]);
}

/* The seed says the level as well, and what a higher one brings is not there yet. */
static int check_level (fsck_t *f, const Dfs__RecState *state)
{
    Dfs__RecSeed *seed;
    int rc = table_read (&f->view, T_META, "seed", 4, &dfs__rec_seed__descriptor,
                         f->arena, &seed, f->err);
    if (rc > 0 && seed->feature_level != state->format)
        fsck_fault (f,
                    "state: the format level is %" PRIu32
                    ", but the seed record says %" PRIu32,
                    state->format, seed->feature_level);
    for (int table = 0; rc >= 0 && table < T_COUNT; table++)
        if (!format_level_has_table (state->format, (enum table)table) &&
            table_size (&f->view, (enum table)table) > 0)
            fsck_fault (f,
                        "%s: the table has records, but does not exist at format level "
                        "%" PRIu32,
                        table_names[table], state->format);
    return rc < 0 ? rc : 0;
}

static int run (fsck_t *f)
{
    Dfs__RecState *state;
    int rc = state_read (&f->view, f->arena, &state, f->err);
    if (rc == 0) {
        if (table_size (&f->view, T_META) > 0)
            fsck_fault (f, "state: the state record is missing");
        return 0;
    }
    if (rc < 0)
        return rc;
    memcpy (f->counters, state->counters, state->n_counters * sizeof *f->counters);
    f->applied = state->applied;
    f->level = state->format;
    rc = check_level (f, state);
    if (rc == 0)
        rc = check_hash (f, state);
    if (rc == 0)
        rc = fsck_tally_all (f);
    if (rc == 0)
        rc = fsck_buckets (f);
    if (rc == 0)
        rc = fsck_compare_all (f);
    if (rc == 0)
        rc = fsck_reach (f);
    if (rc == 0)
        rc = fsck_dirstat (f);
    if (rc == 0)
        rc = fsck_versions (f);
    if (rc == 0)
        rc = fsck_expiry (f);
    if (rc == 0)
        rc = fsck_events (f);
    if (rc == 0)
        check_counters (f);
    return rc;
}

int namespace_fsck (const char *dir, void (*fault) (const char *text, void *arg),
                    void *arg, dfs_error_t *err)
{
    dfs_error_t own;
    fsck_t f = {.report = fault, .arg = arg, .err = err ? err : &own};
    char path[4096];
    snprintf (path, sizeof path, "%s/namespace", dir);
    f.view.kv = kv_open (path, table_names, T_COUNT, KV_MAP_DISK, KV_READONLY, f.err);
    if (!f.view.kv)
        return f.err->code;
    f.view.txn = kv_begin (f.view.kv, false, f.err);
    f.arena = arena_new (64 * 1024 * 1024);
    f.scratch = arena_new (256 * 1024 * 1024);
    f.digest = digest_new ();
    f.map = tally_new ();
    int rc = f.view.txn ? kv_check (f.view.txn, f.err) : f.err->code;
    if (rc == DFS_OK)
        rc = run (&f);
    kv_abort (&f.view.txn);
    kv_close (&f.view.kv);
    tally_destroy (&f.map);
    digest_destroy (&f.digest);
    arena_destroy (&f.arena);
    arena_destroy (&f.scratch);
    return rc < 0 ? rc : f.faults;
}
