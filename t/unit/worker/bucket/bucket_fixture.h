/* SPDX-License-Identifier: MPL-2.0 */
/* A bucket store in a temporary directory, with a private S3 server on loopback. Each
 * test case has its own fixture, which the main thread owns. */
#ifndef T_UNIT_WORKER_BUCKET_BUCKET_FIXTURE_H
#define T_UNIT_WORKER_BUCKET_BUCKET_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/units.h"
#include "t/lib/s3_server.h"
#include "t/lib/storetest.h"
#include "worker/bucket/bucket.h"

enum { STORED = 1, GONE, DAMAGED, RENEWED };
enum { SMALL = 3000, LARGE = 300000, BLOCK = DIGEST_BLOCK };

typedef struct fixture {
    storetest_t t;
    cluster_bucket_t bucket;
    s3_server_t *server;
    char server_dir[300], url[512], credentials[512];
} fixture_t;

/* The format level and the day that the store sees. */
extern atomic_uint fixture_level, fixture_day;

/* The setup opens the store. If DFS_TEST_BUCKET and DFS_TEST_CREDENTIALS are set, it
 * uses that bucket, which must be on 127.0.0.1, with DFS_TEST_CA if that is set. */
int fixture_setup (void **state);
int fixture_teardown (void **state);
#define FIXTURE_TEST(name)                                                             \
    cmocka_unit_test_setup_teardown (name, fixture_setup, fixture_teardown)
/* Prepares the process for a group of tests. DFS_TEST_CASE selects one case. */
void fixture_main (void);

/* Closes the store if it is open, and opens it. */
void fixture_reopen (fixture_t *self);
/* Closes the store, and replaces its data directory with an empty one. */
void fixture_lose_directory (fixture_t *self);
void fixture_mode (fixture_t *self, const char *mode);
copykey_t fixture_key (uint64_t seed, size_t len);
/* Stores a chunk with birth 10, and asserts success. */
copykey_t fixture_put (fixture_t *self, uint64_t seed, size_t len);
store_disk_t fixture_disk (fixture_t *self);
bool fixture_trouble_has (fixture_t *self, const char *text);
/* Returns the number of objects of KEY on the private server. Unless PATH is NULL, it
 * gets the file of the first one. */
size_t fixture_objects (fixture_t *self, const copykey_t *key, char path[1024]);
/* Returns the number of requests to the server in DIR that contain TEXT. */
size_t fixture_requests (const char *dir, const char *text);
/* Runs a scrub pass to its end. */
void fixture_scrub (fixture_t *self);

#define WAIT_UNTIL(condition)                                                          \
    for (int tries = 0; !(condition); tries++) {                                       \
        assert_true (tries < 30000 && #condition[0]);                                  \
        usleep (10000);                                                                \
    }

#endif
