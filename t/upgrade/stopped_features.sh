# SPDX-License-Identifier: MPL-2.0
# Runs the cases for the stopped cluster of release 2 or later, which has users, a snapshot and S3 objects.
# A test sets old_release, and sources this file after stopped.sh.
fuse_prereq

# stored GROUP…: compares the cluster with the observations of the old release.
stored () {
    /usr/bin/python3 "$srcdir/t/upgrade/observed.py" "$old_release" "$@"
}
files_intact () {
    $1 stored files
}
history_intact () {
    stored ${1:+--aged} history
}
# mount_intact old|new: that dfs-mount shows the stored attributes and content.
mount_intact () {
    mkdir -p m && $1 dfs-mount "$PWD/m" && stored mount && umount m
}
# The endpoint in s3-key.json is out of date, because the gateway gets a new port at each start.
objects_intact () {
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && AWS_ACCESS_KEY_ID=$(json id c/s3-key.json) &&
        AWS_SECRET_ACCESS_KEY=$(json secret c/s3-key.json) && stored --endpoint "$s3" s3
}
queue_is_empty () {
    dfs-client admin webhook list --json >queues.json && test "$(json 0.queued queues.json)" = 0
}
# old_python ARGUMENT…: runs the Python module of the old release with the new libdfs.
# AddressSanitizer must be loaded before all other libraries.
old_python () (
    export DFS_LIBRARY="$builddir/client/.libs/libdfs.so.0" PYTHONPATH="$PWD/module" ASAN_OPTIONS=detect_leaks=0
    LD_PRELOAD="$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p') $LD_PRELOAD" python3 -B "$@"
)
case_failed () {
    mounts_down
}

# cases_features WHEN: checks the data that release 1 could not store.
cases_features () {
    test_expect_success "$1, users, groups, keys, permissions, quotas and policies are intact and enforced" '
        stored access
    '

    test_expect_success FUSE "$1, a mount shows the stored owners, links, special files and extended attributes" '
        mount_intact new
    '

    test_expect_success "$1, the stored access key reads the S3 objects with their ETags and metadata" '
        objects_intact
    '

    test "$old_release" -lt 4 || test_expect_success "$1, only the stored password opens the web interface" '
        stored --endpoint "http://127.0.0.1:$(gateway_port c g1 web)" passwords
    '

    test "$old_release" -lt 5 || test_expect_success "$1, the stored links work, and allow only their own kind of access" '
        stored --endpoint "http://127.0.0.1:$(gateway_port c g1 web)" links
    '
}

cases_before_upgrade hard-link

test "$old_release" -lt 5 || test_expect_success 'the queued event is delivered' '
    wait_until 60 grep "s3:ObjectCreated:Put.*events/queued" event && wait_until 60 queue_is_empty
'

cases_features "at level $old_release"

test "$old_release" -ge 5 || test_expect_success 'AssumeRole asks for the upgrade' '
    curl -sS --aws-sigv4 aws:amz:us-east-1:sts --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
        -d Action=AssumeRole "$s3/" >out && grep -q "<ErrorResponse.*admin upgrade" out
'

test_expect_success OLD 'before the upgrade, the old release can run the cluster again and reads the new data' '
    cluster_down c && old each_broker --fsck && old dfs-cluster start "$PWD/c" && wait_until 60 old_health_ok &&
    files_intact old && old dfs-client cat /new/dir/more >out && cmp out twice && old all_verified &&
    cluster_down c && dfs-cluster start "$PWD/c" && wait_until 60 level $old_release $new_level
'

cases_upgrade
cases_features "at level $new_level"

test_expect_success OLD 'dfs-client of the old release sees the same history, users, permissions and quotas' '
    old stored history access
'

test_expect_success OLD,FUSE 'dfs-mount of the old release reads and writes in the upgraded cluster' '
    mount_intact old && old dfs-mount "$PWD/m" && cp more m/mounted && cp more expected &&
    for file in m/mounted expected; do
        printf patch | dd of=$file bs=1 seek=70000 conv=notrunc status=none || return 1
    done &&
    umount m && dfs-client cat /mounted >out && cmp expected out
'

test_expect_success OLD 'dfs-gateway of the old release reads and writes in the upgraded cluster' '
    dfs-cluster stop "$PWD/c" g1 && old dfs-cluster start "$PWD/c" g1 &&
    test "/proc/$(cluster_pid c g1)/exe" -ef "$(release_prefix $old_release)/bin/dfs-gateway" && objects_intact &&
    s3_curl -T twice "$s3/bucket/twice" && dfs-client cat /bucket/twice >out && cmp twice out
'

test "$old_release" -lt 4 || test_expect_success 'the Python module of the old release works with the new library' '
    mkdir module && tar -C module -xf "$srcdir/t/data/release-$old_release-python.tar.xz" &&
    old_python "$srcdir/t/upgrade/module.py" "$srcdir/t/data/release-$old_release-replies.json"
'

# Release 1 rejects a cluster.cfg that has a section for gateways.
test_expect_success OLD 'the clients of all releases read a file that was written at the new level' '
    random_file latest 300000 latest && dfs-client put latest /latest &&
    sed "/^gateways/,\$d" c/cluster.cfg >c/client.cfg && old_clients_read /latest latest --config c/client.cfg &&
    test_must_fail old_clients_read /latest more --config c/client.cfg
'

test_expect_success 'a stored user can write, the stored snapshot can be restored, and all replicas are intact' '
    dfs-client --user anna put more /shared/new && dfs-client cat /shared/new >out && cmp more out &&
    dfs-client cat --at before /t/deleted >deleted && dfs-client restore --at before /t &&
    dfs-client cat /t/deleted >out && cmp deleted out && test "$(dfs-client cat /t/edited)" = first && all_verified
'

test_expect_success 'the comparison with the old release notices these changes' '
    test_expect_code 1 stored files >out && cat out && grep -q "^differs: m/t/edited:" out && grep -q "^differs: ls .* /shared:" out
'

cases_downgrade_refused
cases_aged
