/* SPDX-License-Identifier: MPL-2.0 */
/* Validates the lifecycle rules of a bucket, and computes when they apply to a version
 * or an upload. The module has no state. */
#ifndef MSGS_LIFECYCLE_H
#define MSGS_LIFECYCLE_H

#include <stdbool.h>

#include "common/error.h"
#include "common/units.h"
#include "msgs/entry.pb-c.h"

#define LIFECYCLE_DAY_NS (24 * 3600 * SEC)
#define EXPIRY_NEVER     UINT64_MAX

enum {
    LIFECYCLE_RULES_MAX = 100,
    LIFECYCLE_ID_MAX = 255,
    LIFECYCLE_TAGS_MAX = 10,
    LIFECYCLE_NEWER_MAX = 100,
    LIFECYCLE_BYTES_MAX = 64 * 1024, /* of all rules, packed */
};

/* Returns 0, or DFS_EINVAL with a text that names the rule and the S3 element. */
int lifecycle_check (const Dfs__Lifecycle *lifecycle, dfs_error_t *err);

enum rule_target {
    TARGET_CURRENT,
    TARGET_NONCURRENT,     /* a version or marker that is not the newest of its key */
    TARGET_EXPIRED_MARKER, /* a marker that is the only version of its key */
    TARGET_UPLOAD,
};

typedef struct rule_subject {
    enum rule_target target;
    const char *key; /* as S3 shows it */
    bool marker;
    uint64_t size;
    ProtobufCBinaryData tags; /* the value of TAGS_XATTR */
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

/* Predicts the work of the expiry at the time NOW from a listing of versions. */
typedef struct rules_forecast {
    const Dfs__Lifecycle *lifecycle;
    Dfs__Versioning versioning;
    uint64_t now;
    /* The remaining members describe the versions of the key so far. */
    uint32_t newer; /* the number of noncurrent versions */
    bool
        marker_due; /* the newest version is a marker that remains alone, and expires */
    bool null_is_gone; /* a new marker replaces the version "null" */
} rules_forecast_t;

enum rules_fate {
    FATE_STAYS,
    FATE_HIDDEN, /* a new delete marker makes it noncurrent */
    FATE_DELETED,
};
/* Returns the fate of the next VERSION of the listing, which must have its tags. The
 * newest marker of a key is FATE_STAYS, because its fate depends on the rest. */
enum rules_fate rules_forecast (rules_forecast_t *self, const char *key,
                                const Dfs__Attr *version);

/* Finds the field NAME in the URL query string QUERY, and decodes its value into OUT.
 * Returns its length, or -1 if the field is missing or has more than CAP bytes. */
int rules_query_field (const ProtobufCBinaryData *query, const void *name, size_t len,
                       char *out, size_t cap);

#endif
