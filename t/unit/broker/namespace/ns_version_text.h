/* SPDX-License-Identifier: MPL-2.0 */
/* Creates object versions in a test's namespace, and describes them as text. */
#ifndef T_UNIT_BROKER_NAMESPACE_NS_VERSION_TEXT_H
#define T_UNIT_BROKER_NAMESPACE_NS_VERSION_TEXT_H

#include "t/unit/broker/namespace/ns_fixture.h"

typedef struct version_query {
    const char *path; /* NULL: "/b" */
    const char *prefix, *delimiter, *after, *after_version;
    uint32_t user, limit;
    uint64_t at;
    bool exact;
    bool by_marker; /* continues from the last key and ID instead of the cursor */
} version_query_t;

/* Returns the listing as "KEY:CONTENT " for each version, and "PREFIX " for each common
 * prefix. A marker has the content "-", a directory "dir", and the latest version of a
 * key ends in "*". A refusal returns the name of its code. The next call overwrites the
 * text. */
const char *versions_text (ns_fixture_t *fx, version_query_t query);
#define assert_versions(fx, want, ...)                                                 \
    assert_string_equal (versions_text (fx, (version_query_t){__VA_ARGS__}), want)

Dfs__OpResult *set_versioning (ns_fixture_t *fx, const char *path,
                               Dfs__Versioning state, bool split_links);
/* Enables versioning for PATH, which is created if it is missing, and finishes all
 * jobs.
 */
void make_versioned (ns_fixture_t *fx, const char *path);
/* These functions take a key in the bucket /b, and return the ID of the new version. */
const char *put_key (ns_fixture_t *fx, const char *key, const char *tags);
const char *delete_key (ns_fixture_t *fx, const char *key);
int delete_version (ns_fixture_t *fx, uint32_t user, const char *path, const char *id);
/* Looks up a version as USER, and returns the code. */
int stat_version (ns_fixture_t *fx, uint32_t user, const char *path, const char *id,
                  Dfs__Attr **attr);

#endif
