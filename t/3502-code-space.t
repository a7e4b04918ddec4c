#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Coded and compressed files take the promised space, and workers stay small (a gigabyte with DFS_LONG)"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"

# The allowance for reserves and indexes is 2 MiB for each worker in the short run.
mib=64 limit=$((64 * 155 / 100 + 12))
test -z "${DFS_LONG-}" || mib=1024 limit=$((1024 * 155 / 100))

# used CLUSTER: the MiB that the file system has allocated to the workers' directories.
used () {
    du -sc --block-size=1M "$1"/data/w* | awk 'END { print $1 }'
}
uses_at_most () {
    test "$(used "$1")" -le "$2"
}
# Sanitizers add memory of their own.
ldd "$builddir/worker/dfs-worker" | grep -q "lib[at]san" || test_set_prereq PLAIN_BUILD

test_expect_success "$mib MiB of random data take 1.55 times their size on six workers" '
    cluster_make c --workers 6 --replicas 2 && patient && short_grace &&
    dfs-cluster start c && dfs-client admin policy set default --code 4+2 --code-after 0 &&
    random_file f $((mib << 20)) 1 && dfs-client put f /f && wait_until 120 is_coded /f 6 && wait_until 60 uses_at_most c $limit &&
    echo "$(used c) MiB" && dfs-client cat /f | cmp - f
'

test_expect_success 'the file is readable without two workers' '
    dfs-cluster kill c w1 KILL && dfs-cluster kill c w4 KILL && dfs-client get /f back && cmp f back && rm back
'

test_expect_success PLAIN_BUILD 'no worker has used more than 256 MiB of memory' '
    for w in w2 w3 w5 w6; do
        peak=$(awk "/^VmHWM/ { print \$2 }" /proc/$(cluster_pid c $w)/status) && echo "$w: $peak KiB" && test $peak -le 262144 || return 1
    done
'

# Two replicas of the files would need 480 MiB. The limit on repair traffic slows the conversion,
# so the uploads must wait for it.
import () {
    for i in $(seq 60); do random_file f $((4 << 20)) 1$i && dfs-client put f /import/$i || return 1; done
}
test_expect_success 'an import with --code-after 0 fits where its replicas would not' '
    cluster_down c && rm -r c && cluster_make small --workers 5 --replicas 2 && patient && short_grace &&
    set_capacity 95MiB w1 w2 w3 w4 w5 && add_setting repair "bandwidth = 40MiB" && dfs-cluster start small &&
    dfs-client admin policy set default --code 4+1 --code-after 0 && dfs-client mkdir /import && import &&
    wait_until 120 is_coded /import/60 5 && dfs-client cat /import/60 | cmp - f && cluster_down small
'

# A nearly full worker keeps the replicas of coded chunks for a minute, so this takes several minutes.
test -z "${DFS_LONG-}" || test_expect_success 'such an import waits for the quarantine' '
    cluster_make slow --workers 3 --replicas 2 && patient && set_capacity 200MiB w1 w2 w3 && dfs-cluster start slow &&
    dfs-client admin policy set default --code 4+2 --code-after 0 &&
    for i in $(seq 21); do random_file f $((16 << 20)) 2$i && dfs-client put f /$i || return 1; done &&
    dfs-client cat /21 | cmp - f && cluster_down slow && rm -r slow
'

# tree_takes CLUSTER on|off: prints the KiB that this project's source takes with that compression setting.
tree_takes () {
    { cluster_up "$1" --workers 2 --replicas 2 && dfs-client admin policy set default --compress "$2" && dfs-client put -r tree /tree &&
        dfs-client get -r /tree "$1.back" && diff -r tree "$1.back" && cluster_down "$1"; } >&2 &&
        du -sc --block-size=1K "$1"/data/w*/volumes | awk 'END { print $1 }'
}
test_expect_success 'a source tree takes less than half of the space with compression' '
    mkdir tree && (cd "$srcdir" && find worker ${DFS_LONG:+broker client msgs common} -name "*.[ch]" | tar -cf - -T -) | tar -C tree -xf - &&
    plain=$(tree_takes plain off) && compressed=$(tree_takes compressed on) && echo "$compressed KiB instead of $plain KiB" &&
    test $((compressed * 2)) -lt $plain
'

test_done
