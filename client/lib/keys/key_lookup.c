/* SPDX-License-Identifier: MPL-2.0 */
/* Sends KeyLookup requests, in batches. */
#include "client/lib/keys/key_lookup.h"

#include <string.h>

#include "client/lib/session/at.h"
#include "msgs/features.h"
#include "msgs/path.h"

enum { BATCH = 128 }; /* paths of PATH_MAX_LEN bytes that fit into one message */

typedef struct progress {
    key_lookup_f *each;
    void *arg;
    size_t done, asked;
} progress_t;

static int on_reply (void *arg, const void *body, dfs_error_t *err)
{
    progress_t *self = arg;
    const Dfs__KeyLookupReply *reply = body;

    if (reply->n_results == 0 || reply->n_results > self->asked)
        return fail_reply (err);
    for (size_t i = 0; i < reply->n_results; i++)
        self->each (self->done++, reply->results[i], self->arg);
    return 0;
}

/* Asks for the next of N paths. A path that is too long would make the broker refuse
 * the whole request, so it gets its result here. */
static int ask_batch (call_t *call, const dfs_at_t *paths, size_t n,
                      Dfs__KeyLookup body, progress_t *progress, dfs_error_t *err)
{
    ProtobufCBinaryData names[BATCH];
    uint64_t bases[BATCH];
    size_t asked = 0;

    for (size_t i = progress->done; i < n && asked < BATCH; i++, asked++) {
        names[asked] = at_path (paths[i]);
        bases[asked] = paths[i].inode;
        if (names[asked].len > PATH_MAX_LEN)
            break;
    }
    if (asked == 0) {
        Dfs__KeyLookupResult result = DFS__KEY_LOOKUP_RESULT__INIT;
        result.code = DFS_ENAMETOOLONG;
        progress->each (progress->done++, &result, progress->arg);
        return 0;
    }
    body.paths = names;
    body.path_bases = bases;
    body.n_paths = body.n_path_bases = progress->asked = asked;
    return call_ask (call, &body, on_reply, progress, err);
}

/* BODY has the options of the requests. */
static int ask_all (dfs_t *dfs, const dfs_at_t *paths, size_t n,
                    const Dfs__KeyLookup *body, key_lookup_f *each, void *arg,
                    dfs_error_t *err)
{
    static const Dfs__KeyLookupResult plain = DFS__KEY_LOOKUP_RESULT__INIT;
    progress_t progress = {.each = each, .arg = arg};
    call_t call;
    int rc = call_begin (&call, dfs, err);

    if (rc < 0)
        return rc;
    rc = dirkeys_refresh (dfs->keys, err);
    while (rc == 0 && progress.done < n)
        rc = client_facts (dfs).level_max < FEATURE_ENCRYPTION
                 ? DFS_EVERSION
                 : ask_batch (&call, paths, n, *body, &progress, err);
    /* A cluster with a broker below format level 3 has no keys. During an upgrade, such
     * a broker can become the leader after the request was made. */
    if (rc == DFS_EVERSION) {
        rc = 0;
        if (err)
            *err = (dfs_error_t){0};
        while (progress.done < n)
            each (progress.done++, &plain, arg);
    }
    call_end (&call);
    return rc;
}

int key_lookup (dfs_t *dfs, const dfs_at_t *paths, size_t n, unsigned flags,
                key_lookup_f *each, void *arg, dfs_error_t *err)
{
    const Dfs__KeyLookup *body = MESSAGE (
        KeyLookup, key_lookup, NONZERO (follow, (flags & KEY_LOOKUP_FOLLOW) != 0),
        NONZERO (object, (flags & KEY_LOOKUP_OBJECT) != 0));

    return ask_all (dfs, paths, n, body, each, arg, err);
}

int key_lookup_upload (dfs_t *dfs, const dfs_at_t *paths, size_t n,
                       const dfs_put_options_t *options, key_lookup_f *each, void *arg,
                       dfs_error_t *err)
{
    const Dfs__KeyLookup *body =
        MESSAGE (KeyLookup, key_lookup, WITH (policy, options->policy),
                 NONZERO (append, (options->flags & DFS_PUT_APPEND) != 0),
                 NONZERO (object, (options->flags & DFS_PUT_OBJECT) != 0));

    return ask_all (dfs, paths, n, body, each, arg, err);
}

int key_lookup_error (const Dfs__KeyLookupResult *result, dfs_error_t *err)
{
    return result->code < 0
               ? fail (err, result->code, "%.400s",
                       result->text ? result->text : dfs_error_text (result->code))
               : 0;
}

int key_lookup_accept (dfs_t *dfs, const char *path, const Dfs__KeyLookupResult *result,
                       write_key_t *out, dfs_error_t *err)
{
    const uint64_t id = result->key ? result->key->key->id : 0;
    int rc = key_lookup_error (result, err);

    if (rc == 0)
        rc = dirkeys_accept (dfs->keys, path, id, result->key, err);
    if (rc == 0)
        rc = dirkeys_check_write (dfs->keys, id, err);
    if (rc == 0 && id)
        return dirkeys_get_newest (dfs->keys, result->key, result->compress, out, err);
    if (rc == 0)
        *out = (write_key_t){.checked = true};
    return rc;
}

typedef struct single {
    dfs_t *dfs;
    const char *path;
    write_key_t *out;
    int code;
    dfs_error_t *err;
} single_t;

static void accept_single (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    single_t *self = arg;

    (void)i;
    self->code =
        key_lookup_accept (self->dfs, self->path, result, self->out, self->err);
}

int key_lookup_for_writing (dfs_t *dfs, dfs_at_t at, unsigned flags, write_key_t *out,
                            dfs_error_t *err)
{
    dfs_error_t why = {0};
    single_t single = {
        .dfs = dfs, .path = at.inode ? NULL : at.path, .out = out, .err = &why};
    int rc = key_lookup (dfs, &at, 1, flags, accept_single, &single, err);

    return rc == 0 && single.code < 0 ? fail_from (err, single.code, &why) : rc;
}
