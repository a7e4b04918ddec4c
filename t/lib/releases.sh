# SPDX-License-Identifier: MPL-2.0
# Runs the programs of earlier releases, which t/data/release-N-root.tar.xz holds. Source this file
# after cluster.sh. Release N has version 0.N.0 and supports format level N. The programs were built
# on Debian 12 for x86-64, so a case that runs them needs the prerequisite OLD.

releases="1 2 3 4 5"
# The highest format level of the programs under test.
new_level=6

# release_prefix N: prints the directory that has bin/, lib/ and include/ of release N.
release_prefix () {
    echo "$builddir/t/releases/$1/usr/local"
}

# release N COMMAND…: runs COMMAND, which may be a function, with the programs and the libdfs of
# release N. The subshell leaves the caller's environment unchanged.
release () (
    release_root=$(release_prefix "$1")
    shift
    test -d "$release_root" || { echo "$release_root: no such release" >&2; exit 127; }
    export PATH="$release_root/bin:$PATH" LD_LIBRARY_PATH="$release_root/lib"
    "$@"
)

# old COMMAND…, new COMMAND…: runs COMMAND with release $old_release, or with the programs under test.
old () {
    release "$old_release" "$@"
}
new () {
    "$@"
}

# old_clients_read PATH FILE [OPTION…]: the client of every release reads PATH, with get and with
# cat, and receives the content of the local FILE. Both commands get the options. An old client
# rejects a cluster.cfg with a key that it does not know, so it may need its own --config.
old_clients_read () (
    remote=$1 expected=$2
    shift 2
    for n in $releases; do
        rm -f old-client.get &&
            release "$n" dfs-client get -q "$@" "$remote" old-client.get && cmp "$expected" old-client.get &&
            release "$n" dfs-client cat "$@" "$remote" >old-client.cat && cmp "$expected" old-client.cat ||
            { echo "the client of release $n did not read $remote correctly" >&2; exit 1; }
    done
)

# The first test unpacks the programs for all others.
releases_unpack () (
    mkdir -p "$builddir/t/releases" && cd "$builddir/t/releases" && exec 9<. && flock 9 || exit 1
    for n in $releases; do
        archive=$srcdir/t/data/release-$n-root.tar.xz
        cmp -s "$archive" "$n/unpacked" ||
            { rm -rf "$n" && mkdir "$n" && tar -C "$n" --no-same-owner -xJf "$archive" && cp "$archive" "$n/unpacked"; } || exit 1
    done
)
have_OLD () (
    for n in $releases; do
        for program in broker worker client cluster; do
            release "$n" "dfs-$program" --version 2>&1 | grep -q "^dfs-.* 0\.$n\.0" || exit 1
        done
    done
)
releases_unpack || error "cannot unpack the programs of earlier releases from t/data"
