#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Rotation of the master key rewrites no data, and survives crashes at every step"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

readable () {
    reads_as /small small && reads_as /acme/old large && reads_as /acme/new large
}
keys_in_file () {
    test "$(wc -l <c/keys/master-key)" = "$1"
}
crash_brokers () {
    for broker in b1 b2 b3; do
        kill -KILL "$(cluster_pid c $broker)" || return 1
    done && dfs-cluster stop -q c b1 b2 b3 && dfs-cluster start -q c b1 b2 b3
}
finished () {
    key_status_is rotation none && key_status_is keys_to_rewrap 0 && keys_in_file 1 && readable
}

test_expect_success 'rotate replaces the key, and keeps all chunks' '
    cluster_make c --encrypt --brokers 3 --workers 1 >recovery && patient && dfs-cluster start c &&
    echo small >small && random_file large 300000 1 && dfs-client put small / &&
    dfs-client mkdir --encrypt managed /acme && dfs-client put large /acme/old && dfs-client snapshot create first &&
    dfs-client rekey /acme && dfs-client put large /acme/new &&
    dfs-client mkdir --encrypt end-to-end /vault >/dev/null && dfs-client put small /vault/ &&
    chunk_ids /acme/old >before && old=$(key_status master_key) && recovery=$(key_status recovery_key) &&
    cp c/keys/master-key first-key && dfs-client admin encryption rotate && finished &&
    ! key_status_is master_key $old && key_status_is recovery_key $recovery && ! grep -f first-key c/keys/master-key &&
    chunk_ids /acme/old >after && test_cmp before after &&
    crash_brokers && readable && reads_as /acme/old large --at first && reads_as /vault/small small &&
    dfs-client admin audit >out && grep "new master key $(key_status master_key)" out
'

test_expect_success 'a rotation waits for a broker that is down' '
    old=$(key_status master_key) && dfs-cluster stop c b3 &&
    fails_with 5 "b3 (down)" dfs-client admin encryption rotate &&
    fails_with 1 "has not confirmed" "$builddir/t/lib/rotate_crash" 100 outdated >unused &&
    key_status_is master_key $old && key_status_is rotation announced && keys_in_file 2 && readable &&
    next=$(key_status next_key) && dfs-cluster start c b3 && crash_brokers && readable &&
    dfs-client admin encryption rotate && key_status_is master_key $next && finished
'

test_expect_success 'a recovery key that cannot be printed is not used' '
    fails_with 1 "cannot print the recovery key" sh -c "dfs-client admin encryption rotate --recovery >/dev/full" &&
    key_status_is recovery_key $recovery && readable && dfs-client admin encryption rotate && finished
'

test_expect_success 'neither is one whose file cannot be synced' '
    test_must_fail on_bad_disk /unsynced "flush EIO" dfs-client admin encryption rotate --recovery >unsynced 2>err &&
    grep "cannot print the recovery key" err && key_status_is recovery_key $recovery && dfs-client admin encryption rotate && finished
'

test_expect_success 'there are more generations than one log entry rewraps' '
    dfs-client mkdir -q --encrypt managed $(seq -f /tenant%g 300) && dfs-client put small /tenant300/ &&
    key_status_is managed_keys 302
'

# The steps are: announce, switch, the first batch of keys, and the last batch.
step=0
for state in none announced rewrapping rewrapping none; do
    test_expect_success "the client and all brokers are killed after $step steps" '
        old=$(key_status master_key) &&
        test_expect_code 137 "$builddir/t/lib/rotate_crash" $step >printed && crash_brokers &&
        key_status_is rotation $state && keys_in_file 2 && readable && reads_as /tenant300/small small &&
        dfs-client mkdir --encrypt managed /during$step && dfs-client put small /during$step/ &&
        if test $step -ge 2; then cp printed recovery; fi &&
        if test $state = rewrapping; then
            wait_until 30 status_says "rotation of the master key is not finished" && ! key_status_is keys_to_rewrap 0
        fi &&
        dfs-client admin encryption rotate && finished && ! key_status_is master_key $old
    '
    step=$((step + 1))
done

test_expect_success 'the brokers are killed while the client runs' '
    before=$(cat c/logs/b?.log | grep -c admin_master_key) &&
    { dfs-client admin encryption rotate & } && client=$! &&
    wait_until 30 eval "test \$(cat c/logs/b?.log | grep -c admin_master_key) -gt $before" && crash_brokers &&
    { wait $client || dfs-client admin encryption rotate; } && finished
'

test_expect_success 'the last recovery key opens everything, even in the middle of a rotation' '
    test_expect_code 137 "$builddir/t/lib/rotate_crash" 3 >>recovery && rm c/keys/master-key && crash_brokers &&
    fails_with 5 "lacks the master key" dfs-client cat /small &&
    dfs-client admin encryption recover --recovery-key recovery && finished && crash_brokers && readable &&
    for dir in tenant300 during0 during1 during2 during3 during4; do reads_as /$dir/small small || return 1; done &&
    cluster_down c
'

test_done
