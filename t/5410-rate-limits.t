#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Rate limits slow down every interface and every release of the client, without errors"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/rate_limits.sh"
fuse_prereq

anna () {
    dfs-client --user anna "$@"
}

# A bucket starts with one second of its rate, and the last chunk need not be paid for. At 512 KiB/s,
# 1 MiB in chunks of 64 KiB therefore takes at least 0.87 s.
test_expect_success 'a cluster has a user, a gateway and small chunks' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && dfs-client admin policy set default --chunk-size 64KiB &&
    dfs-client admin user add anna --here --write / && dfs-client admin user add ben --here --write / &&
    for i in 1 2 3 4 5 6 7 8 9 10; do random_file f$i 1048576 $i || return 1; done &&
    mkdir small && for i in $(seq 10 49); do random_file small/$i 1024 $i || return 1; done &&
    dfs-client mkdir /bucket && dfs-client put f1 /bucket/f
'

test_expect_success 'limits are set, changed, listed, removed and audited' '
    dfs-client admin limit list >out && grep "no rate limits" out &&
    dfs-client admin limit anna --read 200MiB --write 100MiB --ops 2000 --priority low &&
    dfs-client admin limit anna --write none --ops 10 && dfs-client admin limit list >out && cat out &&
    grep -E "^anna +user +200 MiB/s +- +10/s +low$" out && dfs-client admin limit list --json >out &&
    test "$(json 0.read_bytes_per_second out) $(json 0.ops_per_second out) $(json 0.priority out)" = "209715200 10 low" &&
    anna admin limit list | grep ^anna && dfs-client --user ben admin limit list | grep "no rate limits" &&
    test_expect_code 5 anna admin limit remove anna &&
    dfs-client admin limit remove anna && dfs-client admin limit | grep "no rate limits" &&
    dfs-client admin audit >out && cat out && grep "admin limit anna --write none --ops 10$" out
'

test_expect_success 'unknown names and gateways are refused, and a user may be called list' '
    test_expect_code 3 dfs-client admin limit nobody --ops 5 2>err && grep "no such user, group or program key" err &&
    test_expect_code 2 dfs-client admin limit gateway --ops 5 2>err && grep "cannot limit a gateway" err &&
    dfs-client admin user add list --here && dfs-client admin limit set list --ops 5 &&
    dfs-client admin limit list | grep "^list " && dfs-client admin limit remove list
'

test_expect_success 'put and get are limited' '
    limit anna --write 512KiB && takes_at_least 85 anna put f2 /f2 &&
    limit anna --read 512KiB && takes_at_least 85 anna get /f2 out && cmp f2 out
'

test_expect_success 'transfers and rewrites in an encrypted directory are limited' '
    anna mkdir --encrypt end-to-end /vault >token && dfs-client share --manage /vault anna &&
    limit anna --write 512KiB && takes_at_least 85 anna put f2 /vault/f &&
    takes_at_least 85 anna rekey --rewrite /vault >token &&
    limit anna --read 512KiB && takes_at_least 85 anna get /vault/f out && cmp f2 out
'

test_expect_success 'inline files count as bytes' '
    limit anna --write 16KiB && takes_at_least 140 anna put -r small /small &&
    dfs-client explain /small/10 | grep -i inline &&
    limit anna --read 16KiB && takes_at_least 140 anna cat $(seq -f /small/%g 10 49) /small/10 >out &&
    anna cat /small/10 | cmp - small/10
'

test_expect_success 'operations are limited' '
    limit anna --ops 20 && takes_at_least 90 anna mkdir $(seq -f /dir%g 40) &&
    test "$(dfs-client ls / | grep -c dir)" = 40
'

# With these limits, the commands would need more than a quarter of an hour.
test_expect_success 'other users, and chunks that the cluster already has, are not limited' '
    limit anna --write 1KiB --read 1KiB && dfs-client --user ben put f3 /f3 && dfs-client --user ben get /f3 out &&
    anna put f3 /f3-again
'

test_expect_success 'the members of a group and their keys share its limit' '
    dfs-client admin limit remove anna && anna key add job && dfs-client admin group add team anna ben &&
    limit team --read 1MiB &&
    takes_at_least 85 both "dfs-client --user job get /f2 out1" "dfs-client --user ben get /f3 out2" &&
    cmp f2 out1 && cmp f3 out2 && dfs-client admin limit remove team
'

test_expect_success 'a key has a limit of its own' '
    limit job --read 512KiB && takes_at_least 85 dfs-client --user job get /f2 out && dfs-client admin limit remove job
'

# One request for eight paths leaves carl, who has one operation per second, with a debt of seven seconds.
after_debt () {
    dfs-client --user carl stat $(seq -f /dir%g 8) >/dev/null && dfs-client --user carl "$@"
}
# The chunks of an upload are placed in any order, so each must be large enough to cause the debt.
test_expect_success 'a wait that is longer than the timeout is no error, for any kind of request' '
    dfs-client admin user add carl --here --write / && limit anna --write 8KiB && limit ben --read 8KiB && limit carl --ops 1 &&
    head -c 70000 f4 >two-chunks && dfs-client put two-chunks /two-chunks && head -c 131072 f5 >other &&
    { takes_at_least 700 anna put --timeout 5 other /other & put=$!; } &&
    { takes_at_least 700 dfs-client --user ben get --timeout 5 /two-chunks out & get=$!; } &&
    takes_at_least 690 after_debt mkdir --timeout 5 /late &&
    wait $put && wait $get && cmp two-chunks out && dfs-client cat /other | cmp - other &&
    dfs-client admin limit remove ben carl
'

has_begun () {
    test -s partial
}
test_expect_success 'a transfer that waits goes on at once when its limit is removed' '
    limit anna --read 1KiB && dfs-client put --chunk-size 64KiB f6 /f6 &&
    { anna cat /f6 >partial & reader=$!; } && wait_until 10 has_begun && test $(wc -c <partial) -lt 1048576 &&
    dfs-client admin limit remove anna && wait $reader && cmp f6 partial
'

DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0
python () {
    DFS_LIBRARY=$DFS_LIBRARY PYTHONPATH=$srcdir/client/python DFS_USER=anna ASAN_OPTIONS=detect_leaks=0 \
        LD_PRELOAD=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p') python3 -B -c "import dfs; $1"
}
test_expect_success python3 'Python is limited' '
    limit anna --write 512KiB --read 512KiB &&
    takes_at_least 85 python "f = dfs.open(\"/f7\", \"wb\"); f.write(open(\"f7\", \"rb\").read()); f.close()" &&
    takes_at_least 85 python "assert dfs.open(\"/f7\", \"rb\").read() == open(\"f7\", \"rb\").read()"
'

test_expect_success FUSE 'a mount is limited' '
    mkdir mnt && mount_at mnt user=anna && limit anna --write 512KiB --read 512KiB &&
    takes_at_least 85 cp f8 mnt/f8 && takes_at_least 85 cmp f2 mnt/f2 && umount mnt && dfs-client cat /f8 | cmp - f8
'

test_expect_success curl 'S3 requests are charged to the owner of the access key' '
    s3_key annas --owner anna && limit anna --write 512KiB --read 512KiB &&
    takes_at_least 85 s3_curl -T f9 "$s3/bucket/f9" && takes_at_least 85 s3_curl -o out "$s3/bucket/f9" && cmp f9 out
'

test_expect_success curl 'web requests are charged to the user who logged in' '
    web=http://127.0.0.1:$(gateway_port c g1 web) && (export DFS_USER=anna && login) && limit anna --write 512KiB --read 512KiB &&
    takes_at_least 85 api PUT "file?path=/f10" -f --data-binary @f10 &&
    takes_at_least 85 api GET "file?path=/f10" -f -o out && cmp f10 out
'

for old_release in $releases; do
    test_expect_success OLD "the client of release $old_release is limited" '
        sed "/^gateways/,/^[a-z]/ { /^gateways/d; /^ /d; }" c/cluster.cfg >c/old.cfg &&
        random_file old 1048576 10$old_release && limit anna --write 512KiB --read 512KiB &&
        takes_at_least 85 old anna put --config c/old.cfg old /old$old_release &&
        takes_at_least 85 old anna get --config c/old.cfg /old$old_release out && cmp old out &&
        limit anna --ops 20 && takes_at_least 90 old anna mkdir --config c/old.cfg $(seq -f /old$old_release-%g 40)
    '
done

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
