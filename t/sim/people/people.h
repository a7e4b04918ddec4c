/* SPDX-License-Identifier: MPL-2.0 */
/* The world of people_sim: a directory, a cluster and its exports. The test has one
 * thread and one world. A set has one bit for each person. */
#ifndef T_SIM_PEOPLE_PEOPLE_H
#define T_SIM_PEOPLE_PEOPLE_H

#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "client/cli/settings/job.h"
#include "common/rng.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#undef fail /* cmocka has a macro of this name */

enum { PEOPLE = 8, TEAMS = 5, NUMBERS = 10, ACCOUNTS_MAX = 256, EXPORTS = 3 };
enum { FIRST_UID = 1000, FIRST_GID = 2000 };
enum { ADMIN_ID = 7, MOUNT_ID };
/* People and teams count from 1. The name of a team is "team" and its number. */
enum { NOBODY };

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
    uint32_t number[ACCOUNTS_MAX], primary[ACCOUNTS_MAX];
} sight_t;

typedef struct backup {
    char path[96]; /* empty: unused */
    memory_t memory;
    unsigned enters, cluster;
    char local[PEOPLE + 1][32]; /* the name of each person's local account */
} backup_t;

typedef struct world {
    rng_t rng;
    ns_fixture_t fx;
    char dir[32]; /* it has the exports */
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

/* --- cluster.c --- */

/* Creates a cluster with an administrator, a mount key, and /office with enforced
 * modes.
 */
void cluster_create (void);
void cluster_close (void);
/* Applies the operation BODY as the administrator, and returns its code. */
int cluster_apply (const void *body);
/* Returns the user or group with this ID, or NULL after the last one. */
const Dfs__User *cluster_account (uint32_t id);
/* Returns true if the mount lets the local user UID read /office. */
bool cluster_admits (uint32_t uid);
/* Returns true if the brokers expect reports of a directory synchronization. */
bool cluster_expects_runs (void);
char *format (const char *text, ...) __attribute__ ((format (printf, 1, 2)));

/* --- model.c --- */

#define EACH_ACCOUNT(user)                                                             \
    for (const Dfs__User *user = cluster_account (MOUNT_ID + 1); user;                 \
         user = cluster_account (user->id + 1))

/* Returns the account of PERSON that is not removed, or NULL. */
const Dfs__User *model_account (unsigned person);
const Dfs__User *model_team (unsigned team);
unsigned model_grouped (void);
/* Finds out whose the new accounts are. FROM is the imported file, or NULL. */
sight_t model_observe (const backup_t *from);
/* Checks the rules that hold after each step. */
void model_check_state (const sight_t *now);
/* These check one run or import, and update the memory. RC is the product's result. */
void model_check_run (const sight_t *before, bool accepted, int rc);
void model_check_import (const sight_t *before, const backup_t *from, bool first,
                         int rc);

#endif
