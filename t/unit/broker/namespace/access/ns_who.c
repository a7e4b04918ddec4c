/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the decision about access, and the report of its reasons. In each case, anna
 * manages /p, ben may write there, and /p/s is private to anna. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/access/walk.h"
#include "msgs/access.h"
#include "msgs/caller.h"
#include "msgs/posix_acl.h"
#include "msgs/public_grant.h"
#include "t/unit/broker/namespace/ns_users.h"

#define OP(NAME, field, body)                                                          \
    (&(Dfs__Op){PROTOBUF_C_MESSAGE_INIT (&dfs__op__descriptor),                        \
                .op_case = DFS__OP__OP_##NAME, .field = (body)})
#define TEXT(text) ((char *)(uintptr_t)(text))

enum { EDIT = MAY_READ | MAY_CHANGE | MAY_REMOVE, BEN_UID = 1002 };

static ns_fixture_t *fx;
static uint32_t anna, ben;

static int setup (void **state)
{
    ns_setup (state);
    fx = *state;
    anna = add_user (fx, "anna");
    ben = add_user (fx, "ben");
    assert_ok (ns_put (fx, "cpi", "/p/s/pay", "1"));
    assert_ok (ns_put (fx, "cpi", "/p/d/f", "2"));
    assert_ok (share (fx, 0, "/p", "anna", MANAGE));
    assert_ok (share (fx, 0, "/p", "ben", WRITE));
    assert_ok (share (fx, 0, "/p/s", "anna", MANAGE));
    return make_private (fx, "/p/s", true);
}

static int ask (uint32_t asker, const char *path, const char *who, uint32_t after,
                Dfs__RightsReply *out)
{
    Dfs__Rights request = DFS__RIGHTS__INIT;

    ns_text (&request.path, path);
    request.who = TEXT (who);
    request.after = after;
    return namespace_who (fx->ns, &request, asker, fx->time, fx->arena, out, NULL);
}

/* Checks that WHO has ACTIONS on PATH, and that one reason is CAUSE at the path WHERE.
 */
static void expect (uint32_t asker, const char *path, const char *who, uint32_t actions,
                    uint32_t cause, const char *where)
{
    Dfs__RightsReply reply;

    assert_ok (ask (asker, path, who, 0, &reply));
    assert_int_equal (reply.access[0]->actions, actions);
    for (size_t i = 0; i < reply.access[0]->n_reasons; i++) {
        const Dfs__AccessReason *why = reply.access[0]->reasons[i];
        if (why->cause == cause && why->path.len == strlen (where) &&
            (!*where || memcmp (why->path.data, where, why->path.len) == 0))
            return;
    }
    fail_msg ("%s on %s lacks the cause %u at '%s'", who, path, cause, where);
}

static void edit_ben (Dfs__UserStep step)
{
    Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

    body.name = TEXT ("ben");
    body.step = step;
    set (&body, uid, BEN_UID);
    set (&body, gid, 100);
    assert_ok (apply_as (fx, 0, OP (USER_EDIT, user_edit, &body)));
}

static void enforce_modes (void)
{
    Dfs__OpShare body = DFS__OP_SHARE__INIT;

    ns_text (&body.path, "/p");
    set (&body, enforce_modes, true);
    assert_ok (apply_as (fx, 0, OP (SHARE, share, &body)));
}

/* Adds a mount key of anna for /p, which expires after an hour. */
static uint32_t add_mount (void)
{
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    uint8_t key[32] = {7};

    body.name = TEXT ("server");
    body.owner = TEXT ("anna");
    body.has_path = true;
    ns_text (&body.path, "/p");
    set (&body, key, ((ProtobufCBinaryData){sizeof key, key}));
    set (&body, most, DFS__RIGHT__RIGHT_WRITE);
    set (&body, mount, true);
    set (&body, expires_ns, fx->time + 3600 * SECOND);
    assert_ok (apply_as (fx, 0, OP (KEY_EDIT, key_edit, &body)));
    return ben + 1;
}

/* Saves PATH as USER, with ben's UID as the caller. */
static int save (uint32_t user, const char *path)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;

    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = OP (COMMIT, commit, ns_commit_op (fx, "cri", path, "3"));
    set (&entry, user, user);
    set (&entry, caller_uid, BEN_UID);
    return ns_code (ns_apply_entry (fx, &entry));
}

static void shares_and_accounts_are_explained (void **state)
{
    (void)state;
    expect (anna, "/p/d/f", "ben", EDIT, CAUSE_SHARE, "/p");
    expect (anna, "/p/s/pay", "ben", 0, CAUSE_PRIVATE, "/p/s");
    assert_ok (share (fx, 0, "/p", "ben", ADD));
    assert_ok (save (ben, "/p/new"));
    expect (ben, "/p/new", "ben", EDIT, CAUSE_RECENT, "/p");
    fx->time += SECOND * 25 * 3600;
    expect (ben, "/p/new", "ben", MAY_READ, CAUSE_NO_SHARE, "");
    edit_ben (DFS__USER_STEP__USER_DISABLE);
    expect (anna, "/p/new", "ben", 0, CAUSE_DISABLED, "");
    assert_code (save (ben, "/p/late"), DFS_EPERM);
}

static void other_names_count_and_stay_secret (void **state)
{
    (void)state;
    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (share (fx, 0, "/b", "ben", READ));
    assert_ok (ns_link (fx, "/p/s/pay", "/b/copy"));
    expect (0, "/p/s/pay", "ben", MAY_READ, CAUSE_OTHER_NAME, "/b/copy");
    expect (anna, "/p/s/pay", "ben", MAY_READ, CAUSE_OTHER_NAME, "");
}

static void modes_are_explained (void **state)
{
    /* user::rwx group::r-- group:100:--x mask::r-x other::--- */
    uint32_t acl[] = {2,   0x70001, ~0U, 0x40004, ~0U, 0x10008,
                      100, 0x50010, ~0U, 0x20,    ~0U};
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;
    Dfs__Xattr xattr = DFS__XATTR__INIT, *xattrs = &xattr;

    (void)state;
    enforce_modes ();
    edit_ben (DFS__USER_STEP__USER_MAP);
    ns_text (&body.path, "/p/d");
    set (&body, mode, 0733);
    set (&body, gid, 100);
    assert_ok (apply_as (fx, 0, OP (SETATTR, setattr, &body)));
    expect (anna, "/p/d", "ben", MAY_ADD | MAY_CHANGE | MAY_REMOVE_INSIDE, CAUSE_MODE,
            "/p/d");
    assert_ok (save (ben, "/p/d/new"));
    ns_text (&xattr.name, XATTR_ACL_ACCESS);
    set (&xattr, value, ((ProtobufCBinaryData){sizeof acl, (uint8_t *)acl}));
    body.has_mode = false;
    body.xattrs = &xattrs;
    body.n_xattrs = 1;
    assert_ok (apply_as (fx, 0, OP (SETATTR, setattr, &body)));
    expect (anna, "/p/d", "ben", MAY_READ, CAUSE_MODE, "/p/d");
}

static void only_managers_see_the_keys_of_others (void **state)
{
    Dfs__RightsReply reply;

    (void)state;
    add_mount ();
    expect (anna, "/p/d/f", "server", EDIT, CAUSE_KEY_LIMIT, "");
    assert_code (ask (ben, "/p", "server", 0, &reply), DFS_EPERM);
    assert_code (ask (ben, "/p/s", "anna", 0, &reply), DFS_EPERM);
    assert_ok (ask (ben, "/p", NULL, ben, &reply));
    assert_true (reply.partial && reply.n_access == 0);
    assert_ok (share (fx, 0, "/p", "ben", MANAGE));
    assert_ok (ask (ben, "/p", NULL, ben, &reply));
    assert_true (!reply.partial && reply.n_access == 1);
    fx->time += 3600 * SECOND;
    expect (anna, "/p", "server", 0, CAUSE_EXPIRED, "");
}

static void a_caller_narrows_a_mount_under_enforced_modes (void **state)
{
    const uint32_t mount = add_mount ();

    (void)state;
    edit_ben (DFS__USER_STEP__USER_MAP);
    expect (anna, "/p/s/pay", "server", EDIT, CAUSE_ANY_CALLER, "");
    assert_ok (save (mount, "/p/s/pay"));
    enforce_modes ();
    assert_code (save (mount, "/p/s/pay"), DFS_EPERM);
    assert_ok (save (mount, "/p/d/f"));
    edit_ben (DFS__USER_STEP__USER_DISABLE);
    assert_code (save (mount, "/p/d/f"), DFS_EPERM);
}

static void the_public_has_only_its_grants (void **state)
{
    Dfs__OpPublish body = DFS__OP_PUBLISH__INIT;
    Dfs__PublicPolicy policy = DFS__PUBLIC_POLICY__INIT;
    Dfs__PublicGrant grant = DFS__PUBLIC_GRANT__INIT, *grants = &grant;
    char name[32];

    (void)state;
    grant.actions = PUBLIC_GET;
    ns_text (&grant.key, "d/f");
    policy.grants = &grants;
    policy.n_grants = 1;
    body.policy = &policy;
    ns_text (&body.path, "/p");
    assert_ok (apply_as (fx, anna, OP (PUBLISH, publish, &body)));
    assert_ok (save (anna, "/p/d/g"));
    snprintf (name, sizeof name, "anonymous:%u", anna);
    expect (ben, "/p/d/f", name, MAY_READ, CAUSE_SHARE, "/p");
    expect (ben, "/p/d", name, MAY_READ, CAUSE_SHARE, "/p");
    expect (ben, "/p/d/g", name, 0, CAUSE_KEY_SCOPE, "");
}

static void pages_list_each_user_once (void **state)
{
    Dfs__RightsReply reply = {.has_next = true, .next = ben};
    uint32_t last = ben, pages = 0;
    char name[16];

    (void)state;
    assert_ok (share (fx, 0, "/p", "everyone", READ));
    for (int i = 0; i < 1100; i++, arena_reset (fx->arena)) {
        snprintf (name, sizeof name, "user%d", i);
        add_user (fx, name);
    }
    for (; reply.has_next; pages++) {
        assert_ok (ask (anna, "/p", NULL, reply.next, &reply));
        for (size_t i = 0; i < reply.n_access; i++)
            assert_int_equal (reply.access[i]->id, ++last);
    }
    assert_true (pages > 1 && last == ben + 1100);
}

static void a_walk_must_end_at_the_checked_place (void **state)
{
    checked_path_t path = {
        .where = {0, "/p/l", 4}, .resolved = true, .undo = &(undo_t){0}};
    place_t at;

    (void)state;
    assert_ok (ns_symlink (fx, "s/pay", "/p/l"));
    view_t view = fx->ns->view;
    assert_ok (walk (&view, fx->arena, &path.where, 0, &path.place, NULL));
    view.checked = &path;
    assert_ok (walk (&view, fx->arena, &path.where, 0, &at, NULL));
    assert_code (walk (&view, fx->arena, &path.where, WALK_FOLLOW, &at, NULL),
                 DFS_EPERM);
}

static void a_user_finds_only_readable_deleted_files (void **state)
{
    static const char *const cursors[] = {"", "p/s/", "p/s/z/"};
    Dfs__List request = DFS__LIST__INIT;
    Dfs__Listing *listing;

    (void)state;
    assert_ok (ns_put (fx, "cpi", "/p/s/open/f", "1"));
    assert_ok (ns_put (fx, "cpi", "/p/s/z/f", "1"));
    assert_ok (share (fx, 0, "/p/s/open", "ben", READ));
    assert_ok (ns_rm (fx, "/p/d/f"));
    assert_ok (ns_rm (fx, "/p/s/open/f"));
    assert_ok (ns_rm (fx, "/p/s/pay"));
    assert_ok (ns_rm (fx, "/p/s/z/f"));
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    namespace_reader_ask_as (reader, ben);
    ns_text (&request.path, "/");
    request.removed = request.recursive = request.has_cursor = true;
    for (size_t i = 0; i < 3; i++) {
        ns_text (&request.cursor, cursors[i]);
        assert_ok (namespace_list (reader, &request, fx->arena, &listing, NULL));
        assert_int_equal (listing->n_entries, 2 - i);
    }
    namespace_reader_destroy (&reader);
}

static void the_feed_hides_private_changes (void **state)
{
    static const char *const paths[] = {"/", "/p/s", "/p/d", "/p/d/f", "/p/s/pay"};
    uint64_t inodes[5], kept[5];

    (void)state;
    for (size_t i = 0; i < 5; i++)
        inodes[i] = ns_stat (fx, paths[i])->inode;
    for (int deleted = 0; deleted < 2; deleted++) {
        if (deleted) {
            assert_ok (ns_rm (fx, "/p/s/pay"));
            assert_ok (ns_rm (fx, "/p/d/f"));
            assert_ok (ns_rmdir (fx, "/p/d"));
        }
        memcpy (kept, inodes, sizeof kept);
        assert_int_equal (namespace_filter_touched (fx->ns, anna, kept, 5), 5);
        assert_int_equal (namespace_filter_touched (fx->ns, ben, kept, 5), 4);
        assert_memory_equal (kept, inodes, 4 * sizeof *kept);
    }
}

/* A holder removes its lock file while it is open, and other users wait for the lock.
 */
static void a_removed_lock_file_keeps_its_permissions (void **state)
{
    static const char *const paths[] = {"/p/d/f", "/p/s/pay"};

    (void)state;
    for (int secret = 0; secret < 2; secret++) {
        uint64_t inode = ns_stat (fx, paths[secret])->inode;
        Dfs__OpUnlink remove = DFS__OP_UNLINK__INIT;
        Dfs__OpRelease close = DFS__OP_RELEASE__INIT;
        Dfs__OpLock request = DFS__OP_LOCK__INIT;
        Dfs__Lock lock = DFS__LOCK__INIT;

        ns_text (&remove.path, paths[secret]);
        remove.keep = close.inodes = &inode;
        remove.n_keep = close.n_inodes = 1;
        assert_ok (apply_for (fx, anna, 0, OP (UNLINK, unlink, &remove)));
        assert_ok (apply_for (fx, anna, 0, OP (RELEASE, release, &close)));
        lock.type = DFS__LOCK_TYPE__LOCK_WRITE;
        request.inode = inode;
        request.lock = &lock;
        assert_ok (apply_for (fx, anna, 0, OP (LOCK, lock, &request)));
        assert_code (apply_for (fx, ben, 0, OP (LOCK, lock, &request)),
                     secret ? DFS_EPERM : DFS_EINUSE);
        assert_int_equal (namespace_filter_touched (fx->ns, ben, &inode, 1), !secret);
    }
}

/* Only the top of a removed tree is reported, and ben may have cached paths through it.
 */
static void the_feed_reports_a_removed_way_to_a_share (void **state)
{
    (void)state;
    assert_ok (ns_put (fx, "cpi", "/a/b/c/f", "1"));
    assert_ok (share (fx, 0, "/a/b/c", "ben", READ));
    uint64_t top = ns_stat (fx, "/a/b")->inode;
    assert_ok (ns_code (ns_rm_tree (fx, "/a/b")));
    ns_step (fx, namespace_applied (fx->ns), 100);
    assert_int_equal (namespace_filter_touched (fx->ns, ben, &top, 1), 1);
}

static void a_folder_object_needs_access_to_its_directory (void **state)
{
    Dfs__OpMkdir make = DFS__OP_MKDIR__INIT;
    Dfs__OpRmdir remove = DFS__OP_RMDIR__INIT;

    (void)state;
    assert_ok (ns_symlink (fx, "s/new", "/p/link"));
    assert_ok (ns_put (fx, "cpi", "/p/s/%~", "1"));
    ns_text (&make.path, "/p//link");
    set (&make, object, true);
    ns_text (&remove.path, "/p//s");
    set (&remove, object, true);
    assert_code (apply_as (fx, ben, OP (MKDIR, mkdir, &make)), DFS_EPERM);
    assert_code (apply_as (fx, ben, OP (RMDIR, rmdir, &remove)), DFS_EPERM);
    assert_ok (apply_as (fx, anna, OP (MKDIR, mkdir, &make)));
    assert_ok (apply_as (fx, anna, OP (RMDIR, rmdir, &remove)));
}

static void a_key_lookup_below_a_file_is_a_bad_path (void **state)
{
    const where_t where = {ns_stat (fx, "/p/d/f")->inode, "x", 1};
    const Dfs__KeyLookup request = {.object = true, .has_policy = true};

    (void)state;
    namespace_destination (fx->ns, &where, &request, &(namespace_destination_t){0},
                           NULL);
    assert_false (fx->ns->view.broken);
}

static bool top_is_boundary (uint32_t mount)
{
    const Dfs__Stat request = {.caller = &(Dfs__Caller){.top = true}};

    namespace_ask_as (fx->ns, mount);
    Dfs__Attr *attr = ns_stat (fx, "/p");
    assert_ok (
        namespace_stat_caller (fx->ns, &request, &(where_t){0, "/p", 2}, attr, NULL));
    return attr->caller_access & CALLER_BOUNDARY;
}

static void only_an_excluded_user_makes_a_boundary (void **state)
{
    const uint32_t mount = add_mount ();
    char name[16];

    (void)state;
    enforce_modes ();
    edit_ben (DFS__USER_STEP__USER_MAP);
    assert_false (top_is_boundary (mount));
    for (uint32_t uid = 2000; uid < 2300; uid++) {
        Dfs__OpUserEdit body = DFS__OP_USER_EDIT__INIT;

        snprintf (name, sizeof name, "u%u", uid);
        add_user (fx, name);
        body.name = name;
        body.step = DFS__USER_STEP__USER_MAP;
        set (&body, uid, uid);
        set (&body, gid, 100);
        assert_ok (apply_as (fx, 0, OP (USER_EDIT, user_edit, &body)));
    }
    assert_true (top_is_boundary (mount));
    assert_ok (share (fx, 0, "/p", "everyone", READ));
    assert_false (top_is_boundary (mount));
    edit_ben (DFS__USER_STEP__USER_DISABLE);
    assert_true (top_is_boundary (mount));
}

/* The first page ends among the hidden names, in the present and in the history. */
static void a_cursor_reveals_no_hidden_name (void **state)
{
    Dfs__Listing *page;
    char path[32];

    (void)state;
    for (int i = 0; i < 50010; i++) {
        snprintf (path, sizeof path, "/p/s/h%05d", i);
        arena_reset (fx->arena);
        assert_ok (ns_symlink (fx, "x", path));
    }
    for (const char *name = "az"; *name; name++) {
        snprintf (path, sizeof path, "/p/s/%c", *name);
        assert_ok (ns_mkdir (fx, path));
        assert_ok (share (fx, 0, path, "ben", READ));
        snprintf (path, sizeof path, "/p/s/%c/f", *name);
        assert_ok (ns_put (fx, "cpi", path, "1"));
    }
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    namespace_reader_ask_as (reader, ben);
    for (int kind = 0; kind < 3; kind++) {
        Dfs__ObjectQuery objects = DFS__OBJECT_QUERY__INIT;
        Dfs__List request = DFS__LIST__INIT;

        ns_text (&request.path, "/p/s");
        request.at = kind == 1 ? namespace_applied (fx->ns) : 0;
        request.objects = kind == 2 ? &objects : NULL;
        request.recursive = kind == 2;
        assert_ok (namespace_list (reader, &request, fx->arena, &page, NULL));
        assert_true (page->has_cursor && page->cursor.data[0] == 'a');
        set (&request, cursor, page->cursor);
        assert_ok (namespace_list (reader, &request, fx->arena, &page, NULL));
        assert_true (page->has_cursor ? page->cursor.data[0] == 'z'
                                      : page->n_entries == 1 || page->rows.len > 0);
    }
    namespace_reader_destroy (&reader);
}

/* Creates and removes N names in /p/d, which has MODE meanwhile. */
static void use_names (int n, uint32_t mode)
{
    Dfs__OpSetattr body = DFS__OP_SETATTR__INIT;
    char path[32];

    ns_text (&body.path, "/p/d");
    set (&body, mode, mode);
    assert_ok (apply_as (fx, 0, OP (SETATTR, setattr, &body)));
    for (int i = 0; i < n; i++) {
        snprintf (path, sizeof path, "/p/d/h%05d", i);
        arena_reset (fx->arena);
        assert_ok (ns_symlink (fx, "x", path));
        assert_ok (ns_rm (fx, path));
    }
}

/* Returns ben's first page of the deleted entries below /p. He could list the first
 * OPEN names of the deleted /p/d, but not the later entries with these names. */
static Dfs__Listing *list_deleted_directory (int open)
{
    Dfs__List request = DFS__LIST__INIT;
    Dfs__Listing *page;

    enforce_modes ();
    edit_ben (DFS__USER_STEP__USER_MAP);
    use_names (open, 0755);
    use_names (3000, 0700);
    assert_ok (ns_rm (fx, "/p/d/f"));
    use_names (0, 0755);
    ns_rm_tree (fx, "/p/d");
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    namespace_reader_ask_as (reader, ben);
    ns_text (&request.path, "/p");
    request.removed = request.recursive = request.restorable = true;
    const int rc = namespace_list (reader, &request, fx->arena, &page, NULL);
    namespace_reader_destroy (&reader);
    assert_ok (rc);
    return page;
}

static void a_cursor_reveals_no_name_of_a_deleted_directory (void **state)
{
    const Dfs__Listing *page = list_deleted_directory (0);

    (void)state;
    assert_int_equal (page->n_entries, 1);
    assert_true (page->has_cursor && page->cursor.data[0] == 's');
}

static void a_full_page_ends_at_a_name_that_was_hidden_later (void **state)
{
    const Dfs__Listing *page = list_deleted_directory (1100);

    (void)state;
    assert_in_range (page->n_entries, 2, 1000);
    assert_true (page->has_cursor && page->cursor.data[0] == 'd');
}

#define TEST(name) cmocka_unit_test_setup_teardown (name, setup, ns_teardown)

int main (void)
{
    const struct CMUnitTest tests[] = {
        TEST (shares_and_accounts_are_explained),
        TEST (other_names_count_and_stay_secret),
        TEST (modes_are_explained),
        TEST (only_managers_see_the_keys_of_others),
        TEST (a_caller_narrows_a_mount_under_enforced_modes),
        TEST (the_public_has_only_its_grants),
        TEST (pages_list_each_user_once),
        TEST (a_walk_must_end_at_the_checked_place),
        TEST (a_user_finds_only_readable_deleted_files),
        TEST (the_feed_hides_private_changes),
        TEST (a_removed_lock_file_keeps_its_permissions),
        TEST (the_feed_reports_a_removed_way_to_a_share),
        TEST (a_folder_object_needs_access_to_its_directory),
        TEST (a_key_lookup_below_a_file_is_a_bad_path),
        TEST (only_an_excluded_user_makes_a_boundary),
        TEST (a_cursor_reveals_no_hidden_name),
        TEST (a_cursor_reveals_no_name_of_a_deleted_directory),
        TEST (a_full_page_ends_at_a_name_that_was_hidden_later),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("ns_who", tests, NULL, NULL);
}
