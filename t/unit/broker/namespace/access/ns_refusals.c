/* SPDX-License-Identifier: MPL-2.0 */
/* Tests refusals that need a race, a faulty client or an older format level. Anna and
 * ben may write everywhere. */
#include <stdlib.h>
#include <string.h>

#include "msgs/check.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/key_path.h"
#include "msgs/public_grant.h"
#include "msgs/reason.h"
#include "msgs/transport/envelope.h"
#include "t/unit/broker/any_message.h"
#include "t/unit/broker/namespace/ns_buckets.h"

enum { ADA = 7 }; /* the administrator of the seed */

static uint32_t anna, ben;

static int setup_at (void **state, uint32_t level)
{
    ns_fixture_t *fx = *state = calloc (1, sizeof *fx);

    assert_non_null (fx);
    ns_make (fx);
    fx->level = level ? level : fx->level;
    ns_seed (fx);
    anna = add_user (fx, "anna");
    ben = add_user (fx, "ben");
    assert_ok (share (fx, 0, "/", "everyone", WRITE));
    return 0;
}

static int setup (void **state)
{
    return setup_at (state, 0);
}

static int setup_level_4 (void **state)
{
    return setup_at (state, 4);
}

/* Applies BODY, which must pass the check of a client's message, in USER's session. */
static const Dfs__OpResult *submit (ns_fixture_t *fx, uint32_t user, void *body)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__Entry entry = DFS__ENTRY__INIT;
    const unsigned id = envelope_case (&dfs__op__descriptor, body);
    dfs_error_t err;

    any_put (fx->arena, &op.base,
             protobuf_c_message_descriptor_get_field (&dfs__op__descriptor, id),
             (any_value_t){.message = body});
    if (check_op (&op, true, &err) < 0)
        fail_msg ("%s", err.text);
    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = &op;
    message_set (&entry, user, user);
    message_set (&entry, session, user);
    message_set (&entry, request, fx->request++);
    return ns_apply_entry (fx, &entry);
}

static const char *text_of (const Dfs__OpResult *result)
{
    return result->text ? result->text : dfs_error_name (ns_code (result));
}

static uint32_t reason_of (const Dfs__OpResult *result)
{
    return result->reason ? result->reason->number : 0;
}

#define assert_accepted(fx, user, body)                                                \
    assert_string_equal (text_of (submit (fx, user, body)), "DFS_OK")
#define assert_refused(fx, user, body, reason)                                         \
    assert_int_equal (reason_of (submit (fx, user, body)), REASON_##reason)

static ProtobufCBinaryData filled (ns_fixture_t *fx, char byte, size_t len)
{
    return (ProtobufCBinaryData){len, memset (arena_need (fx->arena, len), byte, len)};
}

/* --- directory keys --- */

/* Returns a request with the end-to-end key ID. Each letter of GENERATIONS fills one
 * fingerprint. */
static Dfs__OpDirKey *key_request (ns_fixture_t *fx, Dfs__DirKeyStep step,
                                   const char *path, uint64_t id,
                                   const char *generations)
{
    Dfs__OpDirKey *request = message_new (fx->arena, op_dir_key);

    request->step = step;
    ns_text (&request->path, path);
    request->key = message_new (fx->arena, dir_key);
    request->key->id = id;
    request->key->kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    for (size_t i = 0; generations[i]; i++) {
        Dfs__KeyGeneration *generation = message_new (fx->arena, key_generation);

        generation->fingerprint = filled (fx, generations[i], FINGERPRINT_LEN);
        if (i > 0)
            message_set (generation, previous, filled (fx, 'p', WRAPPED_LEN));
        message_add (fx->arena, request->key, generations, generation);
    }
    return request;
}

#define create_key(fx, path, id)                                                       \
    key_request (fx, DFS__DIR_KEY_STEP__DIR_KEY_CREATE, path, id, "a")
#define import_key(fx, path, id, generations)                                          \
    key_request (fx, DFS__DIR_KEY_STEP__DIR_KEY_IMPORT, path, id, generations)

/* Makes the key of REQUEST a managed one that is wrapped with the key MASTER. */
static Dfs__OpDirKey *managed (ns_fixture_t *fx, Dfs__OpDirKey *request,
                               uint64_t master)
{
    Dfs__KeyGeneration *generation = request->key->generations[0];

    request->key->kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    generation->master = generation->recovery = message_new (fx->arena, wrapped_key);
    generation->master->wrapping_key = master;
    generation->master->data = filled (fx, 'w', WRAPPED_LEN);
    return request;
}

static Dfs__KeyUse *key_use (ns_fixture_t *fx, uint64_t id)
{
    Dfs__KeyUse *use = message_new (fx->arena, key_use);

    use->id = id;
    return use;
}

/* Returns a page of upload 1 with one hole, which is valid under every key. */
static Dfs__OpStage *page_request (ns_fixture_t *fx, uint32_t page, uint64_t key)
{
    Dfs__OpStage *stage = message_new (fx->arena, op_stage);
    uint64_t size;

    stage->upload = 1;
    stage->page = page;
    stage->n_extents = ns_extents (fx, ".", page * 1000ULL, &stage->extents, &size);
    stage->key = key_use (fx, key);
    return stage;
}

static void a_commit_needs_the_key_of_its_directory (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpCommit *commit = ns_commit_op (fx, "c", "/vault/f", "");

    assert_accepted (fx, anna, create_key (fx, "/vault", 77));
    assert_accepted (fx, anna, create_key (fx, "/other", 78));
    commit->key = key_use (fx, 0);
    assert_refused (fx, anna, commit, DIRKEY_CHANGED);
    commit->key->id = 78;
    assert_refused (fx, anna, commit, DIRKEY_CHANGED);
    commit->key->id = 77;
    assert_accepted (fx, anna, commit);
}

static void plain_pages_do_not_enter_an_encrypted_directory (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpCommit *commit = ns_commit_op (fx, "c", "/vault/f", "");

    assert_accepted (fx, anna, page_request (fx, 0, 0));
    assert_accepted (fx, anna, create_key (fx, "/vault", 77));
    message_set (commit, upload, 1);
    commit->size = 1000;
    commit->key = key_use (fx, 77);
    assert_refused (fx, anna, commit, STAGED_OTHER_KEY);
    ns_text (&commit->path, "/f");
    commit->key->id = 0;
    assert_accepted (fx, anna, commit);
}

static void all_pages_of_an_upload_have_one_key (void **state)
{
    ns_fixture_t *fx = *state;

    assert_accepted (fx, anna, create_key (fx, "/vault", 77));
    assert_accepted (fx, anna, page_request (fx, 0, 77));
    assert_refused (fx, anna, page_request (fx, 1, 0), STAGED_OTHER_KEY);
    assert_accepted (fx, anna, page_request (fx, 1, 77));
}

static void a_new_key_does_not_replace_one_with_its_id (void **state)
{
    ns_fixture_t *fx = *state;

    assert_accepted (fx, anna, create_key (fx, "/vault", 77));
    assert_refused (fx, ben, create_key (fx, "/other", 77), DIRKEY_ID_TAKEN);
    assert_accepted (fx, ben, create_key (fx, "/other", 78));
}

static void an_imported_key_continues_the_known_generations (void **state)
{
    ns_fixture_t *fx = *state;

    assert_accepted (fx, ADA, import_key (fx, "/vault", 77, "ab"));
    assert_refused (fx, ADA, import_key (fx, "/vault", 77, "axc"), DIRKEY_DIVERGED);
    assert_accepted (fx, ADA, import_key (fx, "/vault", 77, "abc"));
}

static void a_managed_key_cannot_be_imported (void **state)
{
    ns_fixture_t *fx = *state;

    assert_refused (fx, ADA, managed (fx, import_key (fx, "/vault", 77, "a"), 5),
                    DIRKEY_IMPORT_MANAGED);
    assert_accepted (fx, ADA, import_key (fx, "/vault", 77, "a"));
}

static void a_managed_key_needs_the_current_master_key (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpClusterKeys *rotation = message_new (fx->arena, op_cluster_keys);

    rotation->keys = message_new (fx->arena, cluster_keys);
    message_set (rotation->keys, serial, 1);
    message_set (rotation->keys, master, 6);
    message_set (rotation->keys, recovery, filled (fx, 'r', 32));
    assert_ok (submit_as (fx, 0, rotation));
    assert_refused (fx, ADA, managed (fx, create_key (fx, "/vault", 77), 5),
                    MASTER_KEY_ROTATED);
    assert_accepted (fx, ADA, managed (fx, create_key (fx, "/vault", 77), 6));
}

static void a_shred_spares_another_directory_at_its_path (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpDirKey *shred = message_new (fx->arena, op_dir_key);

    assert_accepted (fx, anna, create_key (fx, "/vault", 77));
    assert_accepted (fx, anna, create_key (fx, "/other", 78));
    shred->step = DFS__DIR_KEY_STEP__DIR_KEY_SHRED;
    ns_text (&shred->path, "/vault");
    message_set (shred, inode, ns_stat (fx, "/other")->inode);
    assert_refused (fx, ADA, shred, SHRED_PATH_CHANGED);
    shred->inode = ns_stat (fx, "/vault")->inode;
    assert_accepted (fx, ADA, shred);
}

/* --- users and keys --- */

static void only_administrators_read_the_audit_log (void **state)
{
    ns_fixture_t *fx = *state;
    const Dfs__Audit request = DFS__AUDIT__INIT;
    Dfs__AuditReply reply;

    assert_code (namespace_audit (fx->ns, &request, anna, fx->arena, &reply, NULL),
                 DFS_EPERM);
    assert_ok (namespace_audit (fx->ns, &request, ADA, fx->arena, &reply, NULL));
}

static void only_administrators_see_the_state_of_a_job (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__JobStateReply reply;

    assert_code (namespace_job_state (fx->ns, 1, anna, fx->arena, &reply, NULL),
                 DFS_EPERM);
    assert_ok (namespace_job_state (fx->ns, 1, ADA, fx->arena, &reply, NULL));
}

static int export_credentials (ns_fixture_t *fx, uint32_t asker)
{
    static const uint8_t key[32];
    Dfs__Users request = DFS__USERS__INIT;
    Dfs__UsersReply reply;

    request.credentials = (char[]){"/"};
    return namespace_credentials (fx->ns, &request, key, asker, fx->time, fx->arena,
                                  &reply, NULL);
}

static void only_administrators_export_credentials (void **state)
{
    ns_fixture_t *fx = *state;

    assert_code (export_credentials (fx, anna), DFS_EPERM);
    assert_code (export_credentials (fx, add_gateway (fx, "gate")), DFS_EPERM);
    assert_ok (export_credentials (fx, ADA));
}

static Dfs__OpUserEdit *user_request (ns_fixture_t *fx, Dfs__UserStep step,
                                      const char *name)
{
    Dfs__OpUserEdit *request = message_new (fx->arena, op_user_edit);

    request->step = step;
    request->name = (char *)(uintptr_t)name;
    return request;
}

static void a_revoked_machine_creates_no_key (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpUserEdit *machine = user_request (fx, DFS__USER_STEP__USER_INVITE, "anna");
    Dfs__OpUserEdit *revoke = user_request (fx, DFS__USER_STEP__USER_FORGET, "anna");
    Dfs__OpKeyEdit *key = message_new (fx->arena, op_key_edit);

    message_set (machine, key, filled (fx, 'm', 32));
    revoke->label = machine->label = (char[]){"laptop"};
    assert_accepted (fx, ADA, machine);
    key->name = (char[]){"first"};
    key->has_path = true;
    ns_text (&key->path, "/");
    message_set (key, most, DFS__RIGHT__RIGHT_READ);
    message_set (key, key, filled (fx, '1', 32));
    key->created_on = message_new (fx->arena, key_origin);
    message_set (key->created_on, machine, machine->key);
    assert_accepted (fx, anna, key);
    assert_accepted (fx, ADA, revoke);
    key->name = (char[]){"second"};
    key->key = filled (fx, '2', 32);
    assert_refused (fx, anna, key, ACCESS_REVOKED);
}

static void a_gateway_cannot_be_an_administrator (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpUserEdit *request = user_request (fx, DFS__USER_STEP__USER_ADD, "gate");

    message_set (request, gateway, true);
    message_set (request, admin, true);
    assert_refused (fx, ADA, request, GATEWAY_AS_ADMIN);
    request->admin = false;
    assert_accepted (fx, ADA, request);
}

static void an_external_user_does_not_become_a_group (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpUserEdit *request = user_request (fx, DFS__USER_STEP__USER_EXTERNAL, "carl");

    request->external = (char[]){"id-1"};
    assert_accepted (fx, ADA, request);
    message_set (request, group, true);
    assert_refused (fx, ADA, request, OTHER_KIND);
}

static void no_external_group_is_called_everyone (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpUserEdit *request =
        user_request (fx, DFS__USER_STEP__USER_EXTERNAL, "Everyone");

    request->external = (char[]){"id-1"};
    message_set (request, group, true);
    assert_refused (fx, ADA, request, USER_NAME_TAKEN);
    request->name = (char[]){"staff"};
    assert_accepted (fx, ADA, request);
}

/* --- shares and public grants --- */

static void the_root_cannot_be_private (void **state)
{
    ns_fixture_t *fx = *state;

    assert_code (make_private (fx, "/", true), DFS_EINVAL);
    assert_ok (make_private (fx, "/", false));
}

static void the_root_cannot_be_public (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpPublish *request = message_new (fx->arena, op_publish);
    Dfs__PublicGrant *grant = message_new (fx->arena, public_grant);

    grant->actions = PUBLIC_GET;
    ns_text (&grant->key, "f");
    request->policy = message_new (fx->arena, public_policy);
    ns_text (&request->policy->document, "{}");
    message_add (fx->arena, request->policy, grants, grant);
    ns_text (&request->path, "/");
    assert_refused (fx, ADA, request, PUBLIC_ROOT);
    assert_ok (ns_mkdir (fx, "/b"));
    ns_text (&request->path, "/b");
    assert_accepted (fx, ADA, request);
}

/* The key is copied to a buffer of OBJECT_KEY_MAX bytes. */
static void a_public_request_with_an_overlong_key_is_denied (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__PublicRequest request = DFS__PUBLIC_REQUEST__INIT;
    Dfs__UsersReply reply;

    assert_ok (ns_mkdir (fx, "/b"));
    ns_text (&request.bucket, "/b");
    request.action = PUBLIC_GET;
    message_set (&request, acl, true);
    message_set (&request, key, filled (fx, 'k', 4 * (size_t)OBJECT_KEY_MAX));
    assert_code (namespace_public (fx->ns, &request, ADA, fx->arena, &reply, NULL),
                 DFS_EPERM);
}

static Dfs__OpRename *rename_request (ns_fixture_t *fx, const char *from,
                                      const char *to)
{
    Dfs__OpRename *request = message_new (fx->arena, op_rename);

    ns_text (&request->from, from);
    ns_text (&request->to, to);
    return request;
}

static void level_4_lets_only_a_manager_bring_shares_into_a_bucket (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpRename *request = rename_request (fx, "/d", "/b/d");

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (ns_mkdir (fx, "/d"));
    enable_versions (fx, "/b", false);
    assert_ok (share (fx, 0, "/d", "anna", MANAGE));
    assert_refused (fx, anna, request, PERMISSIONS_ENTER_BUCKET);
    assert_ok (share (fx, 0, "/b", "anna", MANAGE));
    assert_accepted (fx, anna, request);
}

/* --- enforced modes --- */

static void set_mode (ns_fixture_t *fx, const char *path, uint32_t mode)
{
    Dfs__OpSetattr request = DFS__OP_SETATTR__INIT;

    ns_text (&request.path, path);
    message_set (&request, mode, mode);
    assert_accepted (fx, ADA, &request);
}

static void enforce_modes (ns_fixture_t *fx, const char *path, bool on)
{
    Dfs__OpShare request = DFS__OP_SHARE__INIT;

    ns_text (&request.path, path);
    message_set (&request, enforce_modes, on);
    assert_accepted (fx, ADA, &request);
}

/* Opens WHERE for reading as anna, at the log index AT or now. */
static int open_at (ns_fixture_t *fx, uint64_t at, const where_t *where)
{
    Dfs__Attr *attr;

    namespace_ask_as (fx->ns, anna);
    const int rc =
        at ? namespace_stat_at (fx->ns, at, where, STAT_OPEN, fx->arena, &attr, NULL)
           : namespace_stat (fx->ns, where, STAT_OPEN, fx->arena, &attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return rc;
}

static void level_4_needs_permission_and_mode_at_one_hard_link (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/o/private/f", "A"));
    assert_ok (ns_mkdir (fx, "/o/closed"));
    assert_ok (ns_link (fx, "/o/private/f", "/o/closed/f"));
    assert_ok (make_private (fx, "/o/private", true));
    set_mode (fx, "/o/closed", 0700);
    enforce_modes (fx, "/o", true);
    const where_t number = {ns_stat (fx, "/o/closed/f")->inode, "", 0};
    assert_code (open_at (fx, 0, &number), DFS_EPERM);
    set_mode (fx, "/o/closed", 0755);
    assert_ok (open_at (fx, 0, &number));
    set_mode (fx, "/o/closed/f", 0600);
    assert_code (open_at (fx, 0, &number), DFS_EPERM);
}

/* Returns a log index at which anna may read /o/f under enforced modes. */
static uint64_t make_readable_file (ns_fixture_t *fx)
{
    assert_ok (ns_put (fx, "cp", "/o/f", "A"));
    assert_ok (ns_mkdir (fx, "/o/closed"));
    set_mode (fx, "/o/closed", 0700);
    enforce_modes (fx, "/o", true);
    return namespace_applied (fx->ns);
}

static void level_4_closes_the_history_of_a_moved_file (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_readable_file (fx);
    const where_t file = {0, "/o/f", 4};

    assert_ok (ns_mv (fx, "/o/f", "/o/g"));
    assert_ok (open_at (fx, at, &file));
    assert_ok (ns_mv (fx, "/o/g", "/o/closed/g"));
    assert_code (open_at (fx, at, &file), DFS_EPERM);
}

static void level_4_closes_the_history_of_a_replaced_file (void **state)
{
    ns_fixture_t *fx = *state;
    const uint64_t at = make_readable_file (fx);
    const where_t file = {0, "/o/f", 4};

    assert_ok (ns_put (fx, "c", "/o/saved", "B"));
    assert_ok (ns_mv (fx, "/o/saved", "/o/f"));
    assert_ok (open_at (fx, at, &file));
    set_mode (fx, "/o/f", 0600);
    assert_code (open_at (fx, at, &file), DFS_EPERM);
}

static void a_move_name_by_name_stops_when_its_source_enforces_modes (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpRename *begin = rename_request (fx, "/o/d", "/o/twin");
    Dfs__OpRename *inner = rename_request (fx, "/o/d/f", "/o/twin/f");

    assert_ok (ns_put (fx, "cp", "/o/d/f", "A"));
    set_mode (fx, "/o", 0777);
    set_mode (fx, "/o/d", 0777);
    enforce_modes (fx, "/o", true);
    message_set (begin, step, DFS__RENAME_STEP__RENAME_BEGIN);
    assert_accepted (fx, anna, begin);
    message_set (inner, inner, true);
    message_set (inner, no_replace, true);
    enforce_modes (fx, "/o/d", true);
    assert_code (ns_code (submit (fx, anna, inner)), DFS_EPERM);
    enforce_modes (fx, "/o/d", false);
    assert_accepted (fx, anna, inner);
}

/* --- writes and file locks --- */

static void a_range_ends_within_the_new_size (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpWrite *request = message_new (fx->arena, op_write);
    Dfs__WriteRange *range = message_new (fx->arena, write_range);

    assert_ok (ns_put (fx, "c", "/f", "XYZ"));
    ns_text (&request->path, "/f");
    range->n_extents = ns_extents (fx, "AB", 0, &range->extents, &range->length);
    message_add (fx->arena, request, ranges, range);
    message_set (request, size, 1999);
    assert_refused (fx, anna, request, RANGE_BEYOND_END);
    request->size++;
    assert_accepted (fx, anna, request);
}

static void a_missing_inode_cannot_be_locked (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpLock *request = message_new (fx->arena, op_lock);

    assert_ok (ns_put (fx, "c", "/f", "A"));
    request->lock = message_new (fx->arena, lock);
    request->lock->type = DFS__LOCK_TYPE__LOCK_WRITE;
    request->inode = ns_stat (fx, "/f")->inode + 1;
    assert_code (ns_code (submit (fx, ADA, request)), DFS_ESTALE);
    request->inode--;
    assert_accepted (fx, ADA, request);
}

#define CASE(name)    cmocka_unit_test_setup_teardown (name, setup, ns_teardown)
#define LEVEL_4(name) cmocka_unit_test_setup_teardown (name, setup_level_4, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        CASE (a_commit_needs_the_key_of_its_directory),
        CASE (plain_pages_do_not_enter_an_encrypted_directory),
        CASE (all_pages_of_an_upload_have_one_key),
        CASE (a_new_key_does_not_replace_one_with_its_id),
        CASE (an_imported_key_continues_the_known_generations),
        CASE (a_managed_key_cannot_be_imported),
        CASE (a_managed_key_needs_the_current_master_key),
        CASE (a_shred_spares_another_directory_at_its_path),
        CASE (only_administrators_read_the_audit_log),
        CASE (only_administrators_see_the_state_of_a_job),
        CASE (only_administrators_export_credentials),
        CASE (a_revoked_machine_creates_no_key),
        CASE (a_gateway_cannot_be_an_administrator),
        CASE (an_external_user_does_not_become_a_group),
        CASE (no_external_group_is_called_everyone),
        CASE (the_root_cannot_be_private),
        CASE (the_root_cannot_be_public),
        LEVEL_4 (level_4_lets_only_a_manager_bring_shares_into_a_bucket),
        LEVEL_4 (level_4_needs_permission_and_mode_at_one_hard_link),
        LEVEL_4 (level_4_closes_the_history_of_a_moved_file),
        LEVEL_4 (level_4_closes_the_history_of_a_replaced_file),
        CASE (a_move_name_by_name_stops_when_its_source_enforces_modes),
        CASE (a_range_ends_within_the_new_size),
        CASE (a_missing_inode_cannot_be_locked),
        CASE (a_public_request_with_an_overlong_key_is_denied),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_refusals", tests, NULL, NULL);
}
