/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the command line of "dfs-client import". */
#include "client/cli/import/command.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/import/iam.h"
#include "client/cli/verbs.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster_bucket.h"

enum { JOBS_DEFAULT = 8, JOBS_MAX = 64, TIMEOUT_SECONDS = 120 };

static char *copy_text (const char *text)
{
    return text ? memory_strdup (text) : NULL;
}

static void check_region (const tool_value_t *value)
{
    if (!cluster_region_is_valid (value->text))
        tool_usage ("--region needs a name such as us-east-1");
}

/* No message repeats the URL, because it may contain a password. */
static void parse_url (import_args_t *args, const char *operand)
{
    char *url = args->server.url = memory_strdup (operand);

    if (strchr (url, '@'))
        tool_usage ("the URL must not contain credentials: use --credentials, or set "
                    "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
    bool valid = cluster_url_is_valid (url);
    char *slash = valid ? strchr (strstr (url, "://") + 3, '/') : NULL;
    if (!valid || (slash && strchr (slash + 1, '/')))
        tool_usage ("the URL must have the form http[s]://HOST[:PORT][/BUCKET]");
    if (slash) {
        *slash = 0;
        args->bucket = slash + 1;
    }
}

const tool_option_t import_options[] = {
    {0, "credentials", "FILE",
     "read the source's access key from FILE instead of the environment",
     TOOL_TEXT (import_args_t, server.credentials)},
    {0, "region", "NAME", "sign requests for this region (default us-east-1)",
     TOOL_TEXT (import_args_t, server.region), .callback = check_region},
    {0, "ca", "FILE", "trust only the certificate authorities in this PEM file",
     TOOL_TEXT (import_args_t, server.ca)},
    {'j', "jobs", "N",
     "copy N objects in parallel (default 8); a large one needs about 16 MiB of "
     "memory",
     TOOL_NUMBER (import_args_t, jobs, 1, JOBS_MAX)},
    {0, "delete", NULL,
     "delete or replace the objects and versions that the source does not have, and "
     "release the imported locks that it has released",
     TOOL_FLAG (import_args_t, delete_extra)},
    {0, "adopt", NULL,
     "import into a directory that has other files or settings; the source's lifecycle "
     "rules and policy may then delete or publish those files; with --iam, count all "
     "present and later directories as buckets",
     TOOL_FLAG (import_args_t, adopt)},
    {0, "allow-plaintext", NULL,
     "copy encrypted objects into a directory that is not encrypted",
     TOOL_FLAG (import_args_t, allow_plaintext)},
    {0, "keys", "FILE",
     "also copy the keys in FILE, which the source omits from its listings; each line "
     "has the form BUCKET/KEY",
     TOOL_TEXT (import_args_t, keys)},
    {0, "size-only", NULL,
     "verify only the size, for a source whose ETags are not MD5 digests",
     TOOL_FLAG (import_args_t, size_only)},
    {0, "iam", NULL,
     "import MinIO's users and service accounts; URL is then the local directory with "
     "the unzipped output of 'mc admin cluster iam export'",
     TOOL_FLAG (import_args_t, iam)},
    {0, "root-user", "NAME",
     "with --iam: also import the service accounts of MinIO's root user NAME",
     TOOL_TEXT (import_args_t, root_user)},
    {0, "from", "URL",
     "with --iam: give access only to the buckets that were imported from this server",
     TOOL_TEXT (import_args_t, from)},
    {'n', "dry-run", NULL, "list the changes without making them",
     TOOL_FLAG (import_args_t, dry_run)},
    {TOOL_DEFAULTS (import_args_t, .jobs = JOBS_DEFAULT)},
};

int verb_import (tool_call_t *call)
{
    import_args_t args = *TOOL_ARGS (call, import_args_t);

    /* cluster_clear_bucket frees these texts. */
    args.server.credentials = copy_text (args.server.credentials);
    args.server.ca = copy_text (args.server.ca);
    args.server.region =
        copy_text (args.server.region ? args.server.region : "us-east-1");
    if (args.root_user && !args.iam)
        tool_usage ("--root-user needs --iam");
    if (args.keys && args.iam)
        tool_usage ("--keys names objects, so it cannot be used with --iam");
    if (args.from && (!args.iam || args.adopt))
        tool_usage ("--from needs --iam, and cannot be used with --adopt");
    if (!args.iam || args.from)
        parse_url (&args, args.iam ? args.from : call->operands[0]);
    if (args.from && args.bucket)
        tool_usage ("--from needs the URL of a server, without a bucket");
    args.server.timeout_ns =
        tool_common.timeout_ms ? tool_common.timeout_ms * MS : TIMEOUT_SECONDS * SEC;
    char *root = path_remote (call->n > 1 ? call->operands[1] : "/");
    args.root = root;
    int status = args.iam ? iam_import (&args, call->operands[0]) : import_run (&args);
    free (root);
    cluster_clear_bucket (&args.server);
    fflush (stdout);
    progress_finish_signal ();
    return status;
}
