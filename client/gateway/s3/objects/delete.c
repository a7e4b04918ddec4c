/* SPDX-License-Identifier: MPL-2.0 */
/* Implements DeleteObject and DeleteObjects, which run on the request's thread. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "client/gateway/s3/objects/operations.h"
#include "client/gateway/s3/objects/removal.h"
#include "client/gateway/s3/protocol/iso_time.h"
#include "client/gateway/s3/protocol/xml.h"
#include "client/gateway/s3/request/body.h"
#include "client/gateway/s3/request/path.h"
#include "client/gateway/s3/storage/headers.h"
#include "common/memory.h"
#include "msgs/key_path.h"

#define DELETE_MAX  1000
#define DELETE_BODY (8 * 1024 * 1024)
#define OBJECT      "Delete/Object"

static bool read_size (const char *text, removal_t *item)
{
    char *end;

    errno = 0;
    item->has_size = true;
    item->size = strtoull (text, &end, 10);
    return *text >= '0' && *text <= '9' && !*end && !errno;
}

static bool read_time (const char *text, removal_t *item)
{
    item->has_time = true;
    return iso_time_parse (text, &item->time_ns) ||
           headers_parse_time (text, &item->time_ns);
}

const failure_t *s3_delete (s3_t *s3)
{
    const char *size = head_field (s3->head, "x-amz-if-match-size");
    const char *time = head_field (s3->head, "x-amz-if-match-last-modified-time");
    removal_t item = {.key = s3->key,
                      .id = (char *)(uintptr_t)versions_requested (s3),
                      .etag = (char *)(uintptr_t)head_field (s3->head, "if-match")};

    if ((size && !read_size (size, &item)) || (time && !read_time (time, &item)))
        return s3_refuse (s3, &FAILURE_INVALID_ARGUMENT,
                          "x-amz-if-match-size must be a number, and "
                          "x-amz-if-match-last-modified-time an HTTP date.");
    const failure_t *failure = removal_run (s3, &item, 1);
    if (failure || item.failure)
        return failure ? failure : item.failure;
    versions_add_id (s3, &item.version);
    reply_send (s3->request, 204, NULL, "", 0);
    return NULL;
}

/* --- DeleteObjects --- */

typedef struct delete_batch {
    const s3_t *s3;
    removal_t *items; /* has an extra entry for the element that is being read */
    size_t n, cap;
    bool quiet;
} delete_batch_t;

static void add_item (delete_batch_t *batch)
{
    ARRAY_GROW (batch->items, batch->cap, batch->n);
    batch->items[batch->n] = (removal_t){0};
}

static int read_element (const char *path, const char *text, void *arg)
{
    delete_batch_t *batch = arg;
    removal_t *next = &batch->items[batch->n];
    if (strcmp (path, OBJECT) == 0) {
        s3_decode_key (batch->s3, next->key);
        if (batch->n == DELETE_MAX || !next->key || strlen (next->key) > OBJECT_KEY_MAX)
            return -1;
        batch->n++;
        add_item (batch);
        return 0;
    }
    if (!text)
        return 0;
    if (strcmp (path, "Delete/Quiet") == 0)
        batch->quiet = strcmp (text, "true") == 0;
    if (strcmp (path, OBJECT "/Size") == 0)
        return !read_size (text, next);
    if (strcmp (path, OBJECT "/LastModifiedTime") == 0)
        return !read_time (text, next);
    char **to = strcmp (path, OBJECT "/Key") == 0                  ? &next->key
                : strcmp (path, OBJECT "/ETag") == 0               ? &next->etag
                : strcmp (path, OBJECT "/VersionId") == 0 && *text ? &next->id
                                                                   : NULL;
    if (to && (*to || !*text))
        return -1;
    if (to)
        *to = memory_strdup (text);
    return 0;
}

static void write_result (xml_t *xml, const removal_t *item)
{
    const char *element = item->failure ? "Error" : "Deleted";

    xml_open (xml, element, NULL);
    xml_key (xml, "Key", item->key);
    if (item->id)
        xml_text (xml, "VersionId", item->id);
    if (item->failure) {
        xml_text (xml, "Code", item->failure->code);
        xml_text (xml, "Message", item->failure->text);
    } else if (item->version.marker) {
        xml_text (xml, "DeleteMarker", "true");
        xml_text (xml, "DeleteMarkerVersionId", item->version.id);
    }
    xml_close (xml, element);
}

static void reply_results (s3_t *s3, const delete_batch_t *batch)
{
    xml_t *xml = xml_new ();
    xml_open (xml, "DeleteResult", XML_S3_NAMESPACE);
    for (size_t i = 0; i < batch->n; i++)
        if (batch->items[i].failure || !batch->quiet)
            write_result (xml, &batch->items[i]);
    xml_reply (s3->request, 200, &xml);
}

const failure_t *s3_delete_many (s3_t *s3)
{
    size_t len;
    const failure_t *failure;
    delete_batch_t batch = {.s3 = s3};
    char *text = body_read_all (s3, DELETE_BODY, &len, &failure);
    if (!text)
        return failure;
    add_item (&batch);
    if (xml_read (text, len, read_element, &batch) < 0 || batch.n == 0)
        failure = &FAILURE_MALFORMED_XML;
    else if (!(failure = removal_run (s3, batch.items, batch.n)))
        reply_results (s3, &batch);
    for (size_t i = 0; i <= batch.n; i++) {
        free (batch.items[i].key);
        free (batch.items[i].id);
        free (batch.items[i].etag);
    }
    free (batch.items);
    free (text);
    return failure;
}
