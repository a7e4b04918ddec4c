/* SPDX-License-Identifier: MPL-2.0 */
/* People of one cluster who come into another, as "anna@b", by the keys that they have at
 * home. Any thread. */
#ifndef CLIENT_LIB_REMOTE_REMOTE_USERS_H
#define CLIENT_LIB_REMOTE_REMOTE_USERS_H

#include "client/lib/dfs.h"
#include "msgs/auth/keys.h"
#include "msgs/control.pb-c.h"

/* users.c. All users of the cluster, page by page, KEYS: with those that let them in. TAKE
 * ends it by another result than 0, which is returned. */
typedef int (people_page_f) (const Dfs__UsersReply *page, void *arg);
int people_pages (dfs_t *dfs, bool keys, people_page_f *take, void *arg,
                  dfs_error_t *err);

typedef struct person {
    char name[KEY_USER];
    uint32_t id;     /* of the cluster that tells of them */
    uint32_t origin; /* of a guest: in their own cluster */
    uint8_t (*keys)[32]; /* public ones, that let them in */
    size_t n_keys;
} person_t;

typedef struct persons {
    person_t *all; /* by their names */
    size_t n;
} persons_t;

/* Everybody who may come into the cluster of DFS: no groups, programs or gateways, and who
 * is disabled has no keys. */
int persons_ask (dfs_t *dfs, persons_t *out, dfs_error_t *err);
void persons_clear (persons_t *self);
const person_t *persons_find (const persons_t *self, const char *name);

/* GUEST, of which ID does not count, comes in by these keys and no others from now on. For
 * administrators. */
int guest_set (dfs_t *dfs, const person_t *guest, dfs_error_t *err);

/* A line with which all people of CLUSTER, as it is called here, make this one known on their
 * machines (guest_join); it is no secret. Returns owned, or NULL. */
char *guest_card (const dfs_t *dfs, const char *cluster, dfs_error_t *err);

#endif
