/* SPDX-License-Identifier: MPL-2.0 */
/* Parses the command line of "dfs-client import". */
#include "client/cli/import/command.h"

#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "client/cli/verbs.h"
#include "client/tool/paths.h"
#include "client/tool/progress.h"
#include "common/memory.h"
#include "common/units.h"
#include "msgs/config/cluster_bucket.h"

enum { JOBS_DEFAULT = 8, JOBS_MAX = 64, TIMEOUT_SECONDS = 120 };
enum {
    KEY_CREDENTIALS = 256,
    KEY_REGION,
    KEY_CA,
    KEY_DELETE,
    KEY_SIZE_ONLY,
    KEY_ADOPT,
    KEY_PLAINTEXT
};

const tool_option_t import_options[] = {
    {KEY_CREDENTIALS, "credentials", "FILE",
     "read the source's access key from FILE instead of the environment"},
    {KEY_REGION, "region", "NAME", "sign requests for this region (default us-east-1)"},
    {KEY_CA, "ca", "FILE", "trust only the certificate authorities in this PEM file"},
    {'j', "jobs", "N",
     "copy N objects in parallel (default 8); a large one needs about 16 MiB of "
     "memory"},
    {KEY_DELETE, "delete", NULL,
     "delete or replace the objects and versions that the source does not have, and "
     "release the imported locks that it has released"},
    {KEY_ADOPT, "adopt", NULL,
     "import into a directory that has other files or settings; the source's lifecycle "
     "rules and policy may then delete or publish those files"},
    {KEY_PLAINTEXT, "allow-plaintext", NULL,
     "copy encrypted objects into a directory that is not encrypted"},
    {KEY_SIZE_ONLY, "size-only", NULL,
     "verify only the size, for a source whose ETags are not MD5 digests"},
    {'n', "dry-run", NULL, "list the changes without making them"},
    {0, NULL, NULL, NULL},
};

static void set_text (char **field, const char *value)
{
    free (*field);
    *field = memory_strdup (value);
}

static void set_option (import_args_t *args, int key, const char *value)
{
    switch (key) {
    case KEY_CREDENTIALS:
        set_text (&args->server.credentials, value);
        break;
    case KEY_REGION:
        if (!cluster_region_is_valid (value))
            tool_usage ("--region needs a name such as us-east-1");
        set_text (&args->server.region, value);
        break;
    case KEY_CA:
        set_text (&args->server.ca, value);
        break;
    case 'j':
        if ((args->jobs = (unsigned)tool_number ("--jobs", value, JOBS_MAX)) == 0)
            tool_usage ("--jobs must be at least 1");
        break;
    case KEY_DELETE:
        args->delete_extra = true;
        break;
    case KEY_SIZE_ONLY:
        args->size_only = true;
        break;
    case KEY_ADOPT:
        args->adopt = true;
        break;
    case KEY_PLAINTEXT:
        args->allow_plaintext = true;
        break;
    default:
        args->dry_run = true;
    }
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

int verb_import (int argc, char **argv)
{
    import_args_t args = {.server.region = memory_strdup ("us-east-1"),
                          .jobs = JOBS_DEFAULT};
    const char *value;

    for (int key; (key = tool_next (argc, argv, &value)) != -1;)
        set_option (&args, key, value);
    tool_operands (argc, 1, 2);
    parse_url (&args, argv[optind]);
    args.server.timeout_ns =
        tool_common.timeout_ms ? tool_common.timeout_ms * MS : TIMEOUT_SECONDS * SEC;
    char *root = path_remote (optind + 1 < argc ? argv[optind + 1] : "/");
    args.root = root;
    int status = import_run (&args);
    free (root);
    cluster_clear_bucket (&args.server);
    fflush (stdout);
    progress_finish_signal ();
    return status;
}
