/* SPDX-License-Identifier: MPL-2.0 */
/* The name and the content of the object that holds one chunk (doc/format/bucket.md).
 *
 * The content is a table with one CRC32C for each block of the stored form, followed by
 * that form. The name contains the CRC32C of the table, so every byte that is read can
 * be checked against the name. A random ID ensures that no name is ever used twice.
 * Objects are plain values, and a checker belongs to one thread. */
#ifndef WORKER_BUCKET_OBJECT_H
#define WORKER_BUCKET_OBJECT_H

#include "msgs/copykey.h"
#include "msgs/s3/s3_client.h"

typedef struct object {
    copykey_t key;
    uint64_t id;
    uint64_t birth;
    uint32_t true_len;
    uint32_t stored_len;
    uint32_t table_crc;
    uint8_t encoding;
} object_t;

/* Returns whether an object can hold a chunk of this form. */
bool object_form_is_valid (unsigned encoding, uint64_t true_len, uint64_t stored_len);
/* Return the length of the table, and that of the entire object. */
size_t object_table_size (const object_t *self);
uint64_t object_size (const object_t *self);
/* Returns NAME. */
char *object_name (const object_t *self, char name[S3_NAME_MAX]);
/* Returns false unless NAME is exactly the name of a valid object. */
bool object_parse (object_t *self, const char *name);

/* A checker receives the table and then the bytes [FROM, TO) of the stored form. FROM
 * is a multiple of DIGEST_BLOCK, and so is TO unless it is the end. If the range is the
 * whole form, the checker also verifies the chunk's SHA-256. Wrong, surplus and missing
 * bytes cause DFS_EDAMAGED. */
typedef struct object_checker object_checker_t;

/* Unless FD is -1, the checker writes each correct block to that file, at its offset in
 * the stored form. A failure of the file causes DFS_ESYS. */
object_checker_t *object_checker_new (const object_t *object, uint64_t from,
                                      uint64_t to, int fd);
void object_checker_destroy (object_checker_t **self_p);
/* Forgets all input, or only the input that follows the table. */
void object_checker_restart (object_checker_t *self, bool keep_table);
int object_checker_feed (object_checker_t *self, const uint8_t *data, size_t len,
                         dfs_error_t *err);
/* Return DFS_OK if the table, or everything, has arrived and is correct. */
int object_checker_has_table (const object_checker_t *self, dfs_error_t *err);
int object_checker_finish (object_checker_t *self, dfs_error_t *err);
/* Returns the CRC32C of a block, from the table. */
uint32_t object_checker_crc (const object_checker_t *self, size_t block);

#endif
