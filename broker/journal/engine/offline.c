/* SPDX-License-Identifier: MPL-2.0 */
/* Treats an interrupted snapshot installation as journal_open would complete it. */
#include "broker/journal/engine/offline.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/journal/raft/raft_driver.h"
#include "broker/journal/raft/raft_guards.h"
#include "common/memory.h"

static int list_voters (const void *data, size_t len, journal_tail_t *out,
                        dfs_error_t *err)
{
    const struct raft_buffer buf = {(void *)(uintptr_t)data, len};
    struct raft_configuration conf;
    char *at = out->voters;

    if (guard_configuration (&buf, &conf, err) < 0)
        return err->code;
    for (unsigned i = 0; i < conf.n; i++)
        if (conf.servers[i].role == RAFT_VOTER) {
            snprintf (at, JOURNAL_NAME + 1, ",%s", conf.servers[i].address);
            at += strcspn (at, "#");
        }
    *at = 0;
    raft_configuration_close (&conf);
    return DFS_OK;
}

static int read_entries (wal_t *wal, uint64_t applied, journal_visit_f *visit,
                         void *arg, journal_tail_t *out, dfs_error_t *err)
{
    enum record_type type;
    wal_entries_t read;
    int rc = DFS_OK;

    while (rc == DFS_OK && wal_look (wal, out->index + 1, &out->term, &type)) {
        const bool wanted = ++out->index > applied && visit;
        if (!wanted && type != RECORD_CHANGE)
            continue;
        if (wal_read (wal, out->index, out->index, 1, &read, err) < 0)
            return err->code;
        const wal_entry_t *e = read.entries;
        if (type == RECORD_CHANGE)
            rc = list_voters (e->data, e->len, out, err);
        if (rc == DFS_OK && wanted)
            rc = visit (&(journal_entry_t){e->index, e->term, e->data,
                                           type == RECORD_COMMAND ? e->len : 0, 0},
                        arg, err);
        wal_entries_free (&read);
    }
    return rc;
}

int journal_read_tail (const char *dir, uint64_t applied, journal_visit_f *visit,
                       void *arg, journal_tail_t *out, dfs_error_t *err)
{
    char *path = memory_printf ("%s/journal", dir);
    const wal_config_t config = {
        .dir = path, .segment_size = 1 << 20, .exists = true, .read_only = true};
    point_t point;
    int rc = point_load (path, POINT_NEXT, &point, err);

    if (rc == 0 || (rc > 0 && applied < point.state))
        rc = point_load (path, POINT_FILE, &point, err);
    wal_t *wal = rc < 0 ? NULL : wal_open (&config, err);
    free (path);
    if (!wal)
        return err->code;
    const raft_point_t *at = &point.at;
    const bool fits = raft_driver_log_fits (at, wal_first (wal), wal_last (wal),
                                            wal_term (wal, at->index));
    *out = (journal_tail_t){.index = at->index, .term = at->term};
    rc = at->index ? list_voters (at->conf, at->conf_len, out, err) : DFS_OK;
    if (at->index > applied || (!fits && !point.state))
        rc = fail (err, DFS_EDAMAGED,
                   "%s: the journal does not continue the metadata at entry %" PRIu64,
                   dir, applied);
    if (rc == DFS_OK && fits)
        rc = read_entries (wal, applied, visit, arg, out, err);
    if (out->index < applied)
        out->index = applied;
    wal_close (&wal);
    return rc;
}
