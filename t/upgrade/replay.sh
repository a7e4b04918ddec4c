# SPDX-License-Identifier: MPL-2.0
# record_state DIRECTORY: stores the content and the attributes of the tree /t, with any release.
record_state () {
    mkdir "$1" && wait_until 60 health_is ok && dfs-client get -q -r /t "$1/t" &&
        dfs-client stat --json $(cd "$1" && find t -printf "/%p\n" | LC_ALL=C sort) >stat.json &&
        json "" stat.json path type inode version size mode mtime >"$1/attributes"
}
