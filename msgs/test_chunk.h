/* SPDX-License-Identifier: MPL-2.0 */
/* A test chunk is random data with which `dfs-client doctor` exercises one worker. It
 * takes the path of every other chunk, but no file can refer to its deduplication
 * domain. The worker deletes it after a short time, without an order from the leader.
 */
#ifndef MSGS_TEST_CHUNK_H
#define MSGS_TEST_CHUNK_H

#include <stdint.h>

#define TEST_CHUNK_DOMAIN UINT32_MAX

#endif
