#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3, the web and a shared mount give exactly the access of the model of access_sim"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
skip_all_without FUSE
skip_all_without ACL
fuse_prereq

count=4
test -z "${DFS_LONG-}" || count=24
count=${DFS_SEEDS:-$count}

# replay SEED [MOUNT-PROGRAM]: replays the seed on a new cluster, and prints the tally.
replay () {
    {
        "$builddir/t/sim/access/access_sim" --script "$1" >script && shift && chmod 755 . && rm -rf c &&
            cluster_make c --workers 1 --replicas 1 --gateways 1 && patient &&
            sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c"
    } >&2 || return
    python3 -BS "$srcdir/t/access/replay.py" "$(gateway_port c g1 web)" "$(gateway_port c g1 s3)" "$@" <script
    replayed=$?
    cluster_down c >&2 && return $replayed
}
# exercised INTERFACE ACTION…: the interface has both allowed and denied each action.
exercised () {
    interface=$1 && shift
    for action; do
        grep "^$interface $action ok " tally && grep "^$interface $action denied " tally || return
    done
}

for seed in $(seq "$DFS_SEED" $((DFS_SEED + count - 1))); do
    test_expect_success "seed $seed gives the results and the access of the model" '
        replay $seed >>tally
    '
done

# A few other seeds may miss an action.
if test "$count" -ge 24 || test "$DFS_SEED,$count" = 1,4; then
    test_expect_success 'each interface has allowed and denied requests' '
        exercised web step read list add change delete && exercised s3 step read list add change delete &&
        exercised mount step read list add change delete && exercised cached-mount stat read list change &&
        exercised anonymous read && exercised link read
    '
fi

test_expect_success OLD 'the replay finds that the mount of release 4 ignores the permissions of its callers' '
    ! replay 1 "$(release_prefix 4)/bin/dfs-mount" 2>err && tail err &&
    grep -E "contrary to the model, mount:[0-9]+ can (read|list) .* through mount" err
'

test_done
