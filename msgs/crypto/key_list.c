/* SPDX-License-Identifier: MPL-2.0 */
/* Parses, stores and uses lists of master keys and recovery keys. */
#include "msgs/crypto/key_list.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/io.h"
#include "msgs/control.pb-c.h"

enum { KEY_DIGITS = 2 * SECRET_LEN };

void key_list_clear (key_list_t *self)
{
    explicit_bzero (self, sizeof *self);
}

bool key_list_add (key_list_t *self, const uint8_t key[SECRET_LEN])
{
    const uint64_t id = keywrap_id (key);

    if (key_list_master (self, id))
        return true;
    if (self->n == KEY_LIST_MAX)
        return false;
    self->ids[self->n] = id;
    memcpy (self->keys[self->n++], key, SECRET_LEN);
    return true;
}

const uint8_t *key_list_master (const key_list_t *self, uint64_t id)
{
    for (size_t i = 0; i < self->n; i++)
        if (self->ids[i] == id)
            return self->keys[i];
    return NULL;
}

const uint8_t *key_list_recovery (const key_list_t *self, uint64_t id)
{
    uint8_t public_key[SECRET_LEN];

    for (size_t i = 0; i < self->n; i++) {
        keywrap_public_key (self->keys[i], public_key);
        if (keywrap_id (public_key) == id)
            return self->keys[i];
    }
    return NULL;
}

/* --- text --- */

/* NUL bytes are skipped, so that a file in UTF-16 works too. */
int key_list_parse (key_list_t *self, const char *text, size_t len, const char *source,
                    dfs_error_t *err)
{
    char digits[KEY_DIGITS + 1] = "";
    uint8_t key[SECRET_LEN];
    size_t run = 0, found = 0;
    bool comment = false, fits = true, prefixed = false;
    int previous = 0;

    for (size_t i = 0; i <= len; i++) {
        const int c = i < len ? (unsigned char)text[i] : '\n';
        /* A recovery key may be wrapped, because people copy it from paper. */
        if (c == 0 || (prefixed && run < KEY_DIGITS && i < len && isspace (c)))
            continue;
        if (!comment && isxdigit (c)) {
            if (run < KEY_DIGITS)
                digits[run] = (char)tolower (c);
            run++;
            continue;
        }
        if (run == KEY_DIGITS && digest_unhex (digits, key, sizeof key) == 0) {
            fits &= key_list_add (self, key);
            found++;
        }
        run = 0;
        comment = c == '#' || (comment && c != '\n' && c != '\r');
        prefixed = !comment && c == '-' && tolower (previous) == 'y';
        previous = c;
    }
    explicit_bzero (digits, sizeof digits);
    explicit_bzero (key, sizeof key);
    if (!fits)
        return fail (err, DFS_ENOKEY, "%s contains more than %d keys", source,
                     KEY_LIST_MAX);
    return found
               ? DFS_OK
               : fail (err, DFS_ENOKEY,
                       "%s contains no key (a key has 64 hexadecimal digits)", source);
}

int key_list_read (key_list_t *self, const char *path, dfs_error_t *err)
{
    char text[KEY_LIST_TEXT_MAX];

    if (strncmp (path, RECOVERY_KEY_PREFIX, strlen (RECOVERY_KEY_PREFIX)) == 0 &&
        strlen (path) >= strlen (RECOVERY_KEY_PREFIX) + KEY_DIGITS)
        return fail (err, DFS_EINVAL,
                     "expected the name of a file, but got the recovery key itself: "
                     "save the key in a file");
    FILE *file = fopen (path, "re");
    if (!file)
        return fail_errno (err, "cannot open the key file %s", path);
    setvbuf (file, NULL, _IONBF, 0); /* a buffer would keep a copy of the keys */
    const size_t len = fread (text, 1, sizeof text, file);
    int rc = ferror (file) ? fail_errno (err, "cannot read the key file %s", path)
             : len == sizeof text
                 ? fail (err, DFS_ENOKEY, "%s is too large for a key file", path)
                 : key_list_parse (self, text, len, path, err);
    fclose (file);
    explicit_bzero (text, len);
    return rc;
}

size_t key_list_format (const key_list_t *self, char text[KEY_LIST_MAX * KEY_LIST_LINE])
{
    size_t len = 0;

    for (size_t i = 0; i < self->n; i++) {
        digest_hex (self->keys[i], SECRET_LEN, text + len);
        len += KEY_DIGITS;
        text[len++] = '\n';
    }
    return len;
}

int key_list_write (const key_list_t *self, const char *path, dfs_error_t *err)
{
    char text[KEY_LIST_MAX * KEY_LIST_LINE];
    int rc = io_replace (path, text, key_list_format (self, text), 0600, err);

    explicit_bzero (text, sizeof text);
    return rc;
}

/* --- wrapping --- */

static Dfs__WrappedKey *new_wrapped (uint64_t id, size_t len, arena_t *arena)
{
    Dfs__WrappedKey *wrapped = arena_need (arena, sizeof *wrapped);

    dfs__wrapped_key__init (wrapped);
    wrapped->wrapping_key = id;
    wrapped->data = (ProtobufCBinaryData){len, arena_need (arena, len)};
    return wrapped;
}

Dfs__KeyGeneration *key_list_wrap (const uint8_t master[SECRET_LEN],
                                   const uint8_t recovery[SECRET_LEN],
                                   const uint8_t secret[SECRET_LEN], arena_t *arena)
{
    Dfs__KeyGeneration *out = arena_need (arena, sizeof *out);

    dfs__key_generation__init (out);
    out->fingerprint =
        (ProtobufCBinaryData){FINGERPRINT_LEN, arena_need (arena, FINGERPRINT_LEN)};
    out->master = new_wrapped (keywrap_id (master), WRAPPED_LEN, arena);
    out->recovery = new_wrapped (keywrap_id (recovery), BOXED_LEN, arena);
    keywrap_fingerprint (secret, out->fingerprint.data);
    keywrap_wrap (master, secret, out->master->data.data);
    return keywrap_box (recovery, secret, out->recovery->data.data) ? out : NULL;
}

bool key_list_unwrap (const key_list_t *self, const Dfs__KeyGeneration *wrapped,
                      uint8_t secret[SECRET_LEN])
{
    if (!wrapped->master || !wrapped->recovery)
        return false;
    const uint8_t *key = key_list_master (self, wrapped->master->wrapping_key);
    bool opened = key && keywrap_unwrap (key, &wrapped->master->data, secret);

    if (!opened) {
        key = key_list_recovery (self, wrapped->recovery->wrapping_key);
        opened = key && keywrap_unbox (key, &wrapped->recovery->data, secret);
    }
    return opened && keywrap_matches (secret, &wrapped->fingerprint);
}
