/* SPDX-License-Identifier: MPL-2.0 */
/* The state hash is a sum, so the records can be read in the order of the file. */
#include "broker/namespace/db/verify.h"

#include <string.h>

#include "broker/namespace/db/state_hash.h"
#include "common/bytes.h"
#include "common/kv_file/verify.h"
#include "msgs/level.h"

typedef struct content {
    unsigned __int128 sum;
    Dfs__RecState *state;
} content_t;

static void add_record (size_t table, const MDB_val *key, const MDB_val *value,
                        void *arg)
{
    content_t *self = arg;

    self->sum += state_hash_stored ((enum table)table, key, value);
    if (table == T_META && !self->state && key->mv_size == 5 &&
        memcmp (key->mv_data, "state", 5) == 0)
        self->state = dfs__rec_state__unpack (NULL, value->mv_size, value->mv_data);
}

static int check_content (const content_t *self, uint64_t index, dfs_error_t *err)
{
    const Dfs__RecState *state = self->state;

    if (!state || state->hash.len != 16)
        return fail (err, DFS_EDAMAGED, "the state record is missing or malformed");
    if (level_check_supported (state->format, state->needs,
                               "the metadata of the cluster", err) < 0)
        return err->code;
    if (state->applied != index)
        return fail (err, DFS_EDAMAGED,
                     "the metadata is not at the expected log entry");
    if (get_be64 (state->hash.data) != (uint64_t)(self->sum >> 64) ||
        get_be64 (state->hash.data + 8) != (uint64_t)self->sum)
        return fail (err, DFS_EDAMAGED, "the records do not match the state hash");
    return DFS_OK;
}

int namespace_verify (const char *path, uint64_t index,
                      bool (*progress) (size_t bytes, void *arg), void *arg,
                      dfs_error_t *err)
{
    content_t self = {0};
    const kv_visitor_t visitor = {table_names, T_COUNT,  add_record,
                                  &self,       progress, arg};
    int rc = kv_verify (path, &visitor, err);

    if (rc == DFS_OK)
        rc = check_content (&self, index, err);
    if (self.state)
        dfs__rec_state__free_unpacked (self.state, NULL);
    return rc < 0 ? wrap (err, "cannot verify the copy of the metadata in %s", path)
                  : DFS_OK;
}
