/* SPDX-License-Identifier: MPL-2.0 */
/* Files chunks in groups. The ID of a group is the hash of its descriptor, or the next
 * unused number. An empty group is deleted, which can leave two groups with the same
 * descriptor; a chunk may stay in either. No group is kept in memory. */
#define XXH_INLINE_ALL
#include <xxhash.h>

#include "broker/namespace/replicas/locations_private.h"

enum { AT_CHUNKS = 0, AT_BYTES = 8, AT_NEWEST = 16, AT_DESCRIPTOR = 24 };

void member_key_pack (uint32_t group, uint64_t birth, const uint8_t key[ROW_KEY],
                      uint8_t out[MEMBER_KEY])
{
    put_be32 (out, group);
    put_be64 (out + 4, birth);
    memcpy (out + 12, key, ROW_KEY);
}

static int unpack_group (locations_t *self, const mapped_record_t *record,
                         locations_group_t *out, dfs_error_t *err)
{
    if (record->key_len != 4 || record->len <= AT_DESCRIPTOR ||
        record->len > AT_DESCRIPTOR + sizeof out->descriptor)
        return mapped_damaged (self->db, "the record of a group is malformed", err);
    out->id = get_be32 (record->key);
    out->chunks = get_be64 (record->value + AT_CHUNKS);
    out->bytes = get_be64 (record->value + AT_BYTES);
    out->newest = get_be64 (record->value + AT_NEWEST);
    out->len = record->len - AT_DESCRIPTOR;
    memcpy (out->descriptor, record->value + AT_DESCRIPTOR, out->len);
    return 1;
}

/* Returns 1, 0 or a negative code. */
static int read_group (locations_t *self, uint32_t id, locations_group_t *out,
                       dfs_error_t *err)
{
    mapped_record_t record;
    uint8_t key[4];

    put_be32 (key, id);
    const int rc = mapped_get (self->db, L_GROUP, key, sizeof key, &record, err);
    return rc <= 0 ? rc : unpack_group (self, &record, out, err);
}

static int write_group (locations_t *self, const locations_group_t *group,
                        dfs_error_t *err)
{
    uint8_t key[4];

    put_be32 (key, group->id);
    if (group->chunks == 0)
        return mapped_delete (self->db, L_GROUP, key, sizeof key, err);
    put_be64 (self->packed + AT_CHUNKS, group->chunks);
    put_be64 (self->packed + AT_BYTES, group->bytes);
    put_be64 (self->packed + AT_NEWEST, group->newest);
    memcpy (self->packed + AT_DESCRIPTOR, group->descriptor, group->len);
    return mapped_put (self->db, L_GROUP, key, sizeof key, self->packed,
                       AT_DESCRIPTOR + group->len, err);
}

static bool describes (const locations_group_t *group, const locations_filing_t *filing)
{
    return group->len == filing->len &&
           memcmp (group->descriptor, filing->descriptor, filing->len) == 0;
}

/* Reads the row of KEY and its GROUP. Returns 1 if they agree with FILING, 0 if not, or
 * a negative code. */
static int compare_filing (locations_t *self, const copykey_t *key,
                           const locations_filing_t *filing, locations_group_t *group,
                           dfs_error_t *err)
{
    const row_t *row = &self->row;
    int rc = row_load (self, key, err);

    if (rc < 0 || row->group == 0)
        return rc < 0 ? rc : filing->len == 0;
    rc = read_group (self, row->group, group, err);
    if (rc <= 0)
        return mapped_damaged (self->db, "the group of a chunk is missing", err);
    return describes (group, filing) && row->oldest == filing->oldest &&
           row->length == filing->length && group->newest >= filing->newest;
}

/* Removes self->row from GROUP. */
static int leave (locations_t *self, locations_group_t *group, dfs_error_t *err)
{
    row_t *row = &self->row;
    uint8_t member[MEMBER_KEY];

    member_key_pack (row->group, row->oldest, row->key, member);
    group->chunks--;
    group->bytes -= row->length;
    row->group = 0;
    row->oldest = row->length = 0;
    const int rc = mapped_delete (self->db, L_MEMBER, member, sizeof member, err);
    return rc < 0 ? rc : write_group (self, group, err);
}

/* Finds the group of FILING, or fills OUT with a new one. */
static int find_group (locations_t *self, const locations_filing_t *filing,
                       locations_group_t *out, dfs_error_t *err)
{
    /* The IDs stay far below UINT32_MAX, so that a caller can add 1 to any of them. */
    uint32_t id = 1 + (uint32_t)(XXH3_64bits (filing->descriptor, filing->len) >> 33);
    int rc;

    while ((rc = read_group (self, id, out, err)) > 0 && !describes (out, filing))
        id++;
    if (rc == 0) {
        out->id = id;
        out->chunks = out->bytes = out->newest = 0;
        out->len = filing->len;
        memcpy (out->descriptor, filing->descriptor, filing->len);
    }
    return rc < 0 ? rc : DFS_OK;
}

/* Adds self->row to the group of FILING. GROUP is scratch space. */
static int join (locations_t *self, const locations_filing_t *filing,
                 locations_group_t *group, dfs_error_t *err)
{
    row_t *row = &self->row;
    uint8_t member[MEMBER_KEY];
    int rc = find_group (self, filing, group, err);

    if (rc < 0)
        return rc;
    row->group = group->id;
    row->oldest = filing->oldest;
    row->length = filing->length;
    group->chunks++;
    group->bytes += row->length;
    if (filing->newest > group->newest)
        group->newest = filing->newest;
    member_key_pack (row->group, row->oldest, row->key, member);
    rc = mapped_put (self->db, L_MEMBER, member, sizeof member, "", 0, err);
    return rc < 0 ? rc : write_group (self, group, err);
}

int locations_is_filed (locations_t *self, const copykey_t *key,
                        const locations_filing_t *filing, dfs_error_t *err)
{
    locations_group_t group;

    return compare_filing (self, key, filing, &group, err);
}

int locations_file (locations_t *self, const copykey_t *key,
                    const locations_filing_t *filing, dfs_error_t *err)
{
    locations_group_t group;
    const int same = compare_filing (self, key, filing, &group, err);
    int rc = same;

    if (same == 0 && self->row.group != 0)
        rc = leave (self, &group, err);
    if (same == 0 && rc >= 0 && filing->len > 0)
        rc = join (self, filing, &group, err);
    if (rc >= 0 && (same == 0 || self->row.n_dead > 0 || self->row.imported))
        rc = row_store (self, err);
    return rc < 0 ? rc : !same;
}

int locations_group (locations_t *self, uint32_t from, locations_group_t *out,
                     dfs_error_t *err)
{
    mapped_record_t record;
    uint8_t key[4];

    put_be32 (key, from);
    const int rc = mapped_seek (self->db, L_GROUP, key, sizeof key, &record, err);
    return rc <= 0 ? rc : unpack_group (self, &record, out, err);
}

int locations_members (locations_t *self, uint32_t group, const reclaim_row_t *after,
                       reclaim_row_t *out, size_t max, dfs_error_t *err)
{
    uint8_t from[MEMBER_KEY + 1] = {0}, key[ROW_KEY] = {0};
    size_t n = 0;

    for (; n < max; after = &out[n++]) {
        mapped_record_t record;

        if (after)
            row_key_pack (&after->key, key);
        member_key_pack (group, after ? after->index : 0, key, from);
        const int rc = mapped_seek (self->db, L_MEMBER, from,
                                    MEMBER_KEY + (after != NULL), &record, err);
        if (rc < 0)
            return rc;
        if (rc == 0 || record.key_len != MEMBER_KEY || get_be32 (record.key) != group)
            break;
        out[n] = (reclaim_row_t){.key = row_key_unpack (record.key + 12),
                                 .index = get_be64 (record.key + 4)};
    }
    return (int)n;
}
