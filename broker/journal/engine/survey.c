/* SPDX-License-Identifier: MPL-2.0 */
/* The vote has a copy in the witness. All other damage has the same repair: a new log
 * and a new point at the last entry of the namespace. */
#include "broker/journal/engine/survey.h"

#include <inttypes.h>

#include "broker/journal/raft/raft_driver.h"
#include "broker/journal/raft/raft_guards.h"
#include "common/log.h"

/* The checksums of `vote` and `point` do not cover their version fields. */
static int as_damage (dfs_error_t *err)
{
    if (err->code == DFS_EVERSION || err->code == DFS_ETOOBIG)
        err->code = DFS_EDAMAGED;
    return err->code;
}

int survey_check_vote (const char *dir, const vote_t *saved, vote_t *found,
                       dfs_error_t *err)
{
    *found = (vote_t){0};
    const int rc = vote_load (dir, found, err);

    if (rc < 0)
        return as_damage (err);
    if (found->term < saved->term ||
        (found->term == saved->term && saved->voted_for && !found->voted_for))
        return fail (err, DFS_EDAMAGED, "%s/vote is %s", dir,
                     rc ? "out of date" : "missing");
    return DFS_OK;
}

int survey_check_point (const char *dir, uint64_t saved, point_t *found,
                        dfs_error_t *err)
{
    const int rc = point_load (dir, POINT_FILE, found, err);

    if (rc < 0)
        return as_damage (err);
    if (found->at.index < saved)
        return fail (err, DFS_EDAMAGED, "%s/" POINT_FILE " is %s", dir,
                     rc ? "out of date" : "missing");
    return DFS_OK;
}

/* Loads the point that counts once an interrupted installation is completed. */
static int load_point (log_survey_t *self, dfs_error_t *err)
{
    point_t next;

    if (survey_check_point (self->log.dir, 0, &self->point, err) < 0)
        return err->code;
    const int rc = point_load (self->log.dir, POINT_NEXT, &next, err);
    if (rc > 0 && self->applied.index >= next.state)
        self->point = next;
    return rc < 0 ? as_damage (err) : DFS_OK;
}

/* A witness can outlive its log: releases before 0.5.0 do not remove it in a restore,
 * and an administrator may have deleted both the journal and the namespace. */
static int load_witness (log_survey_t *self, dfs_error_t *err)
{
    witness_state_t *witness = &self->witness;
    const raft_point_t *at = &self->point.at;
    const int rc = witness_load (self->data, witness, err);
    vote_t vote;

    if (rc == DFS_EDAMAGED)
        self->damage = *err;
    else if (rc < 0)
        return rc;
    if ((self->id && witness->id != self->id) ||
        (at->index && at->founding != witness->members.founding) ||
        (!self->applied.index && vote_load (self->log.dir, &vote, NULL) == 0))
        *witness = (witness_state_t){.id = self->id};
    return DFS_OK;
}

static int open_log (log_survey_t *self, dfs_error_t *err)
{
    const raft_point_t *at = &self->point.at;
    const uint64_t applied = self->applied.index;

    self->log.exists |= self->witness.vote.term != 0;
    self->log.reaches = self->witness.end;
    self->wal = wal_open (&self->log, err);
    if (!self->wal)
        return err->code = err->code == DFS_ENOENT ? DFS_EDAMAGED : err->code;
    const uint64_t first = wal_first (self->wal), last = wal_last (self->wal);
    /* After an installation, the log may not have been emptied or filled yet. */
    const bool fits =
        raft_driver_log_fits (at, first, last, wal_term (self->wal, at->index)) ||
        (self->point.state && first <= at->index);
    uint64_t term;
    enum record_type type;
    /* Only entries before the latest point are archived. */
    const bool stale =
        wal_look (self->wal, at->index + 1, &term, &type) && type == RECORD_END;

    if (fits && !stale && (applied <= last || applied <= self->point.state))
        return DFS_OK;
    wal_close (&self->wal);
    return fail (err, DFS_EDAMAGED,
                 "%s: log entries are missing: the journal holds entries %" PRIu64
                 " to %" PRIu64 ", its point is at %" PRIu64
                 ", and the metadata database is at %" PRIu64,
                 self->log.dir, first, last, at->index, applied);
}

static int give_up (const log_survey_t *self, const char *why, dfs_error_t *err)
{
    return fail (
        err, self->damage.code,
        "%.250s; %s: if the other brokers have a quorum, replace this one; "
        "otherwise run 'dfs-cluster recover', which can use the metadata backup "
        "in the file 'names' of a worker",
        self->damage.text, why);
}

/* Without a current witness, only entries that the point covers can be discarded. A
 * later one may have changed the set of brokers. */
static int plan_without_witness (log_survey_t *self, dfs_error_t *err)
{
    witness_state_t *witness = &self->witness;
    salvage_t *salvage = &self->salvage;

    witness->members = (raft_point_t){0};
    witness->end = (log_end_t){0};
    salvage_release (salvage);
    *salvage = (salvage_t){.base = {self->point.at.term, self->point.at.index}};
    if (salvage_read (salvage, self->log.dir, witness, err) < 0)
        return err->code;
    witness->end.epoch = salvage->epoch;
    if (self->vote_lost || !salvage->base.index || salvage->floor.term ||
        salvage->last.index < self->applied.index ||
        salvage->last.term > witness->vote.term)
        return give_up (self, "the witness file is missing or out of date", err);
    return DFS_OK;
}

/* Chooses the new point, and reads the entries that follow it. */
static int plan (log_survey_t *self, dfs_error_t *err)
{
    const witness_state_t *witness = &self->witness;
    const uint64_t applied = self->applied.index;
    raft_point_t *at = &self->point.at;
    salvage_t *salvage = &self->salvage;
    /* An installed namespace may include changes of the brokers that the log lacks. */
    const bool stays = applied <= at->index || (applied <= self->point.state &&
                                                applied > witness->end.last.index);

    salvage->base = stays ? (entry_id_t){at->term, at->index} : self->applied;
    if (salvage_read (salvage, self->log.dir, witness, err) < 0)
        return err->code;
    if (salvage->epoch > witness->end.epoch || salvage->last.term > witness->vote.term)
        return plan_without_witness (self, err);
    if (stays)
        return DFS_OK;
    if (at->conf_index < witness->members.conf_index)
        *at = witness->members;
    at->index = applied;
    at->term = salvage->base.term;
    if (at->conf_index > applied)
        at->conf_index = applied;
    self->point.state = 0;
    return DFS_OK;
}

/* Records the error FOUND. Fails unless the witness allows a repair. */
static int note_damage (log_survey_t *self, const dfs_error_t *found, dfs_error_t *err)
{
    self->damage = *found;
    if (self->witness.members.conf_len &&
        (found->code == DFS_EDAMAGED || found->code == DFS_EIO))
        return DFS_OK;
    *err = self->damage;
    return err->code == DFS_EDAMAGED
               ? give_up (self, "a repair needs the witness file", err)
               : err->code;
}

int survey_run (log_survey_t *self, dfs_error_t *err)
{
    dfs_error_t found;
    vote_t vote;
    const int point_rc = load_point (self, &found);

    if (load_witness (self, err) < 0)
        return err->code;
    self->vote_lost =
        survey_check_vote (self->log.dir, &self->witness.vote, &vote, err) < 0;
    if (!self->vote_lost)
        self->witness.vote = vote;
    else if (note_damage (self, err, err) < 0)
        return err->code;
    if (point_rc < 0 || open_log (self, &found) < 0) {
        if (note_damage (self, &found, err) == DFS_OK)
            return plan (self, err);
        return point_rc == DFS_OK && found.code == DFS_EDAMAGED
                   ? plan_without_witness (self, err)
                   : err->code;
    }
    const log_end_t end = wal_end (self->wal);
    if (end.last.term <= self->witness.vote.term &&
        !(self->vote_lost && end.epoch > self->witness.end.epoch + 1))
        return DFS_OK;
    fail (&self->damage, DFS_EDAMAGED, "%s/vote is missing or out of date",
          self->log.dir);
    return give_up (self, "the witness file has no current copy", err);
}

int survey_may_repair (const log_survey_t *self, dfs_error_t *err)
{
    const raft_point_t *members = &self->witness.members;
    const struct raft_buffer conf = {(void *)(uintptr_t)members->conf,
                                     members->conf_len};
    const salvage_t *salvage = &self->salvage;

    if (self->wal)
        return DFS_OK;
    if (!salvage->last.term || (salvage->base.index && !salvage->base.term) ||
        (salvage->floor.term && guard_sole_voter (&conf, self->witness.id)))
        return give_up (self, "acknowledged changes may be lost", err);
    return DFS_OK;
}

/* The floor is durable before any entry is discarded. */
static int rebuild (log_survey_t *self, dfs_error_t *err)
{
    const char *dir = self->log.dir;
    const salvage_t *salvage = &self->salvage;
    witness_state_t *witness = &self->witness;

    witness->floor = salvage->floor;
    if (witness_store (self->data, witness, err) < 0 ||
        salvage_write (salvage, dir, self->log.segment_size, &witness->end, err) < 0 ||
        witness_store (self->data, witness, err) < 0 ||
        point_save (dir, POINT_FILE, &self->point, err) < 0 ||
        (point_forget (dir, err) < 0 && err->code != DFS_ENOENT) ||
        salvage_remove (salvage, dir, err) < 0)
        return wrap (err, "cannot repair the journal in %s", dir);
    return open_log (self, err);
}

int survey_repair (log_survey_t *self, dfs_error_t *err)
{
    char text[600];

    if (!self->damage.code)
        return DFS_OK;
    log_error ("journal_damaged", "err=%s",
               log_quote (text, sizeof text, self->damage.text));
    if (survey_may_repair (self, err) < 0 ||
        (self->vote_lost && vote_save (self->log.dir, &self->witness.vote, err) < 0) ||
        (!self->wal && rebuild (self, err) < 0))
        return err->code;
    log_warn ("journal_repaired",
              "first=%" PRIu64 " last=%" PRIu64 " segments_removed=%zu",
              wal_first (self->wal), wal_last (self->wal), self->salvage.n_seqs);
    return DFS_OK;
}

void survey_release (log_survey_t *self)
{
    wal_close (&self->wal);
    salvage_release (&self->salvage);
}
