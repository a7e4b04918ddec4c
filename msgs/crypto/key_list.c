/* SPDX-License-Identifier: MPL-2.0 */
/* Parses, stores and uses lists of master keys and recovery keys. */
#include "msgs/crypto/key_list.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "common/hash/digest.h"
#include "common/memory.h"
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

#define HEX_DIGITS "0123456789abcdef"
#define LINE_END   "\r\n"

typedef struct parser {
    key_list_t *list;
    const char *line; /* the start of the current line */
    size_t found;
    size_t longest; /* the most digits in anything that was no key */
    bool overflow;
} parser_t;

static bool is_word (char c)
{
    return c == '-' || (c > 0 && isalnum ((unsigned char)c));
}

/* Returns true if the line presents the digits at KEY as a master key, and not as a
 * checksum, an ID or another kind of key. */
static bool is_eligible (const char *line, const char *key)
{
    size_t label = (size_t)(key - line);

    while (label > 0 && !is_word (line[label - 1]))
        label--;
    if (label > 0)
        return label >= 3 && memcmp (line + label - 3, "key", 3) == 0 &&
               !memmem (line, label, "recovery", 8) &&
               !memmem (line, label, "public", 6);
    for (const char *p = key + KEY_DIGITS; !strchr ("#" LINE_END, *p); p++)
        if (is_word (*p))
            return false;
    return true;
}

static void take_key (parser_t *self, const char *digits, size_t n, bool eligible)
{
    char hex[KEY_DIGITS + 1] = "";
    uint8_t key[SECRET_LEN];
    const size_t at = self->list->n;

    if (n != KEY_DIGITS) {
        self->longest = n > self->longest ? n : self->longest;
        return;
    }
    memcpy (hex, digits, KEY_DIGITS);
    digest_unhex (hex, key, sizeof key);
    self->overflow |= !key_list_add (self->list, key);
    if (self->list->n > at)
        self->list->eligible[at] = eligible;
    self->found++;
    explicit_bzero (hex, sizeof hex);
    explicit_bzero (key, sizeof key);
}

/* Reads a key that was copied from paper: in groups, with letters that look like 0 and
 * 1, and on several lines if WRAPS is true. Bytes outside ASCII count as separators. */
static void take_transcription (parser_t *self, const char *p, bool wraps)
{
    char digits[KEY_DIGITS];
    size_t n = 0;

    for (; *p; p++)
        if (strchr (n < KEY_DIGITS ? HEX_DIGITS "oil" : HEX_DIGITS, *p)) {
            if (n < KEY_DIGITS)
                digits[n] = (char)(*p == 'o' ? '0' : *p > 'f' ? '1' : *p);
            n++;
        } else if (n >= KEY_DIGITS ||
                   !(*p & 0x80 || strchr (wraps ? "- \t\f\v" LINE_END : "- \t", *p)))
            break;
    take_key (self, digits, n, false);
    explicit_bzero (digits, sizeof digits);
}

/* The '#' in a label such as "Key #1:" starts no comment. */
static bool is_comment (const char *line, const char *p)
{
    if (*p != '#')
        return false;
    const size_t number = strspn (p + 1, "0123456789");
    return p == line || number == 0 || p[number + 1] != ':';
}

static void parse_line (parser_t *self)
{
    const char *line = self->line, *end = line;
    const size_t before = self->found;

    while (!strchr (LINE_END, *end) && !is_comment (line, end)) {
        const size_t n = strspn (end, HEX_DIGITS);
        take_key (self, end, n, n == KEY_DIGITS && is_eligible (line, end));
        end += n ? n : 1;
    }
    for (const char *p = line; p <= end; p++)
        if (p - line >= 2 && p[-2] == 'y' && p[-1] == '-')
            take_transcription (self, p, true);
        else if (self->found == before && (p == line || p[-1] == ':' || p[-1] == 'y'))
            take_transcription (self, p, false);
}

/* NUL bytes are skipped, so that a file in UTF-16 works too. */
int key_list_parse (key_list_t *self, const char *text, size_t len, const char *source,
                    dfs_error_t *err)
{
    char *lower = memory_zalloc (len + 1);
    parser_t parser = {.list = self, .line = lower};

    for (size_t i = 0, n = 0; i < len; i++)
        if (text[i])
            lower[n++] = (char)tolower ((unsigned char)text[i]);
    while (*parser.line) {
        parse_line (&parser);
        parser.line += strcspn (parser.line, LINE_END);
        parser.line += strspn (parser.line, LINE_END);
    }
    explicit_bzero (lower, len);
    free (lower);
    if (parser.overflow)
        return fail (err, DFS_ENOKEY, "%s contains more than %d keys", source,
                     KEY_LIST_MAX);
    if (parser.found)
        return DFS_OK;
    return fail (err, DFS_ENOKEY,
                 "%s contains no key (a key has 64 hexadecimal digits, but the longest "
                 "sequence has %zu)",
                 source, parser.longest);
}

int key_list_read (key_list_t *self, const char *path, dfs_error_t *err)
{
    char text[KEY_LIST_TEXT_MAX];

    if (strncmp (path, RECOVERY_KEY_PREFIX, strlen (RECOVERY_KEY_PREFIX)) == 0 &&
        strlen (path) >= strlen (RECOVERY_KEY_PREFIX) + KEY_DIGITS)
        return fail (err, DFS_EINVAL,
                     "expected the name of a file, but got the recovery key itself: "
                     "save the key in a file");
    memory_disable_core_dumps ();
    FILE *file = strcmp (path, "-") == 0 ? stdin : fopen (path, "re");
    if (file == stdin)
        path = "standard input";
    if (!file)
        return fail_errno (err, "cannot open the key file %s", path);
    setvbuf (file, NULL, _IONBF, 0); /* a buffer would keep a copy of the keys */
    const size_t len = fread (text, 1, sizeof text, file);
    int rc = ferror (file) ? fail_errno (err, "cannot read the key file %s", path)
             : len == sizeof text
                 ? fail (err, DFS_ENOKEY, "%s is too large for a key file", path)
                 : key_list_parse (self, text, len, path, err);
    if (file != stdin)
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
