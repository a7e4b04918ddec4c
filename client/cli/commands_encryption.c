/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for encrypted directories, with
 * their help text. */
#include "client/cli/verbs.h"

static const tool_verb_t vault_commands[] = {
    {.name = "export",
     .args = "PATH",
     .help = "print the token of a vault",
     .run = verb_vault_export,
     .description =
         "Print the token of the vault that contains PATH. The token holds "
         "the key, so pass it on as you would a password. Its recipient also "
         "needs a permission from 'dfs-client share'.",
     .examples = "dfs-client vault export /vault\n"},
    {.name = "import",
     .args = "TOKEN [PATH]",
     .help = "store the key of a vault on this machine",
     .run = verb_vault_import,
     .description = "Store the key in TOKEN with your other keys. Pass '-' as TOKEN to "
                    "read tokens from standard input, which keeps them out of the "
                    "process list and the shell's history. Name PATH if the vault has "
                    "moved, or to read a mirror of it.",
     .details =
         "The command imports every token that it finds, and ignores other text. From "
         "then on, this machine refuses data below the path of the vault unless it is "
         "encrypted with this key. The command warns if the token is not the current "
         "one of the vault, or if the path has no vault.",
     .examples = "dfs-client vault import - <token.txt\n"},
    {.name = "list",
     .args = "",
     .help = "list the vault keys on this machine",
     .run = verb_vault_list,
     .description = "List the vault keys that you have on this machine.",
     .details =
         "A vault in another cluster appears as CLUSTER:/PATH, which 'vault export' "
         "and 'vault forget' accept.",
     .examples = "dfs-client vault list\n"},
    {.name = "move",
     .args = "OLD NEW",
     .help = "record that another machine has renamed a vault",
     .run = verb_vault_move,
     .description =
         "Change the paths of your keys for all vaults at or below OLD. This machine "
         "refuses unencrypted data below the path of each of its keys, so the keys "
         "must "
         "follow a rename. 'dfs-client mv' does this on the machine where it runs.",
     .details = "The command fails if the vault is still at OLD.",
     .examples = "dfs-client vault move /vault /archive/vault\n"},
    {.name = "forget",
     .args = "PATH",
     .help = "release the path of a vault, or delete its keys",
     .options = vault_forget_options,
     .run = verb_vault_forget,
     .description =
         "Allow other data at PATH after its vault was moved or deleted. The keys stay "
         "on this machine, unless you add --force. Without another copy of the token, "
         "the vault and its history are then lost.",
     .details =
         "Without --force, the command fails if the vault is still there, or if it "
         "cannot check that. If a vault exists at PATH, --force deletes its keys, and "
         "only releases the keys of earlier vaults at that path.",
     .examples = "dfs-client vault forget /vault\n"},
    {0},
};

static const tool_topic_t vault_topics[] = {
    {"Subcommands", "dfs-client-encryption(1)", vault_commands},
    {0},
};

const tool_verb_t encryption_verbs[] = {
    {.name = "vault",
     .args = TOOL_SUBCOMMAND,
     .help = "manage the keys of end-to-end encrypted directories",
     .json = true,
     .description =
         "Manage the keys of vaults, which are directories that were created "
         "with 'dfs-client mkdir --encrypt end-to-end'. The servers never have "
         "these keys.",
     .examples = "dfs-client vault export /vault\n"
                 "dfs-client vault import - <token.txt\n",
     .subcommands = vault_topics},
    {.name = "rekey",
     .args = "PATH",
     .help = "replace the key of an encrypted directory",
     .options = rekey_options,
     .json = true,
     .run = verb_rekey,
     .description =
         "Start a new generation of the key of the directory PATH. New data is "
         "encrypted "
         "with it, and existing data stays readable. For a vault, the command prints a "
         "new token, which every other machine must import.\n\n"
         "The old key still decrypts existing data, until --rewrite has encrypted the "
         "files again and their history has expired. In a bucket with versioning, "
         "--rewrite skips the noncurrent versions, and fails for a locked file.",
     .details =
         "The command needs the manage permission. A machine cannot write to a vault "
         "until it has imported the new token. If the cluster has lost generations in "
         "a restore from a backup, the new one is numbered above them.\n\n"
         "--rewrite changes neither the versions nor the times of the files. For a "
         "vault, --resume prints the current token again.",
     .examples = "dfs-client rekey --rewrite /vault\n"},
    {0},
};
