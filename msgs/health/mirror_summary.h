/* SPDX-License-Identifier: MPL-2.0 */
/* The part of a mirror's record that the brokers need for the list of conditions. They
 * cannot read the content of files, so the summary is an extended attribute of the
 * record's file. Any thread may call these functions. */
#ifndef MSGS_HEALTH_MIRROR_SUMMARY_H
#define MSGS_HEALTH_MIRROR_SUMMARY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define MIRROR_RECORD_DIR    "/.dfs/trees"
#define MIRROR_SUMMARY_XATTR "mirror.summary"

#define MIRROR_ROLE_MIRROR      "mirror"
#define MIRROR_ROLE_PRIMARY     "primary"
#define MIRROR_ROLE_OLD_PRIMARY "old primary"

typedef struct mirror_summary {
    const char *role, *path;
    const char *remote; /* "CLUSTER:PATH" */
    const char *error;  /* empty if there is none */
} mirror_summary_t;

/* Returns the attribute for a file with the time MTIME_NS. The caller frees it. */
char *mirror_summary_pack (const mirror_summary_t *self, uint64_t mtime_ns,
                           size_t *len);
/* Points SELF into VALUE. Returns false if VALUE is malformed, or was made for another
 * time: earlier releases replace the file and keep its attributes. */
bool mirror_summary_unpack (mirror_summary_t *self, uint64_t mtime_ns,
                            const void *value, size_t len);

#endif
