/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the parsers of a bucket worker with valid and invalid input: object names,
 * listings, the credentials file and the keys in cluster.cfg. The URLs in these cases
 * are only parsed, and never contacted. */
#include "t/unit/worker/bucket/bucket_fixture.h"

#include <sys/stat.h>

#include "worker/bucket/object.h"
#include "msgs/s3/s3_xml.h"

#define DIGEST "ab00000000000000000000000000000000000000000000000000000000000000"
#define TAIL   "-0000cafe-0000000000000007.v1"

static void write_file (const char *path, const char *text, mode_t mode)
{
    FILE *file = fopen (path, "we");

    assert_non_null (file);
    fputs (text, file);
    fclose (file);
    assert_int_equal (chmod (path, mode), 0);
}

static void object_names_are_exact (void **state)
{
    static const char *const invalid[] = {
        "",
        DIGEST,
        "ab-0-42-0-9-9" TAIL,
        DIGEST "-0-042-0-9-9" TAIL,
        DIGEST "-0-42-0-9-8" TAIL,
        DIGEST "-0-42-2-9-9" TAIL,
        DIGEST "-0-42-0-0-0" TAIL,
        DIGEST "-0-42-0-99999999-99999999" TAIL,
        DIGEST "-0-42-1-4000000000-9" TAIL,
        DIGEST "-0-42-0-9-9" TAIL ".bak",
    };
    object_t object;

    (void)state;
    assert_true (object_parse (&object, DIGEST "-3-42-1-900-90" TAIL));
    assert_true (object.key.digest[0] == 0xab && object.key.domain == 3 &&
                 object.birth == 42 && object.encoding == 1 && object.true_len == 900 &&
                 object.stored_len == 90 && object.table_crc == 0xcafe &&
                 object.id == 7);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_false (object_parse (&object, invalid[i]));
}

#define LISTING(content) "<ListBucketResult>" content "</ListBucketResult>"
#define LAST             "<IsTruncated>false</IsTruncated>"
#define OBJECT(key)      "<Contents><Key>" key "</Key><Size>5</Size></Contents>"

static void only_complete_listings_count (void **state)
{
    static const char *const invalid[] = {
        "",
        "<html>Please log in</html>",
        LISTING (""),
        "<ListBucketResult>" LAST,
        LISTING ("<IsTruncated>true</IsTruncated>"),
        LISTING (LAST "<Contents><Key>p/a</Key></Contents>"),
        "<!DOCTYPE a [<!ENTITY b 'c'>]>" LISTING (LAST),
    };
    static const char valid[] = LISTING (OBJECT ("p/a") OBJECT ("q/b") LAST);
    static s3_page_t page;
    char *xml;
    size_t len;

    (void)state;
    assert_int_equal (s3_xml_page (valid, strlen (valid), "p/", &page, NULL), DFS_OK);
    assert_int_equal (page.n, 1);
    assert_string_equal (page.objects[0].name, "a");
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++)
        assert_int_equal (
            s3_xml_page (invalid[i], strlen (invalid[i]), "p/", &page, NULL),
            DFS_EUNAVAIL);
    FILE *file = open_memstream (&xml, &len);
    fprintf (file, "<ListBucketResult>" LAST OBJECT ("p/%05000d"), 0);
    for (int i = 0; i <= S3_PAGE; i++)
        fputs (OBJECT ("p/a"), file);
    fputs ("</ListBucketResult>", file);
    fclose (file);
    assert_int_equal (s3_xml_page (xml, len, "p/", &page, NULL), DFS_EUNAVAIL);
    len = (size_t)sprintf (
        xml,
        LISTING ("<IsTruncated>true</IsTruncated>"
                 "<NextContinuationToken>%0*d</NextContinuationToken>"),
        (int)sizeof page.next.token, 0);
    assert_int_equal (s3_xml_page (xml, len, "p/", &page, NULL), DFS_EUNAVAIL);
    free (xml);
}

static void credentials_are_private_and_never_quoted (void **state)
{
    static const char valid[] =
        "\xef\xbb\xbf# a comment\naccess-key=a\r\n\nsecret-key = hush/+=\n";
    fixture_t *f = *state;
    dfs_error_t err;

    storetest_close (&f->t);
    write_file (f->credentials, valid, 0640);
    assert_int_equal (bucket_check (&f->bucket, &err), DFS_OK);
    write_file (f->credentials, valid, 0644);
    assert_int_equal (bucket_check (&f->bucket, &err), DFS_ECONFIG);
    write_file (f->credentials, "access-key = a\nhush\n", 0600);
    assert_int_equal (bucket_check (&f->bucket, &err), DFS_ECONFIG);
    assert_null (strstr (err.text, "hush"));
    assert_non_null (strstr (err.text, "line 2"));
}

static void credentials_may_have_quotes_comments_and_aws_names (void **state)
{
    static const struct {
        const char *text, *secret;
        unsigned invalid_line;
    } cases[] = {
        {"secret-key = \"a #b\" # it's \"new\"\r\n", "a #b", 0},
        {"AWS_SECRET_ACCESS_KEY='a\"b'", "a\"b", 0},
        {"[default]\naws_secret_access_key = a#b ; old", "a#b", 0},
        {"secret-key = #a", "#a", 0},
        {"secret-key = \"a\"b", "\"a\"b", 0},
        {"secret-key = a b", "", 1},
        {"\nsecret-key =\na", "", 2},
        {"[a]\nsecret-key = a\n[b]\nsecret-key = b", "a", 3},
    };
    s3_credentials_t key;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        assert_int_equal (s3_credentials_parse (cases[i].text, &key),
                          cases[i].invalid_line);
        assert_string_equal (key.secret, cases[i].secret);
    }
}

static void a_directory_with_volumes_is_refused (void **state)
{
    fixture_t *f = *state;
    dfs_error_t err;

    storetest_close (&f->t);
    storetest_open (&f->t); /* as a disk */
    fixture_put (f, 1, SMALL);
    storetest_close (&f->t);
    assert_null (bucket_open (&f->t.config, &err));
    assert_int_equal (err.code, DFS_ECONFIG);
}

static cluster_t *load_with (fixture_t *f, const char *keys, dfs_error_t *err)
{
    char path[300], text[1024];

    snprintf (path, sizeof path, "%s/cluster.cfg", f->t.root);
    snprintf (text, sizeof text,
              "cluster\n    id = %032d\nbrokers\n    b1\n        data = b1\n"
              "workers\n    w1\n        data = w1\n    w2\n        data = w2\n%s",
              1, keys);
    write_file (path, text, 0644);
    return cluster_load (path, err);
}

#define KEY(line) "        " line "\n"
#define URL(url)  KEY ("bucket = " url) KEY ("bucket-credentials = secret")

static void the_configuration_is_checked (void **state)
{
    static const char *const invalid[] = {
        URL ("ftp://127.0.0.1/a"),
        URL ("http://"),
        URL ("http://127.0.0.1?a"),
        URL ("http://me:hush@127.0.0.1/a"),
        URL ("http://127.0.0.1/a/../b"),
        URL ("http://127.0.0.1/a//b"),
        URL ("http://127.0.0.1/a?b"),
        URL ("http://127.0.0.1/a") KEY ("bucket-region = a:b"),
        URL ("http://127.0.0.1/a") KEY ("class = hdd"),
        URL ("http://127.0.0.1/a") "policy\n    replicas = 2\n",
        KEY ("bucket = http://127.0.0.1/a"),
        KEY ("bucket-region = eu-west-1"),
        KEY ("class = bucket"),
    };
    dfs_error_t err;
    cluster_t *cluster = load_with (*state, URL ("https://127.0.0.1:9/a/b/"), &err);

    assert_non_null (cluster);
    assert_string_equal (cluster->workers[1].bucket.url, "https://127.0.0.1:9/a/b");
    assert_int_equal (cluster->workers[1].bucket.credentials[0], '/');
    assert_int_equal (cluster->replicas, 1);
    cluster_destroy (&cluster);
    assert_non_null (cluster = load_with (*state, URL ("http://127.0.0.1/"), &err));
    cluster_destroy (&cluster);
    for (size_t i = 0; i < sizeof invalid / sizeof *invalid; i++) {
        assert_null (load_with (*state, invalid[i], &err));
        assert_int_equal (err.code, DFS_ECONFIG);
        assert_null (strstr (err.text, "hush"));
    }
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (object_names_are_exact),
        cmocka_unit_test (only_complete_listings_count),
        FIXTURE_TEST (credentials_are_private_and_never_quoted),
        cmocka_unit_test (credentials_may_have_quotes_comments_and_aws_names),
        FIXTURE_TEST (a_directory_with_volumes_is_refused),
        FIXTURE_TEST (the_configuration_is_checked),
    };

    fixture_main ();
    return cmocka_run_group_tests_name ("bucket_input", tests, NULL, NULL);
}
