/* SPDX-License-Identifier: MPL-2.0 */
/* A damaged location table causes neither a crash nor a wrong answer, and is replaced.
 * A table of release 3 answers every lookup while it is migrated. */
#include "t/lib/seeds.h"
#include "t/unit/broker/state/groups_fixture.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#define XXH_INLINE_ALL
#include <xxhash.h>

#include "common/bytes.h"
#include "common/io.h"
#include "common/kv.h"
#include "common/rng.h"

enum { CHUNKS = 3000, PAGE = 4096, HEADER_PAGES = 2 };

enum damage { TRUNCATED, ZEROED, RANDOM, FLIPPED, OUTDATED, DAMAGES };

typedef struct image {
    void *data;
    size_t len;
} image_t;

static image_t read_image (const groups_fixture_t *self)
{
    image_t image;

    assert_ok (io_slurp (self->file, 1 << 30, &image.data, &image.len, NULL));
    return image;
}

/* Replaces the closed table with IMAGE, and damages about every 30th page of it. */
static void write_damaged (const groups_fixture_t *self, const image_t *image,
                           const image_t *older, enum damage damage, rng_t *rng)
{
    unlink (self->file);
    const int fd = open (self->file, O_WRONLY | O_CREAT, 0600);
    const size_t len = damage == TRUNCATED ? rng_below (rng, image->len) : image->len;
    uint8_t page[PAGE];

    assert_ok (io_pwrite (fd, image->data, len, 0, NULL));
    for (size_t at = (size_t)HEADER_PAGES * PAGE; at < len; at += PAGE) {
        if (damage == TRUNCATED || rng_below (rng, 30) > 0)
            continue;
        memcpy (page, (const uint8_t *)image->data + at, PAGE);
        if (damage == OUTDATED && at < older->len)
            memcpy (page, (const uint8_t *)older->data + at, PAGE);
        for (size_t i = 0; i < PAGE && (damage == ZEROED || damage == RANDOM); i++)
            page[i] = damage == RANDOM ? (uint8_t)rng_next (rng) : 0;
        if (damage == FLIPPED) /* the records are at the end of a page */
            page[PAGE - 1 - rng_below (rng, PAGE / 2)] ^=
                (uint8_t)(1U << rng_below (rng, 8));
        assert_ok (io_pwrite (fd, page, PAGE, at, NULL));
    }
    close (fd);
}

static int count_replicas (groups_fixture_t *self, uint64_t n)
{
    const copykey_t key = fixture_key (n);
    location_t found[LOCATIONS_MAX];

    return locations_find (self->tables.locations, &key, found, NULL);
}

/* Returns the number of chunks for which the table gives a wrong answer. */
static unsigned wrong_answers (groups_fixture_t *self, int replicas)
{
    unsigned wrong = 0;

    for (uint64_t i = 0; i < CHUNKS; i++) {
        const int n = count_replicas (self, i);

        wrong += n >= 0 && n != replicas;
    }
    return wrong;
}

static bool knows_worker (groups_fixture_t *self)
{
    uint64_t mark;

    return locations_mark (self->tables.locations, 1, fixture_store, 1, &mark);
}

/* Uses a damaged table as a broker would. Returns whether it was replaced. */
static bool use_damaged (groups_fixture_t *self, enum damage damage, bool write_first)
{
    fixture_open (self);
    if (!knows_worker (self))
        return true;
    for (uint64_t i = CHUNKS; write_first && i < CHUNKS + 300; i++)
        if (fixture_report (self, 1, CHANGE_STORED, fixture_key (i), 5) < 0)
            break;
    locations_commit (self->tables.locations, NULL);
    /* An outdated page is well formed, so only a complete walk can find it. */
    if (damage != OUTDATED)
        assert_int_equal (wrong_answers (self, 2), 0);
    groups_doubt (&self->tables);
    fixture_recount (self, 1);
    if (locations_failure (self->tables.locations, NULL) == DFS_OK) {
        assert_int_equal (wrong_answers (self, 2), 0);
        return false;
    }
    assert_false (self->facts.exact (self->facts.arg));
    assert_ok (locations_recover (&self->tables.locations, self->ns->dir, NULL));
    assert_false (knows_worker (self));
    return true;
}

static void damage_is_found_and_the_table_is_replaced (void **state)
{
    const unsigned rounds = getenv ("DFS_LONG") ? 40 : 6;
    groups_fixture_t *self = *state;
    image_t older = {0};
    rng_t rng;

    for (uint64_t i = 0; i < CHUNKS; i += CHUNKS / 10) {
        fixture_fill (self, i, i + CHUNKS / 10, 2);
        assert_ok (locations_commit (self->tables.locations, NULL));
        if (i == CHUNKS / 2)
            older = read_image (self);
    }
    const image_t image = read_image (self);
    rng_seed (&rng, seeds_single (1));
    for (enum damage damage = 0; damage < DAMAGES; damage++) {
        unsigned replaced = 0;

        for (unsigned round = 0; round < rounds; round++) {
            locations_abandon (&self->tables.locations);
            write_damaged (self, &image, &older, damage, &rng);
            if (!use_damaged (self, damage, round % 2))
                continue;
            replaced++;
            fixture_fill (self, 0, 10, 2);
            assert_ok (locations_commit (self->tables.locations, NULL));
            assert_int_equal (fixture_faults (self), 0);
        }
        if (seeds_are_default ())
            assert_true (replaced > 0);
    }
    free (image.data);
    free (older.data);
}

static long page_faults (void)
{
    struct rusage usage;

    getrusage (RUSAGE_SELF, &usage);
    return usage.ru_majflt;
}

static void opening_after_a_crash_reads_few_pages (void **state)
{
    groups_fixture_t *self = *state;

    fixture_fill (self, 0, CHUNKS, 2);
    assert_ok (locations_commit (self->tables.locations, NULL));
    locations_abandon (&self->tables.locations);
    const int fd = open (self->file, O_RDONLY);
    assert_int_equal (posix_fadvise (fd, 0, 0, POSIX_FADV_DONTNEED), 0);
    close (fd);
    const long before = page_faults ();
    fixture_open (self);
    assert_false (groups_recount_due (&self->tables, 1));
    assert_in_range (page_faults () - before, 0, 20); /* the rows have 70 pages */
    assert_int_equal (wrong_answers (self, 2), 0);
}

/* --- release 3 --- */

enum { OLD_META, OLD_DISK, OLD_COPY, OLD_TABLES };

static uint64_t put_old_copy (kv_t *kv, kv_txn_t *txn, uint64_t n, uint32_t disk,
                              bool lost)
{
    const copykey_t key = fixture_key (n);
    const uint64_t copy[5] = {7, FIXTURE_LENGTH, 0, 0, FIXTURE_LENGTH};
    uint8_t packed[COPYKEY_LEN + 4];

    copykey_pack (&key, packed);
    put_be32 (packed + COPYKEY_LEN, disk);
    if (!lost)
        assert_ok (
            kv_put (kv, txn, OLD_COPY, packed, sizeof packed, copy, sizeof copy, NULL));
    return XXH3_64bits_withSeed (packed, sizeof packed,
                                 XXH3_64bits (copy, sizeof copy));
}

/* Replaces the table with one of release 3, in which the workers 1 to 3 have all
 * chunks. The number 4 is a dead disk. If TORN is set, one record is missing. */
static void make_release_3 (groups_fixture_t *self, bool torn)
{
    static const char *const tables[OLD_TABLES] = {"meta", "disk", "copy"};
    const uint8_t stamp[40] = {0, 0, 0, 3};
    char dir[128];

    locations_abandon (&self->tables.locations);
    unlink (self->file);
    snprintf (dir, sizeof dir, "%s/locations", self->ns->dir);
    assert_ok (kv_forget (dir, NULL));
    kv_t *kv = kv_open (dir, tables, OLD_TABLES, 1 << 30, KV_NOSYNC, NULL);
    kv_txn_t *txn = kv_begin (kv, true, NULL);
    assert_ok (kv_put (kv, txn, OLD_META, "stamp", 5, stamp, sizeof stamp, NULL));
    for (uint32_t id = 1; id <= 4; id++) {
        uint64_t disk[14] = {(uint64_t)id << 32 | id, [3] = 1, CHUNKS, CHUNKS,
                             (uint64_t)CHUNKS * FIXTURE_LENGTH};
        uint8_t key[20];

        for (uint64_t i = 0; i < CHUNKS; i++)
            disk[7] += put_old_copy (kv, txn, i, id, torn && id == 1 && i == 5);
        put_be32 (key, id);
        memcpy (key + 4, fixture_store, 16);
        memcpy (&disk[1], fixture_store, 16);
        if (id < 4)
            assert_ok (
                kv_put (kv, txn, OLD_DISK, key, sizeof key, disk, sizeof disk, NULL));
    }
    assert_ok (kv_commit (kv, &txn, NULL));
    kv_close (&kv);
    fixture_open (self);
}

static bool has_previous (const groups_fixture_t *self)
{
    char path[128];

    snprintf (path, sizeof path, "%s/locations/release-3", self->ns->dir);
    return access (path, F_OK) == 0;
}

/* Chunks below DELETED must have no replica, and the others REPLICAS. */
static void expect_replicas (groups_fixture_t *self, uint64_t deleted, int replicas)
{
    for (uint64_t i = 0; i < CHUNKS; i += i < deleted ? 1 : 7)
        assert_int_equal (count_replicas (self, i), i < deleted ? 0 : replicas);
}

static void release_3_is_migrated_under_changes_and_crashes (void **state)
{
    groups_fixture_t *self = *state;
    uint64_t deleted = 0, mark;
    int replicas = 3;

    make_release_3 (self, false);
    locations_abandon (&self->tables.locations); /* before the first commit */
    fixture_open (self);
    assert_int_equal (
        locations_mark (self->tables.locations, 3, fixture_store, 1, &mark), 1);
    assert_int_equal (mark, CHUNKS);
    for (int round = 0; round < 8 && !self->facts.exact (self->facts.arg); round++) {
        expect_replicas (self, deleted, replicas);
        for (const uint64_t end = deleted + 20; deleted < end; deleted++)
            for (int id = 1; id <= replicas; id++)
                assert_ok (fixture_report (self, (uint32_t)id, CHANGE_GONE,
                                           fixture_key (deleted), 0));
        if (round == 3)
            assert_ok (self->facts.keep (self->facts.arg, replicas--, NULL, 0, NULL));
        groups_recount (&self->tables, 1);
        assert_ok (locations_commit (self->tables.locations, NULL));
        groups_recount (&self->tables, 1);
        locations_abandon (&self->tables.locations);
        fixture_open (self);
        assert_int_equal (fixture_faults (self), 0);
    }
    fixture_recount (self, 1);
    assert_true (self->facts.exact (self->facts.arg));
    assert_ok (locations_commit (self->tables.locations, NULL));
    assert_false (has_previous (self));
    expect_replicas (self, deleted, replicas);
    assert_int_equal (fixture_chunks (self), CHUNKS - deleted);
    assert_int_equal (locations_chunks (self->tables.locations), CHUNKS - deleted);
    assert_int_equal (fixture_faults (self), 0);
}

static void expect_rebuild (groups_fixture_t *self)
{
    fixture_recount (self, 1);
    assert_false (self->facts.exact (self->facts.arg));
    assert_ok (locations_recover (&self->tables.locations, self->ns->dir, NULL));
    assert_false (knows_worker (self) || has_previous (self));
}

static void a_torn_table_of_release_3_is_rebuilt (void **state)
{
    groups_fixture_t *self = *state;
    char path[128];

    make_release_3 (self, true);
    expect_rebuild (self);
    make_release_3 (self, false);
    snprintf (path, sizeof path, "%s/locations/release-3/data.mdb", self->ns->dir);
    assert_int_equal (truncate (path, 20L * PAGE), 0);
    expect_rebuild (self);
}

int main (void)
{
#define TEST(f) cmocka_unit_test_setup_teardown (f, groups_setup, groups_teardown)
    const struct CMUnitTest tests[] = {
        TEST (damage_is_found_and_the_table_is_replaced),
        TEST (opening_after_a_crash_reads_few_pages),
        TEST (release_3_is_migrated_under_changes_and_crashes),
        TEST (a_torn_table_of_release_3_is_rebuilt),
    };

    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("broker_torn_table", tests, NULL, NULL);
}
