/* SPDX-License-Identifier: MPL-2.0 */
/* Sequences in which a key or a link would gain access through a new owner or a move.
 * They run like those of sequences.c. */
#include "t/sim/access/keys.h"
#include "t/sim/access/sequences.h"

/* Applies BODY, and returns the subject that it has created. */
static unsigned create (world_t *w, unsigned actor, void *body)
{
    const set_t before = w->now->subjects;

    must (w, actor, body);
    assert_string_equal (w->failure, "");
    assert_true (w->now->subjects & ~before);
    return pick_member (w, w->now->subjects & ~before);
}

static unsigned add_key (world_t *w, unsigned owner, const char *path, char *prefix)
{
    Dfs__OpKeyEdit *key = NEW (op_key_edit);
    Dfs__KeyGrant *grant = message_add (w->arena, key, grants, NEW (key_grant));

    key->name = world_text (w, "key%u", (unsigned)w->index);
    message_set (key, key, pick_bytes (w, 32));
    grant->path = world_text (w, "%s", path);
    grant->prefix = prefix;
    grant->actions = verbs_of (CAN_READ);
    return create (w, owner, key);
}

static Dfs__OpKeyEdit *hand_over (world_t *w, unsigned key, unsigned owner)
{
    Dfs__OpKeyEdit *body = NEW (op_key_edit);

    body->name = world_text (w, "%s", world_name (w, key));
    body->owner = world_text (w, "%s", world_name (w, owner));
    message_set (body, update, true);
    return body;
}

static void open_dir (world_t *w, const char *path)
{
    make_dir (w, path);
    set_mode (w, path, 0777);
}

static void put (world_t *w, unsigned actor, const char *path, uint32_t mode)
{
    Dfs__OpCommit *body = new_file (w, path);

    message_set (body, mode, mode);
    must (w, actor, body);
}

static int move (world_t *w, unsigned actor, const char *from, const char *to)
{
    Dfs__OpRename *body = NEW (op_rename);

    ns_text (&body->from, from);
    ns_text (&body->to, to);
    const int code = world_apply (w, actor, body);
    assert_string_equal (w->failure, "");
    return code;
}

/* The probes compare the model with the product after each step. */
static bool reads (world_t *w, unsigned subject, const char *path)
{
    assert_string_equal (w->failure, "");
    for (unsigned i = 0; i < w->now->n_names; i++)
        if (strcmp (w->now->names[i].path, path) == 0)
            return w->now->names[i].may[READ] & BIT (subject);
    return false;
}

/* --- new owners --- */

static void transfer_keys_and_links (world_t *w)
{
    make_private (w, "/p/a", BEN);
    put (w, BEN, "/p/a/f", 0644);
    const unsigned key = add_key (w, ANNA, "/", NULL),
                   kept = add_key (w, ADMIN, "/", NULL);
    const unsigned link = create (w, ANNA, new_link (w, "/o", LINK_FOLDER));

    assert_true (reads (w, create (w, ADMIN, hand_over (w, key, BEN)), "/p/a/f"));
    assert_false (reads (w, key, "/p/a/f"));
    must (w, ADMIN, hand_over (w, kept, BEN));
    assert_true (reads (w, kept, "/p/a/f"));
    assert_code (world_apply (w, ADMIN, hand_over (w, link, BEN)), DFS_EPERM);
}

/* --- moves --- */

static void move_unreadable_files_to_a_key (world_t *w)
{
    Dfs__OpLink *link = NEW (op_link);

    open_dir (w, "/o/a");
    open_dir (w, "/o/b");
    open_dir (w, "/o/b/c");
    put (w, ANNA, "/o/f", 0622);
    put (w, ANNA, "/o/b/c/f", 0600);
    add_key (w, BEN, "/o/a", NULL);
    assert_ok (move (w, BEN, "/o/f", "/o/a/f"));
    assert_ok (move (w, BEN, "/o/a/f", "/o/f"));
    const unsigned key = add_key (w, ANNA, "/o/a", NULL);
    assert_code (move (w, BEN, "/o/f", "/o/a/f"), DFS_EPERM);
    assert_code (move (w, BEN, "/o/b", "/o/a/b"), DFS_EPERM);
    ns_text (&link->from, "/o/f");
    ns_text (&link->to, "/o/a/f");
    assert_code (world_apply (w, BEN, link), DFS_EPERM);
    set_mode (w, "/o/b/c/f", 0644);
    assert_ok (move (w, BEN, "/o/b", "/o/a/b"));
    assert_ok (move (w, ANNA, "/o/f", "/o/a/f"));
    assert_true (reads (w, key, "/o/a/f"));
}

static void rename_a_directory_to_the_prefix_of_a_key (world_t *w)
{
    open_dir (w, "/o/b");
    put (w, ANNA, "/o/b/f", 0600);
    add_key (w, ANNA, "/o", world_text (w, "a/"));
    assert_code (move (w, BEN, "/o/b", "/o/a"), DFS_EPERM);
    open_dir (w, "/o/a");
    assert_code (move (w, BEN, "/o/b", "/o/a"), DFS_EPERM);
    assert_ok (move (w, BEN, "/o/b", "/o/c"));
}

static bool reads_at (world_t *w, unsigned subject, const char *path, uint64_t at)
{
    Dfs__Attr *attr;

    assert_string_equal (w->failure, "");
    namespace_ask_as (w->fx.ns, subject);
    return namespace_stat_at (w->fx.ns, at, &(where_t){0, path, strlen (path)},
                              STAT_OPEN, w->fx.arena, &attr, &(dfs_error_t){0}) == 0;
}

/* Returns the last log index at which the file existed. */
static uint64_t delete_a_secret (world_t *w, const char *path)
{
    put (w, ANNA, path, 0600);
    const uint64_t at = w->index;
    remove_tree (w, path);
    return at;
}

static void move_history_to_a_key (world_t *w)
{
    open_dir (w, "/o/a");
    open_dir (w, "/o/a/c");
    open_dir (w, "/o/b");
    const uint64_t before = delete_a_secret (w, "/o/b/f");
    const unsigned inner = add_key (w, ANNA, "/o/a", NULL),
                   outer = add_key (w, ANNA, "/o", NULL);

    assert_ok (move (w, BEN, "/o/b", "/o/a/b"));
    assert_false (reads_at (w, inner, "/o/b/f", before));
    assert_true (reads_at (w, outer, "/o/b/f", before));
    const uint64_t after = delete_a_secret (w, "/o/a/b/g");
    assert_ok (move (w, BEN, "/o/a/b", "/o/a/c/b"));
    assert_false (reads_at (w, inner, "/o/b/f", before));
    assert_true (reads_at (w, inner, "/o/a/b/g", after));
}

static void rename_history_to_the_prefix_of_a_key (world_t *w)
{
    open_dir (w, "/o/b");
    const uint64_t before = delete_a_secret (w, "/o/b/f");
    const unsigned key = add_key (w, ANNA, "/o", world_text (w, "a/"));

    assert_ok (move (w, BEN, "/o/b", "/o/a"));
    assert_false (reads_at (w, key, "/o/b/f", before));
    assert_true (reads_at (w, key, "/o/a/g", delete_a_secret (w, "/o/a/g")));
}

/* The old record of /p/a/b names its old parent, which has since moved below it. The
 * result must not depend on that record, because an erasure can delete it. */
static void swap_a_directory_with_its_parent (world_t *w)
{
    make_dir (w, "/p/a");
    make_dir (w, "/p/a/b");
    put (w, ANNA, "/p/a/b/f", 0644);
    const uint64_t at = w->index;
    set_mode (w, "/p/a/b", 0777);
    assert_ok (move (w, ADMIN, "/p/a/b", "/p/b"));
    assert_ok (move (w, ADMIN, "/p/a", "/p/b/a"));
    assert_true (reads_at (w, BEN, "/p/a/b/f", at));
}

/* The entries of this simulation name no groups of a caller. */
static void expose_a_file_through_an_older_mount (world_t *w)
{
    make_private (w, "/o/a", BEN);
    set_mode (w, "/o/a", 0777);
    put (w, ADMIN, "/o/a/f", 0600);
    assert_code (move (w, CALLER_BEN, "/o/a/f", "/o/f"), DFS_EPERM);
    set_mode (w, "/o/a/f", 0644);
    assert_ok (move (w, CALLER_BEN, "/o/a/f", "/o/f"));
}

/* --- restores --- */

static void let_an_old_key_change_a_newer_directory (world_t *w)
{
    Dfs__OpKeyEdit *key = NEW (op_key_edit);

    make_dir (w, "/p/a");
    key->name = world_text (w, "writer");
    message_set (key, key, pick_bytes (w, 32));
    for (int i = 0; i < 2; i++) {
        Dfs__KeyGrant *grant = message_add (w->arena, key, grants, NEW (key_grant));

        grant->path = world_text (w, i ? "/p/a" : "/p");
        grant->actions = verbs_of (i ? CAN_WRITE : CAN_READ);
    }
    must (w, ANNA, key);
    Dfs__OpRestore *restore = restore_point (w, "/p/a");
    remove_tree (w, "/p/a");
    make_dir (w, "/p/a");
    put (w, BEN, "/p/a/f", 0644);
    assert_code (world_apply (w, ADMIN, restore), DFS_EPERM);
    message_set (restore, permissions, true);
    assert_ok (world_try (w, ADMIN, restore)->code);
}

/* --- links --- */

static void link_a_folder_as_an_administrator (world_t *w)
{
    open_dir (w, "/o/a");
    open_dir (w, "/o/a/b");
    put (w, ANNA, "/o/a/f", 0600);
    put (w, ANNA, "/o/a/g", 0644);
    put (w, ANNA, "/o/a/b/f", 0644);
    set_mode (w, "/o/a/b", 0770);
    set_mode (w, "/o/a", 0770);
    const unsigned link = create (w, ADMIN, new_link (w, "/o/a", LINK_FOLDER));
    assert_true (reads (w, link, "/o/a/g"));
    assert_false (reads (w, link, "/o/a/f") || reads (w, link, "/o/a/b/f"));
}

static void replace_a_linked_file (world_t *w)
{
    put (w, ANNA, "/o/f", 0600);
    const unsigned link = create (w, ANNA, new_link (w, "/o/f", LINK_FILE));
    put (w, ANNA, "/o/g", 0600);
    assert_code (move (w, BEN, "/o/g", "/o/f"), DFS_EPERM);
    set_mode (w, "/o/g", 0640);
    assert_ok (move (w, BEN, "/o/g", "/o/f"));
    assert_false (reads (w, link, "/o/f"));
    set_mode (w, "/o/f", 0644);
    assert_true (reads (w, link, "/o/f"));
    put (w, ANNA, "/o/g", 0600);
    assert_ok (move (w, ANNA, "/o/g", "/o/f"));
    assert_true (reads (w, link, "/o/f"));
}

const sequence_t key_sequences[KEY_SEQUENCES] = {
    SEQUENCE (transfer_keys_and_links),
    SEQUENCE (move_unreadable_files_to_a_key),
    SEQUENCE (rename_a_directory_to_the_prefix_of_a_key),
    SEQUENCE (move_history_to_a_key),
    SEQUENCE (rename_history_to_the_prefix_of_a_key),
    SEQUENCE (swap_a_directory_with_its_parent),
    SEQUENCE (expose_a_file_through_an_older_mount),
    SEQUENCE (let_an_old_key_change_a_newer_directory),
    SEQUENCE (link_a_folder_as_an_administrator),
    SEQUENCE (replace_a_linked_file),
};
