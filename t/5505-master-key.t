#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Brokers whose master key is missing or wrong, or comes from a command"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"

MARKER=plaintext-marker-0123456789

restart () {
    dfs-cluster stop -q "$1" && dfs-cluster start -q "$1"
}
readable () {
    reads_as /acme/small small && reads_as /acme/large large
}
# unavailable REASON: the tenant's files are refused for that reason, and others are served.
unavailable () {
    fails_with 5 "lacks the master key.*$1" dfs-client cat /acme/small &&
        fails_with 5 "$1" dfs-client put large /acme/new && fails_with 5 "$1" dfs-client put small /acme/new &&
        status_says "cannot serve encrypted directories.*$1.*encryption recover" && grep -q "^critical MASTER_KEY_UNAVAILABLE" status &&
        dfs-client put plain /plain && reads_as /plain plain && files_lack $MARKER c
}

test_expect_success 'an existing cluster gets a master key' '
    echo $MARKER >small && yes $MARKER | head -c 300000 >large && echo other >plain &&
    cluster_up c --workers 1 && dfs-client admin encryption status >out && grep "^master key  *none" out &&
    fails_with 5 "admin encryption init" dfs-client mkdir --encrypt managed /acme &&
    fails_with 3 "admin encryption init" dfs-client admin encryption rotate &&
    dfs-client admin encryption init >recovery && grep -q "^dfs-recovery-" recovery &&
    fails_with 4 "already has a master key" dfs-client admin encryption init &&
    dfs-client mkdir --encrypt managed /acme && dfs-client put small large /acme/ && readable &&
    key_status_is managed_keys 1 && key_status_is root_encrypted false && cp -p c/keys/master-key saved
'

test_expect_success 'only administrators manage the master key' '
    machine_add anna --write / && fails_with 5 "only administrators" on anna dfs-client admin encryption status &&
    fails_with 5 "only administrators" on anna dfs-client admin encryption rotate
'

test_expect_success 'without its key, the broker serves only unencrypted directories' '
    rm c/keys/master-key && restart c && unavailable "master-key" &&
    fails_with 5 "lacks the master key" dfs-client mkdir --encrypt managed /other &&
    fails_with 5 "lacks the master key" dfs-client rekey /acme &&
    fails_with 5 "lacks the master key" dfs-client admin backup backup &&
    key_status_is brokers.b1.has_master_key false && dfs-client ls /acme >out && grep -q small out
'

test_expect_success 'a wrong, a damaged and an exposed key file are reported as that' '
    (umask 077 && dfs-client admin encryption new-key >c/keys/master-key) &&
    wait_until 30 status_says "has a different key" && unavailable "has a different key" &&
    cut -c2- saved >c/keys/master-key && wait_until 30 status_says "contains no key" &&
    chmod 644 c/keys/master-key && cat saved >c/keys/master-key && wait_until 30 status_says "chmod 600"
'

test_expect_success 'the broker reads only a regular key file' '
    rm c/keys/master-key && mkdir -m 700 c/keys/master-key && test_when_finished "rmdir c/keys/master-key" &&
    wait_until 30 status_says "not a regular file"
'

test_expect_success 'the broker finds a key that an editor has saved, without a restart' '
    printf "\357\273\277# master key\r\n%s" "$(tr a-f A-F <saved)" >c/keys/master-key && chmod 600 c/keys/master-key &&
    wait_until 30 key_status_is brokers.b1.has_master_key true && readable && ! status_says "master key"
'

test_expect_success 'the recovery key replaces a lost master key' '
    rm c/keys/master-key && restart c && dfs-client admin encryption new-key >wrong &&
    fails_with 5 "not the cluster.s recovery key" dfs-client admin encryption recover --recovery-key wrong &&
    fails_with 5 "contains no key" dfs-client admin encryption recover --recovery-key plain &&
    test ! -e c/keys/master-key &&
    dfs-client admin encryption recover --recovery-key recovery && readable && ! cmp saved c/keys/master-key &&
    dfs-client admin encryption recover --recovery-key recovery >out && grep "nothing to recover" out
'

test_expect_success 'a key file is not read in part, and a secret key is not repeated in an error' '
    { cat recovery && seq 5000; } >long && { cat recovery && printf "%064d\n" $(seq 8); } >many &&
    fails_with 5 "too large" dfs-client admin encryption recover --recovery-key long &&
    fails_with 5 "more than 8 keys" dfs-client admin encryption recover --recovery-key many &&
    key=$(grep "^dfs-recovery-" recovery) &&
    fails_with 2 "the recovery key itself" dfs-client admin encryption recover --recovery-key "$key" && files_lack "$key" err
'

test_expect_success 'a command provides the key' '
    mv c/keys/master-key secret && echo "cat ../secret" >c/key.sh && cluster_key master-key-command "sh key.sh" &&
    restart c && readable && key_status_is source command &&
    dfs-broker --dump-config >dump && files_lack master-key-recheck dump
'

test_expect_success 'the command is repeated, so a key that it no longer prints is reported' '
    cluster_key master-key-recheck 1s && restart c && readable && mv secret away &&
    wait_until 30 key_status_is brokers.b1.only_in_memory true && readable &&
    mv away secret && wait_until 30 key_status_is brokers.b1.only_in_memory false
'

test_expect_success 'a command that fails or hangs is reported and retried' '
    echo "cat ../secret; exit 3" >c/key.sh && cluster_key master-key-timeout 500ms && restart c &&
    unavailable "failed with status 3" && files_lack "$(cat secret)" c status &&
    echo "exec tail -f /dev/null" >c/key.sh && restart c && unavailable "did not finish within" &&
    echo "cat ../secret" >c/key.sh && wait_until 60 key_status_is brokers.b1.has_master_key true && readable
'

test_expect_success 'the key of a command is rotated' '
    old=$(key_status master_key) &&
    fails_with 5 "new-key.*master-key-command" dfs-client admin encryption rotate &&
    dfs-client admin encryption new-key >new && cat new >>secret &&
    dfs-client admin encryption rotate >out && grep "remove the old key $old" out &&
    fails_with 5 "no new master key" dfs-client admin encryption rotate &&
    mv new secret && restart c && readable && test ! -e c/keys/master-key && cluster_down c
'

test_expect_success 'a file and a command exclude each other' '
    cluster_key master-key-file key && fails_with 2 "not both" dfs-client ls /
'

# Only the brokers named in the file "holders" get the key. The command is a child of its broker.
test_expect_success 'a leader without the key hands over to a broker that has it' '
    cluster_make r --encrypt --brokers 3 --workers 1 && patient && mv r/keys/master-key secret &&
    cat >r/key.sh <<-\EOT &&
	tr "\0" "\n" <"/proc/$1/cmdline" | grep -qxFf ../holders && cat ../secret
	EOT
    cluster_key master-key-command "sh key.sh \$PPID" && printf "b1\nb2\nb3\n" >holders &&
    dfs-cluster start r && dfs-client put small large / && echo b3 >holders && restart r &&
    wait_until 60 broker_is b3 leader && reads_as /large large &&
    wait_until 30 status_says "broker b1 lacks the master key" &&
    { dfs-client admin brokers transfer b1 || :; } && wait_until 30 grep -q master_key_handover r/logs/b1.log &&
    reads_as /small small && wait_until 60 broker_is b3 leader
'

test_expect_success 'brokers without the key still vote' '
    dfs-cluster stop r b2 && dfs-client put small /again && reads_as /again small &&
    dfs-cluster start r b2 && cluster_down r
'

test_expect_success 'a new encrypted cluster waits for its key, and never starts unencrypted' '
    cluster_make w --encrypt --workers 1 && mv w/keys/master-key secret &&
    { dfs-cluster start w & } && starter=$! && wait_until 30 grep -q "seed_failed.*master key" w/logs/b1.log &&
    mv secret w/keys/master-key && wait $starter && key_status_is root_encrypted true && cluster_down w
'

test_done
