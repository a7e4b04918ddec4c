#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every setting has its stated outcome in every operation (the table is t/settings/table.py)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/gateway.sh"
fuse_prereq
DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0 PYTHONPATH=$srcdir/client/python
sanitizer=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')
STRIPES=$(realpath "$srcdir/t/lib/stripes.sh")
export DFS_LIBRARY PYTHONPATH STRIPES

table () {
    LD_PRELOAD=$sanitizer ASAN_OPTIONS=${ASAN_OPTIONS-}:detect_leaks=0 python3 -B "$srcdir/t/settings/table.py" "$1"
}
# The tests tell policies apart by their replica counts. Only the policy "packed" compresses.
policies () {
    dfs-client --config home/cluster.cfg admin policy set default --compress off && dfs-client admin policy set default --compress off &&
        dfs-client admin policy create two --replicas 2 && dfs-client admin policy create four --replicas 4 &&
        dfs-client admin policy create packed --replicas 1 --compress on --code 2+1 --code-after 0
}

test_expect_success FUSE,python3,curl 'one cluster has users, mounts and a gateway, and another can follow it' '
    mkdir mnt locks mnt-home && cluster_up home --workers 1 --replicas 1 --master-key && mount_at mnt-home cache=0s &&
    cluster_up away --workers 3 --replicas 1 --gateways 1 --master-key --base-port $away_port && mount_at mnt cache=0s && mount_at locks && policies &&
    for user in anna bob carl; do dfs-client admin user add $user --here || return 1; done && dfs-client admin user add owner --here --write / &&
    s3_key all --owner admin && login admin && export S3=$s3 WEB=http://127.0.0.1:$(gateway_port away g1 web) &&
    dfs-client admin cluster card --admin >card && dfs-client --config home/cluster.cfg admin cluster add card &&
    dfs-client --config home/cluster.cfg admin cluster card --admin >/dev/null && link_up && operations=$(table --list)
'

for operation in ${operations-}; do
    test_expect_success "the settings after: $operation" "table $operation"
done

test_expect_success FUSE,python3,curl 'both clusters stop cleanly, and the metadata is consistent' '
    kill $link && wait $link && umount mnt locks mnt-home && cluster_down home && cluster_down away &&
    dfs-broker --config away/cluster.cfg --node b1 --fsck
'

test_done
