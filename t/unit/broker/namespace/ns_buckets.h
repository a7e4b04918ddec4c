/* SPDX-License-Identifier: MPL-2.0 */
/* Provides helpers for the tests of object locks and lifecycle rules. A version is
 * named by the path of its key and by its position, where 0 is the newest. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_BUCKETS_H
#define T_UNIT_BROKER_NAMESPACE_NS_BUCKETS_H

#include "t/unit/broker/namespace/ns_users.h"

#define HOUR       (3600 * SECOND)
#define DAY        (24 * HOUR)
#define GOVERNANCE DFS__RETENTION_MODE__RETENTION_GOVERNANCE
#define COMPLIANCE DFS__RETENTION_MODE__RETENTION_COMPLIANCE

/* Validates the operation BODY, applies it as USER, and returns the code. */
int submit_as (ns_fixture_t *fx, uint32_t user, void *body);
/* Returns a request that changes nothing about the bucket PATH. */
Dfs__OpBucket *bucket_request (ns_fixture_t *fx, const char *path);
/* Enables versioning for the existing directory PATH, and object lock if LOCK is set.
 */
void enable_versions (ns_fixture_t *fx, const char *path, bool lock);
/* Marks PATH as a mirror of HOME, or takes it over if HOME is empty. */
void set_mirror (ns_fixture_t *fx, const char *path, const char *home);

/* Returns the contents of the versions of PATH, the newest first and separated by
 * spaces, with "-" for a marker. */
const char *versions_of (ns_fixture_t *fx, const char *path);
ProtobufCBinaryData version_id_at (ns_fixture_t *fx, const char *path, int position);
/* Returns a request that changes nothing about the lock of a version. */
Dfs__OpObjectLock *lock_request (ns_fixture_t *fx, const char *path, int position);
/* Returns a request for a lock in MODE that lasts for PERIOD from now. */
Dfs__OpObjectLock *retain_request (ns_fixture_t *fx, const char *path, int position,
                                   Dfs__RetentionMode mode, uint64_t period);
int set_hold (ns_fixture_t *fx, uint32_t user, const char *path, int position, bool on);
int delete_version (ns_fixture_t *fx, uint32_t user, const char *path, int position,
                    bool bypass);

/* Runs all jobs to their end, and returns the number of steps. */
int finish_jobs (ns_fixture_t *fx);
/* Lets TIME pass in steps of at most an hour, and proposes the entries of an idle
 * leader. Returns the number of OpExpire entries. */
int stay_idle (ns_fixture_t *fx, uint64_t time);

#endif
