/* SPDX-License-Identifier: MPL-2.0 */
/* Tests listings in S3 key order, which return full paths in byte order from any start
 * key. The results are compared with a sorted list. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/state.h"
#include "common/rng.h"
#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_fixture.h"

enum { KEYS_MAX = 400, KEY_LEN = 40 };

typedef struct keys {
    char text[KEYS_MAX][KEY_LEN]; /* sorted; directories end in a slash */
    size_t n;
} keys_t;

static int by_text (const void *a, const void *b)
{
    return strcmp (a, b);
}

static void add (keys_t *keys, const char *text)
{
    if (bsearch (text, keys->text, keys->n, KEY_LEN, by_text))
        return;
    snprintf (keys->text[keys->n++], KEY_LEN, "%s", text);
    qsort (keys->text, keys->n, KEY_LEN, by_text);
}

/* Makes a short name of characters that sort near the slash, so that many names are
 * prefixes of others. */
static void random_name (rng_t *rng, char *out)
{
    size_t n = 1 + rng_below (rng, 3);
    for (size_t i = 0; i < n; i++)
        out[i] = "a-.0"[rng_below (rng, 4)];
    out[n] = 0;
    if (strcmp (out, ".") == 0 || strcmp (out, "..") == 0)
        strcpy (out, "a");
}

static void fill (ns_fixture_t *fx, rng_t *rng, keys_t *keys)
{
    while (keys->n < KEYS_MAX - 4) {
        char path[KEY_LEN] = "/", name[8];
        size_t depth = 1 + rng_below (rng, 3);
        for (size_t i = 0; i < depth; i++) {
            random_name (rng, name);
            sprintf (path + strlen (path), "%s%s", i ? "/" : "", name);
        }
        if (ns_put (fx, "cp", path, "") < 0)
            continue; /* it exists, or a file is in the way */
        for (char *slash = strchr (path + 1, '/'); slash;
             slash = strchr (slash + 1, '/')) {
            char dir[KEY_LEN];
            snprintf (dir, (size_t)(slash - path) + 1, "%s", path + 1);
            add (keys, dir);
        }
        add (keys, path + 1);
    }
    assert_ok (namespace_commit (fx->ns, NULL));
}

/* Returns whether the listing ASKED, starting after CURSOR, must contain KEY. */
static bool wanted (const Dfs__List *asked, const char *cursor, const char *key)
{
    const char *slash = strchr (key, '/');
    return strcmp (key, cursor) > 0 && (asked->recursive || !slash || !slash[1]) &&
           strncmp (key, (const char *)asked->prefix.data, asked->prefix.len) == 0;
}

static void compare (ns_fixture_t *fx, namespace_reader_t *reader, const keys_t *keys,
                     Dfs__List *asked, const char *cursor)
{
    size_t at = 0;
    ns_text (&asked->cursor, cursor);
    asked->has_cursor = cursor[0] != 0;
    asked->index = 0;
    do {
        Dfs__Listing *page;
        assert_ok (namespace_list (reader, asked, fx->arena, &page, NULL));
        for (size_t i = 0; i < page->n_entries; i++, at++) {
            char got[KEY_LEN];
            snprintf (got, sizeof got, "%.*s", (int)page->entries[i]->path.len,
                      (const char *)page->entries[i]->path.data);
            while (at < keys->n && !wanted (asked, cursor, keys->text[at]))
                at++;
            const char *want = at < keys->n ? keys->text[at] : "the end";
            if (strcmp (got, want) != 0)
                print_message ("# behind \"%s\", prefix \"%.*s\", recursive %d\n",
                               cursor, (int)asked->prefix.len, asked->prefix.data,
                               asked->recursive);
            assert_string_equal (got, want);
        }
        asked->has_cursor = page->has_cursor;
        asked->cursor = page->cursor;
        set_field (asked, index, page->index);
    } while (asked->has_cursor);
    while (at < keys->n && !wanted (asked, cursor, keys->text[at]))
        at++;
    assert_int_equal (at, keys->n);
}

static void keys_come_in_order_from_anywhere (void **state)
{
    ns_fixture_t *fx = *state;
    keys_t *keys = calloc (1, sizeof *keys);
    rng_t rng;
    rng_seed (&rng, seeds_single (3));
    fill (fx, &rng, keys);
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    for (int i = 0; i < 600; i++) {
        Dfs__List asked = DFS__LIST__INIT;
        char cursor[KEY_LEN] = "", prefix[8] = "";
        arena_reset (fx->arena);
        ns_text (&asked.path, "/");
        set_field (&asked, keys, 1);
        set_field (&asked, brief, i % 2);
        set_field (&asked, limit, 1 + (uint32_t)rng_below (&rng, 50));
        set_field (&asked, recursive, rng_below (&rng, 2) > 0);
        if (rng_below (&rng, 2))
            random_name (&rng, prefix);
        asked.has_prefix = 1;
        ns_text (&asked.prefix, prefix);
        if (rng_below (&rng, 3)) {
            random_name (&rng, cursor);
            if (rng_below (&rng, 2))
                strcat (cursor, "/");
            if (rng_below (&rng, 2) && asked.recursive && strchr (cursor, '/'))
                random_name (&rng, cursor + strlen (cursor));
        }
        compare (fx, reader, keys, &asked, cursor);
    }
    namespace_reader_destroy (&reader);
    free (keys);
}

static void a_prefix_chooses_names (void **state)
{
    ns_fixture_t *fx = *state;
    assert_ok (ns_put (fx, "cp", "/d/ab/x", "A"));
    assert_ok (ns_put (fx, "cp", "/d/abc", "A"));
    assert_ok (ns_put (fx, "cp", "/d/b/ab", "A"));
    assert_ok (namespace_commit (fx->ns, NULL));
    namespace_reader_t *reader = namespace_reader_new (fx->ns, NULL);
    Dfs__List asked = DFS__LIST__INIT;
    Dfs__Listing *page;
    set_field (&asked, path_base, ns_stat (fx, "/d")->inode);
    set_field (&asked, recursive, 1);
    asked.has_prefix = 1;
    ns_text (&asked.prefix, "ab");
    assert_ok (namespace_list (reader, &asked, fx->arena, &page, NULL));
    assert_int_equal (page->n_entries, 3);
    assert_memory_equal (page->entries[1]->path.data, "ab/x", 4);
    ns_text (&asked.prefix, "a/b");
    assert_code (namespace_list (reader, &asked, fx->arena, &page, NULL), DFS_EINVAL);
    namespace_reader_destroy (&reader);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (keys_come_in_order_from_anywhere, ns_setup,
                                         ns_teardown),
        cmocka_unit_test_setup_teardown (a_prefix_chooses_names, ns_setup, ns_teardown),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("namespace keys", tests, NULL, NULL);
}
