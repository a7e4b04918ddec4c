/* SPDX-License-Identifier: MPL-2.0 */
/* The world of people_sim: a directory, the cluster "office" and its exports, and the
 * cluster "annex". The test has one thread and one world. A set has one bit for each
 * person. */
#ifndef T_SIM_PEOPLE_PEOPLE_H
#define T_SIM_PEOPLE_PEOPLE_H

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/settings/job.h"
#include "common/rng.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#undef fail /* cmocka has a macro of this name */

enum { PEOPLE = 8, TEAMS = 5, NUMBERS = 10, NAMES = 11 };
enum { ACCOUNTS_MAX = 256, EXPORTS = 3 };
enum { FIRST_UID = 1000, FIRST_GID = 2000 };
enum { ADMIN_ID = 7, MOUNT_ID };
/* People and teams count from 1. The name of a team is "team" and its number. */
enum { NOBODY };

#define NOTE(text, ...) fprintf (w.trace, "# " text "\n", __VA_ARGS__)
/* Keeps the first failure of a seed. */
#define REQUIRE(condition, ...)                                                        \
    ((condition) || *w.failure ? 0                                                     \
                               : snprintf (w.failure, sizeof w.failure, __VA_ARGS__))

#define BIT(person)      (1U << (person))
#define EACH(item, last) for (unsigned item = 1; item <= (last); item++)

/* A person or a team in the directory. */
typedef struct entry {
    bool listed, locked;
    unsigned name, number; /* of a team, only the number varies */
    unsigned primary;      /* a team, or NOBODY */
    unsigned members;
} entry_t;

/* The facts that a cluster must remember, and that its export must carry. */
typedef struct memory {
    unsigned disabled, removed;  /* by an administrator */
    unsigned locked;             /* by the directory, as far as a run has seen it */
    unsigned managed;            /* the people who have had an external account */
    unsigned holder[2][NUMBERS]; /* the person of each UID, and the team of each GID */
    unsigned names; /* it changes when a local user loses a name, or returns */
    bool synchronized;
} memory_t;

/* The state of the cluster that the rules talk about. */
typedef struct sight {
    unsigned present, enters; /* they have an account, and they can use one */
    unsigned grouped;         /* they belong to a team */
    unsigned members[TEAMS + 1];
    uint32_t number[ACCOUNTS_MAX], primary[ACCOUNTS_MAX];
} sight_t;

typedef struct backup {
    char path[96]; /* empty: unused */
    memory_t memory;
    unsigned enters, cluster;
    char local[PEOPLE + 1][32];   /* the name of each person's local account */
    uint32_t account[PEOPLE + 1]; /* the ID of that account */
    unsigned members[TEAMS + 1];
    unsigned names; /* the numbers of the names that accounts had */
} backup_t;

/* A fault between an importer and its cluster, which the search must find. */
enum plant { PLANT_NONE, PLANT_KEEPS_MACHINES, PLANT_HIDES_LOCKS, PLANT_KEEPS_SECRET };

typedef struct world {
    rng_t rng;
    ns_fixture_t fx, annex; /* only some seeds have the annex */
    json_t *files;          /* the content of each file in the annex */
    enum plant plant;
    unsigned revoked[ACCOUNTS_MAX], n_revoked; /* serials of machines and passwords */
    char dir[32];                              /* it has the exports */
    uint32_t level;
    unsigned cluster, first_names; /* a counter, and memory.names at its creation */
    entry_t people[PEOPLE + 1], teams[TEAMS + 1];
    bool groups_fail; /* the directory returns no groups */
    backup_t backups[EXPORTS];
    memory_t memory;
    unsigned person[ACCOUNTS_MAX]; /* of each account, by its ID */
    unsigned counter;
    unsigned ungrouped; /* they were in no team at some time of this step */
    FILE *trace;
    char *text, failure[256];
    size_t length;
} world_t;

extern world_t w;
extern dfs_t *const office_handle, *const annex_handle;

static inline unsigned below (unsigned n)
{
    return (unsigned)rng_below (&w.rng, n);
}

static inline bool chance (unsigned percent)
{
    return below (100) < percent;
}

/* --- cluster.c --- */

/* Creates a cluster with an administrator, a mount key, and /office with enforced
 * modes.
 */
void cluster_create (void);
void cluster_close (void);
typedef void (result_f) (void *arg, const Dfs__OpResult *result);
/* Works like call_change, as the administrator. */
int cluster_submit (dfs_t *dfs, Dfs__Op op, result_f *use, void *arg, dfs_error_t *err);
/* Applies the operation BODY as the administrator, and returns its code. */
int cluster_apply (const void *body);
/* Returns the user or group with this ID, or NULL after the last one. */
const Dfs__User *cluster_account (uint32_t id);
/* These two work likewise for the annex. */
int annex_apply (const void *body);
const Dfs__User *annex_account (uint32_t id);
/* Returns the permission of the user NAME on /office. */
unsigned cluster_right (dfs_t *dfs, const char *name);
/* Returns a hash of the users, groups and keys of FX. */
uint64_t cluster_fingerprint (const ns_fixture_t *fx);
/* Returns true if the mount lets the local user UID read /office. */
bool cluster_admits (uint32_t uid);
/* Returns true if the brokers expect reports of a directory synchronization. */
bool cluster_expects_runs (void);
char *format (const char *text, ...) __attribute__ ((format (printf, 1, 2)));

/* --- model.c --- */

#define EACH_ACCOUNT(user)                                                             \
    for (const Dfs__User *user = cluster_account (MOUNT_ID + 1); user;                 \
         user = cluster_account (user->id + 1))

#define EACH_IN_ANNEX(user)                                                            \
    for (const Dfs__User *user = annex_account (ADMIN_ID + 1); user;                   \
         user = annex_account (user->id + 1))

/* Returns the person of an account or of an access key in the office. */
unsigned model_person (const Dfs__User *user);
/* Returns the number that tells the machine keys of a seed apart. */
unsigned model_serial (const Dfs__UserKey *key);
/* Returns the account of PERSON that is not removed, or NULL. */
const Dfs__User *model_account (unsigned person);
const Dfs__User *model_team (unsigned team);
unsigned model_grouped (void);
/* Returns the bit of the number in the name of USER, or 0 for another kind of name. */
unsigned model_name (const Dfs__User *user);
/* Finds out whose the new accounts are. FROM is the imported file, or NULL. */
sight_t model_observe (const backup_t *from);
/* Checks the rules that hold after each step. */
void model_check_state (const sight_t *now);
/* These check one run or import, and update the memory. RC is the product's result. */
void model_check_run (const sight_t *before, bool accepted, int rc);
void model_check_import (const sight_t *before, const backup_t *from, bool first,
                         int rc);

/* --- annex.c and minio.c --- */

typedef struct annex_tally {
    uint64_t renames, replacements, keys, shares, renewals;
} annex_tally_t;

extern annex_tally_t annex_tally;

void annex_create (void);
/* Draws a change of access in the office, or a step of the annex. */
void annex_step (void);
void minio_create (void);
void minio_step (void);

#endif
