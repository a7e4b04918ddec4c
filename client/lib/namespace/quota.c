/* SPDX-License-Identifier: MPL-2.0 */
/* Implements the queries of quota.h, and the public functions for directory usage and
 * quotas. The queries are Stat requests that also ask for quotas. */
#include "client/lib/namespace/quota.h"

#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "client/lib/route/routes.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/features.h"
#include "msgs/version_id.h"

enum { BATCH_PATHS = 512 /* per request */, DEPTH_MAX = 2048 };

/* --- queries --- */

typedef struct batch {
    size_t first, n;
    quota_result_f on_result;
    void *arg;
} batch_t;

static int on_reply (void *arg, const void *body, dfs_error_t *err)
{
    const batch_t *batch = arg;
    const Dfs__StatReply *reply = body;

    if (reply->n_results != batch->n)
        return fail_reply (err);
    for (size_t i = 0; i < batch->n; i++) {
        const Dfs__StatResult *result = reply->results[i];
        batch->on_result (batch->first + i, result->code,
                          result->code < 0 ? NULL : result->attr, batch->arg);
    }
    return 0;
}

static int query_batch (dfs_t *dfs, const ProtobufCBinaryData *paths, uint64_t base,
                        batch_t *batch, dfs_error_t *err)
{
    Dfs__Caller *caller = MESSAGE (Caller, caller, .uid = client_caller ().uid);
    Dfs__Stat *request =
        MESSAGE (Stat, stat, .paths = (ProtobufCBinaryData *)(uintptr_t)paths,
                 .n_paths = batch->n, .path_bases = &base, .n_path_bases = base != 0,
                 WITH (follow, true), WITH (quotas, true));
    const int rc = at_check (dfs, err);

    if (rc < 0)
        return rc;
    if (caller->uid && client_facts (dfs).level >= FEATURE_MAPPED_CALLERS)
        request->caller = caller;
    return client_ask_with (dfs, request, on_reply, batch, err);
}

int quota_query (dfs_t *dfs, const char *const *paths, size_t n,
                 quota_result_f on_result, void *arg, dfs_error_t *err)
{
    int rc = 0;

    for (size_t first = 0; rc == 0 && first < n; first += BATCH_PATHS) {
        ProtobufCBinaryData list[BATCH_PATHS];
        batch_t batch = {first, n - first < BATCH_PATHS ? n - first : BATCH_PATHS,
                         on_result, arg};
        for (size_t i = 0; i < batch.n; i++)
            list[i] = at_path ((dfs_at_t){0, paths[first + i]});
        rc = query_batch (dfs, list, 0, &batch, err);
    }
    return rc;
}

typedef struct search {
    uint64_t inode;
    size_t found; /* index of the matching path plus 1; 0: none */
} search_t;

static void compare (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    search_t *search = arg;

    if (code == 0 && attr && attr->inode == search->inode)
        search->found = i + 1;
}

char *quota_directory (dfs_t *dfs, const char *path, uint64_t inode)
{
    char **ancestors = memory_calloc (DEPTH_MAX, sizeof *ancestors), *found = NULL;
    search_t search = {.inode = inode};
    size_t n = 0;

    ancestors[n++] = strdup ("/");
    for (const char *p = path + strspn (path, "/"); *p && n < DEPTH_MAX;) {
        p += strcspn (p, "/");
        ancestors[n++] = strndup (path, (size_t)(p - path));
        p += strspn (p, "/");
    }
    if (quota_query (dfs, (const char *const *)ancestors, n, compare, &search, NULL) ==
            0 &&
        search.found)
        found = strdup (ancestors[search.found - 1]);
    while (n > 0)
        free (ancestors[--n]);
    free (ancestors);
    return found;
}

/* --- the public API --- */

static void copy_usage (const Dfs__Below *from, dfs_usage_t *to)
{
    memset (to, 0, sizeof *to);
    to->bytes = from->bytes;
    to->chunks = from->chunks;
    to->files = from->files;
    to->directories = from->directories;
    to->others = from->others;
    to->quota_bytes = from->quota_bytes;
    to->quota_files = from->quota_files;
    to->versions = from->versions;
    to->version_bytes = from->version_bytes;
    to->markers = from->markers;
}

typedef struct usage {
    dfs_usage_t *out;
    int code;
    bool known, directory;
} usage_t;

static void use_below (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    usage_t *usage = arg;

    (void)i;
    usage->code = code;
    usage->directory = attr && attr->type == DFS__FILE_TYPE__FILE_DIRECTORY;
    usage->known = attr && attr->below;
    if (usage->known)
        copy_usage (attr->below, usage->out);
}

int quota_query_one (dfs_t *dfs, dfs_at_t at, quota_result_f on_result, void *arg,
                     dfs_error_t *err)
{
    const ProtobufCBinaryData path = at_path (at);
    batch_t batch = {.n = 1, .on_result = on_result, .arg = arg};

    return query_batch (dfs, &path, at.inode, &batch, err);
}

static int usage_local (dfs_t *dfs, dfs_at_t at, dfs_usage_t *out, dfs_error_t *err)
{
    usage_t usage = {.out = out};
    int rc = quota_query_one (dfs, at, use_below, &usage, err);

    if (rc == 0 && usage.code < 0)
        rc = fail (err, usage.code, "%s", dfs_error_text (usage.code));
    if (rc == 0 && !usage.directory)
        rc = fail (err, DFS_ENOTDIR, "not a directory");
    if (rc == 0 && !usage.known)
        rc =
            fail (err, DFS_EAGAIN, "the brokers have not computed directory sizes yet");
    return rc;
}

int dfs_usage (dfs_t *dfs, dfs_at_t at, dfs_usage_t *out, dfs_error_t *err)
{
    int rc;

    if (at.inode)
        return usage_local (dfs, at, out, err);
    ROUTE (dfs, at.path, true, rc, err, usage_local (dfs, at, out, err));
    return rc;
}

typedef struct quotas {
    dfs_quota_t *list;
    size_t n;
    int code;
} quotas_t;

static void use_quotas (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    quotas_t *quotas = arg;

    (void)i;
    quotas->code = code;
    if (!attr || attr->n_quotas == 0)
        return;
    quotas->list = memory_calloc (attr->n_quotas, sizeof *quotas->list);
    for (; quotas->n < attr->n_quotas; quotas->n++) {
        const Dfs__Quota *from = attr->quotas[quotas->n];
        quotas->list[quotas->n].inode = from->inode;
        copy_usage (from->below, &quotas->list[quotas->n].usage);
    }
}

int dfs_quotas (dfs_t *dfs, dfs_at_t at,
                int (*each) (const dfs_quota_t *quota, void *arg), void *arg,
                dfs_error_t *err)
{
    quotas_t quotas = {.n = 0};
    int rc = quota_query_one (dfs, at, use_quotas, &quotas, err);

    if (rc == 0 && quotas.code < 0)
        rc = fail (err, quotas.code, "%s", dfs_error_text (quotas.code));
    for (size_t i = 0; rc == 0 && i < quotas.n; i++) {
        char *path =
            at.inode ? NULL : quota_directory (dfs, at.path, quotas.list[i].inode);
        quotas.list[i].path = path;
        rc = each (&quotas.list[i], arg);
        free (path);
    }
    free (quotas.list);
    return rc;
}

typedef struct file_limit {
    bool has_owner; /* the user quota in the reply is that of the file's owner */
    uint64_t max_size, left;
    int code;
} file_limit_t;

/* Returns true if the next commit certainly keeps VERSION as a noncurrent version. */
static bool is_kept (const Dfs__ObjectVersion *version)
{
    char id[VERSION_ID_MAX + 1];

    return version && !version->draft &&
           strcmp (version_id_format (version, id), VERSION_NULL) != 0;
}

static void use_limit (size_t i, int code, const Dfs__Attr *attr, void *arg)
{
    file_limit_t *limit = arg;

    (void)i;
    limit->code = code;
    for (size_t k = 0; attr && k < attr->n_quotas; k++) {
        const Dfs__Below *usage = attr->quotas[k]->below;
        const bool of_user = attr->quotas[k]->inode == 0;
        if (!usage->quota_bytes || (of_user && !limit->has_owner))
            continue;
        const uint64_t left =
            usage->quota_bytes - MIN (usage->bytes, usage->quota_bytes);
        /* Noncurrent versions do not count for the directories inside a bucket. */
        const bool stays = is_kept (attr->object) && (of_user || usage->buckets);
        limit->left = MIN (limit->left, left);
        limit->max_size = MIN (limit->max_size, left + (stays ? 0 : attr->size));
    }
}

int quota_of_file (dfs_t *dfs, dfs_at_t at, uint64_t *max_size, uint64_t *left,
                   dfs_error_t *err)
{
    file_limit_t limit = {.max_size = UINT64_MAX, .left = UINT64_MAX};
    int rc = client_check (dfs, err);

    if (rc < 0)
        return rc;
    limit.has_owner = client_facts (dfs).level_max >= FEATURE_OWNER_QUOTA;
    rc = quota_query_one (dfs, at, use_limit, &limit, err);
    if (rc == 0 && limit.code < 0)
        rc = fail (err, limit.code, "%s", dfs_error_text (limit.code));
    *max_size = limit.max_size;
    *left = limit.left;
    return rc;
}

bool dfs_has_quotas (dfs_t *dfs)
{
    return client_check (dfs, NULL) == 0 && client_facts (dfs).quotas;
}

int dfs_quota_set (dfs_t *dfs, dfs_at_t at, uint64_t bytes, uint64_t files,
                   dfs_error_t *err)
{
    return at_change (dfs,
                      OP (quota_set, AT (path, at), UNLESS (UINT64_MAX, bytes, bytes),
                          UNLESS (UINT64_MAX, files, files)),
                      err);
}
