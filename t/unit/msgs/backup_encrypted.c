/* SPDX-License-Identifier: MPL-2.0 */
/* Tests encrypted metadata backups, and the text form of the keys that open them. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <setjmp.h>

#include <cmocka.h>

#include "common/hash/digest.h"
#include "common/units.h"
#include "msgs/backup/backup_block.h"
#include "msgs/backup/backup_cipher.h"

#define KEY_TEXT "000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"

enum { STATE_PIECE = 70000, STATE_INDEX = 100, ENTRY_LEN = 3 * 65520 };

static uint8_t cluster[16] = "0123456789abcde";
static const uint8_t master[SECRET_LEN] = {1}, recovery[SECRET_LEN] = {2};
static uint8_t plain[ENTRY_LEN + BACKUP_ENTRY_HEAD], cipher[sizeof plain + 1024];

/* A broker's random backup key. */
typedef struct sender {
    uint8_t secret[SECRET_LEN];
    Dfs__KeyGeneration *key;
} sender_t;

typedef struct fixture {
    arena_t *arena;
    sender_t first, second;
    FILE *file;
    int fd;
    backup_t *backup;
} fixture_t;

static Dfs__BackupReply new_reply (const sender_t *sender, uint64_t index)
{
    Dfs__BackupReply reply = DFS__BACKUP_REPLY__INIT;

    reply.cluster_id = (ProtobufCBinaryData){sizeof cluster, cluster};
    reply.index = reply.last = index;
    reply.key = sender->key;
    return reply;
}

/* Sends half N of the entry INDEX. */
static int send_half (fixture_t *f, const sender_t *sender, uint64_t index, size_t n)
{
    static const uint8_t data[ENTRY_LEN];
    const backup_entry_t entry = {index, 1, sizeof data, data};
    const backup_place_t place = {cluster, index, BACKUP_PLACE_ENTRIES};
    Dfs__BackupReply reply = new_reply (sender, index);
    dfs_error_t err;

    backup_entry_put (plain, &entry);
    backup_cipher_encrypt (sender->secret, &place, plain, sizeof plain, cipher);
    reply.after = index - 1;
    reply.size = backup_cipher_length (sizeof plain);
    reply.offset = n * reply.size / 2;
    reply.piece = (ProtobufCBinaryData){reply.size / 2, cipher + reply.offset};
    return backup_expects (f->backup, &reply)
               ? backup_append_reply (f->backup, &reply, &err)
               : DFS_ESTALE;
}

/* Writes a state of two pieces, and one entry. */
static int setup (void **state)
{
    static fixture_t f;
    uint8_t public_key[SECRET_LEN];
    dfs_error_t err;

    f = (fixture_t){.arena = arena_new (MIB),
                    .first = {.secret = {3}},
                    .second = {.secret = {4}},
                    .file = tmpfile ()};
    keywrap_public_key (recovery, public_key);
    f.first.key = key_list_wrap (master, public_key, f.first.secret, f.arena);
    f.second.key = key_list_wrap (master, public_key, f.second.secret, f.arena);
    f.fd = fileno (f.file);
    f.backup = backup_new (f.fd);
    memset (plain, 's', STATE_PIECE);
    for (uint64_t offset = 0; offset <= STATE_PIECE; offset += STATE_PIECE) {
        const backup_place_t place = {cluster, STATE_INDEX, offset};
        Dfs__BackupReply reply = new_reply (&f.first, STATE_INDEX);
        backup_cipher_encrypt (f.first.secret, &place, plain, STATE_PIECE, cipher);
        reply.copy = 1;
        reply.size = (uint64_t)2 * STATE_PIECE;
        reply.offset = offset;
        reply.piece = (ProtobufCBinaryData){backup_cipher_length (STATE_PIECE), cipher};
        assert_int_equal (backup_append_reply (f.backup, &reply, &err), 1);
    }
    assert_int_equal (send_half (&f, &f.first, 101, 0), 1);
    assert_int_equal (send_half (&f, &f.first, 101, 1), 0);
    *state = &f;
    return 0;
}

static int teardown (void **state)
{
    fixture_t *f = *state;

    backup_destroy (&f->backup);
    arena_destroy (&f->arena);
    return fclose (f->file);
}

static int count_entry (const backup_entry_t *entry, void *arg, dfs_error_t *err)
{
    (void)err;
    assert_int_equal (entry->len, ENTRY_LEN);
    ++*(int *)arg;
    return 0;
}

/* Returns the number of entries that KEY opens, or a negative code. */
static int read_with (const fixture_t *f, const uint8_t *key)
{
    key_list_t keys = {0};
    backup_summary_t found;
    dfs_error_t err;
    int entries = 0;
    const backup_visitor_t visitor = {
        .entry = count_entry, .arg = &entries, .keys = key ? &keys : NULL};

    if (key)
        key_list_add (&keys, key);
    int rc = backup_read (f->fd, &visitor, &found, &err);
    return rc < 0 ? rc : entries;
}

static void either_key_opens_it (void **state)
{
    static const uint8_t wrong[SECRET_LEN] = {9};

    assert_int_equal (read_with (*state, master), 1);
    assert_int_equal (read_with (*state, recovery), 1);
    assert_int_equal (read_with (*state, wrong), DFS_ENOKEY);
    assert_int_equal (read_with (*state, NULL), DFS_ENOKEY);
}

static void it_is_resumed_without_a_key (void **state)
{
    fixture_t *f = *state;
    dfs_error_t err;

    backup_destroy (&f->backup);
    f->backup = backup_resume (f->fd, &err);
    assert_int_equal (backup_index (f->backup), 101);
    assert_int_equal (send_half (f, &f->first, 101, 0), DFS_ESTALE);
    assert_int_equal (send_half (f, &f->second, 102, 0), 1);
    assert_int_equal (send_half (f, &f->second, 102, 1), 0);
    assert_int_equal (read_with (f, recovery), 2);
}

static void an_entry_starts_again_after_a_failover (void **state)
{
    fixture_t *f = *state;

    assert_int_equal (send_half (f, &f->first, 102, 0), 1);
    assert_int_equal (send_half (f, &f->second, 102, 1), 1);
    assert_int_equal (backup_index (f->backup), 101);
    assert_int_equal (send_half (f, &f->second, 102, 0), 1);
    assert_int_equal (send_half (f, &f->second, 102, 1), 0);
    assert_int_equal (read_with (f, master), 2);
}

static void plaintext_is_not_appended (void **state)
{
    fixture_t *f = *state;
    const backup_entry_t entry = {102, 1, 0, NULL};
    Dfs__BackupReply reply = new_reply (&(sender_t){0}, 102);
    dfs_error_t err;

    backup_entry_put (plain, &entry);
    reply.size = BACKUP_ENTRY_HEAD;
    reply.piece = (ProtobufCBinaryData){BACKUP_ENTRY_HEAD, plain};
    assert_int_equal (backup_append_reply (f->backup, &reply, &err), DFS_EPRUNED);
}

/* The block has valid checksums, but another index than it was encrypted with. */
static void a_changed_index_is_detected (void **state)
{
    fixture_t *f = *state;
    const size_t len = backup_cipher_length (sizeof plain);
    const off_t at = (off_t)(backup_written (f->backup) - len - BLOCK_HEAD);
    uint8_t head[BLOCK_HEAD];
    block_t block;

    assert_int_equal (pread (f->fd, head, sizeof head, at), sizeof head);
    assert_true (block_get (head, &block));
    block_put (head, block.kind, block.prev_hash, block.index + 1, cipher, len);
    assert_int_equal (pwrite (f->fd, head, sizeof head, at), sizeof head);
    assert_int_equal (read_with (f, master), DFS_EDAMAGED);
}

/* The vector was computed from doc/format/backup.md with Python's cryptography. */
static void the_format_is_fixed (void **state)
{
    const backup_place_t place = {cluster, 7, 9}, elsewhere = {cluster, 7, 10};
    const size_t len = backup_cipher_length (8);
    uint8_t key[SECRET_LEN];
    char hex[128];

    (void)state;
    digest_unhex (KEY_TEXT, key, sizeof key);
    backup_cipher_encrypt (key, &place, (const uint8_t *)"metadata", 8, cipher);
    digest_hex (cipher, len, hex);
    assert_string_equal (hex,
                         "336c6e4371c2cd86a21eba283ad7457e42779f18da5a02cd0bccbcf7"
                         "bbd3800fa1a59f44ca154c9ebd52f0f22d5b0c4120c1570c2744125a");
    assert_true (backup_cipher_decrypt (key, &place, cipher, len, plain));
    assert_false (backup_cipher_decrypt (key, &elsewhere, cipher, len, plain));
    assert_int_equal (backup_cipher_plain_length (SECRET_LEN + SEGMENT_SIZE),
                      SEGMENT_PLAIN);
    assert_int_equal (
        backup_cipher_plain_length (SECRET_LEN + SEGMENT_SIZE + SEGMENT_TAG), 0);
}

static int parse (const char *text, size_t len)
{
    key_list_t keys = {0};
    dfs_error_t err;
    int rc = key_list_parse (&keys, text, len, "text", &err);

    return rc < 0 ? rc : keys.keys[0][31] == 0x1f ? (int)keys.n : 0;
}
#define PARSE(text) parse (text, sizeof (text) - 1)

static void keys_are_found_in_text (void **state)
{
    char utf16[2 + 2 * 64] = "\xff\xfe";

    (void)state;
    assert_int_equal (PARSE (KEY_TEXT), 1);
    assert_int_equal (PARSE ("\xef\xbb\xbf# note\r\n \"" KEY_TEXT "\"\r\n"), 1);
    assert_int_equal (PARSE ("ID 0123456789abcdef\n" RECOVERY_KEY_PREFIX KEY_TEXT), 1);
    assert_int_equal (PARSE (KEY_TEXT "\n" KEY_TEXT "\n"), 1);
    assert_int_equal (PARSE (RECOVERY_KEY_PREFIX
                             "00010203 0405060708090a0b0c0d0e0f\r\n"
                             "  101112131415161718191a1b1c1d1e1f\r\n"),
                      1);
    assert_int_equal (PARSE ("#" KEY_TEXT), DFS_ENOKEY);
    assert_int_equal (PARSE (KEY_TEXT "0"), DFS_ENOKEY);
    assert_int_equal (parse (KEY_TEXT, 63), DFS_ENOKEY);
    for (size_t i = 0; i < 64; i++)
        utf16[2 + 2 * i] = KEY_TEXT[i];
    assert_int_equal (parse (utf16, sizeof utf16), 1);
}

static bool eligible (const char *text)
{
    key_list_t keys = {0};

    assert_int_equal (key_list_parse (&keys, text, strlen (text), "text", NULL), 0);
    assert_int_equal (keys.n, 1);
    assert_int_equal (keys.keys[0][31], 0x1f);
    return keys.eligible[0];
}

static void only_plain_keys_are_eligible (void **state)
{
    (void)state;
    assert_true (eligible ("\xef\xbb\xbf\"" KEY_TEXT "\" # note\r\n"));
    assert_true (eligible ("{\"key\": \"" KEY_TEXT "\"}"));
    assert_true (eligible ("MASTER_KEY=" KEY_TEXT));
    assert_false (eligible ("Digest: sha256:" KEY_TEXT));
    assert_false (eligible (KEY_TEXT "  -\n"));
    assert_false (eligible ("Recovery key: " KEY_TEXT));
    assert_false (eligible ("Key #1: " RECOVERY_KEY_PREFIX KEY_TEXT));
    assert_false (eligible (RECOVERY_KEY_PREFIX "\n" KEY_TEXT));
    assert_false (eligible (
        "OO0l0203-04050607-08090A0B-0C0D0E0F 10111213 14151617 18191a1b 1c1d1e1f."));
}

int main (void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown (either_key_opens_it, setup, teardown),
        cmocka_unit_test_setup_teardown (it_is_resumed_without_a_key, setup, teardown),
        cmocka_unit_test_setup_teardown (an_entry_starts_again_after_a_failover, setup,
                                         teardown),
        cmocka_unit_test_setup_teardown (plaintext_is_not_appended, setup, teardown),
        cmocka_unit_test_setup_teardown (a_changed_index_is_detected, setup, teardown),
        cmocka_unit_test (the_format_is_fixed),
        cmocka_unit_test (keys_are_found_in_text),
        cmocka_unit_test (only_plain_keys_are_eligible),
    };

    return cmocka_run_group_tests (tests, NULL, NULL);
}
