/* SPDX-License-Identifier: MPL-2.0 */
/* Reads uncompressed ranges of compressed replicas, for partial reads and for clients
 * of older releases. The reader keeps the last cell table and the last cell, so
 * consecutive reads decompress each cell once. It belongs to the streams thread. */
#ifndef WORKER_FLOW_PLAIN_READER_H
#define WORKER_FLOW_PLAIN_READER_H

#include "worker/flow/chunk_source.h"

typedef struct plain_reader plain_reader_t;

plain_reader_t *plain_reader_new (void);
void plain_reader_destroy (plain_reader_t **self_p);
/* Works like store_read, but OFFSET, LEN and CRCS refer to the uncompressed bytes. The
 * stored bytes are checked against their own CRCs first. */
int plain_reader_read (plain_reader_t *self, const chunk_source_t *chunk,
                       uint64_t offset, void *buf, size_t len, uint32_t *crcs,
                       dfs_error_t *err);

#endif
