/* SPDX-License-Identifier: MPL-2.0 */
/* Compares the files of a journal with each other, with the witness and with the
 * namespace, and repairs them. The start and the offline commands share this code, so
 * they reach the same verdict. It runs on the calling thread. */
#ifndef BROKER_JOURNAL_ENGINE_SURVEY_H
#define BROKER_JOURNAL_ENGINE_SURVEY_H

#include "broker/journal/engine/salvage.h"

typedef struct log_survey {
    /* The caller sets these members, and zeroes the others. */
    const char *data;   /* the data directory */
    uint64_t id;        /* of the broker; 0 accepts any */
    entry_id_t applied; /* the last entry in the namespace; the term may be 0 */
    wal_config_t log;

    witness_state_t witness; /* with the latest vote that was found */
    point_t point;
    wal_t *wal; /* NULL if the log must be rebuilt from SALVAGE */
    salvage_t salvage;
    bool vote_lost;
    dfs_error_t damage; /* the most serious finding, or code 0 */
} log_survey_t;

/* Returns an error if the files cannot be read, or if damage cannot be assessed. */
int survey_run (log_survey_t *self, dfs_error_t *err);
/* Fails if the repair would need entries that no other voter can supply. */
int survey_may_repair (const log_survey_t *self, dfs_error_t *err);
/* Repairs the damage, if there is any. On success, WAL is open. */
int survey_repair (log_survey_t *self, dfs_error_t *err);
void survey_release (log_survey_t *self);

/* Check the files `vote` and `point` in DIR against the values that were saved. */
int survey_check_vote (const char *dir, const vote_t *saved, vote_t *found,
                       dfs_error_t *err);
int survey_check_point (const char *dir, uint64_t saved, point_t *found,
                        dfs_error_t *err);

#endif
