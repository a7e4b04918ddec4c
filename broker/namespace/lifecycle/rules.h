/* SPDX-License-Identifier: MPL-2.0 */
/* Computes when the lifecycle rules of a bucket apply to a version or an upload. The
 * module reads no table, and any thread may call it. */
#ifndef BROKER_NAMESPACE_LIFECYCLE_RULES_H
#define BROKER_NAMESPACE_LIFECYCLE_RULES_H

#include "broker/namespace/records/expiry_table.h"

enum rule_target {
    TARGET_CURRENT,
    TARGET_NONCURRENT,     /* a version or marker that is not the newest of its key */
    TARGET_EXPIRED_MARKER, /* a marker that is the only version of its key */
    TARGET_UPLOAD,
};

typedef struct rule_subject {
    enum rule_target target;
    const char *key;          /* as S3 shows it */
    const Dfs__RecInode *rec; /* has the size and the tags */
    uint64_t since;           /* the log time from which its age counts */
    uint32_t newer;           /* the number of newer noncurrent versions */
} rule_subject_t;

/* Returns the earliest log time at which a rule applies to SUBJECT, or EXPIRY_NEVER.
 * *RULE is that rule, unless RULE is NULL. */
uint64_t rules_due (const Dfs__Lifecycle *lifecycle, const rule_subject_t *subject,
                    const Dfs__LifecycleRule **rule);
/* Returns the highest number of newer versions that an enabled rule asks for. */
uint32_t rules_newer_max (const Dfs__Lifecycle *lifecycle);
/* Returns the length of a day of the rules. */
uint64_t rules_day (const Dfs__Lifecycle *lifecycle);

/* Finds the field NAME in the URL query string QUERY, and decodes its value into OUT.
 * Returns its length, or -1 if the field is missing or has more than CAP bytes. */
int rules_query_field (const ProtobufCBinaryData *query, const void *name, size_t len,
                       char *out, size_t cap);

#endif
