# SPDX-License-Identifier: MPL-2.0
# shellcheck shell=sh
# Helpers for the tests of encrypted directories. Source this file after cluster.sh.

# on MACHINE COMMAND…: runs the command with the home directory and the keys of MACHINE.
on () {
    on_machine=$1 && shift &&
        mkdir -p "$on_machine" && env -u DFS_CONFIG -u DFS_USER HOME="$PWD/$on_machine" "$@"
}

# machine_add USER [OPTION…]: creates the user, who joins from a machine of the same name.
machine_add () {
    dfs-client admin user add "$@" >"$1.invitation" && on "$1" sh -c "$(cat "$1.invitation")"
}

# fails_with STATUS TEXT COMMAND…: the command exits with STATUS, and its message has TEXT.
fails_with () {
    fails_status=$1 && fails_text=$2 && shift 2 &&
        { test_expect_code "$fails_status" "$@" 2>err && grep -e "$fails_text" err || ! cat err; }
}

# reads_as PATH FILE [OPTION…]: a download to a file and to a pipe equals the local FILE.
reads_as () {
    reads_path=$1 && reads_file=$2 && shift 2 && rm -f got &&
        dfs-client get "$@" "$reads_path" got && cmp "$reads_file" got &&
        dfs-client get "$@" "$reads_path" - >got && cmp "$reads_file" got
}

# chunk_ids PATH: prints the IDs of the file's chunks, sorted.
chunk_ids () {
    dfs-client explain --json "$1" >chunks.json && grep -oE '[0-9a-f]{64}' chunks.json | sort -u
}

# key_status FIELD: prints a field of "admin encryption status --json".
key_status () {
    dfs-client admin encryption status --json >key-status.json && json "$1" key-status.json
}
key_status_is () {
    test "$(key_status "$1")" = "$2"
}

# cluster_key KEY VALUE: sets a key in the section "cluster" of $DFS_CONFIG.
cluster_key () {
    sed -i "/^    $1 = /d; /^cluster\$/a\\    $1 = \"$2\"" "$DFS_CONFIG"
}
