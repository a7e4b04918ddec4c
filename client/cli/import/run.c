/* SPDX-License-Identifier: MPL-2.0 */
/* Lists the buckets and the versions of the source, and drives the import on the main
 * thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_name.h"
#include "client/tool/paths.h"
#include "client/tool/tool.h"
#include "common/memory.h"
#include "common/thread/thread.h"
#include "msgs/key_path.h"

/* Adds ROW to *KEY, or submits that key if ROW begins another one. */
static int take_row (import_bucket_t *bucket, const listing_row_t *row,
                     import_key_t **key, dfs_error_t *err)
{
    if (row->invalid_key) {
        fail (err, DFS_EINVAL, "its key has a NUL byte, or is longer than %d bytes",
              OBJECT_KEY_MAX);
        import_report_failure (bucket, row->key, row->version.id, "the object", err);
        return 0;
    }
    if (*key && strcmp ((*key)->key, row->key) != 0)
        import_key_submit (key);
    if (!*key)
        *key = import_key_new (bucket, row->key, import_versions);
    import_extras_note (*key, row->version.id);
    return import_key_add (*key, &row->version, err);
}

/* Returns true if the listing was complete. */
static bool import_objects (import_bucket_t *bucket)
{
    import_t *self = bucket->import;
    listing_t page = {.truncated = true};
    import_key_t *key = NULL;
    dfs_error_t err = {0};
    int rc = 0;

    while (rc == 0 && page.truncated && !self->stopped) {
        rc = import_source_page (self, bucket, &page, &err);
        for (size_t i = 0; rc == 0 && i < page.n; i++)
            rc = take_row (bucket, &page.rows[i], &key, &err);
        import_wait (self, SIZE_MAX);
    }
    if (rc == 0 && key)
        import_key_submit (&key);
    import_key_destroy (&key); /* its older versions may be missing */
    listing_clear (&page);
    import_wait (self, 0);
    if (rc < 0) {
        bucket->incomplete = true;
        import_report_failure (bucket, NULL, NULL, "all objects", &err);
    }
    return rc == 0 && !self->stopped;
}

static int fail_unlisted (const import_key_t *key, dfs_error_t *err)
{
    const char *slash = strrchr (key->key, '/');

    if (!slash || !slash[1] || key->bucket->source.versioning == DFS_VERSIONING_OFF)
        return fail (err, DFS_ENOENT,
                     "--keys names it, but the source does not have it");
    return fail (err, DFS_ENOENT,
                 "the source lists no version of it; if it exists in MinIO, reveal its "
                 "versions with 'mc mb ALIAS/%s/%.*s/'",
                 key->bucket->name, (int)(slash - key->key), key->key);
}

/* Collects the versions of KEY. MinIO lists a hidden key if it is the whole prefix. If
 * its parent is an object, this also needs either max-keys=1 or a folder object for the
 * parent. Returns 1 if the key is not hidden. */
static int list_key (import_key_t *key, dfs_error_t *err)
{
    listing_t page = {.truncated = true};
    int rc = 0;

    key->bucket->prefix = key->key;
    for (bool more = true; rc == 0 && more && page.truncated;) {
        rc = import_source_page (key->bucket->import, key->bucket, &page, err);
        for (size_t i = 0; rc == 0 && i < page.n; i++) {
            const listed_t *version = &page.rows[i].version;

            more = strcmp (page.rows[i].key, key->key) == 0;
            if (more && import_extras_has (key, version->id))
                rc = 1;
            else if (more) {
                import_extras_note (key, version->id);
                rc = import_key_add (key, version, err);
            }
        }
    }
    key->bucket->prefix = NULL;
    listing_clear (&page);
    return rc == 0 && key->n == 0 ? fail_unlisted (key, err) : rc;
}

static void import_named_keys (import_bucket_t *bucket)
{
    import_t *self = bucket->import;
    json_t *keys = json_object_get (self->named, bucket->name), *value;
    const char *name;

    json_object_foreach (keys, name, value)
    {
        import_key_t *key = import_key_new (bucket, name, import_versions);
        dfs_error_t err = {0};
        const int rc = list_key (key, &err);

        if (rc == 0)
            import_key_submit (&key);
        else if (rc < 0) {
            bucket->incomplete = true;
            import_report_failure (bucket, name, NULL, "the object", &err);
        }
        import_key_destroy (&key);
    }
    import_wait (self, 0);
    json_object_del (self->named, bucket->name);
}

static void import_bucket (import_t *self, const char *name)
{
    import_bucket_t bucket = {.import = self,
                              .name = name,
                              .path = path_join (self->args->root, name),
                              .lock = PTHREAD_MUTEX_INITIALIZER};
    dfs_error_t err;

    if (!s3_is_bucket_name (name)) {
        fail (
            &err, DFS_EINVAL,
            "its name must have 3 to 63 lower-case letters, digits, dots and hyphens");
        import_report_failure (&bucket, NULL, NULL, "the bucket", &err);
    } else if (import_settings_begin (&bucket)) {
        if (import_objects (&bucket)) {
            self->has_listed = true;
            import_named_keys (&bucket);
            import_extras_find (&bucket);
        }
        import_report_bucket (&bucket);
        if (!self->stopped)
            import_settings_end (&bucket);
    } else
        self->interrupted |= self->outages > 0;
    dfs_bucket_clear (&bucket.source);
    dfs_bucket_clear (&bucket.dest);
    dfs_public_clear (&bucket.policy);
    pthread_mutex_destroy (&bucket.lock);
    free (bucket.seen);
    free (bucket.existing);
    free (bucket.path);
}

/* LISTED has all buckets of the source. */
static void report_unknown_buckets (import_t *self, const json_t *listed)
{
    const char *name;
    json_t *keys;
    dfs_error_t err;

    fail (&err, DFS_ENOENT, "--keys names it, but the source does not have it");
    json_object_foreach (self->named, name, keys) if (!json_object_get (listed, name))
        import_report_failure (&(import_bucket_t){.import = self, .name = name}, NULL,
                               NULL, "the bucket", &err);
}

static int import_buckets (import_t *self)
{
    listing_t page = {0};
    dfs_error_t err = {0};
    int rc = self->args->bucket ? 0 : import_source_page (self, NULL, &page, &err);

    if (rc < 0) {
        listing_clear (&page);
        return tool_fail (self->args->server.url, &err);
    }
    import_report_begin (self);
    import_checkpoint_open (self);
    if (self->args->bucket)
        import_bucket (self, self->args->bucket);
    json_t *listed = json_object ();
    do
        for (size_t i = 0; i < page.n && !self->stopped; i++) {
            json_object_set_new_nocheck (listed, page.rows[i].key, json_null ());
            import_bucket (self, page.rows[i].key);
        }
    while (page.truncated && !self->stopped &&
           (rc = import_source_page (self, NULL, &page, &err)) == 0);
    if (rc == 0 && !self->args->bucket && !self->stopped) {
        report_unknown_buckets (self, listed);
        rc = import_dest_report_others (self, listed, &err);
    }
    json_decref (listed);
    listing_clear (&page);
    if (rc < 0) {
        tool_fail (self->args->server.url, &err);
        self->stopped = true;
    }
    import_checkpoint_close (self);
    return import_report_end (self);
}

static bool copy_variable (const char *name, char *out, size_t cap)
{
    const char *value = getenv (name);

    return !value ||
           (!strpbrk (value, "\r\n") && (size_t)snprintf (out, cap, "%s", value) < cap);
}

static int read_environment (s3_credentials_t *key, dfs_error_t *err)
{
    if (!copy_variable ("AWS_ACCESS_KEY_ID", key->id, sizeof key->id) ||
        !copy_variable ("AWS_SECRET_ACCESS_KEY", key->secret, sizeof key->secret) ||
        !copy_variable ("AWS_SESSION_TOKEN", key->token, sizeof key->token))
        return fail (
            err, DFS_ECONFIG,
            "the access key in the environment is too long, or has a line break");
    if (!*key->id || !*key->secret)
        return fail (err, DFS_ECONFIG,
                     "the source's access key is missing: set AWS_ACCESS_KEY_ID and "
                     "AWS_SECRET_ACCESS_KEY, or use --credentials");
    return 0;
}

int import_run (const import_args_t *args)
{
    import_t self = {.args = args, .lock = PTHREAD_MUTEX_INITIALIZER};
    const thread_pool_config_t config = {.run = import_key_task,
                                         .arg = &self,
                                         .min_threads = 1,
                                         .max_threads = args->jobs};
    const bool has_file = args->server.credentials;
    s3_credentials_t key = {0};
    dfs_error_t err = {0};

    if ((!has_file && read_environment (&key, &err) < 0) ||
        s3_client_check (&args->server, &err) < 0 ||
        (args->keys && import_key_file_read (&self, &err) < 0)) {
        json_decref (self.named);
        return tool_fail (NULL, &err);
    }
    self.dfs = tool_open ();
    self.source = s3_client_new_reader (&args->server, has_file ? NULL : &key);
    self.pool = thread_pool_new (&config, &err);
    thread_cond_init (&self.idle);
    int status = self.pool ? import_buckets (&self) : tool_fail (NULL, &err);

    thread_pool_destroy (&self.pool);
    pthread_cond_destroy (&self.idle);
    pthread_mutex_destroy (&self.lock);
    s3_client_destroy (&self.source);
    json_decref (self.named);
    dfs_close (&self.dfs);
    explicit_bzero (&key, sizeof key);
    return status;
}
