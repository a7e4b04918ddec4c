/* SPDX-License-Identifier: MPL-2.0 */
/* Defines the admin subcommands for users, groups and rate limits, with their help
 * text. */
#include "client/cli/access/share_public.h"
#include "client/cli/access/users.h"
#include "client/cli/admin/admin_commands.h"
#include "client/cli/verbs.h"

static const tool_option_t add_options[] = {
    {0, "read", "DIR", "grant read permission on DIR",
     TOOL_TEXT (users_options_t, read), .once = true},
    {0, "write", "DIR", "grant write permission on DIR",
     TOOL_TEXT (users_options_t, write), .once = true},
    {0, "admin", NULL, "make the user an administrator",
     TOOL_FLAG (users_options_t, admin)},
    {0, "web", NULL,
     "print a link with which the user sets a password in a browser, instead of a "
     "token",
     TOOL_FLAG (users_options_t, web)},
    {0, "external", "ID",
     "create a user who logs in through single sign-on with the subject ID, instead of "
     "printing a token",
     TOOL_TEXT (users_options_t, external)},
    {0, "gateway", NULL,
     "create the user of a gateway, which acts for its clients and has no permissions "
     "of its own",
     TOOL_FLAG (users_options_t, gateway)},
    {0, "for", "TIME", "let the invitation token expire after TIME (default: 3d)",
     TOOL_DURATION (users_options_t, for_ns, 1, UINT64_MAX)},
    {0, "key", "KEY", "register this public key instead of printing a token",
     TOOL_TEXT (users_options_t, key), .once = true},
    {0, "here", NULL,
     "create the key on this machine instead of printing a token, so that '--user "
     "NAME' works immediately",
     TOOL_FLAG (users_options_t, here)},
    {0},
};

static const tool_option_t invite_options[] = {
    {0, "for", "TIME", "let the invitation token expire after TIME (default: 3d)",
     TOOL_DURATION (users_options_t, for_ns, 1, UINT64_MAX)},
    {0, "key", "KEY", "register this public key instead of printing a token",
     TOOL_TEXT (users_options_t, key), .once = true},
    {0, "here", NULL,
     "create the key on this machine instead of printing a token, so that '--user "
     "NAME' works immediately",
     TOOL_FLAG (users_options_t, here)},
    {0, "web", NULL,
     "reset the password: print a link with which the user sets a new one in a "
     "browser",
     TOOL_FLAG (users_options_t, web)},
    {0},
};

static const tool_option_t set_options[] = {
    {0, "external", "ID", "make a local user external, with this permanent ID",
     TOOL_TEXT (users_options_t, external)},
    {0, "local", NULL, "make an external user or group local",
     TOOL_FLAG (users_options_t, local)},
    {0},
};

static const tool_option_t preview_options[] = {
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (users_options_t, dry_run)},
    {0},
};

static const tool_option_t revoke_options[] = {
    {0, "key-files", NULL,
     "revoke the keys without a machine name, which the list shows as 'a key file'",
     TOOL_FLAG (users_options_t, key_files)},
    {0, "keep-keys", NULL,
     "keep the program keys and links that were created on the machine",
     TOOL_FLAG (users_options_t, keep_keys)},
    {0, "dry-run", NULL, "show the effect, and change nothing",
     TOOL_FLAG (users_options_t, dry_run)},
    {0},
};

const tool_verb_t admin_access_commands[] = {
    {.name = "user",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage users",
     .run = admin_user_list,
     .description =
         "Manage users and the machines from which they connect. Without a subcommand, "
         "list the users. To change permissions, use 'dfs-client share'.",
     .details = "Only administrators can add or change users.",
     .examples = "dfs-client admin user add --write /projects anna\n"
                 "dfs-client admin user list\n"},
    {.name = "user list",
     .args = "",
     .help = "list the users and their machines",
     .run = admin_user_list,
     .description = "List the users with their role, state, registered machines and "
                    "open invitations.",
     .details =
         "Only administrators see the machines and invitations. A key that was not "
         "created by join has no machine name, and appears as 'a key file'.",
     .examples = "dfs-client admin user list\n"},
    {.name = "user add",
     .args = "NAME…",
     .help = "create users and print their invitation tokens",
     .options = add_options,
     .run = admin_user_add,
     .description = "Create each user NAME, and print a 'dfs-client join' command for "
                    "that user to run. The command contains an invitation token, which "
                    "is a secret and works once. A new user can access only the "
                    "directories that are shared with that user or with everyone.",
     .details = "--key and --here accept only one NAME, and cannot be used with --for. "
                "--gateway cannot be used with --read, --write or --admin.",
     .examples = "dfs-client admin user add --write /projects anna\n"
                 "dfs-client admin user add --admin --for 1h ben\n"},
    {.name = "user invite",
     .args = "NAME…",
     .help = "invite an existing user on another machine",
     .options = invite_options,
     .run = admin_user_invite,
     .description = "Print a new invitation token for each existing user NAME, so that "
                    "the user can join from another machine.",
     .details = "With --web, the previous password, its sessions and any earlier link "
                "stop working at once.",
     .examples = "dfs-client admin user invite anna\n"},
    {.name = "user uninvite",
     .args = "NAME…",
     .help = "revoke the unused invitation tokens of users",
     .options = preview_options,
     .run = admin_user_uninvite,
     .description =
         "Revoke all unused invitation tokens and links of each user NAME. Machines "
         "that have already joined keep their access.",
     .examples = "dfs-client admin user uninvite anna\n"},
    {.name = "user revoke",
     .args = "NAME [MACHINE…]",
     .help = "revoke the keys of a user's lost machines",
     .options = revoke_options,
     .run = admin_user_revoke,
     .description = "Permanently revoke the keys that the user NAME has on each "
                    "MACHINE, and end the web sessions that were started there or with "
                    "a password. The program keys, access keys and download links that "
                    "were created there are revoked too. "
                    "The other machines of the user keep their access. "
                    "'dfs-client admin user list' shows the machine names.",
     .examples = "dfs-client admin user revoke anna laptop-7\n"},
    {.name = "user disable",
     .args = "NAME…",
     .help = "suspend the access of users",
     .run = admin_user_disable,
     .description = "Suspend the access of each user NAME immediately, including "
                    "transfers in progress. The user keeps all keys and permissions, "
                    "and 'dfs-client admin user enable' restores access. The user's "
                    "keys stop too, and the command names the mount keys among them.",
     .examples = "dfs-client admin user disable anna\n"},
    {.name = "user enable",
     .args = "NAME…",
     .help = "restore the access of disabled users",
     .run = admin_user_enable,
     .description = "Restore the access of each disabled user NAME.",
     .examples = "dfs-client admin user enable anna\n"},
    {.name = "user rename",
     .args = "NAME NEW-NAME",
     .help = "rename a user or a group",
     .run = admin_user_rename,
     .description = "Rename the user or group NAME. Its files, permissions, keys and "
                    "sessions stay, and its machines need no change.",
     .details = "Rename a user from a directory there instead, because the next "
                "synchronization restores the name.",
     .examples = "dfs-client admin user rename anna anna.berg\n"},
    {.name = "user set",
     .args = "NAME",
     .help = "make a user external or local",
     .options = set_options,
     .run = admin_user_set,
     .description =
         "Change how the user NAME logs in. An external user logs in through "
         "the organization's directory or single sign-on, and loses the "
         "password and the web sessions in dfs. Files, permissions and keys "
         "stay.",
     .details = "An administrator cannot be external.",
     .examples = "dfs-client admin user set --external 248289761001 anna\n"},
    {.name = "user transfer",
     .args = "FROM TO",
     .help = "give a user's files, keys and permissions to another user",
     .options = preview_options,
     .run = admin_user_transfer,
     .description =
         "Make TO the owner of all files, directories and program keys of FROM, and "
         "grant TO each permission that was granted to FROM by name. Groups, quotas "
         "and the keys of vaults are not transferred. Run this command before 'admin "
         "user remove', which revokes the keys.",
     .details = "FROM may be a removed owner, such as 'anna~2'. "
                "The files that FROM saved before its UID was mapped are included. An "
                "entry with a UID that FROM has never had stays with FROM if TO has a "
                "UID; 'chown --from' changes it. "
                "Links are not transferred either. A key loses its secret, as with "
                "'key set --owner'. Repeat the command to continue after an "
                "interruption.",
     .examples = "dfs-client admin user transfer anna ben\n"},
    {.name = "user remove",
     .args = "NAME…",
     .help = "remove users and revoke their keys permanently",
     .options = preview_options,
     .run = admin_user_remove,
     .description =
         "Remove each user NAME, and permanently revoke all keys of that user. The "
         "files of the user stay, and files and history still show the name. A later "
         "user with the same name is a different user.",
     .details = "The last administrator cannot be removed. If the name is used again, "
                "the earlier owner appears as NAME~NUMBER.",
     .examples = "dfs-client admin user remove anna\n"},
    {.name = "id",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "map users and groups to UIDs and GIDs",
     .run = admin_id_list,
     .description = "Map users and groups to the numbers that they have on file "
                    "servers. A file that a mapped user saves through a shared mount "
                    "belongs to that user, and the uploads of that user have these "
                    "numbers in mounts. Without a subcommand, list the numbers.",
     .examples = "dfs-client admin id set anna 1001:100\n"},
    {.name = "id list",
     .args = "",
     .help = "list the UIDs and GIDs",
     .run = admin_id_list,
     .description = "List all users and groups with their UID and GID.",
     .examples = "dfs-client admin id list\n"},
    {.name = "id set",
     .args = "NAME [IDS]",
     .help = "set the UID and GID of a user, or the GID of a group",
     .options = admin_id_set_options,
     .run = admin_id_set,
     .description =
         "Map the user or group NAME to IDS, which has the form UID:GID for a user and "
         "GID for a group. Without IDS, use the numbers that NAME has on this machine.",
     .details = "The GID of a user is that of the primary group. A UID belongs to one "
                "user, except for 0, which exempts users from enforced modes. Stored "
                "UIDs and ACLs do not change, so a number stays reserved for its last "
                "holder. With --force, NAME gets the files, ACL entries and old "
                "versions that still have the number.",
     .examples = "dfs-client admin id set anna 1001:100\n"
                 "dfs-client admin id set design 2000\n"},
    {.name = "id remove",
     .args = "NAME",
     .help = "remove the UID and GID of a user or group",
     .run = admin_id_remove,
     .description = "Remove the mapping of the user or group NAME. Its number stays "
                    "reserved.",
     .examples = "dfs-client admin id remove anna\n"},
    {.name = "group",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage groups",
     .run = admin_group_list,
     .description =
         "Manage groups of users. You can share a directory with a group in the same "
         "way as with a user. Without a subcommand, list the groups.",
     .details = "Only administrators can change groups.",
     .examples = "dfs-client admin group add design anna ben\n"
                 "dfs-client share --write /projects design\n"},
    {.name = "group list",
     .args = "",
     .help = "list the groups and their members",
     .run = admin_group_list,
     .description = "List each group with its members.",
     .examples = "dfs-client admin group list\n"},
    {.name = "group add",
     .args = "GROUP USER…",
     .help = "add users to a new or existing group",
     .run = admin_group_add,
     .description =
         "Add each USER to GROUP, and create the group if it does not exist.",
     .examples = "dfs-client admin group add design anna ben\n"},
    {.name = "group remove",
     .args = "GROUP [USER…]",
     .help = "remove users from a group, or delete the group",
     .options = preview_options,
     .run = admin_group_remove,
     .description = "Remove each USER from GROUP. Without USER, delete the group. A "
                    "local group is also deleted with its last member, and loses its "
                    "permissions, so add a successor first.",
     .examples = "dfs-client admin group remove design ben\n"},
    {.name = "limit",
     .args = "[" TOOL_SUBCOMMAND "]",
     .help = "manage rate limits and priorities",
     .run = admin_limit_list,
     .description =
         "Manage the rate limits and priorities of users, groups and program "
         "keys. Without a subcommand, list them.",
     .details =
         "A rate limit applies to every interface. A request counts toward its key, "
         "the owner of the key, and each limited group of the owner. Only "
         "administrators can change limits.",
     .examples = "dfs-client admin limit set backup --priority low\n"},
    {.name = "limit list",
     .args = "",
     .help = "list the rate limits and priorities",
     .run = admin_limit_list,
     .description = "List each user, group and program key that has a rate limit or a "
                    "priority. A user who is not an administrator sees only the "
                    "entries that apply to that user or to that user's keys.",
     .examples = "dfs-client admin limit list\n"},
    {.name = "limit set",
     .args = "NAME…",
     .help = "set the rate limit and priority of users, groups or keys",
     .options = limit_options,
     .run = admin_limit_set,
     .description =
         "Limit the rates of each user, group or program key NAME in the whole "
         "cluster, "
         "or set its priority. Values that you do not give stay unchanged. A limited "
         "program slows down and gets no errors.",
     .details =
         "A rate of bytes must be at least 1KiB. Each change, path, page of a listing "
         "and transferred chunk is one operation.\n\n"
         "The priorities have the weights 1, 4 and 16 while the cluster is busy. "
         "Without a priority, a key shares that of its owner. A user then has the "
         "lowest priority of the user's groups, or else 'normal'.",
     .examples = "dfs-client admin limit set acme --read 200MiB --ops 2000\n"
                 "dfs-client admin limit set anna ben --write 50MiB\n"},
    {.name = "limit remove",
     .args = "NAME…",
     .help = "remove rate limits and priorities",
     .run = admin_limit_remove,
     .description = "Remove all rates and the priority of each user, group or program "
                    "key NAME. The limits of its groups or of its owner still apply.",
     .examples = "dfs-client admin limit remove acme\n"},
    {.name = "links",
     .args = "",
     .help = "show or change the limits of download links",
     .options = admin_links_options,
     .run = admin_links,
     .description =
         "Show or change who may create download links, and how long they last. A "
         "change also revokes or shortens the existing links, permanently.",
     .details = "'dfs-client share --all' lists the links. The lifetime of a link from "
                "before format level 5 counts from the change.",
     .examples = "dfs-client admin links --max-lifetime 30d\n"},
    {.name = "audit",
     .args = "",
     .help = "show the log of administrative changes",
     .options = audit_options,
     .run = admin_audit,
     .description =
         "Show the changes of the last year to users, permissions, quotas, "
         "rate limits, workers and policies, and to the pauses of repair "
         "and reclaim. Each row has the time and the user who made the change.",
     .details =
         "The assignments of one policy by one user within a minute share a record, "
         "which names inodes. 'dfs-client stat' shows the inode of a path.\n\n"
         "Each change is written like a command that makes it. Only administrators "
         "can read the log.",
     .examples = "dfs-client admin audit --since 7d\n"},
    {0},
};
