/* SPDX-License-Identifier: MPL-2.0 */
/* Objects removed, one or many at once. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/protocol/key_escape.h"
#include "client/gateway/s3/protocol/key_path.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/storage/headers.h"
#include "client/gateway/s3/storage/object.h"

#define DELETE_MAX  1000
#define DELETE_BODY (8 * 1024 * 1024)

typedef struct doomed {
    char *key;
    char *etag; /* NULL: whatever is there */
    /* out */
    const failure_t *failure;
    bool missing; /* it was not there, which is no failure */
} doomed_t;

/* The version that DOOMED must have, as it names its ETag, or 0. */
static uint64_t find_version (const s3_t *s3, dfs_t *dfs, doomed_t *doomed)
{
    object_t place = {0};
    dfs_error_t err = {0};
    int rc = object_find (s3, dfs, s3->bucket, doomed->key, &place, &err);
    doomed->missing = rc == DFS_ENOENT;
    if (rc < 0 && !doomed->missing)
        doomed->failure = failure_from_error (&err, &FAILURE_NO_KEY);
    else if (rc == 0)
        doomed->failure = object_load (dfs, &place, NULL);
    if (rc == 0 && !doomed->failure && !headers_etag_matches (doomed->etag, place.content.etag))
        doomed->failure = &FAILURE_PRECONDITION;
    uint64_t version = place.st.type == DFS_FILE ? place.st.version : 0;
    object_clear (&place);
    return version;
}

static void take_result (doomed_t *doomed, const dfs_error_t *err)
{
    if (err->code == DFS_ENOENT)
        doomed->missing = true;
    else if (err->code < 0)
        doomed->failure = failure_from_error (err, &FAILURE_NO_KEY);
}

/* All are on their way to the brokers at the same time. */
static void remove_all (const s3_t *s3, dfs_t *dfs, doomed_t *all, size_t n)
{
    dfs_change_t *changes = calloc (n, sizeof *changes);
    doomed_t **of = calloc (n, sizeof *of);
    size_t asked = 0;
    assert (changes && of);
    for (size_t i = 0; i < n; i++) {
        uint64_t version = 0;
        if (!s3_key_in_scope (s3, s3->bucket, all[i].key))
            all[i].failure = &FAILURE_ACCESS_DENIED;
        else if (all[i].etag)
            version = find_version (s3, dfs, &all[i]);
        if (all[i].failure || all[i].missing)
            continue;
        changes[asked] =
            (dfs_change_t){.kind = DFS_CHANGE_REMOVE_OBJECT,
                           .path = s3_object_path (s3, s3->bucket, all[i].key),
                           .if_version = version,
                           /* stays if the cluster knows no objects */
                           .err = {.code = DFS_EVERSION}};
        of[asked++] = &all[i];
    }
    if (asked > 0)
        dfs_change_many (dfs, changes, asked, NULL);
    for (size_t i = 0; i < asked; i++) {
        /* Below format level 3 the brokers take an empty implicit directory for no key.
         */
        if (changes[i].err.code == DFS_ENOENT &&
            of[i]->key[strlen (of[i]->key) - 1] == '/' &&
            dfs_rmdir (dfs, changes[i].path, NULL) == 0)
            changes[i].err.code = 0;
        take_result (of[i], &changes[i].err);
        free ((char *)(uintptr_t)changes[i].path);
    }
    free (changes);
    free (of);
}

const failure_t *s3_delete (s3_t *s3)
{
    const char *match = head_field (s3->head, "if-match");
    doomed_t doomed = {.key = s3->key, .etag = (char *)(uintptr_t)match};
    dfs_t *dfs = s3->dfs;
    remove_all (s3, dfs, &doomed, 1);
    if (doomed.missing) /* that is no failure, unless there is no bucket */
        doomed.failure = object_check_bucket (s3, dfs);
    if (!doomed.failure)
        reply_send (s3->request, 204, NULL, "", 0);
    return doomed.failure;
}

/* --- many --- */

typedef struct wish {
    doomed_t all[DELETE_MAX];
    size_t n;
    doomed_t next; /* the element that is being read */
    bool quiet, conditional;
    bool other_version; /* than the one that each key has */
} wish_t;

static int read_wish (const char *path, const char *text, void *arg)
{
    wish_t *wish = arg;
    doomed_t *next = &wish->next;
    if (strcmp (path, "Delete/Object") == 0) {
        key_escape_decode (next->key);
        if (wish->n == DELETE_MAX || !next->key || strlen (next->key) > KEY_MAX)
            return -1;
        wish->all[wish->n++] = *next;
        *next = (doomed_t){0};
    }
    if (!text)
        return 0;
    if (strcmp (path, "Delete/Quiet") == 0)
        wish->quiet = strcmp (text, "true") == 0;
    if (strcmp (path, "Delete/Object/VersionId") == 0 && strcmp (text, "null") != 0)
        wish->other_version = true;
    if (strcmp (path, "Delete/Object/Size") == 0 ||
        strcmp (path, "Delete/Object/LastModifiedTime") == 0)
        wish->conditional = true;
    char **to = strcmp (path, "Delete/Object/Key") == 0    ? &next->key
                : strcmp (path, "Delete/Object/ETag") == 0 ? &next->etag
                                                           : NULL;
    if (to && (*to || !*text))
        return -1;
    if (to) {
        *to = strdup (text);
        assert (*to);
    }
    return 0;
}

static void clear_wish (wish_t *wish)
{
    free (wish->next.key);
    free (wish->next.etag);
    for (size_t i = 0; i < wish->n; i++) {
        free (wish->all[i].key);
        free (wish->all[i].etag);
    }
}

static void answer (s3_t *s3, const wish_t *wish)
{
    xml_t *xml = xml_new ();
    xml_open (xml, "DeleteResult", XML_S3_NAMESPACE);
    for (size_t i = 0; i < wish->n; i++) {
        const failure_t *failure = wish->all[i].failure;
        const char *element = failure ? "Error" : "Deleted";
        if (!failure && wish->quiet)
            continue;
        xml_open (xml, element, NULL);
        xml_key (xml, "Key", wish->all[i].key);
        if (failure) {
            xml_text (xml, "Code", failure->code);
            xml_text (xml, "Message", failure->text);
        }
        xml_close (xml, element);
    }
    xml_reply (s3->request, 200, &xml);
}

static const failure_t *remove_wish (s3_t *s3, wish_t *wish)
{
    const failure_t *failure = NULL;
    dfs_t *dfs = s3->dfs;
    bool missing = false;
    remove_all (s3, dfs, wish->all, wish->n);
    for (size_t i = 0; i < wish->n; i++)
        missing |= wish->all[i].missing;
    if (missing)
        failure = object_check_bucket (s3, dfs);
    if (!failure)
        answer (s3, wish);
    return failure;
}

const failure_t *s3_delete_many (s3_t *s3)
{
    size_t len;
    const failure_t *failure;
    char *text = body_read_all (s3, DELETE_BODY, &len, &failure);
    if (!text)
        return failure;
    wish_t *wish = calloc (1, sizeof *wish);
    assert (wish);
    if (xml_read (text, len, read_wish, wish) < 0 || wish->n == 0)
        failure = &FAILURE_MALFORMED_XML;
    else if (wish->conditional || wish->other_version)
        failure = wish->conditional ? &FAILURE_NOT_IMPLEMENTED : &FAILURE_NO_VERSION;
    else
        failure = remove_wish (s3, wish);
    clear_wish (wish);
    free (wish);
    free (text);
    return failure;
}
