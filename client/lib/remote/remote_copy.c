/* SPDX-License-Identifier: MPL-2.0 */
/* Copies files from another cluster, or across a key boundary. The upload engine offers
 * the digests to the destination cluster, and reads only the chunks that are missing
 * there. Data that changes its key must be read first.
 *
 * Any thread may call remote_copy_files. Each file is copied from one version, and is
 * committed atomically. */
#include "client/lib/internal.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "client/lib/get/get.h"
#include "client/lib/keys/key_lookup.h"
#include "client/lib/put/store.h"
#include "client/lib/remote/read_window.h"
#include "client/lib/remote/remote_keys.h"
#include "client/lib/remote/remote_version.h"
#include "client/lib/session/at.h"
#include "common/memory.h"
#include "msgs/features.h"

/* A file that is being copied. */
typedef struct transfer {
    dfs_t *from, *to;
    const remote_copy_options_t *options;
    remote_copy_item_t *item;
    version_t source;
    source_known_t known;
    write_key_t key; /* of the destination; it has no generation for a verbatim copy */
    bool key_outdated; /* the destination lacks generations of the source's key */
    bool diffed;       /* source.xattrs has only the changes for an existing file */
    remote_import_t import; /* these two are for an object version */
    put_version_t version;
    void *plaintext; /* of a small encrypted file; owned */
} transfer_t;

static int put_flags (const remote_copy_options_t *options)
{
    return options->flags ? options->flags : DFS_PUT_CREATE | DFS_PUT_REPLACE;
}

/* Reports to the rate limiter the inline data that came with the reply. Files that may
 * be unchanged are not counted. */
static void pace_inline_bytes (const version_t *versions,
                               const remote_copy_item_t *items, size_t n,
                               const remote_copy_options_t *options)
{
    uint64_t bytes = 0;

    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < versions[i].extents.n && !items[i].maybe_same; k++)
            if (versions[i].extents.list[k].kind == EXTENT_INLINE)
                bytes += versions[i].extents.list[k].chunk_length;
    if (bytes > 0 && options->pace)
        options->pace (bytes, options->cancel, options->arg);
}

/* --- choosing the key --- */

/* Returns 1 if the ciphertext of the source is valid at a destination with the key
 * OWN, 0 if it is not, or an error. */
static int keeps_key (transfer_t *self, const Dfs__DirKey *own, dfs_error_t *err)
{
    const Dfs__DirKey *key = self->source.key;

    if (!key || !own || key->id != own->id)
        return 0;
    int rc = remote_key_is_behind (own, key, err);
    if (rc != 0 && key->kind == DFS__DIR_KEY_KIND__DIR_KEY_MANAGED)
        return 0;
    self->key_outdated = rc > 0;
    if (rc >= 0)
        rc = dirkeys_check_path (self->to->keys, self->item->dest, key->id, err);
    return rc < 0 ? rc : 1;
}

static int choose_key (transfer_t *self, const Dfs__KeyLookupResult *result,
                       dfs_error_t *err)
{
    const bool encrypted = self->source.at.key_id != 0;
    int rc = keeps_key (self, result->key ? result->key->key : NULL, err);

    if (rc != 0) {
        self->key = (write_key_t){.checked = true, .id = self->source.at.key_id};
        self->known.verbatim = true;
        return rc < 0 ? rc : 0;
    }
    if (!encrypted && !result->key) /* the upload engine reports or routes a bad path */
        return 0;
    rc = key_lookup_accept (self->to, self->item->dest, result, &self->key, err);
    if (rc == 0 && !self->key.id && !self->options->allow_plaintext)
        rc = fail (err, DFS_ENOKEY,
                   "the source is encrypted, but the destination is not: copy the file "
                   "into a directory that was created with 'mkdir --encrypt'");
    self->known.recoded = true;
    return rc < 0 ? rc : version_decrypt (&self->source, self->from, err);
}

static void on_dest_key (size_t i, const Dfs__KeyLookupResult *result, void *arg)
{
    transfer_t *file = (transfer_t *)arg + i;

    if (file->item->code == 0)
        file->item->code = choose_key (file, result, &file->item->error);
}

/* Adds the missing generations to the key at the destination of FILES[I], unless an
 * earlier file has done that. */
static void update_key (transfer_t *files, size_t i)
{
    remote_copy_item_t *item = files[i].item;

    for (size_t k = 0; k < i; k++)
        if (files[k].key_outdated && files[k].item->code == 0 &&
            files[k].key.id == files[i].key.id &&
            files[k].source.key->n_generations >= files[i].source.key->n_generations)
            return;
    char *dir = memory_strdup (item->dest), *slash = strrchr (dir, '/');
    if (slash)
        slash[slash == dir] = 0;
    item->code = remote_key_store (files[i].to, dir, files[i].source.key, &item->error);
    free (dir);
}

static int choose_keys (dfs_t *to, transfer_t *files, size_t n, dfs_error_t *err)
{
    dfs_at_t dests[REMOTE_COPY_MAX_FILES] = {{0}};

    for (size_t i = 0; i < n; i++)
        dests[i].path = files[i].item->dest;
    int rc = key_lookup (to, dests, n, 0, on_dest_key, files, err);
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (files[i].key_outdated && files[i].item->code == 0)
            update_key (files, i);
    return rc;
}

/* --- comparing --- */

static bool same_owner (const Dfs__OpSetattr *source, const Dfs__OpSetattr *dest)
{
    return (!source->has_uid || (dest->has_uid && dest->uid == source->uid)) &&
           (!source->has_gid || (dest->has_gid && dest->gid == source->gid));
}

/* Sets the results of a comparison in the item of FILE. */
static void compare_file (transfer_t *file, version_t *dest)
{
    remote_copy_item_t *item = file->item;
    version_t *source = &file->source;

    if (source->decrypted || source->at.key_id != dest->at.key_id) {
        dfs_error_t err = {0};
        int rc = version_decrypt (source, file->from, &err);
        if (rc == 0)
            rc = version_decrypt (dest, file->to, &err);
        if (rc == DFS_ENOKEY)
            item->code = fail_from (&item->error, rc, &err);
        if (rc < 0)
            return;
    }
    item->same_content = version_same_content (source, dest);
    item->same_xattrs = version_same_xattrs (source, dest);
    item->same = item->same_content && item->same_xattrs &&
                 source->mode == dest->mode && source->mtime_ns == dest->mtime_ns &&
                 (!source->decrypted || same_owner (&source->set, &dest->set));
}

/* An ID never names two contents, but a merge of extents changes their digests. The
 * comparison therefore counts only for versions that were written in one piece. */
static void reconcile_object (transfer_t *file, const version_t *dest)
{
    remote_copy_item_t *item = file->item;
    const version_t *source = &file->source;
    const bool same_content = item->same_content || !item->object->has_digest ||
                              !item->dest_object->has_digest;

    if (same_content && item->same_xattrs && source->mode == dest->mode &&
        source->mtime_ns == dest->mtime_ns && same_owner (&source->set, &dest->set))
        item->code = 0;
    else if (!same_content || file->options->compare_only)
        item->code = fail (&item->error, DFS_ECONFLICT, "the versions differ");
    else
        item->code = version_copy_attributes (source, file->to, dest,
                                              file->known.recoded ? &file->key : NULL,
                                              &item->error);
    item->same = item->code == 0;
}

/* Replaces the extended attributes of FILE with the changes that DEST needs, because a
 * replaced file keeps those that its commit does not mention. BASE may be NULL. */
static void diff_xattrs (transfer_t *file, version_t *dest, version_t *base)
{
    xattr_set_t own = file->source.xattrs;

    xattr_set_drop_content_attrs (&dest->xattrs);
    if (file->item->inherit_acls && xattr_set_find (&dest->xattrs, XATTR_ACL_ACCESS)) {
        file->source.mode &= dest->mode | 07700; /* the replaced file keeps its ACL */
        xattr_set_drop (&dest->xattrs, xattr_is_acl);
    }
    if (base)
        xattr_set_drop_content_attrs (&base->xattrs);
    file->source.xattrs =
        xattr_set_diff_renewed (&own, &dest->xattrs, base ? &base->xattrs : NULL);
    file->diffed = true;
    xattr_set_clear (&own);
}

/* Decides how much of FILE its existing destination DEST needs. BASE may be NULL. */
static void reconcile (transfer_t *file, version_t *dest, version_t *base)
{
    remote_copy_item_t *item = file->item;

    if (item->maybe_same)
        compare_file (file, dest);
    if (item->dest_object && item->code == 0)
        reconcile_object (file, dest);
    if (item->code < 0 || item->same || file->options->compare_only)
        return;
    if (item->same_content && file->known.recoded && !base && !item->if_version &&
        !item->no_replace && !file->item->inherit_acls &&
        put_flags (file->options) & DFS_PUT_REPLACE)
        /* After a refusal, such as that of a new owner, the file is copied. */
        item->same = version_copy_attributes (&file->source, file->to, dest, &file->key,
                                              NULL) == 0;
    if (!item->same)
        diff_xattrs (file, dest, base);
}

/* Compares the MAYBE_SAME items, and the attributes of other existing files. */
static int compare_with_dest (dfs_t *to, dfs_t *base, transfer_t *files, size_t n,
                              dfs_error_t *err)
{
    version_t *dests = memory_calloc (n + 1, sizeof *dests),
              *bases = memory_calloc (n + 1, sizeof *bases);
    transfer_t **selected = memory_calloc (n + 1, sizeof *selected);
    size_t n_selected = 0;

    for (size_t i = 0; i < n; i++) {
        const remote_copy_item_t *item = files[i].item;

        if ((!item->maybe_same && !item->exists && !item->if_version) || item->code < 0)
            continue;
        dests[n_selected] = (version_t){.path = item->dest,
                                        .object = item->dest_object,
                                        .first_page_only = !item->maybe_same};
        bases[n_selected] = (version_t){.path = item->source, .first_page_only = true};
        selected[n_selected++] = &files[i];
    }
    int rc = n_selected > 0 ? versions_open (to, dests, n_selected, err) : 0;
    if (rc == 0 && n_selected > 0 && base)
        rc = versions_open (base, bases, n_selected, err);
    for (size_t i = 0; i < n_selected; i++) {
        if (rc == 0 && dests[i].code == 0)
            reconcile (selected[i], &dests[i], base ? &bases[i] : NULL);
        else if (rc == 0 && dests[i].object)
            selected[i]->item->code =
                fail_from (&selected[i]->item->error, dests[i].code, &dests[i].error);
        version_clear (&dests[i]);
        version_clear (&bases[i]);
    }
    free (dests);
    free (bases);
    free (selected);
    return rc;
}

/* --- copying data --- */

static int on_progress (const dfs_progress_t *now, void *arg)
{
    const atomic_bool *cancel = arg;

    (void)now;
    return cancel && atomic_load (cancel);
}

static int read_range (const transfer_t *self, void *buf, size_t len, uint64_t offset,
                       const atomic_bool *cancel, dfs_error_t *err)
{
    dfs_get_options_t options = {.progress = on_progress,
                                 .progress_arg = (void *)(uintptr_t)cancel};
    file_version_t at = self->source.at;
    extents_t known;
    call_t call;
    int rc = call_begin (&call, self->from, err);

    if (rc < 0)
        return rc;
    extents_copy (&self->source.extents, offset,
                  offset + (self->known.verbatim ? 1 : len), &known);
    if (self->known.verbatim) { /* read the chunk as if it were a plain extent */
        known.list->chunk_offset = 0;
        known.list->length = known.list->chunk_length;
        known.list->cipher = (chunk_cipher_t){0};
        at.key_id = 0;
        at.size = offset + len;
    }
    rc = file_read_range (&call, self->item->source, 0, &at, &known,
                          (file_sink_t){.buf = buf}, len, offset, &options, err);
    extents_clear (&known);
    call_end (&call);
    return rc;
}

static int read_source (void *arg, void *buf, size_t len, uint64_t offset,
                        const atomic_bool *cancel, dfs_error_t *err)
{
    transfer_t *self = arg;
    read_window_slot_t read;

    if (self->options->pace)
        self->options->pace (len, cancel, self->options->arg);
    read_window_acquire (self->options->window, &read, len, cancel);
    int rc = read_range (self, buf, len, offset, cancel, err);
    read_window_release (self->options->window, &read, rc == 0);
    return rc;
}

/* An inline file becomes a buffer, so that the destination may inline it too. */
static put_source_t build_source (transfer_t *self)
{
    const version_t *source = &self->source;
    const extent_t *first = source->extents.list;
    const uint64_t size = source->at.size;

    if (source->extents.n == 0)
        return put_source_memory (NULL, 0);
    if (source->extents.n == 1 && first->kind == EXTENT_INLINE &&
        !self->known.verbatim) {
        if (!source->at.key_id && first->chunk_offset == 0)
            return put_source_memory (first->data, size);
        self->plaintext = memory_zalloc (size);
        if (read_range (self, self->plaintext, size, 0, NULL, NULL) == 0)
            return put_source_memory (self->plaintext, size);
    }
    return (put_source_t){
        .kind = PUT_SOURCE_REMOTE, .size = size, .remote = &self->known};
}

/* A commit ignores the owner if the user may not set it. The set-ID bits would then
 * apply to the owner of the replaced file. */
static int adapt_mode (dfs_t *to, uint32_t *mode, dfs_error_t *err)
{
    dfs_rights_t rights = {0};
    const int rc =
        *mode & MODE_SET_ID ? dfs_rights (to, "/", NULL, &rights, NULL, NULL, err) : 0;

    if (!rights.admin)
        *mode &= ~MODE_SET_ID;
    return rc == DFS_EPERM || rc == DFS_EVERSION ? 0 : rc;
}

/* Setting the owner clears the set-ID bits, unless the mode is set with it. A default
 * ACL would limit the mode too. */
static bool sets_mode (const version_t *source)
{
    return source->mode & MODE_SET_ID ||
           xattr_set_find (&source->xattrs, XATTR_ACL_ACCESS);
}

/* Makes the commits remove an inherited ACL, and set only attributes that TO accepts.
 */
static void adapt_attributes (dfs_t *to, transfer_t *files, size_t n)
{
    const bool has_acls = client_has_level (to, FEATURE_POSIX_ACLS);
    archive_support_t support = {0};

    for (size_t i = 0; i < n; i++) {
        remote_copy_item_t *item = files[i].item;
        version_t *source = &files[i].source;
        if (item->code < 0 || item->same)
            continue;
        remote_mode_deny (source, item->denied);
        if (has_acls && !files[i].diffed && !item->inherit_acls)
            xattr_set_ensure (&source->xattrs, XATTR_ACL_ACCESS, NULL, 0);
        item->code = remote_xattrs_adapt (to, &support, &source->xattrs, &item->error);
        if (item->code == 0)
            item->code = adapt_mode (to, &source->mode, &item->error);
        if (item->code == 0 && has_acls && item->inherit_acls && sets_mode (source))
            item->code = remote_acl_inherit (to, item->dest, source, &item->error);
    }
}

/* Fills ITEM, and returns the request for the upload engine. */
static put_request_t build_request (transfer_t *self, dfs_put_item_t *item)
{
    version_t *source = &self->source;

    *item = (dfs_put_item_t){.dest = self->item->dest,
                             .mode = source->mode,
                             .mtime_ns = source->mtime_ns,
                             .if_version = self->item->if_version};
    if (self->key.generation || version_splits_chunks (source))
        version_add_origin (source);
    source->set.has_mode = sets_mode (source);
    source->set.mode = item->mode;
    source->set.xattrs = source->xattrs.list;
    source->set.n_xattrs = source->xattrs.n;
    if (source->object) {
        remote_import_describe (source->object, &self->import);
        self->version = (put_version_t){.lock = self->import.lock,
                                        .imported = &self->import.version};
    }
    return (put_request_t){.source = build_source (self),
                           .version = source->object ? &self->version : NULL,
                           .item = item,
                           .new_inode = self->item->new_inode,
                           .attributes = &source->set,
                           .plain_attributes = !self->known.verbatim,
                           .key = self->key.id ? &self->key : NULL};
}

/* Stores the files whose items have the given value of NO_REPLACE. That option applies
 * to a whole upload. */
static void store_files (dfs_t *to, transfer_t *files, size_t n, bool no_replace,
                         const remote_copy_options_t *options)
{
    int flags = put_flags (options);
    dfs_put_options_t put = {.flags = no_replace ? flags & ~DFS_PUT_REPLACE : flags,
                             .progress = on_progress,
                             .progress_arg = (void *)(uintptr_t)options->cancel};
    dfs_put_item_t *items = memory_calloc (n + 1, sizeof *items);
    put_request_t *requests = memory_calloc (n + 1, sizeof *requests);
    transfer_t **selected = memory_calloc (n + 1, sizeof *selected);
    dfs_error_t err = {0};
    size_t n_selected = 0;

    for (size_t i = 0; i < n; i++)
        if (files[i].item->code == 0 && !files[i].item->same &&
            files[i].item->no_replace == no_replace) {
            requests[n_selected] = build_request (&files[i], &items[n_selected]);
            selected[n_selected++] = &files[i];
        }
    int rc =
        n_selected > 0 ? put_commit_files (to, requests, n_selected, &put, &err) : 0;
    for (size_t i = 0; i < n_selected; i++) {
        remote_copy_item_t *item = selected[i]->item;
        if (items[i].code < 0)
            item->code = fail_from (&item->error, items[i].code, &items[i].error);
        else if (rc < 0 && items[i].version == 0) /* the whole upload has failed */
            item->code = fail_from (&item->error, rc, &err);
    }
    free (items);
    free (requests);
    free (selected);
}

int remote_copy_files (dfs_t *from, dfs_t *to, remote_copy_item_t *items, size_t n,
                       const remote_copy_options_t *options, dfs_error_t *err)
{
    version_t *versions = memory_calloc (n + 1, sizeof *versions);
    transfer_t *files = memory_calloc (n + 1, sizeof *files);

    assert (n <= REMOTE_COPY_MAX_FILES);
    for (size_t i = 0; i < n; i++)
        versions[i] = (version_t){.path = items[i].source, .object = items[i].object};
    get_expect_slow_network (from);
    int rc = versions_open (from, versions, n, err);
    pace_inline_bytes (versions, items, n, options);
    for (size_t i = 0; i < n; i++) {
        files[i] = (transfer_t){.from = from,
                                .to = to,
                                .options = options,
                                .item = &items[i],
                                .source = versions[i]};
        files[i].known = (source_known_t){
            .extents = &files[i].source.extents, .read = read_source, .arg = &files[i]};
        items[i].code = 0;
        items[i].same = items[i].same_content = items[i].same_xattrs = false;
        items[i].size = versions[i].at.size;
        if (versions[i].code < 0)
            items[i].code =
                fail_from (&items[i].error, versions[i].code, &versions[i].error);
    }
    if (rc == 0 && !options->compare_only)
        rc = choose_keys (to, files, n, err);
    if (rc == 0)
        rc = compare_with_dest (to, options->base, files, n, err);
    if (rc == 0 && !options->compare_only) {
        adapt_attributes (to, files, n);
        store_files (to, files, n, false, options);
        store_files (to, files, n, true, options);
    }
    for (size_t i = 0; i < n; i++) {
        if (rc < 0 && items[i].code == 0)
            items[i].code = fail (&items[i].error, rc, "%s", err ? err->text : "");
        version_clear (&files[i].source);
        free (files[i].plaintext);
        explicit_bzero (&files[i].key, sizeof files[i].key);
    }
    for (size_t i = 0; rc == 0 && i < n; i++)
        if (items[i].code < 0)
            rc = fail_from (err, items[i].code, &items[i].error);
    free (files);
    free (versions);
    return rc;
}
