/* SPDX-License-Identifier: MPL-2.0 */
/* This constant table defines the dfs-client commands for files and directories, with
 * their help text. */
#include "client/cli/verbs.h"

/* -h and -s are accepted out of habit, and change nothing. */
static const tool_option_t du_options[] = {
    {'h', "human-readable", NULL, NULL, TOOL_IGNORED},
    {'s', "summarize", NULL, NULL, TOOL_IGNORED},
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0},
};

static const tool_option_t cat_options[] = {
    {0, "at", "WHEN", TOOL_AT_HELP, TOOL_TEXT (tool_common_t, at)},
    {0},
};

const tool_verb_t file_verbs[] = {
    {.name = "put",
     .args = "SRC… [DEST]",
     .help = "upload local files to the cluster",
     .options = put_options,
     .json = true,
     .run = verb_put,
     .description = "Upload the local files SRC to the path DEST in the cluster. If "
                    "DEST is a directory, each SRC is stored in it under its own name. "
                    "A single SRC without DEST is stored in the root directory. Use "
                    "'-' as SRC to read standard input.\n\n"
                    "Each file appears atomically, and replaces an existing file of "
                    "the same name. If you may read all files, chunks that the cluster "
                    "already has are not sent again. "
                    "To upload the contents of a directory, or to resume an "
                    "interrupted upload of one, write SRC as DIR/. instead of DIR.",
     .details =
         "Standard input must be the only source, and requires DEST. A file keeps its "
         "mode bits, and a new file from a pipe gets those that the umask allows. "
         "Each hard link becomes a separate file, but the content is stored only "
         "once.\n\n"
         "If a file grows during the upload, as a log file does, put stores the "
         "content that the file had when it was opened, and names the file in a "
         "message. If a file is rewritten during the upload, put reads it again until "
         "it no longer changes, up to ten times.\n\n"
         "With --recursive, put also uploads empty directories and symbolic links, "
         "and preserves modification times. It names and skips sockets, FIFOs, "
         "devices and unreadable files, uploads the remaining files, and then exits "
         "with status 1.\n\n"
         "With --replicas, the file is assigned a variant of its policy, with a name "
         "such as 'copies-3'. A variant shares the history retention, the snapshots "
         "and the history lock of its base policy. It is created when an "
         "administrator first uses this replica count.\n\n"
         "--if-version requires a single source, and cannot be used with --recursive.",
     .examples = "dfs-client put report.pdf /docs/\n"
                 "dfs-client put -r photos /photos\n"
                 "# Resume that upload after an interruption.\n"
                 "dfs-client put -r photos/. /photos\n"
                 "tar c src | dfs-client put - /src.tar\n"},
    {.name = "update",
     .args = "SRC DEST",
     .help = "replace the content of an existing file",
     .options = update_options,
     .json = true,
     .run = verb_update,
     .description =
         "Atomically replace the file DEST in the cluster with the local file SRC. "
         "Unlike put, this command fails with exit status 3 if DEST does not exist.",
     .examples = "dfs-client update report.pdf /docs/report.pdf\n"
                 "# Fail if the file has changed since 'stat' showed version 812.\n"
                 "dfs-client update --if-version 812 report.pdf /docs/report.pdf\n"},
    {.name = "append",
     .args = "SRC DEST",
     .help = "append to a file atomically",
     .options = update_options,
     .json = true,
     .run = verb_append,
     .description =
         "Append the local file SRC to the file DEST in the cluster, and create DEST "
         "if it does not exist. Each append is atomic, and concurrent appends all "
         "succeed. Use '-' as SRC to read standard input.",
     .examples = "dfs-client append today.log /logs/all.log\n"},
    {.name = "get",
     .args = "SRC… [DEST]",
     .help = "download files from the cluster",
     .options = get_options,
     .run = verb_get,
     .description =
         "Download the files SRC from the cluster to the local path DEST. If DEST is a "
         "directory, each SRC is stored in it under its own name. A single SRC without "
         "DEST is stored in the current directory. Use '-' as DEST to write to "
         "standard output.\n\n"
         "A file gets its final name only after it is complete and verified. To "
         "download the contents of a directory, or to resume an interrupted download "
         "of one, write SRC as DIR/. instead of DIR.",
     .details =
         "Only its owner can read a file under its temporary name. The file gets the "
         "mode bits and modification time of the stored file, but other users gain no "
         "permission to read or write a replaced file. Hard links become separate "
         "files. If DEST is a symbolic link, the link stays and its target is "
         "replaced.\n\n"
         "--recursive cannot be used with --range or with standard output. --fsync "
         "also flushes the directory after the rename.",
     .examples = "dfs-client get /docs/report.pdf\n"
                 "dfs-client get -r /photos photos\n"
                 "# Download the file as it was two hours ago.\n"
                 "dfs-client get --at 2h /docs/report.pdf old-report.pdf\n"},
    {.name = "sync",
     .args = "SRC… DEST",
     .help = "upload or download only the changes in a tree",
     .options = sync_options,
     .json = true,
     .run = verb_sync,
     .checks_operands = true,
     .description =
         "Make DEST match SRC, and copy only the files whose size or modification time "
         "differs. One side is local. Write the other as :/PATH for this cluster, "
         "or as CLUSTER:/PATH for another one.\n\n"
         "Paths and patterns follow rsync: SRC with a trailing slash means the "
         "contents of the directory, and without one the directory itself. If an entry "
         "cannot be read or copied, the extra entries are not deleted. Repeat the "
         "command to continue after an interruption.",
     .details =
         "The command creates the directory DEST, but not its parents. With --verbose, "
         "it lists each change. --bandwidth counts bytes before compression, and "
         "pauses between chunks. Several sources must have different names, and "
         "no trailing slash.\n\n"
         "Owners, devices, and the attributes security.* and trusted.* need root for a "
         "download, and an administrator or a mount key for an upload. With -a, a "
         "property that cannot be kept causes a warning. If its own option is given "
         "too, as in -aHAX, the command still copies the rest, but exits with status "
         "1.\n\n"
         "These options of rsync are accepted and change nothing: -h, -l, -p, -r, -t, "
         "-z, -P, -W, --info, --numeric-ids, --partial and --stats. The option -i "
         "means --verbose, --max-delete means --delete-max, and --delete-after, "
         "--delete-delay and --delete-during mean --delete.",
     .examples = "dfs-client sync photos/ :/photos\n"
                 "# Migrate a share with all of its metadata.\n"
                 "dfs-client sync -aHAXog --delete /srv/office/ :/office\n"
                 "# Preview a download that also deletes local files.\n"
                 "dfs-client sync -n --delete --exclude '*.tmp' :/photos/ photos\n"},
    {.name = "import",
     .args = "URL [DIR]",
     .help = "copy buckets with their versions from an S3 server",
     .options = import_options,
     .json = true,
     .run = verb_import,
     .description =
         "Copy the bucket at http[s]://HOST[:PORT]/BUCKET to DIR/BUCKET, or all "
         "buckets "
         "if the URL names none. The default DIR is the root directory. The copy has "
         "the "
         "source's versions, version IDs, delete markers, times, ETags, checksums, "
         "metadata, tags, locks and bucket settings.\n\n"
         "The source's access key comes from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY "
         "and AWS_SESSION_TOKEN. Repeat the command to continue after an interruption, "
         "or to copy later changes. It names everything that it could not copy, and "
         "then "
         "exits with status 1.",
     .details =
         "The command needs the manage permission on DIR, and format level 4. It only "
         "reads from the source. The file for --credentials has the lines 'access-key "
         "= "
         "ID' and 'secret-key = SECRET', and may have 'session-token = TOKEN'. It may "
         "also be an AWS credentials file with one profile.\n\n"
         "A version is stored only if its data matches its size, its ETag and any "
         "checksum of the entire object. The summary counts the versions whose ETag "
         "cannot be verified, because they use SSE-KMS or because the source does "
         "not "
         "describe their parts. An empty object whose key ends in a slash becomes the "
         "file %~ in that directory, so that it keeps its time.\n\n"
         "The directory of a bucket must have no files, lifecycle rules or public "
         "policy, or come from an import of the same "
         "bucket. The import copies the versioning state, object lock configuration, "
         "lifecycle rules, policy, CORS rules, tags and MinIO's quota. A setting or a "
         "set of tags "
         "that was changed in the cluster is kept. If the source has changed it too, "
         "the import reports a failure. New lifecycle rules and a wider policy are not "
         "set while the directory has objects that the source lacks. With --adopt, the "
         "import accepts any directory and its objects, and the source wins if both "
         "sides have changed.\n\n"
         "A lock becomes weaker only with --delete, and only if an import has set it. "
         "A version whose lock cannot be read or set is not copied. A retention ends "
         "on 2262-04-11 at the latest. The default retention does not apply to "
         "imported versions. Imported lifecycle rules are removed while objects "
         "change, and are set when no version is missing.\n\n"
         "The import names each bucket that it makes public. If the source blocks the "
         "bucket's policy with RestrictPublicBuckets, or if dfs cannot express the "
         "policy, the imported grants are withdrawn. A block for a whole account is "
         "not visible to the import.\n\n"
         "After a temporary error, an incomplete reply or a proxy's error page, the "
         "import repeats the request until --timeout, which is 120 seconds by default. "
         "It follows Retry-After, and continues a download where it broke. A "
         "connection "
         "counts as broken after it has stalled for that timeout. If the entire source "
         "stays down, the import stops. It does not wait for an address that has never "
         "replied like an S3 server.\n\n"
         "An interrupted import leaves a checkpoint in XDG_CACHE_HOME or ~/.cache. If "
         "you repeat the same command within a week, it does not read the tags, locks "
         "and ACLs of the finished versions again, and says so. The JSON summary "
         "counts "
         "them as 'resumed'. A run that reaches its end removes the checkpoint.\n\n"
         "Encrypted buckets and objects need an encrypted directory or "
         "--allow-plaintext. ACLs, "
         "logging, replication and websites are reported, but not "
         "copied. Unfinished multipart uploads, owners and storage classes other than "
         "REDUCED_REDUNDANCY are ignored.\n\n"
         "Without a checkpoint, each run reads the tags and the lock of every version. "
         "Without "
         "--delete, it keeps the objects that the source lacks, and those that are "
         "newer in the cluster. With --verbose, it lists each change. A key with many "
         "versions needs about 200 bytes for each of them in TMPDIR.",
     .examples = "dfs-client import http://minio.example.org:9000\n"
                 "# Preview the last run for one bucket.\n"
                 "dfs-client import -n --delete https://s3.example.org/photos\n"},
    {.name = "cat",
     .args = "PATH…",
     .help = "write files to standard output",
     .options = cat_options,
     .run = verb_cat,
     .description =
         "Write the content of each file to standard output, in the order given.",
     .examples = "dfs-client cat /docs/notes.txt\n"},
    {.name = "ls",
     .args = "[PATH…]",
     .help = "list directories",
     .options = ls_options,
     .json = true,
     .run = verb_ls,
     .description = "List the entries of each directory, sorted by name. The default "
                    "PATH is the root directory. Directory names end with a slash.",
     .details =
         "Names that begin with a dot are not hidden. The columns of --long have no "
         "heading. The replica count is the one that the policy requires, or a dash "
         "if the entry is not a file.\n\n"
         "--deleted omits an entry whose name is in use again, and shows a tree that "
         "was deleted in one operation as one row. With --recursive, it also searches "
         "the subdirectories that still exist. It cannot be used with --at, "
         "--directory or the options for sorting.",
     .examples = "dfs-client ls -lh /docs\n"
                 "# Show the deleted files that history still has.\n"
                 "dfs-client ls --deleted /docs\n"},
    {.name = "stat",
     .args = "PATH…",
     .help = "show the metadata of files",
     .options = stat_options,
     .json = true,
     .run = verb_stat,
     .description = "Show the type, mode, owner, modification time and version of each "
                    "PATH. For a file, also show its size, chunks and replica count, "
                    "and the SHA-256 digest of its list of extents.",
     .details =
         "The line 'version' also has the inode number and the number of hard links. "
         "Further lines name the policy and, for an encrypted entry, the kind of "
         "key.\n\n"
         "The digest on the line 'tree' differs from that of sha256sum(1). Extents are "
         "the ranges of chunks that "
         "make up a file, so two files have the same digest only if they have the "
         "same content and are split in the same way.",
     .examples = "dfs-client stat /docs/report.pdf\n"},
    {.name = "find",
     .args = "PATTERN [DIR…]",
     .help = "search for files by name",
     .options = find_options,
     .json = true,
     .run = verb_find,
     .description = "Print the paths below each DIR whose last component matches the "
                    "shell pattern PATTERN. The default DIR is the root directory. An "
                    "operand that starts with a slash is always a directory, so you "
                    "can omit PATTERN to print every path.",
     .details =
         "PATTERN has the syntax of fnmatch(3). --null cannot be used with --long or "
         "--json.",
     .examples = "dfs-client find '*.txt' /docs\n"
                 "dfs-client find --words 'annual report'\n"
                 "dfs-client find -l --owner anna /projects\n"},
    {.name = "du",
     .args = "[PATH…]",
     .help = "show the total size of directory trees",
     .options = du_options,
     .json = true,
     .run = verb_du,
     .description =
         "Show the total size and the number of files and directories at and below "
         "each PATH. The default PATH is the root directory. The size is the sum of "
         "the file sizes: it does not include replicas or history. Noncurrent versions "
         "are shown separately, for a bucket and the directories above it.",
     .details =
         "The brokers maintain these totals, so the command needs only one lookup for "
         "a tree of any size. With --at, it must list the whole tree instead. A file "
         "with several hard links counts once, and the number of directories includes "
         "PATH itself.",
     .examples = "dfs-client du /docs /photos\n"},
    {.name = "cp",
     .args = "SRC… DEST",
     .help = "copy files within a cluster or between clusters",
     .options = cp_options,
     .run = verb_cp,
     .description =
         "Copy SRC to DEST. Within one cluster, a copy shares the chunks of its "
         "source, so no data is transferred. Between directories with different "
         "encryption keys, the data passes through this machine. The copy of a "
         "directory with its own key gets a new key of the same kind, and cp prints "
         "the token of a new vault.\n\n"
         "Write a path in another cluster as CLUSTER:/PATH; see 'dfs-client remote "
         "add'. Between clusters, cp compares both sides and transfers only "
         "the missing chunks. DEST then becomes the copy of a source directory unless "
         "it ends with a slash, so the same command resumes or refreshes the copy.",
     .details =
         "Modes and modification times are preserved. A copy gets the encryption key "
         "of its destination. The copy of a directory with its own key gets no new "
         "key if the destination is in a vault. The copy of a private directory is "
         "private. That needs the manage permission at the destination; without it, "
         "the content is omitted, and the exit status is 5. cp warns about the other "
         "properties that it cannot keep. The default ACL of the destination limits "
         "the copy, except with -a between clusters.\n\n"
         "Without --inherit-policy, a copy that shares the chunks of its source keeps "
         "the policy of the source, and cp prints a note if the directory has another "
         "one. New directories, and copies from another cluster or under another key, "
         "always inherit. The policy is assigned after the copy. If a history lock of "
         "the old policy forbids the change, the copy keeps that policy, and the exit "
         "status is 5.\n\n"
         "A copy between clusters follows these further rules:\n\n"
         "- All sources must be in the same cluster. A destination in another cluster "
         "requires write permission there.\n"
         "- The source is read as of one point in time, which by default is the start "
         "of the command.\n"
         "- Entries that differ are changed to match the source. With --delete, this "
         "includes entries of a different type.\n"
         "- With several sources, each one is placed below DEST under its own name.\n"
         "- A directory that the user of the invitation cannot read arrives empty, "
         "and the exit status is 5.\n"
         "- If --delete-max stops the copy, the exit status is 4.\n"
         "- An encrypted file is never stored in an unencrypted directory.\n"
         "- The copy of a vault has the same key, so the same token opens it. Copying "
         "a vault needs no key, but requires an administrator of the destination "
         "cluster.",
     .examples = "dfs-client cp /docs/report.pdf /archive/\n"
                 "dfs-client cp -r /docs /docs-draft\n"
                 "# Make /docs identical to /docs in the cluster 'office'.\n"
                 "dfs-client cp -r --delete office:/docs /docs\n"},
    {.name = "mv",
     .args = "SRC… DEST",
     .help = "move or rename files and directories",
     .options = move_options,
     .run = verb_mv,
     .description = "Rename SRC to DEST, or move each SRC into the directory DEST. "
                    "Each move is atomic, even for a directory tree, and replaces an "
                    "existing file of the same name.\n\n"
                    "A tree in a bucket with settings moves name by name. Between "
                    "directories with different encryption keys, and out of enforced "
                    "modes, mv copies the data, and then deletes the unchanged files "
                    "of SRC. Repeat the command to finish an interrupted move.",
     .details =
         "A move between keys copies SRC to the temporary name '.dfs-mv-INODE' next "
         "to the destination, and renames the complete copy. If a file has changed in "
         "the meantime, it is not deleted, and the exit status is 4. The copy has the "
         "modes, times and extended attributes of the source, but not its "
         "history. A directory that has "
         "its own key keeps it and is renamed, unless the destination is in a "
         "vault. In a bucket with settings, the copy has its final name from the "
         "start. Versions stay with their old names.\n\n"
         "Permissions, quotas, policies and owners move along. If you may not set one "
         "of them at the destination, mv changes nothing, names the setting, and exits "
         "with status 5. A private directory that protects old versions stays behind "
         "without its files.\n\n"
         "Without --allow-plaintext, a move from an encrypted directory to an "
         "unencrypted one, or from a vault to a managed directory, fails with exit "
         "status 5.\n\n"
         "--inherit-policy applies to SRC and everything below it, as it does for cp. "
         "Without it, mv prints a note if the new directory has another policy than "
         "SRC itself.",
     .examples = "dfs-client mv /docs/draft.pdf /docs/report.pdf\n"},
    {.name = "rm",
     .args = "PATH…",
     .help = "delete files and directories",
     .options = rm_options,
     .json = true,
     .run = verb_rm,
     .description = "Delete each PATH. A deleted file stays in history for the "
                    "retention time of its policy, and 'dfs-client restore' can "
                    "recover it until then. Its space is reclaimed afterwards.\n\n"
                    "With --purge, the command waits until the history is erased. If a "
                    "lock keeps a part of it, the command says so and exits with "
                    "status 5.",
     .details =
         "With --purge, PATH can be a file that was deleted earlier. An interrupt "
         "does not stop the erasure. --json requires --purge, and prints the outcome "
         "for each path. --purge is refused in a mirror and behind a remote link.\n\n"
         "-r is atomic, unless the tree overlaps a bucket with settings. It then "
         "deletes name by name, and a bucket stays while it has versions. --purge "
         "deletes the unlocked versions too. If a locked version remains, the history "
         "of PATH is not erased.",
     .examples = "dfs-client rm /docs/draft.pdf\n"
                 "dfs-client rm -r /tmp/build\n"},
    {.name = "mkdir",
     .args = "PATH…",
     .help = "create directories",
     .options = mkdir_options,
     .run = verb_mkdir,
     .description =
         "Create each directory PATH in the cluster. With --encrypt, PATH may "
         "also be an empty directory, and all content below it is encrypted. "
         "For an end-to-end directory, the command prints the token that "
         "holds the key.",
     .examples = "dfs-client mkdir -p /projects/bridge/plans\n"
                 "dfs-client mkdir --encrypt end-to-end /vault\n"},
    {.name = "rmdir",
     .args = "PATH…",
     .help = "delete empty directories",
     .options = rmdir_options,
     .run = verb_rmdir,
     .description = "Delete each directory PATH. The command fails with exit status 4 "
                    "if a directory is not empty.",
     .examples = "dfs-client rmdir /projects/old\n"},
    {0},
};
