/* SPDX-License-Identifier: MPL-2.0 */
/* The commands that recover from a disaster, with their help text. */
#include "client/cluster/recovery/commands.h"

#include "client/cluster/verbs.h"

const tool_verb_t recovery_verbs[] = {
    {.name = "recover",
     .args = "DIR",
     .help = "continue after most or all brokers are lost",
     .options = recover_options,
     .run = verb_recover,
     .checks_operands = true,
     .description =
         "Find the newest metadata on the surviving brokers and in the backups on the "
         "workers, and print a plan. The lost hosts need not respond.\n\n"
         "With --apply, make one broker the only voter, readmit the other reachable "
         "brokers and start all reachable nodes. Changes that only the lost brokers "
         "had are lost. The command refuses while a quorum has its metadata. Run it "
         "again after an interruption, or when a lost host returns.\n\n"
         "Damaged metadata and damaged backups are reported and skipped. If a log "
         "entry fails on every broker, name it with --before.\n\n"
         "An encrypted backup needs the master key on the broker's host, or "
         "--recovery-key.",
     .details =
         "The command also refuses if another broker has newer metadata than the one "
         "that --from names. A refusal has exit status 4. If the master key is lost, "
         "the command creates a new one, and deploys it to the brokers.",
     .examples = "dfs-cluster recover ~/office\n"
                 "dfs-cluster recover --apply ~/office\n"},
    {.name = "fetch",
     .args = "DIR HOST",
     .help = "rebuild a lost administration directory from the servers",
     .options = fetch_options,
     .run = verb_fetch,
     .description =
         "Copy cluster.cfg from HOST into DIR, and collect the keys, certificates and "
         "known clusters from all reachable hosts. Existing files are kept. If the "
         "nodes do not run under systemd, DIR must be the path that the hosts use.\n\n"
         "If DIR has no key of the user admin, create one and revoke the previous keys "
         "of that user, as 'reset-admin-key' does.",
     .examples = "dfs-cluster fetch ~/office store1\n"},
    {.name = "reset-admin-key",
     .args = "DIR",
     .help = "replace the lost key of the user admin",
     .options = rescue_options,
     .run = verb_rescue,
     .description =
         "Create a new key for the user admin, and revoke the previous keys of that "
         "user. Use this command if the keys of all administrators are lost. It needs "
         "ssh access to the host of the leader, or must run there.",
     .details =
         "If a group or a program key is named admin, a number is appended to its "
         "name. The exit status is 6 if no leader accepts the key.",
     .examples = "dfs-cluster reset-admin-key /srv/dfs\n"},
    {.name = "rotate-hmac",
     .args = "DIR",
     .help = "replace the brokers' shared key after a server was stolen",
     .options = rotate_hmac_options,
     .run = verb_rotate_hmac,
     .description =
         "Show which hosts would get a new cluster-hmac, and which credentials would "
         "end. First take the stolen server out with 'host remove --stolen' or 'host "
         "replace --stolen'.\n\n"
         "With --apply, replace the key and restart the brokers together. All S3 "
         "secrets, download links and web sessions end. Files, passwords, the keys of "
         "machines and backups stay valid. After an interruption, run it again.",
     .details = "Each run creates another key. A broker that has missed the key exits "
                "with status 5 until 'dfs-cluster apply' copies it. The command needs "
                "format level 5.",
     .examples = "dfs-cluster rotate-hmac ~/office\n"
                 "dfs-cluster rotate-hmac --apply ~/office\n"},
    {0},
};
