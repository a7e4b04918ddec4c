/* SPDX-License-Identifier: MPL-2.0 */
/* Tests what each operation does in a tracked bucket. The teardown runs fsck. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/ops/move_check.h"
#include "broker/namespace/versions/version_key.h"
#include "msgs/check.h"
#include "msgs/crypto/keywrap.h"
#include "t/unit/broker/namespace/ns_users.h"
#include "t/unit/broker/namespace/ns_versioning.h"

#define assert_versions(path, want) assert_string_equal (show_versions (fx, path), want)
#define assert_done(result)         assert_ok (ns_code (result))

static ns_fixture_t *with_bucket (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (set_versioning (fx, "/b", ENABLED));
    run_jobs (fx);
    return fx;
}

static uint64_t inode_of (ns_fixture_t *fx, const char *path)
{
    const Dfs__Attr *attr = ns_stat (fx, path);

    assert_non_null (attr);
    return attr->inode;
}

static int set_quota (ns_fixture_t *fx, const char *path, uint64_t bytes)
{
    Dfs__OpQuotaSet body = DFS__OP_QUOTA_SET__INIT;

    ns_text (&body.path, path);
    set (&body, bytes, bytes);
    return ns_code (APPLY (fx, QUOTA_SET, quota_set, &body));
}

/* Gives PATH a new end-to-end key with the number ID. */
static int encrypt_directory (ns_fixture_t *fx, const char *path, uint64_t id)
{
    Dfs__KeyGeneration generation = DFS__KEY_GENERATION__INIT, *list = &generation;
    Dfs__OpDirKey body = DFS__OP_DIR_KEY__INIT;
    Dfs__DirKey key = DFS__DIR_KEY__INIT;
    uint8_t fingerprint[FINGERPRINT_LEN] = {0};

    generation.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    key.id = id;
    key.kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    key.n_generations = 1;
    key.generations = &list;
    body.step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    body.key = &key;
    ns_text (&body.path, path);
    return ns_code (APPLY (fx, DIR_KEY, dir_key, &body));
}

static void deleting_the_newest_version_promotes_the_next (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const char *first = id_of (fx, put_object (fx, "/b//d/k", "a"));
    const uint64_t written = fx->time;
    const char *second = id_of (fx, put_object (fx, "/b//d/k", "b"));
    const char *marker = id_of (fx, delete_object (fx, "/b//d/k"));

    assert_versions ("/b/d/k", "- b a");
    assert_null (ns_stat (fx, "/b/d"));
    assert_code (ns_rmdir (fx, "/b"), DFS_ENOTEMPTY);
    assert_true (delete_version (fx, "/b//d/k", marker)->object->marker);
    assert_string_equal (ns_content (fx, "/b/d/k"), "b");
    assert_done (delete_version (fx, "/b//d/k", second));
    assert_code (ns_code (delete_version (fx, "/b//d/k", second)), DFS_ENOENT);
    assert_string_equal (ns_content (fx, "/b/d/k"), "a");
    assert_int_equal (ns_stat (fx, "/b/d/k")->written_ns, written);
    assert_done (delete_version (fx, "/b//d/k", first));
    assert_ok (ns_rmdir (fx, "/b"));
    assert_int_equal (table_size (&fx->ns->view, T_BUCKET), 0);
    assert_int_equal (table_size (&fx->ns->view, T_INODE), 1);
}

static void a_deleted_version_stays_in_the_history (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const char *first = id_of (fx, put_object (fx, "/b//k", "a"));

    assert_done (put_object (fx, "/b//k", "b"));
    assert_done (ns_prune (fx, fx->time, 4096));
    assert_versions ("/b/k", "b a");
    assert_done (delete_version (fx, "/b//k", first));
    assert_int_equal (ns_refs (fx, 'a'), 1);
    assert_done (ns_prune (fx, fx->time, 4096));
    assert_int_equal (ns_refs (fx, 'a'), 0);
}

static void suspension_replaces_the_null_version (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/b/d/k", "a"));
    assert_ok (set_versioning (fx, "/b", ENABLED));
    assert_done (put_object (fx, "/b//d/k", "b"));
    assert_versions ("/b/d/k", "b null=a");
    assert_code (set_versioning (fx, "/b", OFF), DFS_ECONFLICT);
    assert_ok (set_versioning (fx, "/b", SUSPENDED));
    assert_string_equal (id_of (fx, put_object (fx, "/b//d/k", "c")), "null");
    assert_done (put_object (fx, "/b//d/k", "d"));
    assert_versions ("/b/d/k", "null=d b");
    assert_ok (ns_rm (fx, "/b/d/k"));
    assert_versions ("/b/d/k", "null=- b");
    assert_done (delete_version (fx, "/b//d/k", "null"));
    assert_string_equal (ns_content (fx, "/b/d/k"), "b");
}

static void a_file_without_a_label_waits_only_in_a_large_directory (void **state)
{
    ns_fixture_t *fx = *state;
    char path[32];

    for (int i = 0; i < 1100; i++) {
        snprintf (path, sizeof path, "/b/%04d/k", i);
        assert_ok (ns_put (fx, "cp", path, "a"));
    }
    const uint64_t last = inode_of (fx, path);
    assert_ok (set_versioning (fx, "/b", ENABLED));
    assert_done (extend_file (fx, inode_of (fx, "/b/0000/k"), false));
    assert_code (ns_code (extend_file (fx, last, false)), DFS_EAGAIN);
    assert_ok (ns_put (fx, "r", path, "b"));
    run_jobs (fx);
    assert_done (extend_file (fx, last, false));
    assert_versions (path, "b. b null=a");
}

static void a_write_waits_until_its_hard_link_is_split (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpBucket settings = DFS__OP_BUCKET__INIT;

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (ns_put (fx, "c", "/out", "a"));
    assert_ok (ns_link (fx, "/out", "/b/k"));
    ns_text (&settings.path, "/b");
    set (&settings, versioning, DFS__VERSIONING__VERSIONING_ENABLED);
    set (&settings, split_links, true);
    assert_done (APPLY (fx, BUCKET, bucket, &settings));
    assert_code (ns_code (extend_file (fx, inode_of (fx, "/out"), false)), DFS_EAGAIN);
    run_jobs (fx);
    assert_done (extend_file (fx, inode_of (fx, "/out"), false));
    assert_versions ("/b/k", "null=a");
}

static void an_open_file_makes_one_version (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    Dfs__OpMake make = DFS__OP_MAKE__INIT;

    fx->session = 5;
    ns_text (&make.path, "/b/k");
    make.type = DFS__FILE_TYPE__FILE_REGULAR;
    set (&make, draft, true);
    const Dfs__OpResult *made = APPLY (fx, MAKE, make, &make);
    assert_string_not_equal (id_of (fx, made),
                             id_of (fx, extend_file (fx, made->inode, true)));
    assert_versions ("/b/k", ".*");
    assert_ok (release_file (fx, made->inode, true));
    assert_versions ("/b/k", ".");
    assert_ok (ns_put (fx, "r", "/b/k", "a"));
    assert_done (extend_file (fx, made->inode, true));
    fx->session = 6;
    assert_ok (ns_put (fx, "r", "/b/k", "b"));
    assert_done (extend_file (fx, made->inode, true));
    assert_versions ("/b/k", "b.* b a. a .");
    assert_ok (expire_session (fx, 6));
    assert_versions ("/b/k", "b. b a. a .");
    assert_int_equal (table_size (&fx->ns->view, T_HELD), 0);
}

static void an_unlinked_open_file_is_no_version (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    Dfs__OpUnlink unlink = DFS__OP_UNLINK__INIT;

    fx->session = 5;
    uint64_t inode = put_object (fx, "/b//k", "a")->inode;
    assert_done (extend_file (fx, inode, true));
    ns_text (&unlink.path, "/b/k");
    unlink.n_keep = 1;
    unlink.keep = &inode;
    assert_int_equal (APPLY (fx, UNLINK, unlink, &unlink)->kept, inode);
    assert_null (extend_file (fx, inode, true)->object);
    assert_ok (release_file (fx, inode, true));
    assert_int_equal (ns_faults (fx), 0);
    assert_ok (release_file (fx, inode, false));
    assert_versions ("/b/k", "- a. a");
}

static void a_rename_changes_both_keys (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const uint64_t inode = put_object (fx, "/b//k", "a")->inode;

    assert_done (put_object (fx, "/b//l", "b"));
    assert_ok (ns_mv (fx, "/b/k", "/b/l"));
    assert_int_equal (inode_of (fx, "/b/l"), inode);
    assert_versions ("/b/k", "- a");
    assert_versions ("/b/l", "a b");
    assert_ok (ns_mv (fx, "/b/l", "/out"));
    assert_null (extend_file (fx, inode, false)->object);
    assert_ok (ns_mv (fx, "/out", "/b/l"));
    assert_versions ("/b/l", "a. - a b");
    assert_ok (ns_mv (fx, "/b", "/c"));
    assert_versions ("/c/l", "a. - a b");
}

static void folders_and_lifted_files_keep_their_keys (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const uint64_t inode = put_object (fx, "/b//k", "a")->inode;

    assert_done (put_folder (fx, "/b//k"));
    assert_int_equal (inode_of (fx, "/b/k/%="), inode);
    assert_done (extend_file (fx, inode, false));
    assert_true (delete_folder (fx, "/b//k")->object->marker);
    assert_int_equal (inode_of (fx, "/b/k"), inode);
    assert_versions ("/b/k", "a. a");
    assert_versions ("/b/k/%~", "- 0");
    assert_true (delete_object (fx, "/b//missing/k")->object->marker);
    assert_null (ns_stat (fx, "/b/missing"));
}

static void a_symlink_hides_no_version (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const char *first = id_of (fx, put_object (fx, "/b//d/k", "a"));
    const char *marker = id_of (fx, delete_object (fx, "/b//d/k"));

    assert_ok (ns_symlink (fx, "/", "/b/d"));
    assert_versions ("/b/d", "");
    assert_versions ("/b/d/k", "- a");
    assert_code (ns_code (delete_version (fx, "/b//d/k", marker)), DFS_EEXIST);
    assert_done (delete_version (fx, "/b//d/k", first));
    assert_done (put_object (fx, "/b//k", "b"));
    assert_ok (ns_mv (fx, "/b/d", "/b/k"));
    assert_versions ("/b/k", "- b");
}

static void operations_that_would_bypass_versions_are_refused (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    version_t versions[KEY_VERSIONS_MAX];

    assert_ok (ns_put (fx, "cp", "/b/d/k", "a"));
    assert_ok (ns_put (fx, "cp", "/out/k", "a"));
    assert_code (ns_link (fx, "/b/d/k", "/l"), DFS_EPERM);
    assert_code (ns_link (fx, "/out/k", "/b/l"), DFS_EPERM);
    assert_ok (ns_link (fx, "/out/k", "/l"));
    assert_code (ns_mv (fx, "/l", "/b/l"), DFS_EXDEV);
    assert_code (ns_mv (fx, "/b/d", "/b/e"), DFS_EXDEV);
    assert_code (ns_mv (fx, "/b/d", "/e"), DFS_EXDEV);
    assert_code (ns_mv (fx, "/out", "/b/e"), DFS_EPERM); /* it has a hard link */
    assert_ok (ns_put (fx, "cp", "/single/k", "a"));
    assert_code (ns_mv (fx, "/single", "/b/e"), DFS_EXDEV);
    assert_code (ns_code (ns_rm_tree (fx, "/b/d")), DFS_EXDEV);
    assert_ok (ns_mv (fx, "/b", "/out/b"));
    assert_code (ns_code (ns_rm_tree (fx, "/out")), DFS_EXDEV);
    assert_code (set_versioning (fx, "/out", ENABLED), DFS_ECONFLICT);
    assert_code (set_versioning (fx, "/out/b/d", ENABLED), DFS_ECONFLICT);
    assert_code (set_versioning (fx, "/", ENABLED), DFS_EINVAL);
    assert_ok (ns_mv (fx, "/out/b", "/b"));
    assert_ok (ns_mkdir (fx, "/c"));
    assert_ok (set_versioning (fx, "/c", ENABLED));
    assert_code (ns_mv (fx, "/c", "/b/c"), DFS_EPERM);
    assert_ok (ns_put (fx, "r", "/b/d/k", "b"));
    assert_int_equal (read_versions (fx, "/b/d/k", versions), 2);
    assert_true (ns_code (extend_file (fx, versions[1].inode, false)) < 0);
    assert_ok (ns_rm (fx, "/b/d/k"));
    assert_ok (ns_rmdir (fx, "/b/d"));
    assert_code (ns_mv (fx, "/c", "/b"), DFS_ENOTEMPTY);
    assert_code (ns_code (ns_rm_tree (fx, "/b")), DFS_ENOTEMPTY);
    assert_versions ("/b/d/k", "- b a");
    assert_done (ns_rm_tree (fx, "/c"));
    assert_int_equal (table_size (&fx->ns->view, T_BUCKET), 1);
}

#define STEP(name) DFS__RENAME_STEP__RENAME_##name

static int move_step (ns_fixture_t *fx, uint32_t user, const char *from, const char *to,
                      Dfs__RenameStep step, bool inner)
{
    Dfs__OpRename body = DFS__OP_RENAME__INIT;
    Dfs__Op op = DFS__OP__INIT;

    ns_text (&body.from, from);
    ns_text (&body.to, to);
    set (&body, no_replace, true);
    set (&body, step, step);
    set (&body, inner, inner);
    op.op_case = DFS__OP__OP_RENAME;
    op.rename = &body;
    return apply_as (fx, user, &op);
}

static void the_steps_of_a_move_need_twins (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const uint32_t boss = add_somebody (fx, "boss", true), anna = add_user (fx, "anna");

    assert_ok (ns_put (fx, "cp", "/b/d/k", "a"));
    assert_ok (ns_mkdir (fx, "/b/other"));
    assert_code (move_step (fx, anna, "/b/d", "/b/e", STEP (BEGIN), false), DFS_EPERM);
    assert_ok (share (fx, boss, "/b", "anna", DFS__RIGHT__RIGHT_WRITE));
    assert_ok (set_quota (fx, "/b/other", 100));
    assert_code (move_step (fx, anna, "/b/other", "/b/e", STEP (BEGIN), false),
                 DFS_EPERM);
    assert_code (move_step (fx, anna, "/b/d/k", "/b/e", STEP (BEGIN), false),
                 DFS_ECONFLICT);
    assert_code (move_step (fx, anna, "/b/d", "/b/d/e", STEP (BEGIN), false),
                 DFS_ELOOP);
    assert_code (move_step (fx, anna, "/b/d", "/b/other", STEP (END), false),
                 DFS_ECONFLICT);
    assert_ok (move_step (fx, anna, "/b/d", "/b/e", STEP (BEGIN), false));
    assert_code (move_step (fx, anna, "/b/d/k", "/b/other/k", STEP (WHOLE), true),
                 DFS_ECONFLICT);
    assert_code (move_step (fx, anna, "/b/d/k", "/b/e/x", STEP (WHOLE), true),
                 DFS_ECONFLICT);
    assert_ok (move_step (fx, anna, "/b/d", "/b/e", STEP (END), false));
    assert_versions ("/b/d/k", "a");
    assert_ok (make_private (fx, "/b/d", true));
    assert_code (move_step (fx, boss, "/b/d/k", "/b/e/k", STEP (WHOLE), true),
                 DFS_ECONFLICT);
    assert_ok (make_private (fx, "/b/d", false));
    assert_ok (move_step (fx, anna, "/b/d/k", "/b/e/k", STEP (WHOLE), true));
    assert_code (ns_mv (fx, "/b/d", "/b/e/d"), DFS_ENOTEMPTY);
    assert_ok (move_step (fx, anna, "/b/d", "/b/e", STEP (END), false));
    assert_null (ns_stat (fx, "/b/d"));
    assert_versions ("/b/d/k", "- a");
    assert_versions ("/b/e/k", "a");
}

/* Sends the same request each time. */
static int repeat_move (ns_fixture_t *fx, uint64_t session)
{
    fx->session = session;
    fx->request = 1;
    fx->time -= SECOND; /* no check seems abandoned */
    const int rc = ns_mv (fx, "/big", "/b/big");
    fx->session = 0;
    return rc;
}

static void a_large_move_is_checked_in_steps (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const uint64_t last = MOVE_CHECKS_MAX + 1;
    char path[32];

    assert_ok (ns_put (fx, "cp", "/big/z/hr/pay", "a"));
    for (int i = 0; i < MOVE_CHECK_STEP; i++) {
        snprintf (path, sizeof path, "/big/%d", i);
        assert_ok (ns_symlink (fx, "target", path));
        arena_reset (fx->arena);
    }
    for (uint64_t session = 1; session <= last; session++)
        assert_code (repeat_move (fx, session), DFS_EAGAIN);
    assert_code (repeat_move (fx, 1), DFS_EXDEV);
    assert_code (repeat_move (fx, last), DFS_EAGAIN); /* it had to wait for a slot */
    assert_code (repeat_move (fx, last), DFS_EXDEV);

    assert_ok (make_private (fx, "/big/z/hr", true));
    assert_code (repeat_move (fx, 2), DFS_EPERM);
    ns_reopen (fx, false);
    assert_code (repeat_move (fx, 3), DFS_EAGAIN);
    assert_code (repeat_move (fx, 3), DFS_EPERM);
}

static void new_names_must_map_to_keys (void **state)
{
    static const char *const names[] = {"/b/%=", "/b/%=x", "/b/%+x", "/b/%~x", "/b/%~"};
    ns_fixture_t *fx = *state;
    char path[1100] = "/b";

    assert_ok (ns_put (fx, "cp", "/b/%=old", "a"));
    assert_ok (set_versioning (fx, "/b", ENABLED));
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        assert_code (ns_put (fx, "c", names[i], "a"), DFS_EINVAL);
    assert_ok (ns_mkdir (fx, "/b/d"));
    assert_code (ns_mkdir (fx, "/b/d/%="), DFS_EINVAL);
    assert_code (ns_mv (fx, "/b/d", "/b/%=x"), DFS_EINVAL);
    for (int i = 0; i < 5; i++)
        snprintf (path + strlen (path), sizeof path - strlen (path), "/%0204d", i);
    assert_ok (ns_put (fx, "cp", path, "a"));
    assert_code (ns_put (fx, "cp", strcat (path, "x"), "a"), DFS_EINVAL);
    assert_ok (ns_put (fx, "r", "/b/%=old", "b"));
    assert_ok (ns_mv (fx, "/b/%=old", "/b/new"));
    assert_versions ("/b/new", "b");
}

static void versions_keep_their_private_directory_and_their_key (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (encrypt_directory (fx, "/b/vault", 11));
    assert_ok (set_versioning (fx, "/b", ENABLED));
    assert_code (encrypt_directory (fx, "/b/other", 12), DFS_EINVAL);
    const char *first = id_of (fx, put_folder (fx, "/b//vault"));
    const char *marker = id_of (fx, delete_object (fx, "/b//vault/%~"));
    assert_code (ns_rmdir (fx, "/b/vault"), DFS_ENOTEMPTY);
    assert_code (ns_mv (fx, "/b/vault", "/vault"), DFS_ENOTEMPTY);
    assert_done (delete_version (fx, "/b//vault/%~", marker));
    assert_int_equal (ns_stat (fx, "/b/vault/%~")->key_id, 11);
    assert_done (delete_version (fx, "/b//vault/%~", first));
    assert_ok (ns_rmdir (fx, "/b/vault"));

    assert_ok (ns_put (fx, "cp", "/b/p/k", "a"));
    assert_ok (make_private (fx, "/b/p", true));
    assert_ok (ns_rm (fx, "/b/p/k"));
    assert_code (ns_rmdir (fx, "/b/p"), DFS_ENOTEMPTY);
    assert_ok (make_private (fx, "/b/p", false));
    assert_ok (ns_rmdir (fx, "/b/p"));
    assert_code (encrypt_directory (fx, "/b", 13), DFS_ENOTEMPTY);
}

static void versions_count_for_quotas (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const char *first = id_of (fx, put_object (fx, "/b//d/k", "a"));

    assert_ok (set_quota (fx, "/b", 2500));
    assert_ok (set_quota (fx, "/b/d", 1000));
    assert_done (put_object (fx, "/b//d/k", "b"));
    const Dfs__Below *below = ns_stat (fx, "/")->below;
    assert_true (below->bytes == 1000 && below->files == 1 && below->directories == 2);
    assert_true (below->version_bytes == 1000 && below->versions == 1 &&
                 below->buckets == 1);
    assert_code (ns_code (put_object (fx, "/b//d/k", "c")), DFS_EQUOTA);
    assert_code (ns_code (put_object (fx, "/b//l", "c")), DFS_EQUOTA);
    assert_code (ns_mv (fx, "/b/d/k", "/b/l"), DFS_EQUOTA);
    assert_code (ns_code (import_version (fx, "/b//d/k", "c", NULL, 5, 5)), DFS_EQUOTA);
    assert_ok (ns_mkdir (fx, "/small"));
    assert_ok (set_quota (fx, "/small", 1500));
    assert_code (ns_mv (fx, "/b", "/small/b"), DFS_EQUOTA);
    assert_ok (set_quota (fx, "/b", 1));
    assert_ok (ns_mv (fx, "/b/d/k", "/out"));
    assert_done (delete_object (fx, "/b//d/k"));
    assert_done (delete_version (fx, "/b//d/k", first));
    assert_versions ("/b/d/k", "- - b");
}

static void markers_of_missing_keys_stay_within_quotas (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    Dfs__OpQuotaSet quota = DFS__OP_QUOTA_SET__INIT;

    ns_text (&quota.path, "/b");
    set (&quota, files, 2);
    assert_done (APPLY (fx, QUOTA_SET, quota_set, &quota));
    assert_done (put_object (fx, "/b//k", "a"));
    assert_done (delete_object (fx, "/b//missing"));
    assert_code (ns_code (delete_object (fx, "/b//missing")), DFS_ENOENT);
    assert_code (ns_code (delete_object (fx, "/b//other")), DFS_ENOENT);
    assert_int_equal (ns_stat (fx, "/b")->below->markers, 1);
    assert_done (delete_object (fx, "/b//k"));
    assert_versions ("/b/k", "- a");
}

static void an_import_keeps_ids_times_and_order (void **state)
{
    ns_fixture_t *fx = with_bucket (state);

    assert_done (import_version (fx, "/b//d/k", "a", "one", 0, 100));
    assert_done (import_version (fx, "/b//d/k", "b", "two", 0, 100));
    assert_int_equal (ns_stat (fx, "/b/d/k")->written_ns, 100);
    assert_done (import_version (fx, "/b//d/k", NULL, "gone", 0, 100));
    assert_done (import_version (fx, "/b//d/k", "c", "null", 0, 50));
    assert_done (import_version (fx, "/b//d/k", "d", NULL, 70, 70));
    assert_null (ns_stat (fx, "/b/d"));
    assert_code (ns_code (import_version (fx, "/b//d/k", "e", "one", 0, 200)),
                 DFS_EEXIST);
    assert_code (ns_code (import_version (fx, "/b//d/k", "e", NULL, 70, 70)),
                 DFS_EEXIST);
    assert_versions ("/b/d/k", "gone=- two=b one=a d null=c");
    assert_done (
        import_version (fx, "/b//d/k", "e", "null", 0, fx->time + 99 * SECOND));
    assert_done (put_object (fx, "/b//d/k", "f"));
    assert_done (delete_version (fx, "/b//d/k", "two"));
    assert_versions ("/b/d/k", "f null=e gone=- one=a d");

    assert_ok (ns_mkdir (fx, "/plain"));
    assert_code (ns_code (import_version (fx, "/plain//k", "a", "one", 0, 9)),
                 DFS_EINVAL);
    assert_done (import_version (fx, "/plain//k", "a", "null", 0, 9));
    assert_int_equal (ns_stat (fx, "/plain/k")->written_ns, 9);
    assert_done (delete_version (fx, "/plain//k", "null"));
    assert_null (ns_stat (fx, "/plain/k"));
}

static void settings_and_imports_need_a_manager (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const uint32_t user = add_user (fx, "ann");
    Dfs__VersionImport imported = DFS__VERSION_IMPORT__INIT;
    Dfs__OpBucket settings = DFS__OP_BUCKET__INIT;
    Dfs__OpShare mirror = DFS__OP_SHARE__INIT;
    Dfs__Op change = DFS__OP__INIT, import = DFS__OP__INIT;

    ns_text (&settings.path, "/b");
    set (&settings, versioning, DFS__VERSIONING__VERSIONING_SUSPENDED);
    change.op_case = DFS__OP__OP_BUCKET;
    change.bucket = &settings;
    import.op_case = DFS__OP__OP_COMMIT;
    import.commit = object_commit (fx, "/b//k", "");
    import.commit->imported = &imported;
    assert_code (check_op (&import, false, NULL), DFS_EINVAL);
    set (&imported, number, 5);
    assert_ok (check_op (&import, false, NULL));
    assert_ok (share (fx, 0, "/b", "ann", WRITE));
    assert_code (apply_as (fx, user, &change), DFS_EPERM);
    assert_code (apply_as (fx, user, &import), DFS_EPERM);
    assert_ok (share (fx, 0, "/b", "ann", MANAGE));
    const size_t audited = table_size (&fx->ns->view, T_AUDIT);
    assert_ok (apply_as (fx, user, &change));
    assert_int_equal (table_size (&fx->ns->view, T_AUDIT), audited + 1);
    assert_ok (apply_as (fx, user, &import));

    const uint32_t keeper = add_somebody (fx, "link", true);
    Dfs__Op follow = DFS__OP__INIT, remove = DFS__OP__INIT;
    Dfs__OpVersionDelete deletion = DFS__OP_VERSION_DELETE__INIT;
    ns_text (&mirror.path, "/b");
    mirror.home = (char[]){"a:/b"};
    follow.op_case = DFS__OP__OP_SHARE;
    follow.share = &mirror;
    assert_ok (apply_as (fx, keeper, &follow));
    ns_text (&deletion.path, "/b//k");
    ns_text (&deletion.version_id, "0000000000000005");
    remove.op_case = DFS__OP__OP_VERSION_DELETE;
    remove.version_delete = &deletion;
    assert_code (apply_as (fx, user, &change), DFS_EROFS);
    assert_code (apply_as (fx, user, &import), DFS_EROFS);
    assert_code (apply_as (fx, user, &remove), DFS_EROFS);
    assert_ok (apply_as (fx, keeper, &change));
    assert_done (delete_object (fx, "/b//old/k"));
    assert_code (encrypt_directory (fx, "/b/old", 11), DFS_EINVAL);
    assert_ok (encrypt_directory (fx, "/b/vault", 11));
    assert_ok (apply_as (fx, keeper, &remove));
}

static void adding_cannot_replace_the_null_version (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t user = add_user (fx, "ann");
    Dfs__Op put = DFS__OP__INIT;

    assert_ok (ns_put (fx, "cp", "/b/k", "a"));
    assert_ok (set_versioning (fx, "/b", ENABLED));
    assert_ok (ns_rm (fx, "/b/k"));
    assert_ok (set_versioning (fx, "/b", SUSPENDED));
    put.op_case = DFS__OP__OP_COMMIT;
    put.commit = object_commit (fx, "/b//k", "");
    assert_ok (share (fx, 0, "/b", "ann", ADD));
    assert_code (apply_as (fx, user, &put), DFS_EPERM);
    assert_ok (share (fx, 0, "/b", "ann", WRITE));
    assert_ok (apply_as (fx, user, &put));
    assert_versions ("/b/k", "null=0 -");
}

static void a_repeated_request_reports_the_same_version (void **state)
{
    ns_fixture_t *fx = with_bucket (state);

    fx->session = 5;
    const char *id = id_of (fx, delete_object (fx, "/b//k"));
    fx->request--;
    assert_string_equal (id_of (fx, delete_object (fx, "/b//k")), id);
    assert_versions ("/b/k", "-");
}

/* Returns the records that a PUT, a DELETE and the deletion of its marker add. */
static size_t records_added (ns_fixture_t *fx)
{
    size_t sum = 0;

    for (int table = 0; table < T_COUNT; table++)
        sum -= table == T_MOMENT ? 0 : table_size (&fx->ns->view, table);
    assert_done (put_object (fx, "/b//d/k", "a"));
    assert_done (
        delete_version (fx, "/b//d/k", id_of (fx, delete_object (fx, "/b//d/k"))));
    for (int table = 0; table < T_COUNT; table++)
        sum += table == T_MOMENT ? 0 : table_size (&fx->ns->view, table);
    return sum;
}

static void a_request_costs_the_same_in_a_large_bucket (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    const int count = getenv ("DFS_LONG") ? 20000 : 500;
    char path[32];

    assert_done (put_object (fx, "/b//d/other", "a"));
    assert_done (put_object (fx, "/b//d/k", "a"));
    assert_done (put_object (fx, "/b//d/k", "a"));
    const size_t small = records_added (fx);
    for (int i = 0; i < count; i++) {
        snprintf (path, sizeof path, "/b//d/%d", i);
        assert_done (delete_object (fx, path));
        assert_done (put_object (fx, path, "a"));
        assert_done (put_object (fx, "/b//d/k", "a"));
        arena_reset (fx->arena);
    }
    assert_int_equal (records_added (fx), small);
}

static void the_deepest_key_fits_into_one_entry (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    char path[1100] = "/b/";

    for (int i = 0; i < 512; i++)
        strcat (path, "/a");
    const char *first = id_of (fx, put_object (fx, path, "a"));
    assert_done (delete_version (fx, path, id_of (fx, delete_object (fx, path))));
    assert_versions (path, "a");
    assert_done (delete_version (fx, path, first));
    assert_ok (ns_rmdir (fx, "/b"));
}

static void a_session_ends_with_many_deep_drafts (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    char path[1100] = "/b/";

    for (int i = 0; i < 500; i++)
        strcat (path, "/a");
    char *name = path + strlen (path);
    fx->session = 5;
    for (int i = 0; i < (getenv ("DFS_LONG") ? 1500 : 10); i++) {
        sprintf (name, "/%d", i);
        Dfs__OpCommit *commit = object_commit (fx, path, "");
        set (commit, draft, true);
        assert_done (ns_commit (fx, commit));
    }
    assert_ok (expire_session (fx, 5));
    assert_int_equal (table_size (&fx->ns->view, T_HELD), 0);
}

static void add_large_attribute (ns_fixture_t *fx, const char *path)
{
    static uint8_t value[60000];
    Dfs__OpSetattr request = DFS__OP_SETATTR__INIT;
    Dfs__Xattr xattr = DFS__XATTR__INIT, *list[] = {&xattr};

    ns_text (&xattr.name, "user.large");
    xattr.has_value = true;
    xattr.value = (ProtobufCBinaryData){sizeof value, value};
    ns_text (&request.path, path);
    request.xattrs = list;
    request.n_xattrs = 1;
    assert_done (APPLY (fx, SETATTR, setattr, &request));
}

static void the_memory_for_a_key_does_not_grow_with_its_directories (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    arena_t *arena = arena_new (128 * 1024);
    char path[100] = "/b";
    version_key_t key;

    for (int i = 0; i < 8; i++) {
        assert_ok (ns_mkdir (fx, strcat (path, "/a")));
        add_large_attribute (fx, path);
    }
    assert_ok (ns_put (fx, "c", strcat (path, "/f"), "a"));
    const uint64_t inode = inode_of (fx, path);
    assert_ok (state_begin (fx->ns, NULL));
    assert_int_equal (version_key_of_inode (&fx->ns->view, arena, inode, &key, NULL),
                      1);
    assert_string_equal (key.path, path + strlen ("/b/"));
    arena_destroy (&arena);
}

static void an_import_does_not_raise_the_numbers_of_other_keys (void **state)
{
    ns_fixture_t *fx = with_bucket (state);

    assert_done (import_version (fx, "/b//k", "a", NULL, 1ULL << 62, 1));
    assert_done (put_object (fx, "/b//k", "b"));
    assert_versions ("/b/k", "b a");
    assert_in_range (put_object (fx, "/b//other", "c")->object->number, 1,
                     fx->time + SECOND);
}

/* Short attributes take much more memory than their names and values. */
static void add_many_attributes (ns_fixture_t *fx, const char *path)
{
    enum { BATCH = 1000, COUNT = 4 * BATCH };
    static Dfs__Xattr xattrs[BATCH], *list[BATCH];
    static char names[BATCH][24];
    Dfs__OpSetattr request = DFS__OP_SETATTR__INIT;

    ns_text (&request.path, path);
    request.xattrs = list;
    request.n_xattrs = BATCH;
    for (int i = 0; i < COUNT; i++) {
        Dfs__Xattr *xattr = list[i % BATCH] = &xattrs[i % BATCH];
        dfs__xattr__init (xattr);
        snprintf (names[i % BATCH], sizeof *names, "user.%04d", i);
        ns_text (&xattr->name, names[i % BATCH]);
        xattr->has_value = true;
        if (i % BATCH == BATCH - 1)
            assert_done (APPLY (fx, SETATTR, setattr, &request));
    }
}

static void an_import_meets_a_version_with_many_attributes (void **state)
{
    ns_fixture_t *fx = with_bucket (state);

    assert_done (import_version (fx, "/b//k", "a", NULL, 5, 5));
    add_many_attributes (fx, "/b/k");
    assert_done (put_object (fx, "/b//k", "b"));
    assert_code (ns_code (import_version (fx, "/b//k", "c", NULL, 5, 5)), DFS_EEXIST);
}

/* The records of all drafts together exceed the reduced scratch arena. */
static void a_session_ends_with_many_large_drafts (void **state)
{
    ns_fixture_t *fx = with_bucket (state);
    arena_t *const scratch = fx->ns->scratch;
    char path[32];

    fx->session = 5;
    for (int i = 0; i < 20; i++) {
        snprintf (path, sizeof path, "/b/%d", i);
        assert_ok (ns_put (fx, "c", path, "a"));
        add_large_attribute (fx, path);
        assert_done (extend_file (fx, inode_of (fx, path), true));
    }
    fx->ns->scratch = arena_new (1 << 20);
    assert_ok (expire_session (fx, 5));
    arena_destroy (&fx->ns->scratch);
    fx->ns->scratch = scratch;
    assert_int_equal (table_size (&fx->ns->view, T_HELD), 0);
}

static void level_3_has_no_versions (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_put (fx, "cp", "/b/k", "a"));
    assert_code (set_versioning (fx, "/b", ENABLED), DFS_EVERSION);
    assert_code (ns_code (delete_version (fx, "/b//k", "null")), DFS_EVERSION);
    fx->session = 5;
    assert_null (extend_file (fx, inode_of (fx, "/b/k"), true)->object);
    assert_int_equal (table_size (&fx->ns->view, T_HELD), 0);
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, ns_setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (deleting_the_newest_version_promotes_the_next),
        TEST (a_deleted_version_stays_in_the_history),
        TEST (suspension_replaces_the_null_version),
        TEST (a_file_without_a_label_waits_only_in_a_large_directory),
        TEST (a_write_waits_until_its_hard_link_is_split),
        TEST (an_open_file_makes_one_version),
        TEST (an_unlinked_open_file_is_no_version),
        TEST (a_rename_changes_both_keys),
        TEST (folders_and_lifted_files_keep_their_keys),
        TEST (a_symlink_hides_no_version),
        TEST (operations_that_would_bypass_versions_are_refused),
        TEST (a_large_move_is_checked_in_steps),
        TEST (the_steps_of_a_move_need_twins),
        TEST (new_names_must_map_to_keys),
        TEST (versions_keep_their_private_directory_and_their_key),
        TEST (versions_count_for_quotas),
        TEST (markers_of_missing_keys_stay_within_quotas),
        TEST (an_import_keeps_ids_times_and_order),
        TEST (settings_and_imports_need_a_manager),
        TEST (adding_cannot_replace_the_null_version),
        TEST (the_deepest_key_fits_into_one_entry),
        TEST (a_session_ends_with_many_deep_drafts),
        TEST (the_memory_for_a_key_does_not_grow_with_its_directories),
        TEST (an_import_does_not_raise_the_numbers_of_other_keys),
        TEST (an_import_meets_a_version_with_many_attributes),
        TEST (a_session_ends_with_many_large_drafts),
        TEST (a_repeated_request_reports_the_same_version),
        TEST (a_request_costs_the_same_in_a_large_bucket),
        cmocka_unit_test_setup_teardown (level_3_has_no_versions, ns_setup_level_3,
                                         ns_teardown),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_versions", tests, NULL, NULL);
}
