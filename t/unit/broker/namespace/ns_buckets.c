/* SPDX-License-Identifier: MPL-2.0 */
/* Builds the log entries for buckets and versions, and applies them to the fixture. */
#include "t/unit/broker/namespace/ns_buckets.h"

#include <string.h>

#include "broker/namespace/access/version_path.h"
#include "broker/namespace/records/inode.h"
#include "broker/namespace/versions/version.h"
#include "msgs/check.h"
#include "msgs/transport/envelope.h"
#include "t/unit/broker/any_message.h"

enum { VERSIONS_MAX = 16 };

int submit_as (ns_fixture_t *fx, uint32_t user, void *body)
{
    Dfs__Op op = DFS__OP__INIT;
    const unsigned id = envelope_case (&dfs__op__descriptor, body);

    any_put (fx->arena, &op.base,
             protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, id),
             (any_value_t){.message = body});
    const int rc = check_op (&op, true, NULL);
    return rc < 0 ? rc : apply_as (fx, user, &op);
}

Dfs__OpBucket *bucket_request (ns_fixture_t *fx, const char *path)
{
    Dfs__OpBucket *request = message_new (fx->arena, op_bucket);

    ns_text (&request->path, path);
    return request;
}

void enable_versions (ns_fixture_t *fx, const char *path, bool lock)
{
    Dfs__OpBucket *request = bucket_request (fx, path);

    message_set (request, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    message_tell (request, object_lock, lock);
    assert_ok (submit_as (fx, 0, request));
    finish_jobs (fx);
}

void set_mirror (ns_fixture_t *fx, const char *path, const char *home)
{
    Dfs__OpShare request = DFS__OP_SHARE__INIT;

    ns_text (&request.path, path);
    request.home = (char *)(uintptr_t)home;
    assert_ok (submit_as (fx, 0, &request));
}

/* --- versions --- */

static int read_versions (ns_fixture_t *fx, const char *path, version_t *list)
{
    view_t *view = &fx->ns->view;
    version_key_t key;
    uint64_t dir = 0, number = UINT64_MAX;

    assert_ok (state_begin (fx->ns, NULL));
    assert_int_equal (version_path_resolve (view, fx->arena,
                                            &(where_t){0, path, strlen (path)}, &key,
                                            NULL),
                      1);
    int n = version_current (view, fx->arena, &key, list, NULL);
    assert_in_range (n, 0, 1);
    if (version_dir (view, fx->arena, &key, &dir, NULL) == 0)
        return n;
    while (version_older (view, fx->arena, dir, number, &list[n], NULL) > 0) {
        number = version_number (list[n].rec);
        assert_true (++n < VERSIONS_MAX);
    }
    return n;
}

const char *versions_of (ns_fixture_t *fx, const char *path)
{
    version_t list[VERSIONS_MAX];
    char *text = arena_need (fx->arena, 16 * VERSIONS_MAX), *end = text;

    for (int i = 0, n = read_versions (fx, path, list); i < n; i++) {
        const Dfs__RecInode *rec = list[i].rec;
        end = stpcpy (end, i > 0 ? " " : "");
        end = stpcpy (end, rec->marker
                               ? "-"
                               : ns_content_of (fx, list[i].inode, inode_layout (rec)));
    }
    return text;
}

ProtobufCBinaryData version_id_at (ns_fixture_t *fx, const char *path, int position)
{
    version_t list[VERSIONS_MAX];
    char *id = arena_need (fx->arena, VERSION_ID_MAX + 1);

    assert_true (position < read_versions (fx, path, list));
    version_id_format (version_describe (fx->arena, list[position].rec), id);
    return (ProtobufCBinaryData){strlen (id), (uint8_t *)id};
}

Dfs__OpObjectLock *lock_request (ns_fixture_t *fx, const char *path, int position)
{
    Dfs__OpObjectLock *request = message_new (fx->arena, op_object_lock);

    ns_text (&request->path, path);
    message_set (request, version_id, version_id_at (fx, path, position));
    return request;
}

Dfs__OpObjectLock *retain_request (ns_fixture_t *fx, const char *path, int position,
                                   Dfs__RetentionMode mode, uint64_t period)
{
    Dfs__OpObjectLock *request = lock_request (fx, path, position);

    message_set (request, set_retention, true);
    message_set (request, mode, mode);
    message_set (request, until_ns, fx->time + period);
    return request;
}

int set_hold (ns_fixture_t *fx, uint32_t user, const char *path, int position, bool on)
{
    Dfs__OpObjectLock *request = lock_request (fx, path, position);

    message_set (request, hold, on);
    return submit_as (fx, user, request);
}

int delete_version (ns_fixture_t *fx, uint32_t user, const char *path, int position,
                    bool bypass)
{
    Dfs__OpVersionDelete request = DFS__OP_VERSION_DELETE__INIT;

    ns_text (&request.path, path);
    request.version_id = version_id_at (fx, path, position);
    message_tell (&request, bypass, bypass);
    return submit_as (fx, user, &request);
}

/* --- the leader --- */

int finish_jobs (ns_fixture_t *fx)
{
    int steps = 0;

    for (uint64_t job; (job = namespace_next_job (fx->ns, fx->time)); steps++) {
        assert_true (steps < 1000);
        assert_ok (ns_code (ns_step (fx, job, 4096)));
    }
    return steps;
}

int stay_idle (ns_fixture_t *fx, uint64_t time)
{
    Dfs__OpExpire expire = DFS__OP_EXPIRE__INIT;
    Dfs__OpPrune prune = DFS__OP_PRUNE__INIT;
    const uint64_t end = fx->time + time;
    int entries = 0;

    expire.max_records = prune.max_records = 4096;
    do {
        namespace_place_t place = {.len = 0};
        fx->time += end - fx->time < HOUR ? end - fx->time : HOUR;
        for (finish_jobs (fx); namespace_expiry_due (fx->ns, fx->time); entries++) {
            assert_true (entries < 1000);
            assert_ok (submit_as (fx, 0, &expire));
        }
        prune.up_to_time_ns = message_set (&prune, now_ns, fx->time);
        if (namespace_prune_due (fx->ns, fx->time, UINT64_MAX, &place))
            assert_ok (submit_as (fx, 0, &prune));
    } while (fx->time < end);
    return entries;
}
