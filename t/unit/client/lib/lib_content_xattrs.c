/* SPDX-License-Identifier: MPL-2.0 */
/* Tests the encryption of "content." attributes, and their form in compact listings. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#include "client/lib/keys/content_xattrs.h"
#include "common/hash/digest.h"
#include "msgs/crypto/keywrap.h"
#include "msgs/listing_entry.h"

enum { KEY_ID = 7 };

static dirkeys_t *keys;
static write_key_t key;

/* Learns a managed key whose secret is 32 bytes of value 1. */
static int setup (void **state)
{
    uint8_t secret[SECRET_LEN], fingerprint[FINGERPRINT_LEN];
    Dfs__KeyGeneration generation = DFS__KEY_GENERATION__INIT, *list = &generation;
    Dfs__DirKey record = DFS__DIR_KEY__INIT;
    Dfs__KeyInfo info = DFS__KEY_INFO__INIT;

    (void)state;
    memset (secret, 1, sizeof secret);
    keywrap_fingerprint (secret, fingerprint);
    generation.fingerprint = (ProtobufCBinaryData){sizeof fingerprint, fingerprint};
    record.id = KEY_ID;
    record.kind = DFS__DIR_KEY_KIND__DIR_KEY_MANAGED;
    record.generations = &list;
    info.key = &record;
    info.secrets = &(ProtobufCBinaryData){sizeof secret, secret};
    record.n_generations = info.n_secrets = 1;
    keys = dirkeys_new (NULL, "user");
    return dirkeys_accept (keys, NULL, KEY_ID, &info, NULL) < 0 ||
           dirkeys_get_newest (keys, &info, false, &key, NULL) < 0;
}

static int teardown (void **state)
{
    (void)state;
    dirkeys_destroy (&keys);
    return 0;
}

static Dfs__Xattr xattr_of (const char *name, const void *value, size_t len)
{
    Dfs__Xattr xattr = DFS__XATTR__INIT;

    xattr.name = (ProtobufCBinaryData){strlen (name), (uint8_t *)(uintptr_t)name};
    xattr.value = (ProtobufCBinaryData){len, (uint8_t *)(uintptr_t)value};
    xattr.has_value = true;
    return xattr;
}

static Dfs__Xattr encrypted (const char *name, const void *value, size_t len)
{
    Dfs__Xattr xattr = xattr_of (name, value, len);

    xattr.value = content_xattr_encrypt (&key, &xattr);
    return xattr;
}

static int decrypt (uint64_t key_id, const Dfs__Xattr *stored)
{
    ProtobufCBinaryData plain = {0};
    int rc = content_xattr_decrypt (keys, key_id, stored, &plain, NULL);

    free (plain.data);
    return rc;
}

static void values_of_any_length_come_back (void **state)
{
    static const size_t lengths[] = {0, 1, SEGMENT_PLAIN - 10, SEGMENT_PLAIN - 9};
    static uint8_t value[SEGMENT_PLAIN] = {1, 2, 3};

    (void)state;
    for (size_t i = 0; i < sizeof lengths / sizeof *lengths; i++) {
        const Dfs__Xattr stored = encrypted ("content.s3", value, lengths[i]);
        ProtobufCBinaryData plain;
        assert_int_equal (content_xattr_decrypt (keys, KEY_ID, &stored, &plain, NULL),
                          0);
        assert_int_equal (plain.len, lengths[i]);
        assert_memory_equal (plain.data, value, plain.len);
        free (plain.data);
        free (stored.value.data);
    }
}

static void the_stored_form_is_fixed (void **state)
{
    const Dfs__Xattr stored = encrypted ("content.s3", "etag=0", 6);
    char hex[2 * 68 + 1];

    (void)state;
    assert_int_equal (stored.value.len, 68);
    digest_hex (stored.value.data, stored.value.len, hex);
    assert_string_equal (
        hex, "01000000"
             "d22d93a461069a491ba177a76454f6bbb2c257a5167e100dc690b1422d3191d8"
             "154dd86b1c2b86b200529c82e77b2a55ad1ab766ba054aa116d0317cd7eed679");
    free (stored.value.data);
}

static void other_attributes_stay_plain (void **state)
{
    const Dfs__Xattr stored = encrypted ("user.s3", "text", 4);

    (void)state;
    assert_string_equal ((char *)stored.value.data, "text");
    free (stored.value.data);
}

static void altered_values_are_refused (void **state)
{
    Dfs__Xattr stored = encrypted ("content.s3", "etag=0", 6);
    const Dfs__Xattr renamed =
        xattr_of ("content.s4", stored.value.data, stored.value.len);

    (void)state;
    assert_int_equal (decrypt (KEY_ID + 1, &stored), DFS_ENOKEY);
    assert_int_equal (decrypt (KEY_ID, &renamed), DFS_EDAMAGED);
    for (size_t i = 0; i < stored.value.len; i++) {
        stored.value.data[i] ^= 2;
        assert_int_equal (decrypt (KEY_ID, &stored), i < 4 ? DFS_ENOKEY : DFS_EDAMAGED);
        stored.value.data[i] ^= 2;
    }
    while (stored.value.len-- > 0)
        assert_int_equal (decrypt (KEY_ID, &stored), DFS_EDAMAGED);
    free (stored.value.data);
}

static void a_compact_row_carries_the_key (void **state)
{
    Dfs__Xattr xattr = xattr_of ("content.s3", "value", 5), *list = &xattr;
    Dfs__Attr attr = DFS__ATTR__INIT;
    listing_entry_t entry;
    uint8_t row[128];
    size_t at = 0, len = 0;

    (void)state;
    attr.key_id = KEY_ID;
    attr.xattrs = &list;
    attr.n_xattrs = 1;
    listing_entry_pack ("f", 1, &attr, row);
    const ProtobufCBinaryData rows = {listing_entry_size (1, &attr), row};
    assert_true (listing_entry_unpack (&rows, &at, &entry));
    assert_int_equal (at, rows.len);
    assert_int_equal (entry.attr.key_id, KEY_ID);
    assert_null (listing_entry_xattr (&entry, "", &len));
    assert_memory_equal (listing_entry_xattr (&entry, "content.s3", &len), "value", 5);
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test (values_of_any_length_come_back),
        cmocka_unit_test (the_stored_form_is_fixed),
        cmocka_unit_test (other_attributes_stay_plain),
        cmocka_unit_test (altered_values_are_refused),
        cmocka_unit_test (a_compact_row_carries_the_key),
    };
    cmocka_set_message_output (CM_OUTPUT_TAP);
    return cmocka_run_group_tests_name ("content_xattrs", tests, setup, teardown);
}
