/* SPDX-License-Identifier: MPL-2.0 */
/* Applies random operations of gateways, mounts and importers to a versioned bucket,
 * and compares all versions with a model of S3 after each one. The keys overlap, so
 * files move between `a` and `a/%=`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "broker/namespace/db/tables.h"
#include "broker/namespace/records/inode.h"
#include "common/rng.h"

#include "t/lib/seeds.h"
#include "t/unit/broker/namespace/ns_versioning.h"

static const char *const paths[] = {"/b//a",     "/b//a/%~", "/b//a/b",
                                    "/b//a/b/c", "/b//d",    "/b//d/e"};
enum { KEYS = sizeof paths / sizeof *paths, FOLDER = 1, STEPS = 400, FSCK_EVERY = 100 };

typedef struct expected {
    uint64_t number, written_ns, size;
    uint64_t draft; /* its session */
    char alias[16];
    char tag; /* of the first extent; 0 if there is none */
    bool marker;
} expected_t;

typedef struct object {
    expected_t versions[KEY_VERSIONS_MAX]; /* the newest first */
    size_t n;
} object_t;

typedef struct world {
    ns_fixture_t fx;
    rng_t rng;
    object_t objects[KEYS];
    bool suspended;
    uint64_t sessions[2], last_session;
    uint64_t last_number; /* that the namespace has generated */
} world_t;

static struct {
    unsigned promoted, renamed, exchanged, drafts_replaced, nulls_replaced, inserted;
} seen;

static size_t pick (world_t *w, size_t n)
{
    return rng_below (&w->rng, n);
}

/* --- the model --- */

static void drop (object_t *object, size_t i)
{
    memmove (&object->versions[i], &object->versions[i + 1],
             (--object->n - i) * sizeof *object->versions);
}

static void insert (object_t *object, size_t i, expected_t version)
{
    memmove (&object->versions[i + 1], &object->versions[i],
             (object->n++ - i) * sizeof *object->versions);
    object->versions[i] = version;
    if (i == 0 && object->n > 1)
        object->versions[1].draft = 0;
}

static bool has_file (const object_t *object)
{
    return object->n > 0 && !object->versions[0].marker;
}

/* Adds VERSION as the newest of KEY. The model takes over its number, which must be
 * higher than those of all earlier entries. */
static void add (world_t *w, size_t key, expected_t version)
{
    object_t *object = &w->objects[key];
    version_t found[KEY_VERSIONS_MAX];

    if (version.draft && object->n && object->versions[0].draft == version.draft) {
        drop (object, 0);
        seen.drafts_replaced++;
    }
    strcpy (version.alias, w->suspended ? "null" : "");
    for (size_t i = 0; w->suspended && i < object->n; i++)
        if (strcmp (object->versions[i].alias, "null") == 0) {
            drop (object, i);
            seen.nulls_replaced++;
        }
    assert_true (read_versions (&w->fx, paths[key], found) > 0);
    version.number = version_number (found[0].rec);
    version.written_ns = w->fx.time;
    assert_true (version.number > w->last_number);
    insert (object, 0, version);
}

static void compare_version (world_t *w, const expected_t *want, const version_t *found)
{
    const Dfs__RecInode *rec = found->rec;
    const ProtobufCBinaryData alias = version_alias (rec);

    assert_int_equal (version_number (rec), want->number);
    assert_int_equal (inode_written (rec), want->written_ns);
    assert_int_equal (rec->marker, want->marker);
    assert_int_equal (rec->size, want->size);
    assert_int_equal (rec->draft, want->draft);
    assert_int_equal (alias.len, strlen (want->alias));
    assert_true (!alias.len || memcmp (alias.data, want->alias, alias.len) == 0);
    assert_int_equal (*ns_content_of (&w->fx, found->inode, inode_layout (rec)),
                      want->tag);
}

static void compare (world_t *w)
{
    Dfs__Below sum = DFS__BELOW__INIT;

    for (size_t key = 0; key < KEYS; key++) {
        const object_t *object = &w->objects[key];
        version_t found[KEY_VERSIONS_MAX];
        assert_int_equal (read_versions (&w->fx, paths[key], found), object->n);
        for (size_t i = 0; i < object->n; i++) {
            const expected_t *want = &object->versions[i];
            const bool current = i == 0 && !want->marker;
            compare_version (w, want, &found[i]);
            assert_int_equal (found[i].rec->hidden, !current);
            assert_true (i == 0 || want->number < want[-1].number);
            *(current ? &sum.files : want->marker ? &sum.markers : &sum.versions) += 1;
            *(current ? &sum.bytes : &sum.version_bytes) += want->size;
            if (want->number > w->last_number)
                w->last_number = want->number;
            arena_reset (w->fx.ns->scratch);
        }
    }
    const Dfs__Below *below = ns_stat (&w->fx, "/b")->below;
    assert_true (below->files == sum.files && below->bytes == sum.bytes);
    assert_true (below->versions == sum.versions && below->markers == sum.markers);
    assert_int_equal (below->version_bytes, sum.version_bytes);
    arena_reset (w->fx.arena);
}

/* --- the operations --- */

static uint64_t inode_of (world_t *w, size_t key, size_t i)
{
    version_t found[KEY_VERSIONS_MAX];

    assert_true (read_versions (&w->fx, paths[key], found) > i);
    return found[i].inode;
}

/* Returns the path that a mount shows for the file of KEY. */
static const char *file_path (world_t *w, size_t key)
{
    const Dfs__Attr *attr = ns_stat (&w->fx, paths[key]);
    char *path = arena_need (w->fx.arena, 32);

    stpcpy (stpcpy (path, paths[key]),
            attr && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY ? "/%=" : "");
    return path;
}

static void put (world_t *w, size_t key)
{
    const char tag[] = {(char)('a' + pick (w, 26)), 0};
    const bool empty = key == FOLDER && pick (w, 2);

    assert_ok (ns_code (empty ? put_folder (&w->fx, paths[0])
                              : put_object (&w->fx, paths[key], tag)));
    add (w, key, empty ? (expected_t){0} : (expected_t){.size = 1000, .tag = *tag});
}

static void remove_key (world_t *w, size_t key)
{
    if (has_file (&w->objects[key]) && pick (w, 3) == 0)
        assert_ok (ns_rm (&w->fx, file_path (w, key)));
    else
        assert_ok (ns_code (key == FOLDER ? delete_folder (&w->fx, paths[0])
                                          : delete_object (&w->fx, paths[key])));
    add (w, key, (expected_t){.marker = true});
}

static void remove_version (world_t *w, size_t key)
{
    object_t *object = &w->objects[key];
    char id[VERSION_ID_MAX + 1];

    if (object->n == 0) {
        assert_code (ns_code (delete_version (&w->fx, paths[key], "null")), DFS_ENOENT);
        return;
    }
    const size_t i = pick (w, 2) ? 0 : pick (w, object->n);
    snprintf (id, sizeof id, "%016" PRIx64, object->versions[i].number);
    if (*object->versions[i].alias && pick (w, 4))
        strcpy (id, object->versions[i].alias);
    assert_ok (ns_code (delete_version (&w->fx, paths[key], id)));
    drop (object, i);
    seen.promoted += i == 0 && has_file (object);
}

static void write_file (world_t *w, size_t key)
{
    const expected_t old = w->objects[key].versions[0];
    const bool draft = pick (w, 4);

    if (!has_file (&w->objects[key]))
        return;
    assert_ok (ns_code (extend_file (&w->fx, inode_of (w, key, 0), draft)));
    add (w, key,
         (expected_t){.size = old.size + 1000,
                      .tag = old.tag ? old.tag : '.',
                      .draft = draft ? w->fx.session : 0});
}

static void close_file (world_t *w, size_t key)
{
    if (!has_file (&w->objects[key]))
        return;
    assert_ok (release_file (&w->fx, inode_of (w, key, 0), pick (w, 2)));
    if (w->objects[key].versions[0].draft == w->fx.session)
        w->objects[key].versions[0].draft = 0;
}

static void copy_version (world_t *w, size_t key)
{
    const size_t from = pick (w, KEYS), n = w->objects[from].n, i = n ? pick (w, n) : 0;
    const expected_t source = w->objects[from].versions[i];
    Dfs__OpClone clone = DFS__OP_CLONE__INIT;

    if (n == 0 || source.marker)
        return;
    set_field (&clone, from_base, inode_of (w, from, i));
    set_field (&clone, object, true);
    ns_text (&clone.to, paths[key]);
    assert_ok (ns_code (APPLY (&w->fx, CLONE, clone, &clone)));
    add (w, key, (expected_t){.size = source.size, .tag = source.tag});
}

static void rename_file (world_t *w, size_t key)
{
    const size_t to = pick (w, KEYS);
    const expected_t source = w->objects[key].versions[0];

    if (to == key || !has_file (&w->objects[key]))
        return;
    const int code = ns_mv (&w->fx, file_path (w, key), file_path (w, to));
    if (code == DFS_ENOENT || code == DFS_ENOTDIR) /* the new name has no directory */
        return;
    assert_ok (code);
    add (w, key, (expected_t){.marker = true});
    add (w, to, (expected_t){.size = source.size, .tag = source.tag});
    seen.renamed++;
}

static void exchange_files (world_t *w, size_t key)
{
    const size_t other = pick (w, KEYS);
    const expected_t a = w->objects[key].versions[0], b = w->objects[other].versions[0];

    if (other == key || !has_file (&w->objects[key]) || !has_file (&w->objects[other]))
        return;
    assert_ok (ns_exchange (&w->fx, file_path (w, key), file_path (w, other)));
    add (w, key, (expected_t){.size = b.size, .tag = b.tag});
    add (w, other, (expected_t){.size = a.size, .tag = a.tag});
    seen.exchanged++;
}

static void import (world_t *w, size_t key)
{
    object_t *object = &w->objects[key];
    const bool marker = pick (w, 3) == 0;
    expected_t version = {.number = w->fx.time - pick (w, 60) * SECOND,
                          .written_ns = 1 + pick (w, 1000),
                          .marker = marker,
                          .size = marker ? 0 : 1000,
                          .tag = marker ? 0 : 'i'};
    bool exists = false;
    size_t at = 0;

    if (pick (w, 2))
        snprintf (version.alias, sizeof version.alias, "id-%d", (int)pick (w, 8));
    for (size_t i = 0; i < object->n; i++) {
        const expected_t *other = &object->versions[i];
        at += other->number > version.number;
        exists |= other->number == version.number ||
                  (*version.alias && strcmp (other->alias, version.alias) == 0);
    }
    assert_code (ns_code (import_version (&w->fx, paths[key], marker ? NULL : "i",
                                          *version.alias ? version.alias : NULL,
                                          version.number, version.written_ns)),
                 exists ? DFS_EEXIST : 0);
    if (!exists)
        insert (object, at, version);
    seen.inserted += !exists && at > 0;
}

static void change_mode (world_t *w, size_t key)
{
    const object_t *object = &w->objects[key];
    const expected_t *version = &object->versions[object->n ? pick (w, object->n) : 0];
    Dfs__OpSetattr set = DFS__OP_SETATTR__INIT;
    char id[VERSION_ID_MAX + 1];

    snprintf (id, sizeof id, "%016" PRIx64, version->number);
    ns_text (&set.path, paths[key]);
    ns_text (&set.version_id, id);
    set.has_version_id = true;
    set_field (&set, mode, 0600);
    assert_code (ns_code (APPLY (&w->fx, SETATTR, setattr, &set)),
                 !object->n        ? DFS_ENOENT
                 : version->marker ? DFS_EINVAL
                                   : 0);
}

static void end_session (world_t *w, size_t which)
{
    assert_ok (expire_session (&w->fx, w->sessions[which]));
    for (size_t key = 0; key < KEYS; key++)
        if (w->objects[key].versions[0].draft == w->sessions[which])
            w->objects[key].versions[0].draft = 0;
    w->sessions[which] = ++w->last_session;
}

static void administer (world_t *w, size_t key)
{
    w->fx.session = 0;
    if (key < 2)
        end_session (w, key);
    else if (key == 2)
        assert_ok (ns_code (ns_prune (&w->fx, w->fx.time, 4096)));
    else if (key == 3)
        run_jobs (&w->fx);
    else {
        w->suspended = pick (w, 3) == 0;
        assert_ok (set_versioning (&w->fx, "/b", w->suspended ? SUSPENDED : ENABLED));
    }
}

/* --- the runs --- */

static void begin (world_t *w)
{
    ns_make (&w->fx);
    ns_seed (&w->fx);
    assert_ok (ns_mkdir (&w->fx, "/b"));
    for (size_t key = 0; key < KEYS; key += 1 + pick (w, 2)) {
        assert_ok (ns_code (put_object (&w->fx, paths[key], "o")));
        insert (
            &w->objects[key], 0,
            (expected_t){w->fx.time, w->fx.time, 1000, .alias = "null", .tag = 'o'});
    }
    assert_ok (set_versioning (&w->fx, "/b", ENABLED));
    w->sessions[0] = ++w->last_session;
    w->sessions[1] = ++w->last_session;
}

/* Once all versions are deleted and the history is pruned, no chunk is in use. */
static void finish (world_t *w)
{
    for (size_t key = 0; key < KEYS; key++)
        while (w->objects[key].n)
            remove_version (w, key);
    compare (w);
    assert_int_equal (table_size (&w->fx.ns->view, T_ALIAS), 0);
    assert_int_equal (table_size (&w->fx.ns->view, T_HELD), 0);
    while (namespace_oldest_past (w->fx.ns) != UINT64_MAX)
        assert_ok (ns_code (ns_prune (&w->fx, w->fx.time, 4096)));
    for (char tag = 'a'; tag <= 'z'; tag++)
        assert_int_equal (ns_refs (&w->fx, tag), 0);
    assert_int_equal (ns_faults (&w->fx), 0);
    ns_unmake (&w->fx);
}

static void run (uint64_t seed)
{
    static void (*const steps[]) (world_t *, size_t) = {put,
                                                        put,
                                                        remove_key,
                                                        remove_version,
                                                        remove_version,
                                                        remove_version,
                                                        remove_version,
                                                        remove_version,
                                                        write_file,
                                                        write_file,
                                                        write_file,
                                                        close_file,
                                                        copy_version,
                                                        rename_file,
                                                        exchange_files,
                                                        import,
                                                        change_mode,
                                                        administer};
    world_t *w = calloc (1, sizeof *w);
    size_t key = 0;

    assert_non_null (w);
    rng_seed (&w->rng, seed);
    begin (w);
    for (int i = 1; i <= STEPS; i++) {
        key = pick (w, 2) ? key : pick (w, KEYS);
        w->fx.session = w->sessions[pick (w, 4) == 0];
        w->fx.time -= pick (w, 4) == 0 ? SECOND : 0; /* the log time stands still */
        const uint64_t applied = namespace_applied (w->fx.ns), before = w->fx.time;
        steps[pick (w, sizeof steps / sizeof *steps)](w, key);
        if (namespace_applied (w->fx.ns) == applied &&
            before < w->fx.ns->counters[C_TIME])
            w->fx.time += SECOND;
        compare (w);
        if (i % FSCK_EVERY == 0 || seeds_setting ("DFS_SEEDS", 0) == 1)
            assert_int_equal (ns_faults (&w->fx), 0);
    }
    finish (w);
    free (w);
}

static void versions_follow_the_model (void **state)
{
    (void)state;
    FOR_SEEDS_LONG (6, 200)
    {
        run (seed);
    }
    if (seeds_are_default ())
        assert_true (seen.promoted && seen.renamed && seen.exchanged &&
                     seen.drafts_replaced && seen.nulls_replaced && seen.inserted);
}

int main (void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test (versions_follow_the_model)};

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("version_sim", tests, NULL, NULL);
}
