/* SPDX-License-Identifier: MPL-2.0 */
/* Parses and describes the locks and dates of the commands for buckets, on the main
 * thread. A parser exits with a usage error if its TEXT is invalid. */
#ifndef CLIENT_CLI_BUCKETS_LOCK_OPTIONS_H
#define CLIENT_CLI_BUCKETS_LOCK_OPTIONS_H

#include "client/lib/dfs_bucket.h"
#include "common/units.h"

#define DAY_NS   (86400 * SEC)
#define DAYS_MAX 36500
enum { LOCK_TEXT = 96 };

uint64_t lock_parse_mode (const char *option, const char *text);
/* Returns the start of the day TEXT in UTC. */
uint64_t lock_parse_date (const char *option, const char *text);
/* Writes "governance until ..., legal hold" or "-" to BUF, and returns BUF. */
const char *lock_describe (const dfs_object_lock_t *lock, char buf[LOCK_TEXT]);

#endif
