/* SPDX-License-Identifier: MPL-2.0 */
/* cluster.cfg: what is accepted, what the values become, and the line of each error. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/config/schema.h"
#include "common/log.h"
#include "common/units.h"
#include "common/config/zpl.h"
#include "msgs/config/cluster.h"
#include "msgs/config/cluster_schema.h"
#include "msgs/usage.h"

#include <cmocka.h> /* last: its macro fail () is not ours */

#define HEAD "cluster\n    id = 000102030405060708090a0b0c0d0eff\n"
#define B1   "brokers\n    b1\n        port = 9000\n        data = data/b1\n"
#define W1   "workers\n    w1\n        port = 9010\n        data = data/w1\n"
#define W2   "    w2\n        port = 9011\n        data = data/w2\n"

static char dir[PATH_MAX];
static char file[PATH_MAX + 32];

static int setup (void **state)
{
    (void)state;
    snprintf (dir, sizeof dir, "%s/dfs-cfg-XXXXXX",
              getenv ("TMPDIR") ? getenv ("TMPDIR") : "/tmp");
    if (!mkdtemp (dir))
        return -1;
    char *real = realpath (dir, NULL);
    snprintf (dir, sizeof dir, "%s", real);
    free (real);
    snprintf (file, sizeof file, "%s/cluster.cfg", dir);
    return 0;
}

static int teardown (void **state)
{
    (void)state;
    unlink (file);
    return rmdir (dir);
}

static cluster_t *load (const char *text, dfs_error_t *err)
{
    FILE *f = fopen (file, "w");
    assert_non_null (f);
    fputs (text, f);
    assert_int_equal (fclose (f), 0);
    return cluster_load (file, err);
}

static cluster_t *load_good (const char *text)
{
    dfs_error_t err = {0};
    cluster_t *c = load (text, &err);
    if (!c)
        fail_msg ("%s", err.text);
    return c;
}

/* The error must be "FILE:LINE: …" and hold WORDS. */
static void load_bad (const char *text, int line, const char *words)
{
    dfs_error_t err = {0};
    char want[PATH_MAX + 64];
    cluster_t *c = load (text, &err);
    assert_null (c);
    assert_int_equal (err.code, DFS_ECONFIG);
    if (line)
        snprintf (want, sizeof want, "%s:%d: ", file, line);
    else
        snprintf (want, sizeof want, "%s: ", file);
    if (strncmp (err.text, want, strlen (want)) || !strstr (err.text, words))
        fail_msg ("'%s' is not '%s…%s'", err.text, want, words);
}

static char *under (const char *name)
{
    static char buf[2 * PATH_MAX];
    snprintf (buf, sizeof buf, "%s/%s", dir, name);
    return buf;
}

static void defaults_are_filled_in (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD B1 W1 W2);
    assert_string_equal (c->name, "dfs");
    assert_int_equal (c->id[0], 0);
    assert_int_equal (c->id[15], 0xff);
    assert_true (c->secure);
    assert_false (c->memory_durability);
    assert_int_equal (c->replicas, 2);
    assert_int_equal (c->min_replicas, 2);
    assert_int_equal (c->chunk_size, 4 * MIB);
    assert_int_equal (c->history_ns, 24 * 3600 * SEC);
    assert_int_equal (c->inline_max, 4 * KIB);
    assert_int_equal (c->inline_budget, GIB);
    assert_int_equal (c->upload_timeout_ns, 3600 * SEC);
    assert_int_equal (c->reclaim_grace_ns, 3600 * SEC);
    assert_int_equal (c->heartbeat_ns, 500 * MS);
    assert_int_equal (c->heartbeat_timeout_ns, 2500 * MS);
    assert_int_equal (c->repair_hold_ns, 600 * SEC);
    assert_int_equal (c->n_brokers, 1);
    assert_int_equal (c->n_workers, 2);
    assert_string_equal (c->dir, dir);
    assert_string_equal (c->keys_dir, under ("keys"));
    assert_string_equal (c->run_dir, under ("run"));
    assert_string_equal (c->log_dir, under ("logs"));
    const cluster_node_t *w2 = cluster_worker (c, "w2");
    assert_non_null (w2);
    assert_null (cluster_worker (c, "b1"));
    assert_non_null (cluster_broker (c, "b1"));
    assert_string_equal (w2->host, "127.0.0.1");
    assert_string_equal (w2->bind, "*");
    assert_string_equal (w2->location, "local/w2");
    assert_int_equal (w2->port, 9011);
    assert_int_equal (w2->line, 11);
    assert_int_equal (w2->n_data, 1);
    assert_string_equal (w2->data[0], under ("data/w2"));
    cluster_destroy (&c);
    assert_null (c);
}

static void one_worker_means_one_copy (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD B1 W1);
    assert_int_equal (c->replicas, 1);
    assert_int_equal (c->min_replicas, 1);
    cluster_destroy (&c);
}

static void every_key_is_read (void **state)
{
    (void)state;
    cluster_t *c = load_good (
        "# a comment\n\n"
        "cluster\n    name = 'a # b'   # and a comment\n"
        "    id = 00000000000000000000000000000001 # written by init\n"
        "    security = none\n    keys = /k//eys/\n"
        "policy\n    replicas = 3\n    min-replicas = 1\n    chunk-size = 64KiB\n"
        "    history = 7d\n    inline-max = 0\n    inline-budget = 1MiB\n"
        "    upload-timeout = 10s\n    reclaim-grace = 20s\n    durability = memory\n"
        "heartbeat\n    interval = 1s\n    timeout = 3s\n"
        "repair\n    hold = 1m\n    bandwidth = 10MiB\n"
        "scrub\n    rate = 1MiB\ncache\n    size = 0\nlog\n    level = debug\n" B1
        "workers\n    w1\n        host = [::1]\n        bind = ::\n        port = 0\n"
        "        data = a, /b/c/ ,d e\n        capacity = 1GiB, 2GiB, 0\n"
        "        class = SSD,hdd , Auto\n"
        "        location = dc1/rack1/host1\n        stream-ports = 20000-20099\n"
        "    w2\n        data = x,y\n        capacity = 5MiB\n        class = hdd\n"
        "    w3\n        data = z\n");
    assert_string_equal (c->name, "a # b");
    assert_false (c->secure);
    assert_string_equal (c->keys_dir, "/k/eys");
    assert_int_equal (c->replicas, 3);
    assert_int_equal (c->min_replicas, 1);
    assert_int_equal (c->chunk_size, 64 * KIB);
    assert_int_equal (c->inline_max, 0);
    assert_true (c->memory_durability);
    assert_int_equal (c->repair_bandwidth, 10 * MIB);
    assert_int_equal (c->scrub_rate, MIB);
    assert_int_equal (c->cache_size, 0);
    assert_int_equal (c->log_level, LOG_DEBUG);
    const cluster_node_t *w1 = cluster_worker (c, "w1");
    assert_string_equal (w1->host, "[::1]");
    assert_string_equal (w1->bind, "::");
    assert_int_equal (w1->n_data, 3);
    assert_string_equal (w1->data[0], under ("a"));
    assert_string_equal (w1->data[1], "/b/c");
    assert_string_equal (w1->data[2], under ("d e"));
    assert_int_equal (w1->capacity[1], 2 * GIB);
    assert_int_equal (w1->stream_lo, 20000);
    assert_int_equal (w1->stream_hi, 20099);
    const cluster_node_t *w2 = cluster_worker (c, "w2");
    assert_int_equal (w2->capacity[0], 5 * MIB);
    assert_int_equal (w2->capacity[1], 5 * MIB);
    assert_int_equal (w1->classes[0], DISK_SSD);
    assert_int_equal (w1->classes[1], DISK_HDD);
    assert_int_equal (w1->classes[2], DISK_AUTO);
    assert_int_equal (w2->classes[1], DISK_HDD);
    assert_int_equal (cluster_worker (c, "w3")->classes[0], DISK_AUTO);
    cluster_destroy (&c);
}

static void bad_syntax_has_a_line (void **state)
{
    (void)state;
    load_bad (HEAD "\tpolicy\n" B1 W1, 3, "tab");
    load_bad (HEAD "  policy\n" B1 W1, 3, "indent");
    load_bad ("cluster\n        id = 1\n", 2, "too far");
    load_bad (HEAD "    name = \"open\n" B1 W1, 3, "closing");
    load_bad (HEAD "    name = 'a' b\n" B1 W1, 3, "after the closing");
    load_bad (HEAD "    name = a#b\n" B1 W1, 3, "'#'");
    load_bad (HEAD "    name demo\n" B1 W1, 3, "'='");
    load_bad (HEAD "    = demo\n" B1 W1, 3, "name");
    load_bad (HEAD "    na\x01me = demo\n" B1 W1, 3, "control");
    load_bad (HEAD "    name = x\ry\n" B1 W1, 4, "section 'y'"); /* a line of its own */
    load_bad ("", 0, "id");
}

/* TEXT in another encoding, or with other ends of its lines. */
static cluster_t *load_saved (const char *text, const char *how)
{
    char command[6 * PATH_MAX];
    FILE *f = fopen (file, "w");
    assert_non_null (f);
    fputs (text, f);
    assert_int_equal (fclose (f), 0);
    snprintf (command, sizeof command, "%s <'%s' >'%s.new' && mv '%s.new' '%s'", how,
              file, file, file, file);
    assert_int_equal (system (command), 0);
    dfs_error_t err = {0};
    cluster_t *c = cluster_load (file, &err);
    if (!c)
        fail_msg ("%s: %s", how, err.text);
    return c;
}

static void files_are_read_as_people_save_them (void **state)
{
    (void)state;
    static const char *const ways[] = {
        "sed 's/$/\\r/'",
        "sed '3,5s/$/\\r/'",
        "tr '\\n' '\\r'",
        "sed '1s/^/\\xef\\xbb\\xbf/'",
        "iconv -f UTF-8 -t UTF-16",
        "iconv -f UTF-8 -t UTF-16LE",
        "iconv -f UTF-8 -t UTF-16BE",
        "sed 's/$/\\r/' | iconv -f UTF-8 -t UTF-16",
    };
    for (size_t i = 0; i < sizeof ways / sizeof *ways; i++) {
        cluster_t *c = load_saved (
            HEAD "    name = B\xc3\xbcro \xe2\x80\x93 1\n" B1 W1 W2, ways[i]);
        assert_string_equal (c->name, "B\xc3\xbcro \xe2\x80\x93 1");
        assert_int_equal (c->n_workers, 2);
        assert_int_equal (c->workers[1].port, 9011);
        cluster_destroy (&c);
    }
    /* The line of an error is that of the editor. */
    load_bad ("cluster\r\n    id = 12\r\n", 2, "'12' is not 32");
    load_bad ("cluster\r    id = 12\r", 2, "'12' is not 32");
}

static void characters_that_look_like_others_are_named (void **state)
{
    (void)state;
    load_bad (HEAD "\xc2\xa0   name = x\n" B1 W1, 3, "no-break space (U+00A0)");
    load_bad (HEAD "    name\xc2\xa0= x\n" B1 W1, 3, "no-break space");
    load_bad (HEAD "    name = \xc2\xa0x\n" B1 W1, 3, "no-break space");
    load_bad (HEAD "    name = \xa0x\n" B1 W1, 3, "no-break space");
    load_bad (HEAD "policy\n    chunk-size = 4\xe2\x80\xafMiB\n" B1 W1, 4,
              "narrow no-break space");
    load_bad (HEAD "    name = \xe2\x80\x9cx\xe2\x80\x9d\n" B1 W1, 3,
              "typographic quote (U+201C): replace it with a plain \"");
    load_bad (HEAD "    name = \x93x\x94\n" B1 W1, 3, "typographic quote");
    load_bad (HEAD "policy\n    chunk\xe2\x80\x93size = 4MiB\n" B1 W1, 4,
              "dash (U+2013)");
    load_bad (HEAD "\xef\xbb\xbfpolicy\n" B1 W1, 3, "byte-order mark");
    cluster_t *c =
        load_good (HEAD "    name = Anna\xe2\x80\x99s # \xe2\x80\x9c\xc2\xa0\n" B1 W1);
    assert_string_equal (c->name, "Anna\xe2\x80\x99s");
    cluster_destroy (&c);
}

/* Values as release 1 took them; comments may stand anywhere. */
static void values_and_comments (void **state)
{
    static const char text[] = "a = \"x # y\" # z\n  # odd\n    b = #1 2  \n    c =\n"
                               "        d = it's   # why\n    e\nf";
    static const char *const want[][2] = {{"b", "#1 2"}, {"c", ""}, {"e", ""}};
    dfs_error_t err = {0};
    zpl_t *zpl = zpl_parse (text, "text", &err);
    (void)state;
    assert_non_null (zpl);
    const zpl_node_t *a = zpl_child (zpl_root (zpl), "a");
    assert_string_equal (a->value, "x # y");
    for (size_t i = 0; i < sizeof want / sizeof *want; i++)
        assert_string_equal (zpl_child (a, want[i][0])->value, want[i][1]);
    const zpl_node_t *d = zpl_child (zpl_child (a, "c"), "d");
    assert_string_equal (d->value, "it's");
    assert_int_equal (d->line, 5);
    assert_int_equal (zpl_child (zpl_root (zpl), "f")->line, 7);
    assert_null (a->next->next);
    zpl_destroy (&zpl);
}

static void long_line_is_refused (void **state)
{
    (void)state;
    char text[4096];
    int n = snprintf (text, sizeof text, HEAD "    name = ");
    memset (text + n, 'x', 2000);
    strcpy (text + n + 2000, "\n" B1 W1);
    load_bad (text, 3, "longer");
}

static void unknown_and_duplicate_keys_have_a_line (void **state)
{
    (void)state;
    load_bad (HEAD "    colour = red\n" B1 W1, 3, "unknown key 'colour'");
    load_bad (HEAD "polizy\n" B1 W1, 3, "unknown section 'polizy'");
    load_bad (HEAD "policy = 3\n" B1 W1, 3, "cannot have a value");
    load_bad (HEAD "policy\n    history = 1h\n    history = 2h\n" B1 W1, 5,
              "duplicate 'history' (first defined on line 4)");
    cluster_t *c = load_good (HEAD "policy\n    replicas = 1\n    replicas = 1\n" B1 W1 W2);
    assert_int_equal (c->replicas, 1);
    cluster_destroy (&c);
    load_bad (HEAD B1 W1 B1, 11, "duplicate 'brokers'");
    load_bad (HEAD B1 W1 "    w1\n        data = x\n", 11, "duplicate 'w1'");
    load_bad (HEAD B1 "workers\n    b1\n        data = x\n", 8,
              "duplicate node name 'b1'");
    load_bad (HEAD B1 W1 "        speed = 3\n", 11, "unknown key 'speed' in 'w1'");
    load_bad (HEAD "policy\n    history\n        x = 1\n" B1 W1, 5,
              "cannot have nested keys");
}

static void bad_values_have_a_line (void **state)
{
    (void)state;
    load_bad ("cluster\n    id = 12\n" B1 W1, 2, "32 hex");
    load_bad ("cluster\n    name = x\n" B1 W1, 1, "has no 'id' key");
    load_bad (HEAD "log\n    level = deb\n" B1 W1, 4,
              "'deb' is not one of error|warn|info|debug");
    load_bad (HEAD "    security = tls\n" B1 W1, 3, "'tls' is not one of none|curve");
    load_bad (HEAD "    name =\n" B1 W1, 3, "no value");
    load_bad (HEAD "policy\n    chunk-size = 4parsecs\n" B1 W1, 4, "chunk-size");
    load_bad (HEAD "policy\n    chunk-size = 1KiB\n" B1 W1, 4,
              "must be between 64KiB and 64MiB");
    load_bad (HEAD "policy\n    chunk-size = 65MiB\n" B1 W1, 4,
              "must be between 64KiB and 64MiB");
    load_bad (HEAD "policy\n    replicas = two\n" B1 W1, 4, "not a whole number");
    load_bad (HEAD "policy\n    replicas = 0\n" B1 W1, 4, "must be between 1 and 8");
    load_bad (HEAD "policy\n    replicas = 99999999999999999999\n" B1 W1, 4,
              "greater than the maximum");
    load_bad (HEAD "policy\n    replicas = 2\n" B1 W1, 4, "number of workers (1)");
    load_bad (HEAD "policy\n    replicas = 2\n    min-replicas = 3\n" B1 W1 W2, 5,
              "greater than 'replicas'");
    load_bad (HEAD "policy\n    reclaim-grace = 1m\n" B1 W1, 4, "upload-timeout");
    load_bad (HEAD "heartbeat\n    timeout = 600ms\n" B1 W1, 4,
              "twice the heartbeat interval");
    load_bad (HEAD B1 "workers\n    w1\n        port = 70000\n        data = x\n", 9,
              "greater than the maximum of 65535");
    load_bad (HEAD B1 "workers\n    w1\n        data = x\n        stream-ports = 9-1\n",
              10, "port range");
    load_bad (HEAD B1 "workers\n    w1\n        data = x\n        location = /a\n", 10,
              "location");
    load_bad (HEAD B1 "workers\n    w1\n        data = x\n        host = a b\n", 10,
              "host");
    load_bad (HEAD B1 "workers\n    -w1\n        data = x\n", 8, "name");
    load_bad (HEAD B1 "workers\n    w1\n        port = 1\n", 8, "no 'data'");
    load_bad (HEAD B1 "workers\n    w1\n        data = a,,b\n", 8, "empty");
    load_bad (
        HEAD B1
        "workers\n    w1\n        data = a,b\n        capacity = 1MiB,2MiB,3MiB\n",
        8, "capacity");
    load_bad (HEAD B1 "workers\n    w1\n        data = a,b\n        class = ssd,\n", 8,
              "class: '' is not ssd, hdd or auto");
    load_bad (HEAD B1 "workers\n    w1\n        data = a\n        class = ssd,hdd\n", 8,
              "one class for each");
    load_bad (HEAD "brokers\n    b1\n        data = a,b\n" W1, 5,
              "exactly one data directory");
    load_bad (HEAD B1, 0, "the 'workers' section is missing or empty");
    cluster_t *map = load_good (HEAD B1 "workers\n");
    assert_int_equal (map->n_workers, 0);
    assert_int_equal (map->replicas, 1);
    cluster_destroy (&map);
    load_bad (HEAD "brokers\n" W1, 3, "the 'brokers' section is missing or empty");
}

static void a_port_in_a_host_is_refused_where_it_stands (void **state)
{
    (void)state;
    static const char *const bad[] = {"127.0.0.1:9000", "[::1]:9000", "host1:9000"};
    char text[1024];
    for (size_t i = 0; i < 3; i++) {
        snprintf (text, sizeof text, HEAD B1 W1 "        host = %s\n", bad[i]);
        load_bad (text, 11, "use the 'port' key");
        snprintf (text, sizeof text, HEAD B1 W1 "        bind = %s\n", bad[i]);
        load_bad (text, 11, "use the 'port' key");
    }
}

static void overlapping_ports_are_refused (void **state)
{
    (void)state;
    load_bad (HEAD B1 "workers\n    w1\n        port = 9004\n        data = x\n", 9,
              "port 9004 of 'w1' overlaps port 9000-9004 of 'b1' (line 5)");
    load_bad (HEAD B1 "workers\n    w1\n        port = 9010\n        data = x\n"
                      "        stream-ports = 9005-9010\n",
              11, "overlaps port 9010 of 'w1'");
    load_bad (HEAD "brokers\n    b1\n        data = x\n        port = 65533\n" W1, 6,
              "the highest port is 65535");
    /* Port 0 is the kernel's choice, and another host has ports of its own. */
    cluster_t *c = load_good (
        HEAD "brokers\n    b1\n        data = a\n    b2\n        data = b\n"
             "workers\n    w1\n        data = x\n        port = 9010\n"
             "    w2\n        data = x\n        port = 9010\n        host = other\n");
    assert_int_equal (c->n_brokers, 2);
    cluster_destroy (&c);
    load_bad (HEAD B1 W1 "    w2\n        port = 9010\n        host = localhost\n"
                         "        data = x\n",
              12, "overlaps");
}

static void directory_of_two_nodes_is_refused (void **state)
{
    (void)state;
    load_bad (HEAD B1 "workers\n    w1\n        data = data//b1/\n", 9,
              "is already used by 'b1' (line 4)");
    load_bad (HEAD B1 "workers\n    w1\n        data = a, b, a\n", 9, "twice");
}

static void dump_reads_back_the_same (void **state)
{
    (void)state;
    cluster_t *a = load_good (
        HEAD "    name = '#1'\npolicy\n    chunk-size = 1MiB\n" B1
             "workers\n    w1\n        data = a,b c\n        capacity = 1GiB,0\n"
             "        class = auto,hdd\n        stream-ports = 100-200\n" W2);
    char *first = NULL, *second = NULL;
    size_t len;
    FILE *f = open_memstream (&first, &len);
    cluster_dump (a, f);
    fclose (f);
    cluster_t *b = load_good (first);
    assert_memory_equal (a->id, b->id, 16);
    assert_int_equal (a->workers[0].capacity[0], b->workers[0].capacity[0]);
    assert_int_equal (b->workers[0].classes[1], DISK_HDD);
    f = open_memstream (&second, &len);
    cluster_dump (b, f);
    fclose (f);
    assert_string_equal (first, second);
    free (first);
    free (second);
    cluster_destroy (&a);
    cluster_destroy (&b);
}

static void figures_are_told_at_host_and_port (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD B1 "        metrics = [::1]:9100\n" W1);
    assert_string_equal (c->brokers[0].metrics, "[::1]:9100");
    assert_null (c->workers[0].metrics);
    cluster_destroy (&c);
    load_bad (HEAD B1 "        metrics = 9100\n" W1, 7, "HOST:PORT");
    load_bad (HEAD B1 "        metrics = ::1:9100\n" W1, 7, "HOST:PORT");
    load_bad (HEAD B1 "        metrics = 127.0.0.1:99999\n" W1, 7, "HOST:PORT");
}

#define GW "gateways\n    g1\n"

static void gateways_hide_without_a_certificate (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD B1 W1 W2);
    assert_int_equal (c->n_gateways, 0);
    cluster_destroy (&c);
    c = load_good (HEAD B1 W1 GW "        port = 9080\n");
    const char *role;
    assert_ptr_equal (cluster_member (c, 2, &role), cluster_gateway (c, "g1"));
    assert_string_equal (role, "gateway");
    assert_null (cluster_member (c, 3, NULL));
    assert_string_equal (c->gateways[0].bind, "127.0.0.1");
    assert_string_equal (c->gateways[0].gateway.user, "admin");
    cluster_destroy (&c);
    c = load_good (HEAD B1 W1 GW "        plain = yes\n");
    assert_string_equal (c->gateways[0].bind, "*");
    cluster_destroy (&c);
    c = load_good (HEAD B1 W1 GW
                   "        certificate = a.pem\n        certificate-key = b.pem\n");
    assert_string_equal (c->gateways[0].bind, "*");
    assert_string_equal (c->gateways[0].gateway.certificate + strlen (dir), "/a.pem");
    cluster_destroy (&c);
    load_bad (HEAD B1 W1 GW "        bind = 10.0.0.1\n", 12, "certificate");
    load_bad (HEAD B1 W1 GW "        certificate = a.pem\n", 12,
              "set both 'certificate' and 'certificate-key'");
    load_bad (HEAD B1 W1 GW "        s3-root = buckets\n", 12, "s3-root");
    load_bad (HEAD B1 W1 GW "        port = 9009\n", 13, "overlaps");
    load_bad (HEAD B1 W1 "gateways\n    w1\n", 12, "duplicate");
}

#define LINK "links\n    l1\n"

static void links_listen_nowhere (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD B1 W1 LINK "        host = 10.0.0.1\n");
    const char *role;
    const cluster_node_t *link = cluster_member (c, 2, &role);
    assert_non_null (link);
    assert_string_equal (role, "link");
    assert_string_equal (link->host, "10.0.0.1");
    assert_null (link->bind);
    assert_int_equal (cluster_members (c), 3);
    assert_null (cluster_member (c, 3, NULL));
    char *text = NULL;
    size_t len;
    FILE *dump = open_memstream (&text, &len);
    assert_non_null (dump);
    cluster_dump (c, dump);
    fclose (dump);
    assert_non_null (strstr (text, LINK "        host = 10.0.0.1\n"));
    free (text);
    cluster_destroy (&c);
    load_bad (HEAD B1 W1 LINK "        port = 9000\n", 13, "port");
    load_bad (HEAD B1 W1 LINK "        host = 10.0.0.1:9000\n", 13,
              "must not include a port");
    load_bad (HEAD B1 W1 "links\n    w1\n", 12, "duplicate");
}

static void shipped_file_shows_the_defaults (void **state)
{
    (void)state;
    const char *srcdir = getenv ("srcdir");
    char path[PATH_MAX];
    snprintf (path, sizeof path, "%s/etc/cluster.cfg", srcdir ? srcdir : ".");
    dfs_error_t err = {0};
    cluster_t *c = cluster_load (path, &err);
    if (!c)
        fail_msg ("%s", err.text);
    cluster_t *d = load_good (HEAD B1 W1);
    assert_int_equal (c->secure, d->secure);
    assert_int_equal (c->memory_durability, d->memory_durability);
    assert_int_equal (c->replicas, d->replicas);
    assert_int_equal (c->min_replicas, d->min_replicas);
    assert_int_equal (c->chunk_size, d->chunk_size);
    assert_int_equal (c->history_ns, d->history_ns);
    assert_int_equal (c->inline_max, d->inline_max);
    assert_int_equal (c->inline_budget, d->inline_budget);
    assert_int_equal (c->upload_timeout_ns, d->upload_timeout_ns);
    assert_int_equal (c->reclaim_grace_ns, d->reclaim_grace_ns);
    assert_int_equal (c->heartbeat_ns, d->heartbeat_ns);
    assert_int_equal (c->heartbeat_timeout_ns, d->heartbeat_timeout_ns);
    assert_int_equal (c->repair_hold_ns, d->repair_hold_ns);
    assert_int_equal (c->repair_bandwidth, d->repair_bandwidth);
    assert_int_equal (c->scrub_rate, d->scrub_rate);
    assert_int_equal (c->cache_size, d->cache_size);
    assert_int_equal (c->log_level, d->log_level);
    assert_int_equal (c->slow_ns, d->slow_ns);
    cluster_destroy (&c);
    cluster_destroy (&d);
}

static void write_ready (const char *text)
{
    char path[PATH_MAX + 64];
    snprintf (path, sizeof path, "%s/run", dir);
    assert_true (mkdir (path, 0755) == 0 || errno == EEXIST);
    snprintf (path, sizeof path, "%s/run/b1.ready", dir);
    FILE *f = fopen (path, "w");
    assert_non_null (f);
    fputs (text, f);
    fclose (f);
}

static void ready_files_give_the_ports (void **state)
{
    (void)state;
    cluster_t *c = load_good (HEAD "brokers\n    b1\n        data = x\n" W1);
    const cluster_node_t *b1 = cluster_broker (c, "b1");
    cluster_ready_t ready;
    uint16_t port = 0;
    dfs_error_t err = {0};
    assert_int_equal (cluster_broker_port (c, b1, 0, &port, &err), DFS_EUNAVAIL);
    assert_non_null (strstr (err.text, "b1 is not running"));
    write_ready ("pid 42\nports 1000 1001 1002 1003 1004\n");
    assert_int_equal (cluster_ready_read (c, "b1", &ready, &err), 0);
    assert_int_equal (ready.pid, 42);
    assert_int_equal (ready.n_ports, 5);
    assert_int_equal (cluster_broker_port (c, b1, 4, &port, &err), 0);
    assert_int_equal (port, 1004);
    write_ready ("pid 43\n"); /* a link's */
    assert_int_equal (cluster_ready_read (c, "b1", &ready, &err), 0);
    assert_int_equal (ready.pid, 43);
    assert_int_equal (ready.n_ports, 0);
    assert_int_equal (cluster_broker_port (c, b1, 0, &port, &err), DFS_EUNAVAIL);
    static const char *const bad[] = {"",
                                      "pid 1",
                                      "pid 1\nx\n",
                                      "pid 0\nports 1\n",
                                      "pid 1\nports\n",
                                      "pid 1\nports 70000\n",
                                      "pid 1\nports 1 x\n",
                                      "pid 1\nports 1 2 3 4 5 6\n",
                                      "pid 1\nports 1"};
    for (size_t i = 0; i < sizeof bad / sizeof bad[0]; i++) {
        write_ready (bad[i]);
        assert_int_equal (cluster_ready_read (c, "b1", &ready, &err), DFS_EUNAVAIL);
    }
    char path[PATH_MAX + 64];
    snprintf (path, sizeof path, "%s/run/b1.ready", dir);
    unlink (path);
    snprintf (path, sizeof path, "%s/run", dir);
    rmdir (path);
    cluster_destroy (&c);
}

static void file_is_found_where_it_is_said (void **state)
{
    (void)state;
    dfs_error_t err = {0};
    cluster_t *c = load_good (HEAD B1 W1);
    cluster_destroy (&c);
    char *found = cluster_find (file, &err);
    assert_string_equal (found, file);
    free (found);
    assert_null (cluster_find ("/nowhere/at/all.cfg", &err));
    assert_int_equal (err.code, DFS_ECONFIG);
    assert_non_null (strstr (err.text, "/nowhere/at/all.cfg"));
    setenv ("DFS_CONFIG", file, 1);
    found = cluster_find (NULL, &err);
    assert_string_equal (found, file);
    free (found);
    unsetenv ("DFS_CONFIG");
    setenv ("HOME", dir, 1);
    found = cluster_find (NULL, &err);
    if (!found)
        assert_non_null (strstr (err.text, under (".config/dfs/cluster.cfg")));
    free (found);
    assert_null (cluster_load ("/nowhere/at/all.cfg", &err));
    assert_int_equal (err.code, DFS_ENOENT);
}

/* Returns true if a client accepts TEXT, which servers must refuse. */
static bool client_skips (const char *text)
{
    dfs_error_t err = {0};

    assert_null (load (text, &err));
    assert_null (cluster_load_service (file, &err));
    cluster_t *c = cluster_load_client (file, &err);
    const bool skips = c != NULL;

    assert_true (c ? c->brokers[0].port == 9000 : strstr (err.text, "unknown") != NULL);
    cluster_destroy (&c);
    return skips;
}

static void clients_skip_only_server_settings (void **state)
{
    (void)state;
    assert_true (client_skips ("caches\n    c1\n        host = a\n" HEAD B1));
    assert_true (client_skips (HEAD "    a = 1\n    user-limit = 2\n" B1 W1));
    assert_true (client_skips (HEAD "repair\n    window\n        from = 1\n" B1 W1));
    assert_true (client_skips (HEAD B1 "        a = 1\n" W1 "        user = x\n"));
    assert_true (client_skips (HEAD B1 "gateways\n    g1\n        a = 1\n"));
    assert_true (client_skips (HEAD B1 "links\n    l1\n        a = 1\n"));
    assert_false (client_skips (HEAD "    uesr = anna\n" B1 W1));
    assert_false (client_skips (HEAD "    USER = anna\n" B1));
    assert_false (client_skips (HEAD "    key = dir\n" B1));
    assert_false (client_skips (HEAD "    secruty = none\n" B1));
    assert_false (client_skips (HEAD "user = anna\n" B1));
    assert_false (client_skips (HEAD B1 "        user = anna\n"));
    assert_false (client_skips (HEAD B1 "        hostname = a\n"));
    assert_false (client_skips (HEAD B1 "gateway\n    g1\n"));
}

/* Moves each key of SECTION behind START, where it is unknown, as to an old client. */
static void expect_skipped (const schema_section_t *section, const char *start)
{
    char text[512];

    for (size_t i = 0; i < section->n; i++) {
        snprintf (text, sizeof text, " %s ", section->keys[i].name);
        if (strstr (" name security keys user host port ", text))
            continue;
        snprintf (text, sizeof text, "%s%s = 1\n", start, section->keys[i].name);
        if (!client_skips (text))
            fail_msg ("released clients refuse the key %s", section->keys[i].name);
    }
}

static void no_server_setting_looks_like_a_typo (void **state)
{
    (void)state;
    expect_skipped (&cluster_section, HEAD B1 "        ");
    expect_skipped (&cluster_broker_section, B1 HEAD "    ");
    expect_skipped (&cluster_gateway_section, B1 HEAD "    ");
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (defaults_are_filled_in),
        cmocka_unit_test (one_worker_means_one_copy),
        cmocka_unit_test (every_key_is_read),
        cmocka_unit_test (bad_syntax_has_a_line),
        cmocka_unit_test (files_are_read_as_people_save_them),
        cmocka_unit_test (characters_that_look_like_others_are_named),
        cmocka_unit_test (values_and_comments),
        cmocka_unit_test (long_line_is_refused),
        cmocka_unit_test (unknown_and_duplicate_keys_have_a_line),
        cmocka_unit_test (clients_skip_only_server_settings),
        cmocka_unit_test (no_server_setting_looks_like_a_typo),
        cmocka_unit_test (bad_values_have_a_line),
        cmocka_unit_test (a_port_in_a_host_is_refused_where_it_stands),
        cmocka_unit_test (overlapping_ports_are_refused),
        cmocka_unit_test (directory_of_two_nodes_is_refused),
        cmocka_unit_test (dump_reads_back_the_same),
        cmocka_unit_test (figures_are_told_at_host_and_port),
        cmocka_unit_test (gateways_hide_without_a_certificate),
        cmocka_unit_test (links_listen_nowhere),
        cmocka_unit_test (shipped_file_shows_the_defaults),
        cmocka_unit_test (ready_files_give_the_ports),
        cmocka_unit_test (file_is_found_where_it_is_said),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("cluster.cfg", tests, setup, teardown);
}
