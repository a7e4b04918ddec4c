/* SPDX-License-Identifier: MPL-2.0 */
/* Tests operations that address files by inode, OpMake, and attributes. Attributes that
 * accompany a change are applied atomically with it. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "t/unit/broker/namespace/ns_fixture.h"

#define OP(NAME, type, field)                                                          \
    Dfs__Op op = DFS__OP__INIT;                                                        \
    Dfs__##type what;                                                                  \
    op.op_case = DFS__OP__OP_##NAME;                                                   \
    op.field = &what

/* Applies OP, asking for the attributes afterwards. */
static Dfs__OpResult *ask (ns_fixture_t *fx, Dfs__Op *op)
{
    Dfs__Entry entry = DFS__ENTRY__INIT;
    entry.version = 1;
    entry.time_ns = fx->time += SECOND;
    entry.op = op;
    set_field (&entry, attr, 1);
    set_field (&entry, user, 7);
    return ns_apply_entry (fx, &entry);
}

static Dfs__OpResult *make (ns_fixture_t *fx, uint64_t base, const char *path,
                            Dfs__FileType type, bool exclusive, Dfs__OpSetattr *set)
{
    OP (MAKE, OpMake, make);
    dfs__op_make__init (&what);
    ns_text (&what.path, path);
    set_field (&what, path_base, base);
    what.type = type;
    set_field (&what, exclusive, exclusive);
    what.set = set;
    return ask (fx, &op);
}

static Dfs__OpResult *set (ns_fixture_t *fx, uint64_t inode, Dfs__Xattr **xattrs,
                           size_t n)
{
    OP (SETATTR, OpSetattr, setattr);
    dfs__op_setattr__init (&what);
    set_field (&what, path_base, inode);
    what.xattrs = xattrs;
    what.n_xattrs = n;
    return ask (fx, &op);
}

static Dfs__Xattr xattr (const char *name, const char *value)
{
    Dfs__Xattr x = DFS__XATTR__INIT;
    ns_text (&x.name, name);
    x.has_value = value != NULL;
    if (value)
        ns_text (&x.value, value);
    return x;
}

/* Returns "NAME=VALUE " for each extended attribute, in the order of the reply. */
static const char *xattrs_of (ns_fixture_t *fx, uint64_t inode)
{
    static char text[1000];
    Dfs__Attr *attr;
    where_t where = {inode, "", 0};
    assert_ok (namespace_stat (fx->ns, &where, STAT_XATTRS, fx->arena, &attr, NULL));
    text[0] = 0;
    for (size_t i = 0; i < attr->n_xattrs; i++)
        sprintf (text + strlen (text), "%.*s=%.*s ", (int)attr->xattrs[i]->name.len,
                 (const char *)attr->xattrs[i]->name.data,
                 (int)attr->xattrs[i]->value.len,
                 (const char *)attr->xattrs[i]->value.data);
    return text;
}

static int stat_code (ns_fixture_t *fx, uint64_t base, const char *path)
{
    Dfs__Attr *attr;
    where_t where = {base, path, strlen (path)};
    return namespace_stat (fx->ns, &where, 0, fx->arena, &attr, NULL);
}

static void makes_each_kind (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpSetattr how = DFS__OP_SETATTR__INIT;
    set_field (&how, mode, 0600);
    set_field (&how, uid, 1000);
    set_field (&how, gid, 100);
    set_field (&how, atime_ns, 5);
    Dfs__OpResult *dir =
        make (fx, 0, "/dir", DFS__FILE_TYPE__FILE_DIRECTORY, true, NULL);
    assert_ok (ns_code (dir));
    assert_int_equal (dir->attr->nlink, 2);
    assert_false (dir->attr->has_uid);
    assert_string_equal (dir->attr->owner, "ada");
    Dfs__OpResult *file =
        make (fx, dir->inode, "file", DFS__FILE_TYPE__FILE_REGULAR, false, &how);
    assert_ok (ns_code (file));
    assert_int_equal (file->attr->mode, 0600);
    assert_int_equal (file->attr->uid, 1000);
    assert_int_equal (file->attr->gid, 100);
    assert_int_equal (file->attr->atime_ns, 5);
    assert_string_equal (file->attr->owner, "ada"); /* independent of the uid */
    assert_int_equal (ns_stat (fx, "/dir/file")->inode, file->inode);
    /* An existing file is accepted unless the creation is exclusive. */
    Dfs__OpResult *again =
        make (fx, dir->inode, "file", DFS__FILE_TYPE__FILE_REGULAR, false, &how);
    assert_int_equal (again->inode, file->inode);
    assert_code (ns_code (make (fx, dir->inode, "file", DFS__FILE_TYPE__FILE_REGULAR,
                                true, NULL)),
                 DFS_EEXIST);
    assert_code (
        ns_code (make (fx, 0, "/dir", DFS__FILE_TYPE__FILE_REGULAR, false, NULL)),
        DFS_EISDIR);
    /* A special file must state its kind. */
    assert_code (ns_code (make (fx, dir->inode, "fifo", DFS__FILE_TYPE__FILE_SPECIAL,
                                true, NULL)),
                 DFS_EINVAL);
    OP (MAKE, OpMake, make);
    dfs__op_make__init (&what);
    ns_text (&what.path, "/dir/null");
    what.type = DFS__FILE_TYPE__FILE_SPECIAL;
    set_field (&what, special, DFS__SPECIAL_KIND__SPECIAL_CHARACTER);
    set_field (&what, rdev, 0x103);
    Dfs__OpResult *device = ask (fx, &op);
    assert_ok (ns_code (device));
    assert_int_equal (device->attr->rdev, 0x103);
    set_field (&what, special, DFS__SPECIAL_KIND__SPECIAL_FIFO);
    assert_code (ns_code (ask (fx, &op)), DFS_EINVAL); /* a FIFO has no device number */
    /* A setgid directory passes its group on to new entries. */
    Dfs__OpSetattr group = DFS__OP_SETATTR__INIT;
    set_field (&group, mode, 02770);
    set_field (&group, gid, 50);
    Dfs__OpResult *shared =
        make (fx, 0, "/shared", DFS__FILE_TYPE__FILE_DIRECTORY, true, &group);
    Dfs__OpResult *below =
        make (fx, shared->inode, "d", DFS__FILE_TYPE__FILE_DIRECTORY, true, &how);
    assert_int_equal (below->attr->mode, 02600);
    assert_int_equal (below->attr->gid, 50);
    assert_ok (ns_code (ns_rm_tree (fx, "/shared")));
    /* A directory has one link for each subdirectory. */
    assert_ok (ns_mkdir (fx, "/dir/a"));
    assert_ok (ns_mkdir (fx, "/dir/b"));
    assert_ok (ns_mv (fx, "/dir/b", "/b"));
    assert_int_equal (ns_stat (fx, "/dir")->nlink, 3);
    assert_int_equal (ns_stat (fx, "/")->nlink, 4);
    assert_ok (ns_rmdir (fx, "/dir/a"));
    assert_int_equal (ns_stat (fx, "/dir")->nlink, 2);
}

static void walks_from_an_inode (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/a/b/c", "A"));
    uint64_t a = ns_stat (fx, "/a")->inode, b = ns_stat (fx, "/a/b")->inode;
    uint64_t c = ns_stat (fx, "/a/b/c")->inode;
    assert_ok (stat_code (fx, a, "b/c"));
    assert_ok (stat_code (fx, c, ""));
    assert_code (stat_code (fx, a, "/b"), DFS_EINVAL);
    assert_code (stat_code (fx, a, "../a"), DFS_EINVAL);
    assert_code (stat_code (fx, c, "d"), DFS_ENOTDIR);
    assert_code (stat_code (fx, a, "none"), DFS_ENOENT);
    /* A base inode stays valid when it is moved. */
    assert_ok (ns_mv (fx, "/a/b", "/moved"));
    assert_ok (stat_code (fx, b, "c"));
    assert_code (stat_code (fx, a, "b"), DFS_ENOENT);
    /* An inode can be moved or removed only by a name. */
    OP (UNLINK, OpUnlink, unlink);
    dfs__op_unlink__init (&what);
    set_field (&what, path_base, c);
    assert_code (ns_code (ask (fx, &op)), DFS_EINVAL);
    set_field (&what, path_base, b);
    ns_text (&what.path, "c");
    assert_ok (ns_code (ask (fx, &op)));
    assert_code (stat_code (fx, c, ""), DFS_ESTALE);
    /* Nothing can be created in a tree that is being removed. */
    for (char name[] = "/moved/a/a"; name[7] <= 'z'; name[7]++)
        for (name[9] = 'a'; name[9] <= 'z'; name[9]++)
            assert_ok (ns_put (fx, "cp", name, "A"));
    uint64_t last = ns_stat (fx, "/moved/z")->inode;
    assert_true (ns_rm_tree (fx, "/moved")->job > 0);
    assert_code (
        ns_code (make (fx, last, "new", DFS__FILE_TYPE__FILE_REGULAR, true, NULL)),
        DFS_ESTALE);
    while (namespace_next_job (fx->ns, 0))
        ns_step (fx, namespace_next_job (fx->ns, 0), 10000);
    assert_code (stat_code (fx, last, ""), DFS_ESTALE);
}

static void keeps_extended_attributes (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/f", "AB"));
    uint64_t f = ns_stat (fx, "/f")->inode;
    Dfs__Xattr b = xattr ("user.b", "2"), a = xattr ("user.a", "1"),
               etag = xattr ("content.etag", "x"), gone = xattr ("user.b", NULL);
    Dfs__Xattr *three[] = {&b, &etag, &a}, *one[] = {&gone};
    assert_ok (ns_code (set (fx, f, three, 3)));
    assert_string_equal (xattrs_of (fx, f), "content.etag=x user.a=1 user.b=2 ");
    assert_int_equal (ns_stat (fx, "/f")->n_xattrs, 0); /* only returned on request */
    a.has_if_absent = a.if_absent = 1;
    assert_code (ns_code (set (fx, f, three, 3)), DFS_EEXIST);
    assert_ok (ns_code (set (fx, f, one, 1)));
    gone.has_if_present = gone.if_present = 1;
    assert_code (ns_code (set (fx, f, one, 1)), DFS_ENOENT);
    /* A write removes the content.* attributes and keeps the others. */
    assert_ok (ns_put (fx, "a", "/f", "C"));
    assert_string_equal (xattrs_of (fx, f), "user.a=1 ");
    Dfs__OpCommit *commit = ns_commit_op (fx, "r", "/f", "D");
    Dfs__OpSetattr with = DFS__OP_SETATTR__INIT;
    Dfs__Xattr *etags[] = {&etag};
    with.xattrs = etags;
    with.n_xattrs = 1;
    commit->set = &with;
    assert_ok (ns_code (ns_commit (fx, commit)));
    assert_string_equal (xattrs_of (fx, f), "content.etag=x user.a=1 ");
    /* The attributes of one inode are limited to 64 KiB in total. */
    size_t size = 64 * 1024;
    char *large = calloc (1, size + 1);
    memset (large, 'v', size - strlen ("user.large"));
    Dfs__Xattr much = xattr ("user.large", large);
    Dfs__Xattr *muches[] = {&much};
    assert_code (ns_code (set (fx, f, muches, 1)), DFS_ETOOBIG);
    assert_string_equal (xattrs_of (fx, f), "content.etag=x user.a=1 ");
    assert_ok (ns_mkdir (fx, "/d"));
    uint64_t d = ns_stat (fx, "/d")->inode;
    assert_ok (ns_code (set (fx, d, muches, 1)));
    free (large);
}

/* If the attributes of a change are refused, its content is refused too. */
static void changes_all_or_nothing (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/f", "AB"));
    Dfs__Attr *before = ns_stat (fx, "/f");
    Dfs__Xattr x = xattr ("user.x", "1");
    Dfs__Xattr *list[] = {&x};
    Dfs__OpSetattr with = DFS__OP_SETATTR__INIT;
    set_field (&x, if_present, 1);
    with.xattrs = list;
    with.n_xattrs = 1;
    OP (WRITE, OpWrite, write);
    dfs__op_write__init (&what);
    set_field (&what, path_base, before->inode);
    set_field (&what, size, 100);
    what.set = &with;
    assert_code (ns_code (ask (fx, &op)), DFS_ENOENT);
    Dfs__OpCommit *commit = ns_commit_op (fx, "r", "/f", "C");
    commit->set = &with;
    assert_code (ns_code (ns_commit (fx, commit)), DFS_ENOENT);
    assert_code (
        ns_code (make (fx, 0, "/new", DFS__FILE_TYPE__FILE_REGULAR, true, &with)),
        DFS_ENOENT);
    assert_string_equal (ns_content (fx, "/f"), "AB");
    assert_int_equal (ns_stat (fx, "/f")->version, before->version);
    assert_null (ns_stat (fx, "/new"));
    x.if_present = 0;
    Dfs__OpResult *result = ask (fx, &op);
    assert_int_equal (result->attr->size, 100);
    assert_false (result->attr->has_sha256_tree);
    assert_string_equal (xattrs_of (fx, before->inode), "user.x=1 ");
    /* A write can be conditional on the version. */
    set_field (&what, expected_version, before->version);
    assert_code (ns_code (ask (fx, &op)), DFS_ECONFLICT);
}

/* Release 1 stored the ID of the owning user in `uid`. */
static void owners_of_level_1_stay_owners (void **state)
{
    ns_fixture_t fx;
    (void)state;
    ns_make (&fx);
    fx.level = 1;
    ns_seed (&fx);
    Dfs__Op mkdir = DFS__OP__INIT;
    Dfs__OpMkdir old = DFS__OP_MKDIR__INIT;
    ns_text (&old.path, "/old");
    mkdir.op_case = DFS__OP__OP_MKDIR;
    mkdir.mkdir = &old;
    assert_ok (ns_code (ask (&fx, &mkdir)));
    assert_string_equal (ns_stat (&fx, "/old")->owner, "ada");
    OP (LEVEL, OpLevel, level);
    dfs__op_level__init (&what);
    what.level = 2;
    assert_ok (ns_code (ns_apply (&fx, &op)));
    uint64_t dir = ns_stat (&fx, "/old")->inode;
    assert_string_equal (ns_stat (&fx, "/old")->owner, "ada");
    Dfs__Op setattr = DFS__OP__INIT;
    Dfs__OpSetattr uid = DFS__OP_SETATTR__INIT;
    set_field (&uid, path_base, dir);
    set_field (&uid, uid, 1000);
    setattr.op_case = DFS__OP__OP_SETATTR;
    setattr.setattr = &uid;
    assert_ok (ns_code (ns_apply (&fx, &setattr)));
    assert_string_equal (ns_stat (&fx, "/old")->owner, "ada");
    assert_int_equal (ns_stat (&fx, "/old")->uid, 1000);
    assert_int_equal (ns_faults (&fx), 0);
    ns_unmake (&fx);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (makes_each_kind, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (walks_from_an_inode, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (keeps_extended_attributes, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (changes_all_or_nothing, ns_setup, ns_teardown),
        cmocka_unit_test (owners_of_level_1_stay_owners),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace inodes", tests, NULL, NULL);
}
