/* SPDX-License-Identifier: MPL-2.0 */
/* Sequences in which a step would give access to a subject whom no share names: an
 * owner, a key or the unmapped UIDs of a mount. They run like those of sequences.c. */
#include <inttypes.h>

#include "t/sim/access/sequences.h"

/* Returns the subject of a new key of anna. */
static unsigned add_key (world_t *w, const char *path, int permission)
{
    Dfs__OpKeyEdit *key = NEW (op_key_edit);
    Dfs__KeyGrant *grant = message_add (w->arena, key, grants, NEW (key_grant));

    key->name = world_text (w, "reader");
    message_set (key, key, pick_bytes (w, 32));
    grant->path = world_text (w, "%s", path);
    grant->actions = verbs_of (permission);
    const set_t before = w->now->subjects;
    must (w, ANNA, key);
    return pick_member (w, w->now->subjects & ~before);
}

static void set_owner (world_t *w, const char *path, unsigned owner)
{
    Dfs__OpSetattr *body = NEW (op_setattr);

    ns_text (&body->path, path);
    body->owner = world_text (w, "%s", world_name (w, owner));
    must (w, ADMIN, body);
}

static void must_refuse (world_t *w, unsigned actor, void *body)
{
    const int code = world_apply (w, actor, body);

    assert_string_equal (w->failure, "");
    assert_code (code, DFS_EPERM);
}

/* Checks that only --permissions allows RESTORE. */
static void needs_permissions (world_t *w, Dfs__OpRestore *restore)
{
    must_refuse (w, ADMIN, restore);
    message_set (restore, permissions, true);
    assert_ok (world_try (w, ADMIN, restore)->code);
}

/* --- owners --- */

/* Returns the restore of a version of /o/f that its new owner could never read. */
static Dfs__OpRestore *give_away_a_file (world_t *w)
{
    Dfs__OpCommit *secret = new_file (w, "/o/f");

    message_set (secret, mode, 0600);
    must (w, ANNA, secret);
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    must (w, ANNA, new_file (w, "/o/f"));
    set_owner (w, "/o/f", BEN);
    return restore;
}

static void revert_a_file_of_a_new_owner (world_t *w)
{
    needs_permissions (w, give_away_a_file (w));
}

static void copy_a_moved_file_of_a_new_owner (world_t *w)
{
    Dfs__OpRestore *restore = give_away_a_file (w);

    FROM_TO (rename, ADMIN, "/o/f", "/o/g");
    needs_permissions (w, restore);
}

static void give_a_closed_directory_its_old_owner (world_t *w)
{
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0700);
    set_owner (w, "/o/a", BEN);
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    remove_tree (w, "/o/a");
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0700);
    set_owner (w, "/o/a", ANNA);
    must (w, ANNA, new_file (w, "/o/f"));
    FROM_TO (rename, ADMIN, "/o/f", "/o/a/f");
    needs_permissions (w, restore);
}

/* The owner may only add by now, but could also upload the file again. */
static void roll_back_the_mode_of_a_deleted_file (world_t *w)
{
    must (w, CLEO, new_file (w, "/o/f"));
    set_mode (w, "/o/f", 0644);
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    set_mode (w, "/o/f", 0600);
    w->fx.time += 25 * HOUR;
    remove_tree (w, "/o/f");
    message_set (restore, permissions, true);
    must (w, CLEO, restore);
}

/* --- keys --- */

/* Returns the restore of PATH, after which /p/a/b moves out of the reach of a key. */
static Dfs__OpRestore *leave_a_key (world_t *w, const char *path)
{
    make_dir (w, "/p/a");
    make_dir (w, "/p/a/b");
    must (w, ANNA, new_file (w, "/p/a/b/f"));
    Dfs__OpRestore *restore = restore_point (w, path);
    FROM_TO (rename, ADMIN, "/p/a/b", "/p/c");
    return restore;
}

static void copy_a_moved_directory_to_a_key (world_t *w)
{
    Dfs__OpRestore *restore = leave_a_key (w, "/p/a");

    add_key (w, "/p/a", CAN_READ);
    needs_permissions (w, restore);
}

static void copy_a_moved_parent_to_a_key (world_t *w)
{
    Dfs__OpRestore *restore = leave_a_key (w, "/p/a/b/f");

    add_key (w, "/p/a", CAN_READ);
    needs_permissions (w, restore);
}

static void fill_the_newer_directory_of_a_key (world_t *w)
{
    Dfs__OpRestore *restore = leave_a_key (w, "/p/a/b");

    make_dir (w, "/p/a/b");
    add_key (w, "/p/a/b", CAN_READ);
    needs_permissions (w, restore);
    ns_text (&restore->path, "/p/a/b/f");
    restore->to = restore->path;
    message_set (restore, permissions, false);
    needs_permissions (w, restore);
}

/* The one-day rule must not let a key do more than its owner. */
static void change_the_new_file_of_another_user (world_t *w)
{
    const unsigned key = add_key (w, "/p", CAN_WRITE);
    Dfs__OpSetattr *change = NEW (op_setattr);

    must (w, BEN, new_file (w, "/p/f"));
    ns_text (&change->path, "/p/f");
    message_set (change, mode, 0640);
    must (w, key, change);
    must (w, ADMIN, new_share (w, "/p", ANNA, CAN_ADD));
    must_refuse (w, key, change);
}

/* --- unmapped UIDs --- */

/* The private directory PATH has the same users as /o. */
static void close_to_guests (world_t *w, const char *path)
{
    make_private (w, path, ANNA);
    must (w, ADMIN, new_share (w, path, BEN, CAN_WRITE));
    must (w, ADMIN, new_share (w, path, CLEO, CAN_ADD));
}

static void copy_a_private_directory_without_its_flag (world_t *w)
{
    close_to_guests (w, "/o/a");
    set_mode (w, "/o/a", 0777);
    must (w, ANNA, new_file (w, "/o/a/f"));
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    FROM_TO (rename, ADMIN, "/o/a", "/o/b");
    must_refuse (w, ANNA, restore);
    must (w, ADMIN, restore);
}

static void copy_a_file_out_of_a_private_directory (world_t *w)
{
    close_to_guests (w, "/o/a");
    must (w, ANNA, new_file (w, "/o/f"));
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    FROM_TO (rename, ADMIN, "/o/f", "/o/a/f");
    needs_permissions (w, restore);
}

static void copy_enforced_modes_out_of_a_private_directory (world_t *w)
{
    close_to_guests (w, "/p/a");
    must (w, ANNA, new_file (w, "/o/f"));
    Dfs__OpRestore *restore = restore_point (w, "/o/f");
    FROM_TO (rename, ADMIN, "/o", "/p/a/b");
    needs_permissions (w, restore);
}

/* --- old modes and hard links --- */

/* Returns the restore of a version of /o/a/f that only the mode of /o/a has protected.
 */
static Dfs__OpRestore *write_in_a_closed_directory (world_t *w, const char *path)
{
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0700);
    must (w, ADMIN, new_file (w, "/o/a/f"));
    Dfs__OpRestore *restore = restore_point (w, path);
    must (w, ADMIN, new_file (w, "/o/a/f"));
    return restore;
}

static void revert_a_file_in_an_opened_directory (world_t *w)
{
    Dfs__OpRestore *restore = write_in_a_closed_directory (w, "/o/a/f");

    set_mode (w, "/o/a", 0755);
    needs_permissions (w, restore);
    message_set (restore, permissions, false);
    set_mode (w, "/o/a/f", 0600);
    must (w, ADMIN, restore);
}

static void revert_a_directory_of_a_new_owner (world_t *w)
{
    Dfs__OpRestore *restore = write_in_a_closed_directory (w, "/o/a");

    set_owner (w, "/o/a", BEN);
    needs_permissions (w, restore);
}

/* Returns the restore of /p/f, which keeps its inode and gets other content. */
static Dfs__OpRestore *write_in_place (world_t *w)
{
    make_dir (w, "/p/a");
    must (w, ANNA, new_file (w, "/p/f"));
    Dfs__OpRestore *restore = restore_point (w, "/p/f");
    Dfs__OpWrite *write = NEW (op_write);
    Dfs__OpCommit *content = new_file (w, "/p/f");
    Dfs__WriteRange *range = message_add (w->arena, write, ranges, NEW (write_range));

    write->path = content->path;
    range->length = content->size;
    message_add (w->arena, range, extents, content->extents[0]);
    must (w, ANNA, write);
    return restore;
}

static void revert_a_file_at_its_new_place (world_t *w)
{
    Dfs__OpRestore *restore = write_in_place (w);

    FROM_TO (rename, ANNA, "/p/f", "/p/a/f");
    ns_text (&restore->to, "/p/a/f");
    assert_ok (world_try (w, ANNA, restore)->code);
    must (w, ADMIN, new_share (w, "/p/a", DAN, CAN_READ));
    needs_permissions (w, restore);
}

static void revert_a_file_with_a_new_link (world_t *w)
{
    Dfs__OpRestore *restore = write_in_place (w);

    FROM_TO (link, ANNA, "/p/f", "/p/a/f");
    assert_ok (world_try (w, ANNA, restore)->code);
    must (w, ADMIN, new_share (w, "/p/a", DAN, CAN_READ));
    needs_permissions (w, restore);
}

/* The restore reverts the heir /o/e before it brings back the content of /o/f. */
static void revert_an_heir_first (world_t *w)
{
    must (w, ANNA, new_file (w, "/o/e"));
    Dfs__OpRestore *restore = restore_point (w, "/o");
    must (w, ANNA, new_file (w, "/o/f"));
    message_set (restore, at, w->index);
    FROM_TO (rename, ADMIN, "/o/f", "/o/e");
    remove_tree (w, "/o/e");
    must (w, ANNA, new_file (w, "/o/e"));
    set_mode (w, "/o/e", 0600);
    must (w, ADMIN, restore);
}

/* Only the file /o/g, which has replaced the heir of /o/f, keeps ben from /o/f. */
static void revive_the_heir_of_another_file (world_t *w)
{
    Dfs__OpCommit *secret = new_file (w, "/o/g");

    message_set (secret, mode, 0600);
    must (w, CLEO, secret);
    FROM_TO (rename, ADMIN, "/o/g", "/o/h");
    must (w, ANNA, new_file (w, "/o/f"));
    must (w, BEN, new_file (w, "/o/e"));
    Dfs__OpRestore *restore = restore_point (w, "/o/e");
    FROM_TO (rename, ADMIN, "/o/e", "/o/f");
    FROM_TO (rename, ADMIN, "/o/f", "/o/g");
    FROM_TO (rename, ADMIN, "/o/h", "/o/g");
    world_apply (w, ADMIN, restore);
}

/* The restore brings back the deleted heir /o/e before the content of /o/f. */
static void revive_an_heir_first (world_t *w)
{
    must (w, ANNA, new_file (w, "/o/e"));
    set_mode (w, "/o/e", 0600);
    must (w, ANNA, new_file (w, "/o/f"));
    Dfs__OpRestore *restore = restore_point (w, "/o");
    FROM_TO (rename, ADMIN, "/o/e", "/o/f");
    remove_tree (w, "/o/f");
    must (w, ADMIN, restore);
    const unsigned dir = model_deepest (w->now, ROOT, "o");
    assert_int_equal (w->now->nodes[model_find (w->now, dir, "f")->inode].mode, 0600);
}

/* --- successors --- */

static void open_a_newer_directory_to_an_old_key (world_t *w)
{
    make_dir (w, "/p/a");
    add_key (w, "/p/a", CAN_READ);
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    assert_ok (world_try (w, ADMIN, restore)->code);
    must (w, BEN, new_file (w, "/p/a/f"));
    needs_permissions (w, restore);
}

static void open_an_old_directory_to_a_newer_key (world_t *w)
{
    make_dir (w, "/p/a");
    must (w, BEN, new_file (w, "/p/a/f"));
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    add_key (w, "/p/a", CAN_READ);
    needs_permissions (w, restore);
}

/* --- shares and versions --- */

static void restore_shares_over_a_version (world_t *w)
{
    enable_versions (w, "/p");
    make_dir (w, "/p/a");
    must (w, ADMIN, new_share (w, "/p/a", DAN, CAN_READ));
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    must (w, ANNA, new_file (w, "/p/a"));
    remove_tree (w, "/p/a");
    must_refuse (w, BEN, restore);
    must (w, ADMIN, new_share (w, "/p", BEN, CAN_MANAGE));
    must (w, BEN, restore);
}

/* The directory /o/a/c cannot be emptied, so its return would be a copy. */
static void copy_shares_in_a_partial_restore (world_t *w)
{
    make_dir (w, "/o/a");
    set_mode (w, "/o/a", 0777);
    make_private (w, "/o/a/b", ANNA);
    set_mode (w, "/o/a/b", 01777);
    Dfs__OpRestore *restore = restore_point (w, "/o/a");
    FROM_TO (rename, ADMIN, "/o/a/b", "/o/a/c");
    must (w, ADMIN, new_file (w, "/o/a/c/f"));
    message_set (restore, partial, true);
    world_apply (w, ANNA, restore);
}

static void copy_the_shares_of_a_bucket (world_t *w)
{
    make_dir (w, "/p/a");
    make_private (w, "/p/a/b", ANNA);
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    FROM_TO (rename, ADMIN, "/p/a/b", "/p/a/c");
    assert_ok (world_try (w, ANNA, restore)->code);
    enable_versions (w, "/p/a/c");
    must_refuse (w, ANNA, restore);
}

static void promote_the_version_of_another_user (world_t *w)
{
    Dfs__OpVersionDelete *removal = NEW (op_version_delete);

    enable_versions (w, "/o");
    must (w, ANNA, new_file (w, "/o/f"));
    must (w, BEN, new_file (w, "/o/g"));
    FROM_TO (rename, BEN, "/o/g", "/o/f");
    const unsigned inode =
        model_find (w->now, model_deepest (w->now, ROOT, "o"), "f")->inode;
    ns_text (&removal->path, "/o/f");
    ns_text (&removal->version_id,
             world_text (w, "%016" PRIx64, w->now->nodes[inode].number));
    must_refuse (w, BEN, removal);
    must (w, ADMIN, removal);
}

/* A closed directory protects no version from its own owner. */
static void delete_the_closed_directory_of_an_owner (world_t *w)
{
    enable_versions (w, "/o");
    make_dir (w, "/o/a");
    set_owner (w, "/o/a", ANNA);
    set_mode (w, "/o/a", 0700);
    must (w, ANNA, new_file (w, "/o/a/f"));
    remove_tree (w, "/o/a/f");
    remove_tree (w, "/o/a");
}

static const sequence_t further_sequences[] = {
    SEQUENCE (copy_a_file_out_of_a_private_directory),
    SEQUENCE (revert_a_file_in_an_opened_directory),
    SEQUENCE (revert_a_directory_of_a_new_owner),
    SEQUENCE (revert_a_file_at_its_new_place),
    SEQUENCE (revert_a_file_with_a_new_link),
    SEQUENCE (revert_an_heir_first),
    SEQUENCE (revive_an_heir_first),
    SEQUENCE (revive_the_heir_of_another_file),
    SEQUENCE (open_a_newer_directory_to_an_old_key),
    SEQUENCE (open_an_old_directory_to_a_newer_key),
    SEQUENCE (restore_shares_over_a_version),
    SEQUENCE (copy_shares_in_a_partial_restore),
    SEQUENCE (copy_the_shares_of_a_bucket),
    SEQUENCE (promote_the_version_of_another_user),
    SEQUENCE (delete_the_closed_directory_of_an_owner),
};

/* Runs each of these sequences in its own world. */
static void run_further_sequences (world_t *w)
{
    for (size_t i = 0; i < sizeof further_sequences / sizeof *further_sequences; i++) {
        world_t *own = world_new (0, w->tally);

        print_message ("# %s\n", further_sequences[i].name);
        own->fixed = own->exhaustive = true;
        setup (own);
        further_sequences[i].run (own);
        if (*own->failure)
            world_print_trace (own);
        assert_string_equal (own->failure, "");
        world_destroy (&own);
    }
}

static void save_over_the_file_of_another_group (world_t *w)
{
    Dfs__OpSetattr *set = NEW (op_setattr);

    must (w, ANNA, new_file (w, "/o/f"));
    ns_text (&set->path, "/o/f");
    message_set (set, gid, 2002);
    message_set (set, mode, 0640);
    must (w, ADMIN, set);
    Dfs__OpCommit *upload = new_file (w, "/o/f");
    upload->keep_mode = false;
    message_set (upload, mode, 0644);
    must (w, ADMIN, upload);
    must (w, ANNA, new_file (w, "/o/g"));
    set_mode (w, "/o/g", 0640);
    FROM_TO (rename, ANNA, "/o/g", "/o/f");
}

const sequence_t reader_sequences[READER_SEQUENCES] = {
    SEQUENCE (revert_a_file_of_a_new_owner),
    SEQUENCE (copy_a_moved_file_of_a_new_owner),
    SEQUENCE (give_a_closed_directory_its_old_owner),
    SEQUENCE (roll_back_the_mode_of_a_deleted_file),
    SEQUENCE (copy_a_moved_directory_to_a_key),
    SEQUENCE (copy_a_moved_parent_to_a_key),
    SEQUENCE (fill_the_newer_directory_of_a_key),
    SEQUENCE (change_the_new_file_of_another_user),
    SEQUENCE (copy_enforced_modes_out_of_a_private_directory),
    SEQUENCE (copy_a_private_directory_without_its_flag),
    SEQUENCE (run_further_sequences),
    SEQUENCE (save_over_the_file_of_another_group),
};
