/* SPDX-License-Identifier: MPL-2.0 */
/* After its prefix, a token is the packed message and its CRC32C in unpadded, URL-safe
 * base64. */
#include "msgs/auth/invitation.h"

#include <assert.h>
#include <ctype.h>
#include <openssl/evp.h>
#include <stdlib.h>
#include <string.h>

#include "common/bytes.h"
#include "common/hash/digest.h"
#include "msgs/auth/keys.h"
#include "msgs/check.h"
#include "msgs/config/cluster.h"

#define PREFIX "dfs1_"

enum { TEXT_MAX = 8192, CRC_LEN = 4, BROKERS_MAX = 64, HOST_MAX = 253 };

char *invitation_encode (const Dfs__Invitation *invitation)
{
    size_t len = dfs__invitation__get_packed_size (invitation);
    uint8_t *packed = malloc (len + CRC_LEN);
    char *text = malloc (strlen (PREFIX) + (len + CRC_LEN + 2) / 3 * 4 + 1);

    assert (packed && text);
    dfs__invitation__pack (invitation, packed);
    put_le32 (packed + len, digest_crc32c (0, packed, len));
    strcpy (text, PREFIX);
    EVP_EncodeBlock ((unsigned char *)text + strlen (PREFIX), packed,
                     (int)len + CRC_LEN);
    for (char *p = text + strlen (PREFIX); *p; p++)
        *p = (char)(*p == '+' ? '-' : *p == '/' ? '_' : *p == '=' ? 0 : *p);
    OPENSSL_cleanse (packed, len);
    free (packed);
    return text;
}

/* Copies the characters after the prefix to OUT as standard base64. Returns their
 * number, or 0 if TEXT is not a token. */
static size_t extract_base64 (const char *text, char out[TEXT_MAX + 4])
{
    size_t n = 0;

    for (; *text; text++) {
        unsigned char c = (unsigned char)*text;
        if (isspace (c) || strchr ("'\"`<>", c))
            continue;
        if (n == TEXT_MAX || (!isalnum (c) && c != '-' && c != '_'))
            return 0;
        out[n++] = (char)c;
    }
    if (n <= strlen (PREFIX) || memcmp (out, PREFIX, strlen (PREFIX)) != 0)
        return 0;
    n -= strlen (PREFIX);
    memmove (out, out + strlen (PREFIX), n);
    for (size_t i = 0; i < n; i++)
        out[i] = (char)(out[i] == '-' ? '+' : out[i] == '_' ? '/' : out[i]);
    return n;
}

/* Decodes TEXT into OUT and verifies the checksum. Returns the length of the message,
 * or 0 on failure. */
static size_t decode (const char *text, uint8_t out[TEXT_MAX])
{
    char base64[TEXT_MAX + 4];
    size_t n = extract_base64 (text, base64), padding = (4 - n % 4) % 4;

    if (n == 0 || padding == 3)
        return 0;
    memset (base64 + n, '=', padding);
    int len = EVP_DecodeBlock (out, (const unsigned char *)base64, (int)(n + padding));
    OPENSSL_cleanse (base64, sizeof base64);
    if (len <= CRC_LEN + (int)padding)
        return 0;
    size_t size = (size_t)len - padding - CRC_LEN;
    return get_le32 (out + size) == digest_crc32c (0, out, size) ? size : 0;
}

static int check (const Dfs__Invitation *invitation, dfs_error_t *err)
{
    int rc = check_bytes (&invitation->cluster_id, 16, "cluster ID", err);

    if (rc == 0)
        rc = check_bytes (&invitation->secret, invitation->guests ? 0 : 32, "secret",
                          err);
    if (rc == 0)
        rc = check_text (invitation->cluster, 63, "cluster name", err);
    if (rc == 0)
        rc = invitation->guests ? cluster_check_name (invitation->guests, err)
                                : keys_validate_user (invitation->user, err);
    if (rc == 0 && (invitation->n_brokers == 0 || invitation->n_brokers > BROKERS_MAX))
        rc = fail (err, DFS_EINVAL, "invalid number of brokers (%zu)",
                   invitation->n_brokers);
    for (size_t i = 0; rc == 0 && i < invitation->n_brokers; i++) {
        const Dfs__InvitedBroker *broker = invitation->brokers[i];
        rc = cluster_check_name (broker->name, err);
        if (rc == 0)
            rc = check_text (broker->host, HOST_MAX, "broker host", err);
        if (rc == 0)
            rc = check_bytes (&broker->key, 32, "broker key", err);
        if (rc == 0 && (broker->port == 0 || broker->port > UINT16_MAX))
            rc = fail (err, DFS_EINVAL, "invalid broker port %u", broker->port);
    }
    return rc;
}

Dfs__Invitation *invitation_decode (const char *text, dfs_error_t *err)
{
    uint8_t packed[TEXT_MAX];
    size_t len = decode (text, packed);
    Dfs__Invitation *invitation =
        len ? dfs__invitation__unpack (NULL, len, packed) : NULL;
    dfs_error_t why;

    OPENSSL_cleanse (packed, sizeof packed);
    if (invitation && check (invitation, &why) == 0)
        return invitation;
    fail (err, DFS_EINVAL,
          invitation ? "the invitation is invalid or comes from an incompatible "
                       "version of dfs: %s"
                     : "the invitation is incomplete or mistyped: copy the entire line "
                       "that starts with 'dfs1_'%s",
          invitation ? why.text : "");
    if (invitation)
        dfs__invitation__free_unpacked (invitation, NULL);
    return NULL;
}

void invitation_free (Dfs__Invitation *invitation)
{
    if (!invitation)
        return;
    OPENSSL_cleanse (invitation->secret.data, invitation->secret.len);
    dfs__invitation__free_unpacked (invitation, NULL);
}
