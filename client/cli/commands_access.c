/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for permissions, quotas and keys,
 * with their help text. */
#include "client/cli/verbs.h"

static const tool_verb_t key_commands[] = {
    {.name = "add",
     .args = "NAME",
     .help = "create a program key or an S3 access key",
     .options = key_add_options,
     .run = verb_key_add,
     .description =
         "Create a key for a program. The key never has more permissions than its "
         "owner has at the time of use, and the options restrict it further.\n\n"
         "By default, the key is a file that is stored next to your own key, and "
         "'--user NAME' selects it. With --s3, the command prints an access key ID and "
         "a secret instead. The secret is shown only once.",
     .details =
         "Without --dir and --grant, the key follows the permissions of its owner, up "
         "to write. Otherwise, each directory must exist, and the owner must have the "
         "key's permission there.\n\n"
         "A GRANT is PERMISSION:DIR or PERMISSION:DIR//PREFIX. PERMISSION is read, "
         "add, write, manage, upload, or some of the actions get, list, create, change "
         "and delete with commas between them. PREFIX is a path in DIR that ends in a "
         "slash, and need not exist. A key has at most 100 directories.\n\n"
         "The policy of --policy has Allow statements with S3 actions. A resource may "
         "end in *, and a listing may have a condition on s3:prefix. The command "
         "refuses all other elements by name. The buckets need not exist.\n\n"
         "The files that a key stores belong to its owner. The token of "
         "--invite works once, and expires after three days.\n\n"
         "With a key from --mount, dfs-mount(8) records which local user owns each "
         "file. With any other key, a mount serves one person, who appears as the "
         "owner of all files. --mount cannot be used with --s3.",
     .examples = "# Create a key for a machine that sends backups.\n"
                 "dfs-client key add --dir /backup --add --invite nightly\n"
                 "dfs-client key add --s3 --dir /photos rclone\n"
                 "dfs-client key add --grant read:/photos --grant upload:/backup app\n"
                 "# Keep the credentials that an application already has.\n"
                 "dfs-client key add --s3 --id gallery gallery <secret.txt\n"},
    {.name = "list",
     .args = "",
     .help = "list program keys and access keys",
     .run = verb_key_list,
     .description = "List your program keys and access keys. Administrators see the "
                    "keys of all users.",
     .examples = "dfs-client key list\n"},
    {.name = "set",
     .args = "NAME",
     .help = "change the expiry, the owner or the policy of a key",
     .options = key_set_options,
     .run = verb_key_set,
     .description =
         "Change the key NAME. A later expiry makes an expired key work again.",
     .details =
         "A key that gets another owner loses its secret, its temporary credentials "
         "and its public ACLs, unless it belonged to an active administrator. 'key "
         "renew' then prints a new secret for an access key, and 'admin user invite "
         "NAME' a token for any other key. A link cannot change its owner.",
     .examples = "dfs-client key set --expires 1y nightly\n"},
    {.name = "renew",
     .args = "NAME",
     .help = "give an access key a new ID and secret",
     .options = key_renew_options,
     .json = true,
     .run = verb_key_renew,
     .description =
         "Replace the ID and the secret of the S3 access key NAME, and print "
         "them. The old secret and its presigned URLs stop working. The key "
         "keeps its name, owner, grants, rate limit and expiry.",
     .examples = "dfs-client key renew photos\n"},
    {.name = "remove",
     .args = "NAME",
     .help = "revoke a key",
     .options = key_remove_options,
     .run = verb_key_remove,
     .description = "Revoke the program key or access key NAME. A program that uses "
                    "the key loses access within a second. An administrator selects "
                    "the key of another user with OWNER/NAME.",
     .examples = "dfs-client key remove nightly\n"},
    {0},
};

static const tool_topic_t key_topics[] = {
    {"Subcommands", "dfs-client-access(1)", key_commands},
    {0},
};

const tool_verb_t access_verbs[] = {
    {.name = "share",
     .args = "PATH [WHO…]",
     .help = "show or grant permissions on a directory",
     .options = share_options,
     .json = true,
     .run = verb_share,
     .checks_operands = true,
     .description =
         "Grant each WHO a permission on the directory PATH and everything below it. "
         "WHO is a user, a group or 'everyone'. The permissions are read (the "
         "default), add, write and manage; each includes the ones before it.\n\n"
         "Without WHO, list the permissions that apply at PATH, including inherited "
         "ones, public access and download links.",
     .details =
         "The list shows the directory on which each permission was granted, and who "
         "granted it when. --who lists the users, keys, mounts, links and public "
         "grants that can access a file or directory, with the reasons. --why also "
         "explains what one user, group or key cannot do. "
         "--reach lists each directory at which the effective "
         "permission of WHO changes, and --all includes the private directories. For "
         "an administrator, both also list the shares of deleted directories.\n\n"
         "A permission ignores the modes and ACLs of files, unless an administrator "
         "has set --enforce-modes on the tree. See 'dfs-client admin id' for the UIDs "
         "that then apply.",
     .examples = "dfs-client share /docs everyone\n"
                 "dfs-client share --write /projects anna\n"
                 "dfs-client share --who /projects/plan.txt\n"
                 "dfs-client share --why anna /projects/bridge\n"
                 "dfs-client share --reach anna\n"},
    {.name = "unshare",
     .args = "PATH WHO…",
     .help = "revoke permissions on a directory",
     .options = unshare_options,
     .json = true,
     .run = verb_unshare,
     .checks_operands = true,
     .description = "Revoke the permission that was granted to each WHO on the "
                    "directory PATH. The command warns if WHO still has access through "
                    "a group, a parent directory or the share of a subdirectory. With "
                    "--private, --enforce-modes or --anonymous, WHO is optional. WHO "
                    "can also be the name of a download link.",
     .details =
         "The share of a deleted directory still opens its history. An administrator's "
         "command also revokes the shares of all deleted directories whose last path "
         "was PATH.\n\n"
         "--dry-run lists the permissions and the download links that would end. Only "
         "an administrator sees the links of other users.",
     .examples = "dfs-client unshare /projects anna\n"
                 "dfs-client unshare --private /projects/bridge\n"},
    {.name = "chmod",
     .args = "MODE PATH…",
     .help = "change the mode of files and directories",
     .options = chmod_options,
     .run = verb_chmod,
     .description = "Set the mode of each PATH to MODE, which is octal or symbolic as "
                    "for chmod(1). Modes apply in mounts, in downloads, and in trees "
                    "that enforce them. To control the "
                    "access of dfs users, use 'dfs-client share'.",
     .details = "--recursive does not follow the symbolic links in a tree.",
     .examples = "dfs-client chmod -R u=rwX,go=rX /docs\n"},
    {.name = "chown",
     .args = "OWNER PATH…",
     .help = "change the owner of files and directories",
     .options = chown_options,
     .run = verb_chown,
     .description = "Make the dfs user OWNER the owner of each PATH, so that it counts "
                    "toward that user's quota. If OWNER has the form UID:GID, UID: or "
                    ":GID, set the numeric IDs that mounts show instead. The command "
                    "requires an administrator, and grants no permissions.",
     .details = "If OWNER has a mapped UID, the files get that UID. A change of the "
                "numeric IDs clears the set-ID bits of files.",
     .examples = "dfs-client chown -R ben /projects/bridge\n"
                 "dfs-client chown -R 1000:1000 /home/ben\n"},
    {.name = "whoami",
     .args = "",
     .help = "show your user, role, groups and cluster",
     .json = true,
     .run = verb_whoami,
     .description = "Connect to the cluster, and show the user or program key that the "
                    "configuration selects.",
     .examples = "dfs-client whoami\n"},
    {.name = "quota",
     .args = "[PATH [SIZE|none]]",
     .help = "show or set the quota of a directory or user",
     .options = quota_options,
     .json = true,
     .run = verb_quota,
     .description = "Limit the total size of the files below the directory PATH to "
                    "SIZE, or remove the limit with 'none'. Replicas and history do "
                    "not count. Existing files stay, but a write that would exceed the "
                    "quota fails with exit status 5.\n\n"
                    "Without a limit to set, show the quotas that apply at PATH "
                    "(default: /). With --owner, omit PATH.",
     .details =
         "A user who has the manage permission on a directory can set quotas on the "
         "directories in it. Only administrators can set the quota of a user.\n\n"
         "A quota counts file sizes as 'ls -l' shows them. put fails before it sends "
         "any data. put and status warn when 90% of a quota is used.\n\n"
         "The list includes the quotas of the directories above PATH. Your own user "
         "quota appears as '(your files)', and a dash means that there is no limit.",
     .examples = "dfs-client quota /projects 2TiB\n"
                 "dfs-client quota /projects\n"
                 "dfs-client quota --owner anna 500GiB\n"},
    {.name = "join",
     .args = "TOKEN",
     .help = "join a cluster with an invitation token",
     .run = verb_join,
     .checks_operands = true,
     .description =
         "Set up this machine as a client of a cluster. TOKEN is the single-use "
         "invitation token that an administrator created with 'dfs-client admin user "
         "add' or 'admin user invite'. The command creates a key for this machine, and "
         "writes ~/.config/dfs/cluster.cfg or the file that --config names. "
         "With -, the token is read from standard input.",
     .details =
         "The token of 'key add --invite' works too. If an email program has split "
         "the token, pass its parts as separate operands. Text around the token is "
         "ignored. A key that was revoked is replaced by a new one. If the cluster was "
         "rebuilt with the same name and addresses, the configuration is replaced, "
         "and the old one is kept with the suffix .previous. Otherwise, an existing "
         "configuration keeps its user, and --user selects the new one.",
     .examples = "dfs-client join dfs1_…\n"},
    {.name = "key",
     .args = TOOL_SUBCOMMAND,
     .help = "manage program keys and S3 access keys",
     .json = true,
     .description =
         "Manage the keys that programs use to act on your behalf. A key can be "
         "restricted to one directory, and to reading or adding files.",
     .examples = "dfs-client key add --s3 --dir /photos rclone\n"
                 "dfs-client key list\n",
     .subcommands = key_topics},
    {.name = "login",
     .args = "[GATEWAY]",
     .help = "print a login link for the web interface",
     .options = login_options,
     .run = verb_login,
     .description = "Print a link that logs you in to the web interface of GATEWAY. "
                    "The default is the cluster's 'web-url', or else the first running "
                    "gateway. The link works once, and expires after five minutes.",
     .details = "All actions in the web session are performed as your user.",
     .examples = "dfs-client login\n"
                 "dfs-client login --metrics g1\n"},
    {0},
};
