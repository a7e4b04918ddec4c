/* SPDX-License-Identifier: MPL-2.0 */
/* Short sequences for rare faults that the search has found. They run in an exhaustive
 * world, so its checks decide. Anna and ben may write /p and /o, and cleo may add. */
#include "t/sim/access/sequences.h"

static void restore_with_two_audit_reasons (world_t *w)
{
    make_private (w, "/o/a", ANNA);
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    remove_tree (w, "/o/a");
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0700);
    message_set (restore, permissions, true);
    must (w, ADMIN, restore);
}

static void restore_relative_to_an_inode (world_t *w)
{
    make_private (w, "/p/a", ANNA);
    must (w, ANNA, new_file (w, "/p/a/f"));
    Dfs__OpRestore *restore = restore_point (w, "a/f");
    message_set (restore, path_base, model_deepest (w->now, ROOT, "p"));
    message_set (restore, to_base, restore->path_base);
    remove_tree (w, "/p/a");
    must (w, ANNA, restore);
}

static void restore_into_a_newer_directory (world_t *w)
{
    make_private (w, "/p/a", DAN);
    must (w, ADMIN, new_share (w, "/p/a", BEN, CAN_WRITE));
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    must (w, ANNA, new_file (w, "/p/a/f"));
    assert_code (world_apply (w, BEN, restore), DFS_EPERM);
    message_set (restore, permissions, true);
    must (w, BEN, restore);
}

static void restore_below_a_moved_parent (world_t *w)
{
    make_dir (w, "/p/b");
    must (w, ADMIN, new_share (w, "/p/b", BEN, CAN_MANAGE));
    make_dir (w, "/p/b/a");
    make_dir (w, "/p/b/a/c");
    Dfs__OpRestore *restore = restore_point (w, "/p/b/a");
    FROM_TO (rename, ADMIN, "/p/b/a", "/p/a");
    must (w, ADMIN, new_share (w, "/p/a/c", DAN, CAN_READ));
    remove_tree (w, "/p/a/c");
    world_apply (w, BEN, restore);
}

static void restore_below_a_replaced_parent (world_t *w)
{
    make_dir (w, "/p/a");
    must (w, ADMIN, new_share (w, "/p/a", DAN, CAN_MANAGE));
    make_private (w, "/p/a/c", BEN);
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    message_set (restore, partial, true);
    message_set (restore, permissions, true);
    world_apply (w, BEN, restore);
}

static void watch_the_first_object_of_a_prefix (world_t *w)
{
    Dfs__OpKeyEdit *key = NEW (op_key_edit);
    Dfs__KeyGrant *grant = message_add (w->arena, key, grants, NEW (key_grant));
    Dfs__OpCommit *put = new_file (w, "/p/c/f");

    key->name = world_text (w, "watcher");
    message_set (key, key, pick_bytes (w, 32));
    grant->path = world_text (w, "/p");
    grant->prefix = world_text (w, "c/");
    grant->actions = BIT (GETS) | BIT (LISTS);
    must (w, ANNA, key);
    message_set (put, make_parents, true);
    must (w, ANNA, put);
}

static void restore_through_another_link (world_t *w)
{
    must (w, ANNA, new_file (w, "/p/f"));
    FROM_TO (link, ANNA, "/p/f", "/o/f");
    must (w, ADMIN, new_share (w, "/o", DAN, CAN_READ));
    Dfs__OpRestore *restore = restore_point (w, "/p/f");
    set_mode (w, "/o/f", 0600);
    must (w, ANNA, restore);
}

static void restore_an_old_file_into_a_new_one (world_t *w)
{
    must (w, CLEO, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0600);
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    w->fx.time += 25 * HOUR;
    must (w, BEN, new_file (w, "/o/g"));
    FROM_TO (rename, BEN, "/o/g", "/o/f");
    must (w, ADMIN, restore);
    assert_code (world_apply (w, CLEO, new_file (w, "/o/f")), DFS_EPERM);
}

static void clone_onto_itself (world_t *w)
{
    Dfs__OpClone *clone = NEW (op_clone);

    must (w, ANNA, new_file (w, "/o/f"));
    ns_text (&clone->from, "/o/f");
    clone->to = clone->from;
    message_set (clone, at, w->index);
    set_mode (w, "/o/f", 0600);
    must (w, ANNA, clone);
}

static void copy_over_an_old_file (world_t *w)
{
    must (w, CLEO, new_file (w, "/p/f"));
    w->fx.time += 25 * HOUR;
    must (w, ANNA, new_file (w, "/p/g"));
    FROM_TO (clone, ANNA, "/p/g", "/p/f");
    assert_code (world_apply (w, CLEO, new_file (w, "/p/f")), DFS_EPERM);
}

static void combine_two_links (world_t *w)
{
    make_private (w, "/o/a", CLEO);
    set_mode (w, "/o/a", 0700);
    must (w, ANNA, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0666);
    FROM_TO (link, ADMIN, "/o/f", "/o/a/f");
}

static void displace_an_object (world_t *w)
{
    must (w, ANNA, new_file (w, "/p/f"));
    Dfs__OpCommit *upload = new_file (w, "/p//f/g");
    message_set (upload, object, true);
    message_set (upload, make_parents, true);
    must (w, CLEO, upload);
    assert_false (w->now->nodes[model_deepest (w->now, ROOT, "p/f")].may[REMOVE] &
                  BIT (CLEO));
}

static void publish_an_unreadable_file (world_t *w)
{
    Dfs__OpPublish *body = NEW (op_publish);
    Dfs__PublicGrant *grant = NEW (public_grant);

    must (w, ANNA, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0604);
    must (w, ADMIN, new_share (w, "/o", BEN, CAN_MANAGE));
    ns_text (&body->path, "/o");
    ns_text (&grant->key, "");
    grant->actions = ANYONE_GETS;
    message_set (grant, prefix, true);
    body->policy = NEW (public_policy);
    ns_text (&body->policy->document, "{}");
    message_add (w->arena, body->policy, grants, grant);
    must (w, BEN, body);
}

static void close_the_old_place (world_t *w)
{
    make_dir (w, "/o/a");
    must (w, ADMIN, new_file (w, "/o/a/f"));
    must (w, ADMIN, new_file (w, "/o/a/f"));
    FROM_TO (rename, ADMIN, "/o/a/f", "/o/g");
    set_mode (w, "/o/a", 0700);
}

static void restore_a_directory_that_stays (world_t *w)
{
    make_dir (w, "/o/a");
    make_private (w, "/o/a/b", ANNA);
    make_dir (w, "/o/a/c");
    set_mode (w, "/o/a", 0777);
    set_mode (w, "/o/a/b", 0777);
    set_mode (w, "/o/a/c", 0700);
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    FROM_TO (rename, ADMIN, "/o/a/b", "/o/a/c");
    must (w, ADMIN, new_file (w, "/o/a/f"));
    message_set (restore, partial, true);
    world_apply (w, ANNA, restore);
}

static int enter_twin (world_t *w)
{
    return world_apply (w, ANNA,
                        new_move_step (w, "/o/a/b/f", "/o/a/c/f",
                                       DFS__RENAME_STEP__RENAME_WHOLE, true));
}

static void use_an_abandoned_twin (world_t *w)
{
    make_dir (w, "/o/a");
    make_dir (w, "/o/a/b");
    must (w, ADMIN, new_file (w, "/o/a/b/f"));
    set_mode (w, "/o/a", 0755);
    set_mode (w, "/o/a/b", 0755);
    must (w, ADMIN,
          new_move_step (w, "/o/a/b", "/o/a/c", DFS__RENAME_STEP__RENAME_BEGIN, false));
    assert_code (enter_twin (w), DFS_EPERM);
    assert_code (world_apply (w, ANNA,
                              new_move_step (w, "/o/a/b/f", "/p/f",
                                             DFS__RENAME_STEP__RENAME_COPY, true)),
                 DFS_ECONFLICT);
    set_mode (w, "/o/a", 0777);
    set_mode (w, "/o/a/b", 01755);
    assert_code (enter_twin (w), DFS_ECONFLICT);
    set_mode (w, "/o/a/b", 0755);
    assert_ok (enter_twin (w));
}

static void cover_a_version_with_a_private_directory (world_t *w)
{
    enable_versions (w, "/p");
    must (w, ANNA, new_file (w, "/p/f"));
    remove_tree (w, "/p/f");
    make_private (w, "/p/f", ANNA);
}

static void move_shares_over_a_version (world_t *w)
{
    enable_versions (w, "/p");
    must (w, ANNA, new_file (w, "/p/f"));
    remove_tree (w, "/p/f");
    make_dir (w, "/p/a");
    must (w, ADMIN, new_share (w, "/p/a", BEN, CAN_MANAGE));
    must (w, BEN, new_share (w, "/p/a", DAN, CAN_READ));
    Dfs__OpRename *begin =
        new_move_step (w, "/p/a", "/p/f", DFS__RENAME_STEP__RENAME_BEGIN, false);
    assert_code (world_apply (w, BEN, begin), DFS_EPERM);
    must (w, ADMIN, begin);
}

static void delete_the_directory_of_a_version (world_t *w)
{
    Dfs__OpRmdir *removal = NEW (op_rmdir);

    enable_versions (w, "/o");
    Dfs__OpRestore *restore = restore_point (w, "/o");
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0777);
    must (w, ANNA, new_file (w, "/o/a/f"));
    remove_tree (w, "/o/a/f");
    set_mode (w, "/o/a", 0700);
    ns_text (&removal->path, "/o/a");
    assert_code (world_apply (w, ADMIN, removal), DFS_ENOTEMPTY);
    assert_code (world_apply (w, ADMIN,
                              new_move_step (w, "/o/a", "/o/b",
                                             DFS__RENAME_STEP__RENAME_WHOLE, false)),
                 DFS_ENOTEMPTY);
    assert_code (world_apply (w, ADMIN, restore), DFS_OK);
    set_mode (w, "/o/a", 0755);
    must (w, ADMIN, removal);
}

/* Returns the subject of the new link. */
static unsigned add_link (world_t *w, const char *path, enum link_kind kind)
{
    must (w, ANNA, new_link (w, path, kind));
    return 63 - (unsigned)__builtin_clzll (w->now->subjects);
}

static void fill_an_upload_link (world_t *w)
{
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0777);
    make_private (w, "/o/a/b", ANNA);
    must (w, ANNA, new_file (w, "/o/a/f"));
    const unsigned link = add_link (w, "/o/a", LINK_UPLOAD);
    assert_int_equal (world_apply (w, link, new_file (w, "/o/a/f")), DFS_EPERM);
    for (int i = 0; i < 4; i++) {
        Dfs__OpCommit *body = new_file (w, i == 1 ? "/o/a/b" : "/o/a/f");

        body->replace = false;
        assert_int_equal (world_apply (w, link, body), i < 3 ? 0 : DFS_ETOOBIG);
    }
    const unsigned dir = model_deepest (w->now, ROOT, "o/a");
    assert_true (model_find (w->now, dir, "f (2)") &&
                 model_find (w->now, dir, "f (3)") &&
                 model_find (w->now, dir, "b (2)"));
}

static void restore_the_folder_of_a_link (world_t *w)
{
    make_dir (w, "/o/a");
    make_private (w, "/o/a/b", ANNA);
    must (w, ADMIN, new_file (w, "/o/a/b/f"));
    const unsigned link = add_link (w, "/o/a", LINK_FOLDER);
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    remove_tree (w, "/o/a");
    make_dir (w, "/o/a");
    must (w, ADMIN, restore);
    assert_false (w->now->nodes[model_deepest (w->now, ROOT, "o/a")].may[READ] &
                  BIT (link));
}

static void exchange (world_t *w, const char *from, const char *to)
{
    Dfs__OpRename *body = NEW (op_rename);

    ns_text (&body->from, from);
    ns_text (&body->to, to);
    message_set (body, exchange, true);
    must (w, ADMIN, body);
}

static void restore_one_of_two_exchanged_files (world_t *w)
{
    must (w, ANNA, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0600);
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    Dfs__OpCommit *secret = new_file (w, "/o/g");
    message_set (secret, mode, 0600);
    must (w, BEN, secret);
    exchange (w, "/o/f", "/o/g");
    set_mode (w, "/o/f", 0640);
    set_mode (w, "/o/f", 0600);
    must (w, ADMIN, restore);
}

static void restore_two_exchanged_files (world_t *w)
{
    must (w, ANNA, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0600);
    must (w, BEN, new_file (w, "/o/g"));
    set_mode (w, "/o/g", 0600);
    enable_versions (w, "/o");
    Dfs__OpRestore *restore = restore_point (w, "/o");
    exchange (w, "/o/f", "/o/g");
    must (w, ADMIN, restore);
}

static void roll_back_the_owner_of_another_file (world_t *w)
{
    must (w, BEN, new_file (w, "/o/f"));
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0777);
    Dfs__OpCommit *secret = new_file (w, "/o/a/f");
    message_set (secret, mode, 0600);
    must (w, ANNA, secret);
    Dfs__OpRestore *first = restore_point (w, "/o/f"),
                   *second = restore_point (w, "/o/a");
    FROM_TO (rename, ADMIN, "/o/a/f", "/o/f");
    message_set (first, permissions, true);
    must (w, ADMIN, first);
    must (w, ADMIN, second);
}

static void revive_a_file_whose_heir_returns (world_t *w)
{
    must (w, ANNA, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0644);
    must (w, ADMIN, new_file (w, "/o/e"));
    set_mode (w, "/o/e", 0600);
    Dfs__OpRestore *restore = restore_point (w, "/o");
    must (w, ANNA, new_file (w, "/o/f"));
    FROM_TO (rename, ADMIN, "/o/e", "/o/f");
    must (w, ADMIN, restore);
}

static void enforce_modes_in_a_sticky_directory (world_t *w)
{
    Dfs__OpShare *flag = NEW (op_share);

    make_dir (w, "/p/a");
    ns_text (&flag->path, "/p/a");
    message_set (flag, enforce_modes, true);
    must (w, ADMIN, flag);
    set_mode (w, "/p/a", 0777);
    must (w, ADMIN, new_share (w, "/p", ANNA, CAN_MANAGE));
    set_mode (w, "/p", 01777);
}

static void open_the_parent_of_a_deleted_directory (world_t *w)
{
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0700);
    make_dir (w, "/o/a/b");
    set_mode (w, "/o/a/b", 0777);
    must (w, ADMIN, new_file (w, "/o/a/b/f"));
    remove_tree (w, "/o/a/b");
    set_mode (w, "/o/a", 0755);
    for (unsigned i = 0; i < w->now->n_names; i++) /* searches.c takes them in turn */
        set_mode (w, "/p", i % 2 ? 0775 : 0777);
}

static void revive_a_directory_outside_enforced_modes (world_t *w)
{
    make_dir (w, "/p/a");
    make_dir (w, "/p/a/b");
    Dfs__OpRestore *restore = restore_point (w, "/p/a/b");
    FROM_TO (rename, ADMIN, "/p/a", "/o/a");
    must (w, ADMIN, new_file (w, "/o/a/f"));
    set_mode (w, "/o/a/f", 0600);
    remove_tree (w, "/o/a");
    must (w, ADMIN, restore);
}

static void delete_the_enforced_modes_of_a_version (world_t *w)
{
    Dfs__OpShare *flag = NEW (op_share);
    Dfs__OpSymlink *link = NEW (op_symlink);
    Dfs__OpRmdir *removal = NEW (op_rmdir);

    enable_versions (w, "/p");
    ns_text (&link->path, "/p/a");
    ns_text (&link->target, "b");
    must (w, ANNA, link);
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    ns_text (&flag->path, "/p/a");
    message_set (flag, enforce_modes, true);
    must (w, ADMIN, flag);
    must (w, ADMIN, new_file (w, "/p/a/f"));
    set_mode (w, "/p/a/f", 0600);
    remove_tree (w, "/p/a/f");
    must (w, ADMIN, new_share (w, "/p", ANNA, CAN_MANAGE));
    removal->path = flag->path;
    assert_code (world_apply (w, ANNA, removal), DFS_ENOTEMPTY);
    assert_code (world_apply (w, ADMIN, restore), DFS_ENOTEMPTY);
}

static void read_a_version_below_a_missing_prefix (world_t *w)
{
    enable_versions (w, "/p");
    watch_the_first_object_of_a_prefix (w);
    remove_tree (w, "/p/c/f");
    remove_tree (w, "/p/c");
}

const sequence_t sequences[SEQUENCES] = {
    SEQUENCE (restore_with_two_audit_reasons),
    SEQUENCE (restore_relative_to_an_inode),
    SEQUENCE (restore_into_a_newer_directory),
    SEQUENCE (restore_below_a_moved_parent),
    SEQUENCE (restore_below_a_replaced_parent),
    SEQUENCE (watch_the_first_object_of_a_prefix),
    SEQUENCE (restore_through_another_link),
    SEQUENCE (restore_an_old_file_into_a_new_one),
    SEQUENCE (clone_onto_itself),
    SEQUENCE (copy_over_an_old_file),
    SEQUENCE (combine_two_links),
    SEQUENCE (displace_an_object),
    SEQUENCE (publish_an_unreadable_file),
    SEQUENCE (close_the_old_place),
    SEQUENCE (restore_a_directory_that_stays),
    SEQUENCE (use_an_abandoned_twin),
    SEQUENCE (cover_a_version_with_a_private_directory),
    SEQUENCE (move_shares_over_a_version),
    SEQUENCE (delete_the_directory_of_a_version),
    SEQUENCE (fill_an_upload_link),
    SEQUENCE (restore_the_folder_of_a_link),
    SEQUENCE (restore_one_of_two_exchanged_files),
    SEQUENCE (restore_two_exchanged_files),
    SEQUENCE (roll_back_the_owner_of_another_file),
    SEQUENCE (revive_a_file_whose_heir_returns),
    SEQUENCE (enforce_modes_in_a_sticky_directory),
    SEQUENCE (open_the_parent_of_a_deleted_directory),
    SEQUENCE (revive_a_directory_outside_enforced_modes),
    SEQUENCE (delete_the_enforced_modes_of_a_version),
    SEQUENCE (read_a_version_below_a_missing_prefix),
};
