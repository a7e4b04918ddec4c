/* SPDX-License-Identifier: MPL-2.0 */
/* Fuzzes metadata backups, and the text form of master and recovery keys. An input is a
 * list of blocks. The program adds valid checksums and encrypts a block on request, so
 * that mutations reach the parsers behind those checks. With libFuzzer, it runs a
 * guided search. Otherwise it mutates N valid inputs (default 1000). */
#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "common/rng.h"
#include "common/units.h"
#include "msgs/backup/backup_block.h"
#include "msgs/backup/backup_cipher.h"
#include "t/fuzz/good.h"
#include "t/lib/seeds.h"

/* Each block of an input starts with one byte for each of these fields. */
enum { KIND, ENCRYPT, INDEX, LENGTH, FIELDS };
enum { INPUT_MAX = 4096, DATA_MAX = 512, STATE_INDEX = 5, STATE_SIZE = 40 };

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size);

static const uint8_t cluster[16], master[SECRET_LEN] = {1}, secret[SECRET_LEN] = {2};
static uint64_t seen_damaged, seen_encrypted_entries, seen_keys;

/* Writes SECRET in its wrapped form to OUT, and returns the length. */
static size_t wrapped_secret (uint8_t *out)
{
    static uint8_t packed[BACKUP_KEY_MAX];
    static size_t len;

    if (len == 0) {
        arena_t *arena = arena_new (MIB);
        uint8_t recovery[SECRET_LEN];
        keywrap_public_key (master, recovery);
        len = dfs__key_generation__pack (
            key_list_wrap (master, recovery, secret, arena), packed);
        arena_destroy (&arena);
    }
    memcpy (out, packed, len);
    return len;
}

/* Writes the data of the block FIELDS to OUT, and returns its length. */
static size_t block_data (const uint8_t *fields, uint8_t *out)
{
    const bool is_state = fields[KIND] == BLOCK_STATE;
    const backup_place_t place = {cluster, is_state ? STATE_INDEX : fields[INDEX],
                                  is_state ? 0 : BACKUP_PLACE_ENTRIES};

    if (fields[ENCRYPT] && fields[KIND] == BLOCK_KEY)
        return wrapped_secret (out);
    if (fields[ENCRYPT] && fields[LENGTH]) {
        backup_cipher_encrypt (secret, &place, fields + FIELDS, fields[LENGTH], out);
        return backup_cipher_length (fields[LENGTH]);
    }
    memcpy (out, fields + FIELDS, fields[LENGTH]);
    return fields[LENGTH];
}

static void write_backup (FILE *file, const uint8_t *data, size_t size)
{
    uint8_t chain[32] = {0}, head[BLOCK_HEAD], block[DATA_MAX];

    for (size_t at = 0; at + FIELDS <= size && at + FIELDS + data[at + LENGTH] <= size;
         at += FIELDS + data[at + LENGTH]) {
        const size_t len = block_data (data + at, block);
        block_put (head, (enum block_kind)data[at + KIND], chain, data[at + INDEX],
                   block, len);
        digest_sha256 (head, sizeof head, chain);
        fwrite (head, 1, sizeof head, file);
        fwrite (block, 1, len, file);
    }
    fflush (file);
}

static int count_entry (const backup_entry_t *entry, void *arg, dfs_error_t *err)
{
    (void)err;
    digest_crc32c (0, entry->data, entry->len); /* exposes an entry beyond its block */
    ++*(uint64_t *)arg;
    return 0;
}

int LLVMFuzzerTestOneInput (const uint8_t *data, size_t size)
{
    FILE *file = tmpfile ();
    key_list_t keys = {0}, parsed = {0};
    backup_summary_t found;
    uint64_t entries = 0;
    dfs_error_t err;

    seen_keys += key_list_parse (&parsed, (const char *)data, size, "input", &err) >= 0;
    assert (file && parsed.n <= KEY_LIST_MAX);
    write_backup (file, data, size);
    key_list_add (&keys, master);
    const backup_visitor_t with_key = {
        .entry = count_entry, .arg = &entries, .keys = &keys};
    int rc = backup_read (fileno (file), &with_key, &found, &err);
    assert (rc == 0 || rc == DFS_EDAMAGED || rc == DFS_EINVAL || rc == DFS_ENOKEY);
    seen_damaged += rc == DFS_EDAMAGED;
    seen_encrypted_entries += found.encrypted ? entries : 0;
    /* A check without a key must accept every backup that the key opens. */
    const int keyless =
        backup_read (fileno (file), &(backup_visitor_t){0}, &found, &err);
    assert (rc < 0 || keyless == 0);
    fclose (file);
    return 0;
}

/* Appends a block of zeros to the input at OUT, and returns the block's data. */
static uint8_t *add_block (uint8_t *out, size_t *size, enum block_kind kind,
                           bool encrypt, uint8_t index, uint8_t len)
{
    uint8_t *fields = memset (out + *size, 0, FIELDS + len);

    fields[KIND] = (uint8_t)kind;
    fields[ENCRYPT] = encrypt;
    fields[INDEX] = index;
    fields[LENGTH] = len;
    *size += FIELDS + len;
    return fields + FIELDS;
}

static size_t good_input (uint8_t *out, rng_t *rng)
{
    const bool encrypt = rng_below (rng, 4) > 0;
    size_t size = 0;

    if (rng_below (rng, 8) == 0) {
        key_list_t keys = {0};
        key_list_add (&keys, master);
        key_list_add (&keys, secret);
        return key_list_format (&keys, (char *)out);
    }
    uint8_t *header = add_block (out, &size, BLOCK_HEADER, false, 0, BACKUP_HEAD);
    put_le64 (header + 16, STATE_INDEX);
    put_le64 (header + 24, STATE_SIZE);
    if (encrypt)
        add_block (out, &size, BLOCK_KEY, true, 0, 0);
    add_block (out, &size, BLOCK_STATE, encrypt, 0, STATE_SIZE);
    for (uint8_t index = STATE_INDEX + 1; index <= STATE_INDEX + 3; index++) {
        const backup_entry_t entry = {index, 1, sizeof cluster, cluster};
        backup_entry_put (add_block (out, &size, BLOCK_ENTRIES, encrypt, index,
                                     BACKUP_ENTRY_HEAD + sizeof cluster),
                          &entry);
    }
    return size;
}

#ifdef DFS_LIBFUZZER
size_t LLVMFuzzerCustomMutator (uint8_t *data, size_t size, size_t max, unsigned seed)
{
    return mutate_good (good_input, data, size, max, seed);
}
#else
int main (int argc, char **argv)
{
    uint64_t n = argc > 1 ? strtoull (argv[1], NULL, 10) : 1000;
    uint8_t data[INPUT_MAX];
    rng_t rng;

    rng_seed (&rng, seeds_single (29));
    for (uint64_t i = 0; i < n; i++) {
        size_t size = good_input (data, &rng);
        for (uint64_t flips = rng_below (&rng, 3); flips > 0; flips--)
            data[rng_below (&rng, size)] ^= (uint8_t)(1U << rng_below (&rng, 8));
        LLVMFuzzerTestOneInput (data, size);
    }
    bool reached = seen_damaged && seen_encrypted_entries && seen_keys;
    printf ("1..1\n%s 1 - %" PRIu64 " damaged backups, %" PRIu64
            " decrypted entries, %" PRIu64 " valid key lists\n",
            reached ? "ok" : "not ok", seen_damaged, seen_encrypted_entries, seen_keys);
    return !reached;
}
#endif
