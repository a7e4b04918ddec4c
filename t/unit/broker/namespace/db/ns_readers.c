/* SPDX-License-Identifier: MPL-2.0 */
/* Tests that a reader thread's view of a point in time equals the storage thread's view
 * whenever namespace_readers_know () permits the read. */
#include <stdio.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/transport/envelope.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_random_ops.h"
#include "t/unit/broker/namespace/ns_users.h"

#define STEPS 3000
#define PATHS 8 /* lookups after each step */

typedef struct said {
    int code;
    Dfs__Attr attr;
    const char *content;
} said_t;

static said_t ask (namespace_t *ns, ns_fixture_t *fx, uint64_t at, const char *path)
{
    const where_t where = {0, path, strlen (path)};
    namespace_t *owner = fx->ns;
    said_t out = {.content = ""};
    Dfs__Attr *attr;

    dfs__attr__init (&out.attr);
    out.code = namespace_stat_at (ns, at, &where, 0, fx->arena, &attr, NULL);
    if (out.code < 0)
        return out;
    out.attr = *attr;
    fx->ns = ns;
    if (attr->type == DFS__FILE_TYPE__FILE_REGULAR)
        out.content = ns_content_of (fx, attr->inode, attr->version);
    fx->ns = owner;
    return out;
}

/* Compares only some attributes, because the others come from the current record for
 * directories and links. */
static void assert_same (const said_t *a, const said_t *b)
{
    assert_string_equal (dfs_error_name (a->code), dfs_error_name (b->code));
    assert_int_equal (a->attr.inode, b->attr.inode);
    assert_int_equal (a->attr.type, b->attr.type);
    assert_int_equal (a->attr.version, b->attr.version);
    assert_int_equal (a->attr.size, b->attr.size);
    assert_int_equal (a->attr.mode, b->attr.mode);
    assert_string_equal (a->content, b->content);
}

static void random_path (rng_t *rng, char path[16])
{
    size_t len = 0;

    for (uint64_t depth = 1 + rng_below (rng, 3); depth > 0; depth--) {
        path[len++] = '/';
        path[len++] = (char)('a' + rng_below (rng, 5));
    }
    path[len] = 0;
}

static void readers_say_what_the_owner_says (void **state)
{
    ns_fixture_t *fx = *state;
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    size_t found = 0, behind = 0;
    rng_t rng;

    rng_seed (&rng, seeds_single (7));
    for (size_t i = 0; i < STEPS; i++) {
        Dfs__Op op = DFS__OP__INIT;
        arena_reset (fx->arena);
        ns_random_op (fx, &rng, &op);
        ns_apply (fx, &op);
        if (rng_below (&rng, 6) == 0)
            assert_ok (namespace_commit (fx->ns, NULL));
        for (int k = 0; k < PATHS; k++) {
            uint64_t last = namespace_applied (fx->ns);
            uint64_t at = last - rng_below (&rng, last < 40 ? last : 40);
            char path[16];
            random_path (&rng, path);
            if (!namespace_readers_know (fx->ns, at))
                continue;
            const said_t owner = ask (fx->ns, fx, at, path);
            namespace_t *seen = namespace_reader_begin (reader, NULL);
            assert_non_null (seen);
            const said_t other = ask (seen, fx, at, path);
            namespace_reader_end (reader);
            assert_same (&owner, &other);
            found += owner.code == 0;
            behind += namespace_durable (fx->ns) < last;
        }
    }
    namespace_reader_destroy (&reader);
    print_message ("# %zu found, %zu asked before a commit\n", found, behind);
    if (seeds_are_default ())
        assert_true (found > STEPS / 10 && behind > STEPS / 10);
}

static int erase (ns_fixture_t *fx, const char *path)
{
    Dfs__Op op = DFS__OP__INIT;
    Dfs__OpErase what = DFS__OP_ERASE__INIT;

    op.op_case = DFS__OP__OP_ERASE;
    op.erase = &what;
    ns_text (&what.path, path);
    return ns_code (ns_apply (fx, &op));
}

static void what_was_taken_away_is_not_told (void **state)
{
    ns_fixture_t *fx = *state;

    add_user (fx, "anna");
    assert_ok (ns_put (fx, "cp", "/d/f", "A"));
    uint64_t at = namespace_applied (fx->ns);
    assert_false (namespace_readers_know (fx->ns, at));
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));
    assert_false (namespace_readers_know (fx->ns, at + 1));

    assert_ok (ns_put (fx, "r", "/d/f", "B"));
    assert_true (namespace_readers_know (fx->ns, at));
    assert_ok (ns_code (ns_prune (fx, fx->time, 1000)));
    assert_false (namespace_readers_know (fx->ns, at));
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));

    assert_ok (ns_put (fx, "r", "/d/f", "C"));
    assert_ok (erase (fx, "/"));
    assert_true (namespace_readers_know (fx->ns, at)); /* the job deletes the records */
    assert_ok (ns_code (ns_step (fx, namespace_next_job (fx->ns, 0), 4096)));
    assert_false (namespace_readers_know (fx->ns, at));
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));

    assert_ok (share (fx, 0, "/d", "anna", READ));
    assert_false (namespace_readers_know (fx->ns, at));
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));
    add_user (fx, "ben");
    assert_false (namespace_readers_know (fx->ns, at));
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));
}

static void a_shredded_key_opens_no_old_version (void **state)
{
    ns_fixture_t *fx = *state;
    Dfs__OpDirKey request = DFS__OP_DIR_KEY__INIT;
    Dfs__Op op = DFS__OP__INIT;
    Dfs__KeyGeneration *generation = message_new (fx->arena, key_generation);

    op.op_case = DFS__OP__OP_DIR_KEY;
    op.dir_key = &request;
    generation->fingerprint.len = FINGERPRINT_LEN;
    generation->fingerprint.data = arena_need (fx->arena, FINGERPRINT_LEN);
    request.step = DFS__DIR_KEY_STEP__DIR_KEY_CREATE;
    ns_text (&request.path, "/vault");
    request.key = message_new (fx->arena, dir_key);
    request.key->id = 77;
    request.key->kind = DFS__DIR_KEY_KIND__DIR_KEY_END_TO_END;
    message_add (fx->arena, request.key, generations, generation);
    assert_ok (ns_code (ns_apply (fx, &op)));
    const uint64_t at = namespace_applied (fx->ns);
    assert_ok (namespace_commit (fx->ns, NULL));
    assert_true (namespace_readers_know (fx->ns, at));

    request.step = DFS__DIR_KEY_STEP__DIR_KEY_SHRED;
    request.key = NULL;
    message_set (&request, inode, ns_stat (fx, "/vault")->inode);
    assert_ok (ns_code (ns_apply (fx, &op)));
    assert_false (namespace_readers_know (fx->ns, at));
}

/* Returns the packed listing, or the name of the error. READER is NULL for a listing
 * on the storage thread. */
static ProtobufCBinaryData listing_of (namespace_reader_t *reader, ns_fixture_t *fx,
                                       const Dfs__List *asked)
{
    ProtobufCBinaryData out;
    Dfs__Listing *listing;
    dfs_error_t err;
    const int rc =
        reader ? namespace_list (reader, asked, fx->arena, &listing, &err)
               : namespace_list_small (fx->ns, asked, 0, fx->arena, &listing, &err);

    assert_true (reader || rc != 0);
    if (rc < 0) {
        ns_text (&out, dfs_error_name (rc));
        return out;
    }
    listing->index = 0;
    out.data = arena_need (fx->arena, dfs__listing__get_packed_size (listing));
    out.len = dfs__listing__pack (listing, out.data);
    return out;
}

static void a_commit_changes_no_listing_that_was_declared_committed (void **state)
{
    enum { LISTINGS = 32 };
    ns_fixture_t *fx = *state;
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    size_t spared = 0;
    rng_t rng;

    rng_seed (&rng, seeds_single (8));
    for (size_t i = 0; i < STEPS / 8; i++) {
        ProtobufCBinaryData before[LISTINGS] = {0};
        Dfs__List asked[LISTINGS];
        char paths[LISTINGS][16];

        arena_reset (fx->arena);
        for (int n = 0; n < 3; n++) {
            Dfs__Op op = DFS__OP__INIT;
            ns_random_op (fx, &rng, &op);
            ns_apply (fx, &op);
            /* A question in between must not hide the later changes. */
            dfs__list__init (&asked[0]);
            ns_text (&asked[0].path, "/");
            namespace_listing_committed (fx->ns, &asked[0], 0);
        }
        for (int k = 0; k < LISTINGS; k++) {
            random_path (&rng, paths[k]);
            dfs__list__init (&asked[k]);
            ns_text (&asked[k].path, k < 2 ? "/" : paths[k]);
            asked[k].recursive = k % 2;
            asked[k].self = true;
            if (namespace_listing_committed (fx->ns, &asked[k], 0))
                before[k] = listing_of (reader, fx, &asked[k]);
        }
        assert_ok (namespace_commit (fx->ns, NULL));
        for (int k = 0; k < LISTINGS; k++) {
            if (!before[k].data)
                continue;
            const ProtobufCBinaryData after = listing_of (reader, fx, &asked[k]);
            assert_int_equal (before[k].len, after.len);
            assert_memory_equal (before[k].data, after.data, after.len);
            spared += after.len > 32;
        }
    }
    namespace_reader_destroy (&reader);
    print_message ("# %zu listings of directories needed no commit\n", spared);
    if (seeds_are_default ())
        assert_true (spared > STEPS / 8);
}

static void a_small_listing_equals_the_listing_after_a_commit (void **state)
{
    ns_fixture_t *fx = *state;
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    rng_t rng;

    rng_seed (&rng, seeds_single (9));
    for (size_t i = 0; i < STEPS / 8; i++) {
        Dfs__List asked = DFS__LIST__INIT;
        Dfs__Op op = DFS__OP__INIT;
        char path[16];

        arena_reset (fx->arena);
        ns_random_op (fx, &rng, &op);
        ns_apply (fx, &op);
        random_path (&rng, path);
        path[1 + i % 2] = 0;
        ns_text (&asked.path, path);
        asked.self = true;
        asked.basic = i % 3 == 0;
        const ProtobufCBinaryData before = listing_of (NULL, fx, &asked);
        assert_ok (namespace_commit (fx->ns, NULL));
        const ProtobufCBinaryData after = listing_of (reader, fx, &asked);
        assert_int_equal (before.len, after.len);
        assert_memory_equal (before.data, after.data, after.len);
    }
    namespace_reader_destroy (&reader);
}

static void a_small_listing_has_one_page_and_no_tentative_index (void **state)
{
    static tentative_t tentative;
    ns_fixture_t *fx = *state;
    Dfs__List asked = DFS__LIST__INIT;
    Dfs__Listing *page;

    ns_mkdir (fx, "/committed");
    const uint64_t committed = fx->ns->applied;
    namespace_observe (fx->ns, &tentative);
    ns_mkdir (fx, "/tentative");
    tentative_end_entry (&tentative, false);
    tentative_begin_lookup (&tentative, 1);
    ns_text (&asked.path, "/");
    asked.brief = true;
    assert_int_equal (namespace_list_small (fx->ns, &asked, 0, fx->arena, &page, NULL),
                      1);
    assert_int_equal (page->n_entries, 2);
    assert_int_equal (page->index, committed);
    assert_int_equal (tentative.needs, committed + 1);
    asked.pattern = (char[]){"*"};
    assert_int_equal (namespace_list_small (fx->ns, &asked, 0, fx->arena, &page, NULL),
                      0);
    asked.pattern = NULL;
    asked.limit = 1;
    assert_int_equal (namespace_list_small (fx->ns, &asked, 0, fx->arena, &page, NULL),
                      0);
    namespace_observe (fx->ns, NULL);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (readers_say_what_the_owner_says, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (what_was_taken_away_is_not_told, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (a_shredded_key_opens_no_old_version, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (
            a_commit_changes_no_listing_that_was_declared_committed, ns_setup,
            ns_teardown),
        cmocka_unit_test_setup_teardown (
            a_small_listing_equals_the_listing_after_a_commit, ns_setup, ns_teardown),
        cmocka_unit_test_setup_teardown (
            a_small_listing_has_one_page_and_no_tentative_index, ns_setup, ns_teardown),
    };

    return cmocka_run_group_tests_name ("readers of moments", tests, NULL, NULL);
}
