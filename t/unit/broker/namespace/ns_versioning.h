/* SPDX-License-Identifier: MPL-2.0 */
/* Provides short forms of the operations on versioned buckets, and reads the versions
 * of a key from the tables. Functions that return an int return the operation's code.
 */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_VERSIONING_H
#define T_UNIT_BROKER_NAMESPACE_NS_VERSIONING_H

#include "broker/namespace/versions/version.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { OFF, ENABLED, SUSPENDED, KEY_VERSIONS_MAX = 256 };

/* Applies the operation whose field in Op is FIELD. */
#define APPLY(fx, NAME, field, body)                                                   \
    ns_apply (fx, &(Dfs__Op){.base = PROTOBUF_C_MESSAGE_INIT (&dfs__op__descriptor),   \
                             .op_case = DFS__OP__OP_##NAME,                            \
                             .field = (body)})

int set_versioning (ns_fixture_t *fx, const char *path, int versioning);
/* Runs all jobs to their end. */
void run_jobs (ns_fixture_t *fx);
/* Returns the commit of an S3 PUT. PATH has the form "/BUCKET//KEY". */
Dfs__OpCommit *object_commit (ns_fixture_t *fx, const char *path, const char *tags);
Dfs__OpResult *put_object (ns_fixture_t *fx, const char *path, const char *tags);
Dfs__OpResult *delete_object (ns_fixture_t *fx, const char *path);
/* Puts or deletes the folder key PATH, which has no final slash. */
Dfs__OpResult *put_folder (ns_fixture_t *fx, const char *path);
Dfs__OpResult *delete_folder (ns_fixture_t *fx, const char *path);
Dfs__OpResult *delete_version (ns_fixture_t *fx, const char *path, const char *id);
/* Imports a version, or a marker if TAGS is NULL. ALIAS may be NULL, and NUMBER 0. */
Dfs__OpResult *import_version (ns_fixture_t *fx, const char *path, const char *tags,
                               const char *alias, uint64_t number, uint64_t written_ns);
/* Appends a hole of 1000 bytes to the file INODE. */
Dfs__OpResult *extend_file (ns_fixture_t *fx, uint64_t inode, bool draft);
int release_file (ns_fixture_t *fx, uint64_t inode, bool only_drafts);
int expire_session (ns_fixture_t *fx, uint64_t session);
/* Returns the ID of the version that RESULT reports. */
const char *id_of (ns_fixture_t *fx, const Dfs__OpResult *result);

/* Reads the versions of the key PATH, the newest first, and returns their number. */
size_t read_versions (ns_fixture_t *fx, const char *path,
                      version_t out[KEY_VERSIONS_MAX]);
/* Returns them as words of the form [ALIAS=]TAGS[*]. A marker is "-", an empty file is
 * "0", and a star follows a draft. */
const char *show_versions (ns_fixture_t *fx, const char *path);

#endif
