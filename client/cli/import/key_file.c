/* SPDX-License-Identifier: MPL-2.0 */
/* Reads the file of the option --keys, on the main thread. */
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/import.h"
#include "client/gateway/s3/protocol/bucket_name.h"
#include "common/config/text.h"
#include "common/units.h"
#include "msgs/key_path.h"

int import_key_file_read (import_t *self, dfs_error_t *err)
{
    char *text = text_load (self->args->keys, 16 * MIB, err), *rest = text;
    int rc = text ? 0 : err->code;

    self->named = json_object ();
    for (size_t line = 1; rc == 0 && rest; line++) {
        char *key = strsep (&rest, "\n");
        const char *bucket = strsep (&key, "/");

        if (key && *key && strlen (key) <= OBJECT_KEY_MAX &&
            s3_is_bucket_name (bucket)) {
            if (!json_object_get (self->named, bucket))
                json_object_set_new (self->named, bucket, json_object ());
            json_object_set_new_nocheck (json_object_get (self->named, bucket), key,
                                         json_null ());
        } else if (key || *bucket)
            rc =
                fail (err, DFS_EINVAL, "%s: line %zu does not have the form BUCKET/KEY",
                      self->args->keys, line);
    }
    free (text);
    return rc;
}
