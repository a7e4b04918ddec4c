/* SPDX-License-Identifier: MPL-2.0 */
/* Treats an interrupted snapshot installation as journal_open would complete it. */
#include "broker/journal/engine/offline.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/journal/engine/survey.h"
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
        if (conf.servers[i].role == RAFT_VOTER &&
            conf.servers[i].id != out->incomplete) {
            snprintf (at, JOURNAL_NAME + 1, ",%s", conf.servers[i].address);
            at += strcspn (at, "#");
        }
    at[0] = at[1] = 0;
    raft_configuration_close (&conf);
    return DFS_OK;
}

static int take_entry (const wal_entry_t *e, journal_visit_f *visit, void *arg,
                       journal_tail_t *out, dfs_error_t *err)
{
    const journal_entry_t entry = {e->index, e->term,
                                   e->data,  e->type == RECORD_COMMAND ? e->len : 0,
                                   0,        JOURNAL_COMMITTED};

    out->index = e->index;
    out->term = e->term;
    if (e->type == RECORD_CHANGE && list_voters (e->data, e->len, out, err) < 0)
        return err->code;
    return visit ? visit (&entry, arg, err) : DFS_OK;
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
        rc = take_entry (read.entries, wanted ? visit : NULL, arg, out, err);
        wal_entries_free (&read);
    }
    return rc;
}

int journal_read_tail (const char *dir, uint64_t applied, journal_visit_f *visit,
                       void *arg, journal_tail_t *out, dfs_error_t *err)
{
    char *path = memory_printf ("%s/journal", dir);
    log_survey_t survey = {
        .data = dir,
        .applied.index = applied,
        .log = {
            .dir = path, .segment_size = 1 << 20, .exists = true, .read_only = true}};
    const raft_point_t *at = &survey.point.at;
    int rc = survey_run (&survey, err);
    wal_t *wal = survey.wal;

    *out = (journal_tail_t){.index = at->index, .term = at->term};
    if (survey.salvage.floor.term || survey.witness.floor.term)
        out->incomplete = survey.witness.id;
    if (rc == DFS_OK && at->index)
        rc = list_voters (at->conf, at->conf_len, out, err);
    if (rc == DFS_OK && at->index > applied)
        rc = fail (err, DFS_EDAMAGED,
                   "%s: the journal does not continue the metadata at entry %" PRIu64,
                   dir, applied);
    if (rc == DFS_OK && wal &&
        raft_driver_log_fits (at, wal_first (wal), wal_last (wal),
                              wal_term (wal, at->index)))
        rc = read_entries (wal, applied, visit, arg, out, err);
    while (rc == DFS_OK && out->index < survey.salvage.last.index)
        rc = take_entry (raft_tail_get (&survey.salvage.entries, out->index + 1),
                         out->index >= applied ? visit : NULL, arg, out, err);
    if (out->index < applied)
        out->index = applied;
    survey_release (&survey);
    free (path);
    return rc;
}

bool journal_is_sole_member (const char *dir)
{
    struct raft_configuration conf;
    witness_state_t witness;
    dfs_error_t err;

    if (witness_load (dir, &witness, &err) <= 0 || witness.members.conf_len == 0)
        return false;
    const struct raft_buffer buf = {witness.members.conf, witness.members.conf_len};
    if (guard_configuration (&buf, &conf, &err) < 0)
        return false;
    const bool sole = conf.n == 1 && conf.servers[0].id == witness.id;
    raft_configuration_close (&conf);
    return sole;
}
