/* SPDX-License-Identifier: MPL-2.0 */
/* Sequences in which a step would give access to a subject whom no share names: an
 * owner, a key or the unmapped UIDs of a mount. They run like those of sequences.c. */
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
    SEQUENCE (copy_a_file_out_of_a_private_directory),
};
