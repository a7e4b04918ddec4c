/* SPDX-License-Identifier: MPL-2.0 */
/* Limits the bytes that an upload link receives without a commit. The brokers count
 * only committed files, but the chunks of an interrupted upload also take space until
 * they are reclaimed. Any thread may call these functions. Times are monotonic. */
#ifndef CLIENT_GATEWAY_WEB_LINKS_UNFINISHED_H
#define CLIENT_GATEWAY_WEB_LINKS_UNFINISHED_H

#include <stdbool.h>

#include "client/lib/dfs_people.h"

/* Counts BYTES that LINK has received. Returns false instead if that would exceed the
 * link's allowance for the day. */
bool unfinished_add (const dfs_web_link_t *link, uint64_t bytes, uint64_t now);
/* Stops counting BYTES, because their file was committed. */
void unfinished_remove (const dfs_web_link_t *link, uint64_t bytes, uint64_t now);

#endif
