/* SPDX-License-Identifier: MPL-2.0 */
/* Implements bucket_fixture.h, on the main thread. No store gets a URL outside
 * loopback.
 */
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <glob.h>
#include <inttypes.h>
#include <signal.h>

#include "common/memory.h"
#include "common/rng.h"

atomic_uint fixture_level, fixture_day;

static uint32_t current_level (void *arg)
{
    (void)arg;
    return fixture_level;
}

static uint16_t current_day (void)
{
    return (uint16_t)fixture_day;
}

void fixture_main (void)
{
    setenv ("AWS_EC2_METADATA_DISABLED", "true", 1);
    signal (SIGPIPE, SIG_IGN);
    storetest_quiet ();
    cmocka_set_test_filter (getenv ("DFS_TEST_CASE"));
    cmocka_set_message_output (CM_OUTPUT_TAP);
}

int fixture_setup (void **state)
{
    static char region[] = "us-east-1";
    fixture_t *self = *state = memory_zalloc (sizeof *self);
    const char *url = getenv ("DFS_TEST_BUCKET");
    const char *credentials = getenv ("DFS_TEST_CREDENTIALS");

    storetest_init (&self->t, 1);
    self->bucket = (cluster_bucket_t){.url = self->url,
                                      .credentials = self->credentials,
                                      .region = region,
                                      .timeout_ns = 120 * SEC};
    if (url && credentials) {
        assert_true (strncmp (url, "http://127.0.0.1:", 17) == 0 ||
                     strncmp (url, "https://127.0.0.1:", 18) == 0);
        snprintf (self->url, sizeof self->url, "%s/%" PRIx64, url, rng_secret_u64 ());
        snprintf (self->credentials, sizeof self->credentials, "%s", credentials);
        self->bucket.ca = getenv ("DFS_TEST_CA");
    } else {
        snprintf (self->server_dir, sizeof self->server_dir, "%s/s3", self->t.root);
        self->server = s3_server_start (self->server_dir, 0);
        assert_non_null (self->server);
        snprintf (self->url, sizeof self->url, "http://127.0.0.1:%u/cold/a/b",
                  s3_server_port (self->server));
        snprintf (self->credentials, sizeof self->credentials, "%s/credentials",
                  self->server_dir);
    }
    fixture_level = 3;
    fixture_day = 20000;
    self->t.config.bucket = &self->bucket;
    self->t.config.level = current_level;
    self->t.config.today = current_day;
    fixture_reopen (self);
    return 0;
}

int fixture_teardown (void **state)
{
    fixture_t *self = *state;

    storetest_close (&self->t);
    s3_server_stop (&self->server);
    storetest_end (&self->t);
    free (self);
    return 0;
}

void fixture_reopen (fixture_t *self)
{
    dfs_error_t err = {0};

    storetest_close (&self->t);
    self->t.store = bucket_open (&self->t.config, &err);
    if (!self->t.store)
        print_error ("bucket_open: %s\n", err.text);
    assert_non_null (self->t.store);
}

void fixture_lose_directory (fixture_t *self)
{
    storetest_close (&self->t);
    storetest_remove_tree (self->t.dirs[0]);
    assert_int_equal (
        store_format (self->t.dirs[0], self->t.config.cluster_id, "w1", false, NULL),
        0);
}

void fixture_mode (fixture_t *self, const char *mode)
{
    char path[400], temporary[400];

    snprintf (path, sizeof path, "%s/mode", self->server_dir);
    snprintf (temporary, sizeof temporary, "%s/mode.new", self->server_dir);
    FILE *file = fopen (temporary, "we");
    assert_non_null (file);
    fputs (mode, file);
    fclose (file);
    assert_int_equal (rename (temporary, path), 0);
}

copykey_t fixture_key (uint64_t seed, size_t len)
{
    copykey_t key;

    free (storetest_chunk (seed, len, &key, NULL));
    return key;
}

copykey_t fixture_put (fixture_t *self, uint64_t seed, size_t len)
{
    assert_int_equal (storetest_put_wait (&self->t, seed, len, 10), DFS_OK);
    return fixture_key (seed, len);
}

store_disk_t fixture_disk (fixture_t *self)
{
    store_disk_t disk;

    assert_int_equal (store_disks (self->t.store, &disk, 1), 1);
    return disk;
}

bool fixture_trouble_has (fixture_t *self, const char *text)
{
    store_disk_t disk = fixture_disk (self);

    return strstr (disk.trouble, text) != NULL;
}

size_t fixture_objects (fixture_t *self, const copykey_t *key, char path[1024])
{
    char digest[2 * DIGEST_LEN + 1], pattern[512];
    glob_t found;

    digest_hex (key->digest, DIGEST_LEN, digest);
    snprintf (pattern, sizeof pattern, "%s/objects/*+%s-*", self->server_dir, digest);
    size_t n = glob (pattern, 0, NULL, &found) == 0 ? found.gl_pathc : 0;
    if (path && n > 0)
        snprintf (path, 1024, "%s", found.gl_pathv[0]);
    globfree (&found);
    return n;
}

size_t fixture_requests (const char *dir, const char *text)
{
    char line[1024];
    size_t n = 0;

    snprintf (line, sizeof line, "%s/requests", dir);
    FILE *file = fopen (line, "re");
    while (file && fgets (line, sizeof line, file))
        n += strstr (line, text) != NULL;
    if (file)
        fclose (file);
    return n;
}

void fixture_scrub (fixture_t *self)
{
    store_scrub_t scrub;

    store_scrub_pass (self->t.store);
    WAIT_UNTIL ((store_scrub_state (self->t.store, &scrub), scrub.passes == 0));
}
