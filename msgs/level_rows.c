/* SPDX-License-Identifier: MPL-2.0 */
/* Constant tables of the format level from which each message field and enum value may
 * be used. Everything that was added after release 1 needs a row, which
 * t/unit/msgs/levels verifies. The rows for the tables and counters of the namespace
 * are in broker/namespace/db/format_level_rows.c. */
#include "msgs/level.h"

#include "msgs/control.pb-c.h"
#include "msgs/operation_table.h"
#include "msgs/record.pb-c.h"

#define OPERATION_ROW(NAME, field, level, ...) {&dfs__op__descriptor, #field, level},

const level_field_t level_fields[] = {
    /* The levels of operations are a column of their table. */
    OPERATION_TABLE (OPERATION_ROW)

#include "msgs/level_rows_frozen.h"

    /* Fields that no release has yet. */
    {&dfs__heartbeat__descriptor, "counters", LEVEL_FIRST},
    {&dfs__place_item__descriptor, "unsendable", LEVEL_FIRST},
    {&dfs__hello__descriptor, "holds_backup", LEVEL_FIRST},
    {&dfs__extent__descriptor, "carried", 5},
    {&dfs__rec_chunk__descriptor, "carried", 5},
    {&dfs__rec_chunk__descriptor, "carried_replicas", 5},
    {&dfs__rec_chunk__descriptor, "discarded", 5},
    {&dfs__welcome__descriptor, "carry_replicas", LEVEL_FIRST},
    {&dfs__welcome__descriptor, "compliance_max_ns", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "store_order", 5},
    {&dfs__rec_seed__descriptor, "backups", 5},
    {&dfs__rec_seed__descriptor, "file_servers", 5},
    {&dfs__op_restore__descriptor, "permissions", 5},
    {&dfs__rec_restore__descriptor, "permissions", 5},
    {&dfs__restore_report__descriptor, "permissions", 5},
    {&dfs__rec_inode__descriptor, "last_name", 5},
    {&dfs__attr__descriptor, "noncurrent_ns", LEVEL_FIRST},
    {&dfs__rec_inode__descriptor, "twin_of", 5},
    {&dfs__rec_inode__descriptor, "serial", 5},
    {&dfs__rec_inode__descriptor, "twin_mtime_ns", 5},
    {&dfs__op_rename__descriptor, "step", 5},
    {&dfs__op_rename__descriptor, "inner", 5},
    {&dfs__store__descriptor, "digest", LEVEL_FIRST},
    {&dfs__rec_seed__descriptor, "hmac_id", 5},
    {&dfs__op_user_edit__descriptor, "hmac_id", 5},
    {&dfs__op_key_edit__descriptor, "renew", 5},
    {&dfs__op_key_edit__descriptor, "grants", 5},
    {&dfs__op_key_edit__descriptor, "created_on", 5},
    {&dfs__user__descriptor, "grants", 5},
    {&dfs__user__descriptor, "created_on", 5},
    {&dfs__op_user_edit__descriptor, "keep_keys", LEVEL_FIRST},
    {&dfs__op_result__descriptor, "other_key", 5},
    {&dfs__users__descriptor, "may_write", LEVEL_PROGRAM | 5},
    {&dfs__users__descriptor, "may_list", LEVEL_PROGRAM | 5},
    {&dfs__users__descriptor, "may_s3", LEVEL_PROGRAM | 5},
    {&dfs__users__descriptor, "credentials", 5},
    {&dfs__users__descriptor, "receipt", 5},
    {&dfs__user__descriptor, "secret_tag", 5},
    {&dfs__rights_row__descriptor, "id", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "asker", LEVEL_FIRST},
    {&dfs__request__descriptor, "author_only", LEVEL_FIRST},
    {&dfs__entry__descriptor, "author_only", 5},
    {&dfs__entry__descriptor, "token", 5},
    {&dfs__request__descriptor, "early", LEVEL_FIRST},
    {&dfs__change_result__descriptor, "tentative", LEVEL_FIRST},
    {&dfs__envelope__descriptor, "settle", 5},
    {&dfs__mount_state__descriptor, "lost", LEVEL_FIRST},
    {&dfs__stat__descriptor, "caller", 5},
    {&dfs__stat__descriptor, "lock", LEVEL_FIRST},
    {&dfs__stat__descriptor, "lock_uid", LEVEL_FIRST},
    {&dfs__stat_reply__descriptor, "lock", LEVEL_FIRST},
    {&dfs__open__descriptor, "data_end", LEVEL_FIRST},
    {&dfs__extents__descriptor, "data_end", LEVEL_FIRST},
    {&dfs__op_result__descriptor, "previous", LEVEL_FIRST},
    {&dfs__caller__descriptor, "*", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "open_to_mounts", LEVEL_FIRST},
    {&dfs__rec_inode__descriptor, "owner_gid", 5},
    {&dfs__user__descriptor, "first_gid", 5},
    {&dfs__op_result__descriptor, "exposed", 5},
    {&dfs__rights__descriptor, "explain", LEVEL_FIRST},
    {&dfs__rights__descriptor, "after", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "access", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "next", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "explained", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "partial", LEVEL_FIRST},
    {&dfs__rights__descriptor, "outside", LEVEL_FIRST},
    {&dfs__rights__descriptor, "outside_after", LEVEL_FIRST},
    {&dfs__rights_reply__descriptor, "outside", LEVEL_FIRST},
    {&dfs__public_request__descriptor, "acl", LEVEL_FIRST},
    {&dfs__public_request__descriptor, "inode", LEVEL_PROGRAM | 5},
    {&dfs__users_reply__descriptor, "acl", LEVEL_FIRST},
    {&dfs__users__descriptor, "gateways", LEVEL_FIRST},
    {&dfs__gateway_at__descriptor, "down", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "gateways", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "web_url", LEVEL_FIRST},
    {&dfs__users_reply__descriptor, "s3_url", LEVEL_FIRST},
    {&dfs__rec_xattr__descriptor, "grant", 5},
    {&dfs__op_publish__descriptor, "author", 5},
    {&dfs__audit_row__descriptor, "reason", LEVEL_FIRST},
    {&dfs__rec_seed__descriptor, "link_limits", 5},
    {&dfs__user__descriptor, "linked_ns", 5},
    {&dfs__op_limit_set__descriptor, "links", 5},
    {&dfs__entry__descriptor, "running_ns", 5},
    {&dfs__rec_free__descriptor, "running_ns", 5},
    {&dfs__user__descriptor, "expired", 5},
    {&dfs__object_lock__descriptor, "awaits_date", 5},
    {&dfs__moment_reply__descriptor, "confirmed_ns", LEVEL_FIRST},
};
const size_t level_n_fields = sizeof level_fields / sizeof level_fields[0];
