# SPDX-License-Identifier: MPL-2.0
# Starts the clusters for t/copies/search.py. Source this file after mounts.sh and cluster.sh.

. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"
skip_all_without FUSE,OTHER_USER,ACL,ARCHIVE,FSSPEC
fuse_prereq
umask 022

PATH=$PWD/programs:$builddir/t/sweep:$PATH

search () {
    injected env LD_PRELOAD="$sweep_sanitizer $SHARNESS_TEST_DIRECTORY/inject.so" PYTHONPATH="$srcdir/client/python:$srcdir/t/access:$srcdir/t/sweep" \
        python3 -B "$srcdir/t/copies/search.py" "$@"
}
# office NAME [init options]: starts a cluster with the users of t/copies/stores.py.
office () {
    injected cluster_up "$@" --workers 1 --replicas 1 --master-key &&
        for user in anna=1001:2000 ben=1002:2002 carl=1003:2000 dora=1004:2004; do
            dfs-client admin user add "${user%=*}" --here --write / && dfs-client admin id set "${user%=*}" "${user#*=}" || return 1
        done && dfs-client admin user add erik --here &&
        dfs-client admin policy create long --replicas 1 --history 99d && dfs-client mkdir /long && dfs-client admin policy assign long /long
}

# Other users may be unable to reach the build directory.
test_expect_success 'two clusters have users, and one has mounts and a gateway' '
    mkdir programs disk mnt-anna mnt-admin && chmod 755 . && cp "$(command -v dfs-client)" programs && cp "$builddir/t/sweep/inject.so" .. &&
    office away && dfs-client remote invite --admin home >invitation && office home --gateways 1 && dfs-client remote add invitation &&
    dfs-client remote invite away >invitation && dfs-client --config away/cluster.cfg remote add invitation &&
    injected mount_at mnt-admin cache=0s && injected mount_at mnt-anna user=anna,cache=0s &&
    WEB_PORT=$(gateway_port home g1 web) && export WEB_PORT
'

offices_down () {
    umount mnt-anna mnt-admin && cluster_down home && cluster_down away && dfs-broker --config home/cluster.cfg --node b1 --fsck
}
