/* SPDX-License-Identifier: MPL-2.0 */
/* Connects the journal to its witness, and checks the journal's files. Only a start
 * repairs the log, so a running broker that finds damage asks for a restart. */
#include <inttypes.h>
#include <stdlib.h>

#include "broker/journal/engine/journal_private.h"
#include "broker/journal/engine/offline.h"
#include "broker/journal/engine/survey.h"
#include "common/daemon/incidents.h"
#include "common/daemon/recheck.h"
#include "common/log.h"
#include "common/memory.h"

int integrity_open (journal_t *self, const journal_config_t *config,
                    uint64_t segment_size, dfs_error_t *err)
{
    log_survey_t survey = {.data = self->data,
                           .id = self->id,
                           .applied = {config->applied_term, config->applied},
                           .log = {.dir = self->dir,
                                   .segment_size = segment_size,
                                   .unsynced = config->memory_durability}};

    if (survey_run (&survey, err) == DFS_OK && survey_repair (&survey, err) == DFS_OK) {
        self->wal = survey.wal;
        survey.wal = NULL;
    }
    survey_release (&survey);
    if (!self->wal)
        return err->code;
    if (survey.damage.code != DFS_OK)
        incidents_add (self->data);
    self->vote = survey.witness.vote;
    self->floor = survey.witness.floor;
    self->witnessed_conf = survey.witness.members.conf_index;
    if (self->floor.term)
        log_warn ("journal_incomplete",
                  "last=%" PRIu64 " term=%" PRIu64 " why=\"this broker " JOURNAL_WAITS
                  "\"",
                  wal_last (self->wal), self->floor.term);
    survey.witness.boot = config->memory_durability ? 0 : witness_boot ();
    self->witness = witness_new (self->data, &survey.witness);
    if (!config->memory_durability)
        wal_set_witness (self->wal, self->witness);
    witness_edit (self->witness)->end = wal_end (self->wal);
    return witness_save (self->witness, true, err);
}

void integrity_close (journal_t *self)
{
    dfs_error_t err;
    vote_t vote;

    if (self->witness && !self->failed.code && !self->memory_durability) {
        witness_edit (self->witness)->boot = WITNESS_CLOSED;
        if (witness_save (self->witness, false, &err) < 0 ||
            witness_check (self->witness, &vote, &err) < 0)
            log_warn ("journal_unmarked", "err=\"%s\"", err.text);
    }
    witness_destroy (&self->witness);
}

int integrity_save_vote (journal_t *self, dfs_error_t *err)
{
    if (vote_save (self->dir, &self->vote, err) < 0)
        return err->code;
    witness_edit (self->witness)->vote = self->vote;
    return witness_save (self->witness, true, err);
}

void integrity_work (journal_t *self)
{
    const bool complete = self->floor.term && !raft_driver_floor (self->driver).term;
    raft_point_t members;
    const bool changed =
        raft_driver_members (self->driver, self->witnessed_conf, &members);

    if (!complete && !changed)
        return;
    if (changed)
        self->witnessed_conf = members.conf_index;
    self->floor = raft_driver_floor (self->driver);
    writer_witness (self->writer, changed ? &members : NULL, self->floor);
    if (complete)
        log_info ("journal_complete", "last=%" PRIu64, wal_last (self->wal));
}

int journal_recheck (journal_t *self, dfs_error_t *err)
{
    vote_t saved, vote;
    point_t point;

    pthread_mutex_lock (&self->lock);
    const uint64_t index = self->stats.point;
    const bool has_peers = self->stats.n_members > 1;
    pthread_mutex_unlock (&self->lock);
    if (witness_check (self->witness, &saved, err) == DFS_OK &&
        survey_check_vote (self->dir, &saved, &vote, err) == DFS_OK &&
        survey_check_point (self->dir, index, &point, err) == DFS_OK &&
        wal_check (self->wal, err) >= 0)
        return DFS_OK;
    /* A single broker on a failing disk keeps serving, so that it can be backed up. */
    return err->code == DFS_EDAMAGED || (err->code == DFS_EIO && has_peers)
               ? RECHECK_RESTART
               : err->code;
}

int journal_verify (const char *dir, uint64_t applied, uint64_t term, bool archived,
                    dfs_error_t *err)
{
    char *path = memory_printf ("%s/journal", dir);
    log_survey_t survey = {
        .data = dir,
        .applied = {term, applied},
        .log = {
            .dir = path, .segment_size = 1 << 20, .exists = true, .read_only = true}};
    int rc = survey_run (&survey, err);

    if (rc == DFS_OK)
        rc = survey_may_repair (&survey, err);
    if (rc == DFS_OK && survey.damage.code) {
        *err = survey.damage;
        rc = 1;
    } else if (rc == DFS_OK && archived) {
        do
            rc = wal_check (survey.wal, err);
        while (rc == 0);
        rc = rc > 0 ? DFS_OK : rc == DFS_EDAMAGED ? 1 : rc;
    }
    survey_release (&survey);
    free (path);
    return rc;
}
