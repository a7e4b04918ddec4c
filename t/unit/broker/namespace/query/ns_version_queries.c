/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the lookups and listings of object versions, and their permissions. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "msgs/public_grant.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_rollback.h"
#include "t/unit/broker/namespace/ns_users.h"
#include "t/unit/broker/namespace/ns_version_text.h"

/* --- the listing, against a model --- */

enum { KEYS = 16, CHANGES = 70 };

typedef struct model {
    const char *keys[KEYS]; /* in byte order */
    char contents[KEYS]
                 [CHANGES + 1]; /* one letter for each version, the oldest first */
} model_t;

static int by_text (const void *a, const void *b)
{
    return strcmp (*(const char *const *)a, *(const char *const *)b);
}

/* The caller frees the result. */
static char *expected (const model_t *model, const char *prefix, const char *delimiter)
{
    char *text, last[600] = "";
    size_t size;
    FILE *out = open_memstream (&text, &size);

    for (int i = 0; i < KEYS; i++) {
        const char *key = model->keys[i], *contents = model->contents[i];
        const size_t n = strlen (contents);
        if (n == 0 || strncmp (key, prefix, strlen (prefix)) != 0)
            continue;
        const char *end = *delimiter ? strstr (key + strlen (prefix), delimiter) : NULL;
        for (size_t k = n; !end && k-- > 0;)
            fprintf (out, "%s:%c%s ", key, contents[k], k == n - 1 ? "*" : "");
        if (end && (!*last || strncmp (key, last, strlen (last)) != 0)) {
            snprintf (last, sizeof last, "%.*s", (int)(end - key) + 1, key);
            fprintf (out, "%s ", last);
        }
    }
    fclose (out);
    return text;
}

static void compare (ns_fixture_t *fx, const model_t *model, uint64_t at)
{
    static const char *const prefixes[] = {"", "a", "a/", "a/b", "%", "c/d/", "xx"};
    static const char *const delimiters[] = {"", "/", "-"};

    for (size_t i = 0; i < 3 * sizeof prefixes / sizeof *prefixes; i++) {
        const char *prefix = prefixes[i / 3], *delimiter = delimiters[i % 3];
        char *want = expected (model, prefix, delimiter);
        for (uint32_t limit = 0; limit < 3; limit++)
            assert_versions (fx, want, .prefix = prefix, .delimiter = delimiter,
                             .limit = limit, .at = at, .by_marker = limit == 1 && !at);
        free (want);
        arena_reset (fx->arena);
    }
}

static void listing_matches_the_model (void **state)
{
    ns_fixture_t *fx = *state;
    char long_part[301] = {0}, long_key[310];
    model_t now = {.keys = {"a", "a-b", "a/", "a//", "a/b", "a/b-", "a/b/c", "a0",
                            "%=", "%=/x", "%x", "/lead", "c/d/e", "c/../f", long_part,
                            long_key}};
    model_t earlier;
    unsigned seed = (unsigned)seeds_single (7);
    uint64_t at = 0;

    memset (long_part, 'x', 300);
    snprintf (long_key, sizeof long_key, "%s/y", long_part);
    qsort (now.keys, KEYS, sizeof *now.keys, by_text);
    make_versioned (fx, "/b");
    for (int i = 0; i < CHANGES; i++) {
        const int k = rand_r (&seed) % KEYS;
        const char tags[] = {(char)(rand_r (&seed) % 3 ? 'A' + i % 26 : '-'), 0};
        if (*tags == '-')
            delete_key (fx, now.keys[k]);
        else
            put_key (fx, now.keys[k], tags);
        now.contents[k][strlen (now.contents[k])] = *tags;
        if (i == CHANGES / 2) {
            earlier = now;
            at = namespace_applied (fx->ns);
        }
    }
    compare (fx, &now, 0);
    compare (fx, &earlier, at);
}

static void listing_continues_after_a_deleted_version (void **state)
{
    ns_fixture_t *fx = *state;

    assert_ok (ns_mkdir (fx, "/b"));
    assert_ok (ns_mkdir (fx, "/b/d"));
    put_key (fx, "d/k", "A");
    assert_versions (fx, "d/:dir* d/k:A* ", .limit = 1, .by_marker = true);
    make_versioned (fx, "/b");
    const char *second = put_key (fx, "d/k", "B");
    put_key (fx, "d/k", "C");
    put_key (fx, "d/kk", "D");
    assert_versions (fx, "d/:dir* d/k:C* d/k:B d/k:A d/kk:D* ", .limit = 1,
                     .by_marker = true);
    assert_versions (fx, "d/k:C* d/k:B d/k:A ", .prefix = "d/k", .exact = true);
    assert_versions (fx, "k:C* k:B k:A kk:D* ", .path = "/b/d", .limit = 1,
                     .by_marker = true);
    assert_versions (fx, "d/kk:D* ", .after = "d/k");
    assert_versions (fx, "d/kk:D* ", .after = "d/k", .after_version = "null");
    assert_ok (delete_version (fx, 0, "/b//d/k", second));
    assert_versions (fx, "d/k:A d/kk:D* ", .after = "d/k", .after_version = second);
}

/* --- lookups --- */

static const char *content_of (ns_fixture_t *fx, const char *path, const char *id)
{
    Dfs__Attr *attr;
    const int rc = stat_version (fx, 0, path, id, &attr);

    return rc < 0 ? dfs_error_name (rc)
                  : ns_content_of (fx, attr->inode, attr->version);
}

static void versions_are_found_by_id (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Attr *attr;

    assert_ok (ns_mkdir (fx, "/b"));
    put_key (fx, "d/k", "A");
    assert_string_equal (content_of (fx, "/b//d/k", "null"), "A");
    assert_string_equal (content_of (fx, "/b//d/k", "other"), "DFS_ENOENT");
    assert_null (ns_stat (fx, "/b/d/k")->object);
    make_versioned (fx, "/b");
    assert_non_null (ns_stat (fx, "/b")->tracked);
    assert_int_equal (ns_stat (fx, "/b/d")->bucket, ns_stat (fx, "/b")->inode);
    assert_true (ns_stat (fx, "/b/d/k")->object->latest);
    const char *second = put_key (fx, "d/k", "B"), *marker = delete_key (fx, "d/k");
    assert_string_equal (content_of (fx, "/b//d/k", "null"), "A");
    assert_string_equal (content_of (fx, "/b/d/k", second), "B");
    assert_string_equal (content_of (fx, "/b//d/other", second), "DFS_ENOENT");
    assert_string_equal (content_of (fx, "/missing//d/k", ""), "DFS_ENOTDIR");
    assert_ok (stat_version (fx, 0, "/b//d/k", "", &attr));
    assert_true (attr->object->marker && attr->object->latest);

    assert_ok (ns_symlink (fx, "/", "/b/d")); /* it must not hide the versions */
    assert_string_equal (content_of (fx, "/b//d/k", second), "B");
    assert_ok (ns_rm (fx, "/b/d"));
    put_key (fx, "d/k", "C");
    assert_ok (stat_version (fx, 0, "/b//d/k", marker, &attr));
    assert_true (attr->object->marker && !attr->object->latest);
}

/* --- permissions --- */

static int stat_inode (ns_fixture_t *fx, uint32_t user, uint64_t inode)
{
    Dfs__Attr *attr;

    namespace_ask_as (fx->ns, user);
    const int rc = namespace_stat (fx->ns, &(where_t){inode, "", 0}, STAT_OPEN,
                                   fx->arena, &attr, NULL);
    namespace_ask_as (fx->ns, 0);
    return rc;
}

/* Checks that USER gets WANT for the version, both by its ID and by its inode. */
static void assert_reads (ns_fixture_t *fx, uint32_t user, const char *path,
                          const char *id, int want)
{
    Dfs__Attr *attr;

    assert_code (stat_version (fx, user, path, id, &attr), want);
    assert_ok (stat_version (fx, 0, path, id, &attr));
    assert_code (stat_inode (fx, user, attr->inode), want);
}

static uint32_t newest_user (ns_fixture_t *fx)
{
    Dfs__User **users;
    size_t n;

    assert_ok (namespace_users (fx->ns, fx->arena, &users, &n, NULL));
    return users[n - 1]->id;
}

static uint32_t add_access_key (ns_fixture_t *fx, uint32_t owner, const char *dir,
                                int most)
{
    static char name[] = "key", access[] = "AAAAAAAAAAAAAAAAAAAA";
    Dfs__OpKeyEdit body = DFS__OP_KEY_EDIT__INIT;
    Dfs__Op op = DFS__OP__INIT;

    name[2]--;
    access[0]++;
    body.name = name;
    body.access = access;
    body.has_path = true;
    ns_text (&body.path, dir);
    set (&body, most, (Dfs__Right)most);
    op.op_case = DFS__OP__OP_KEY_EDIT;
    op.key_edit = &body;
    assert_ok (apply_as (fx, owner, &op));
    return newest_user (fx);
}

static void versions_have_the_permissions_of_their_directory (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna"), ben = add_user (fx, "ben");
    Dfs__Attr *attr;

    make_versioned (fx, "/b");
    assert_ok (ns_mkdir (fx, "/b/p"));
    const char *open = put_key (fx, "gone/k", "A"),
               *secret = put_key (fx, "p/q/k", "B");
    delete_key (fx, "gone/k");
    delete_key (fx, "p/q/k");
    assert_ok (make_private (fx, "/b/p", true));
    assert_ok (share (fx, 0, "/b", "anna", WRITE));
    assert_ok (share (fx, 0, "/b/p", "ben", WRITE));

    assert_reads (fx, anna, "/b//gone/k", open, DFS_OK);
    assert_reads (fx, anna, "/b//p/q/k", secret, DFS_EPERM);
    assert_code (stat_version (fx, anna, "/b//p/missing", "", &attr), DFS_EPERM);
    assert_reads (fx, ben, "/b//gone/k", open, DFS_EPERM);
    assert_reads (fx, ben, "/b//p/q/k", secret, DFS_OK);
    assert_versions (fx, "gone/k:-* gone/k:A ", .user = anna);
    assert_versions (fx, "p/:dir* p/q/k:-* p/q/k:B ", .user = ben);
    assert_versions (fx, "p/ ", .user = ben, .delimiter = "/");
    assert_code (delete_version (fx, anna, "/b//p/q/k", secret), DFS_EPERM);

    /* A link to Ben's own directory gives him no right to the versions behind it. */
    assert_ok (ns_symlink (fx, "p", "/b/gone"));
    assert_ok (share (fx, 0, "/b", "ben", READ));
    assert_code (delete_version (fx, ben, "/b//gone/k", open), DFS_EPERM);
    assert_ok (delete_version (fx, ben, "/b//p/q/k", secret));
}

static void keys_stay_within_their_limits (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    const where_t inside = by_path ("/b/d/missing"), root = by_path ("/");

    make_versioned (fx, "/b");
    assert_ok (share (fx, 0, "/", "anna", MANAGE));
    const char *in = put_key (fx, "d/k", "A"), *out = put_key (fx, "e/k", "B");
    put_key (fx, "d/k", "C");
    put_key (fx, "e/k", "D");
    const uint32_t key = add_access_key (fx, anna, "/b/d", ADD);
    assert_reads (fx, key, "/b//d/k", in, DFS_OK);
    assert_reads (fx, key, "/b//e/k", out, DFS_EPERM);
    assert_versions (fx, "d/k:C* d/k:A ", .user = key);
    assert_code (delete_version (fx, key, "/b//d/k", in), DFS_EPERM);

    assert_code (namespace_check_gateway (fx->ns, key, 3, &inside, NULL), DFS_EVERSION);
    assert_ok (namespace_check_gateway (fx->ns, key, 3, &root, NULL));
    assert_ok (namespace_check_gateway (fx->ns, key, 4, &inside, NULL));
    assert_ok (namespace_check_gateway (fx->ns, anna, 3, &inside, NULL));
}

static void public_grants_cover_only_current_files (void **state)
{
    ns_fixture_t *fx = *state;
    const uint32_t anna = add_user (fx, "anna");
    Dfs__PublicGrant grant = DFS__PUBLIC_GRANT__INIT, *grants = &grant;
    Dfs__PublicPolicy policy = DFS__PUBLIC_POLICY__INIT;
    Dfs__OpPublish body = DFS__OP_PUBLISH__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__Attr *attr;

    make_versioned (fx, "/b");
    assert_ok (share (fx, 0, "/", "anna", MANAGE));
    grant.actions = PUBLIC_GET | PUBLIC_LIST | PUBLIC_PUT | PUBLIC_DELETE;
    set (&grant, prefix, true);
    policy.grants = &grants;
    policy.n_grants = 1;
    ns_text (&body.path, "/b");
    body.policy = &policy;
    op.op_case = DFS__OP__OP_PUBLISH;
    op.publish = &body;
    assert_ok (apply_as (fx, anna, &op));
    const uint32_t anonymous = newest_user (fx);
    const char *old = put_key (fx, "k", "A");
    put_key (fx, "k", "B");

    assert_ok (stat_version (fx, anonymous, "/b//k", "", &attr));
    assert_reads (fx, anonymous, "/b//k", old, DFS_EPERM);
    assert_versions (fx, "DFS_EPERM", .user = anonymous);
    assert_code (delete_version (fx, anonymous, "/b//k", old), DFS_EPERM);
}

/* --- the version tree --- */

static int link_inode (ns_fixture_t *fx, uint64_t inode)
{
    Dfs__OpLink body = DFS__OP_LINK__INIT;
    Dfs__Op op = DFS__OP__INIT;

    set (&body, from_base, inode);
    ns_text (&body.to, "/link");
    op.op_case = DFS__OP__OP_LINK;
    op.link = &body;
    return apply_as (fx, 0, &op);
}

static int commit_at (ns_fixture_t *fx, uint64_t base, const char *how,
                      const char *path)
{
    Dfs__OpCommit *commit = ns_commit_op (fx, how, path, "X");

    set (commit, path_base, base);
    return ns_code (ns_commit (fx, commit));
}

static int history_at (ns_fixture_t *fx, uint64_t base, const char *path)
{
    Dfs__History ask = DFS__HISTORY__INIT;
    Dfs__HistoryReply *reply;

    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    set (&ask, path_base, base);
    ns_text (&ask.path, path);
    const int rc =
        namespace_history (reader, &ask, fx->arena, &reply, &(dfs_error_t){0});
    namespace_reader_destroy (&reader);
    return rc;
}

static void inode_numbers_do_not_open_the_version_tree (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__Attr *version;

    make_versioned (fx, "/b");
    const char *old = put_key (fx, "k", "A");
    put_key (fx, "k", "B");
    const uint64_t at = namespace_applied (fx->ns);
    assert_ok (stat_version (fx, 0, "/b//k", old, &version));
    assert_code (link_inode (fx, version->inode), DFS_EPERM);
    assert_code (commit_at (fx, version->inode, "a", ""), DFS_EPERM);
    assert_ok (ns_mkdir (fx, "/last"));
    const uint64_t file = ns_stat (fx, "/b/k")->inode;
    int directories = 0;
    for (uint64_t id = ns_stat (fx, "/b")->inode + 1; id < ns_stat (fx, "/last")->inode;
         id++) {
        if (id == file || id == version->inode)
            continue;
        directories++;
        assert_code (stat_inode (fx, 0, id), DFS_ESTALE);
        assert_true (commit_at (fx, id, "c", "new") < 0);
        assert_code (tree_list (fx, (where_t){id, "", 0}, at, NULL, NULL), DFS_ESTALE);
        assert_true (history_at (fx, id, "k") < 0);
    }
    assert_int_equal (directories, 2);
    assert_versions (fx, "k:B* k:A ", .limit = 0);
}

int main (void)
{
#define TEST(name) cmocka_unit_test_setup_teardown (name, ns_setup, ns_teardown)
    const struct CMUnitTest tests[] = {
        TEST (listing_matches_the_model),
        TEST (listing_continues_after_a_deleted_version),
        TEST (versions_are_found_by_id),
        TEST (versions_have_the_permissions_of_their_directory),
        TEST (keys_stay_within_their_limits),
        TEST (public_grants_cover_only_current_files),
        TEST (inode_numbers_do_not_open_the_version_tree),
    };
    return cmocka_run_group_tests (tests, NULL, NULL);
}
