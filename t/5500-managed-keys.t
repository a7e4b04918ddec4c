#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Managed keys: an encrypted root, and tenants with keys of their own"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

MARKER=plaintext-marker-0123456789

test_expect_success 'init --encrypt prints the recovery key, and stores only the master key' '
    cluster_make c --encrypt -q --workers 1 --chunk-size 1MiB >recovery && patient &&
    test "$(wc -l <recovery)" = 1 && grep -qE "^dfs-recovery-[0-9a-f]{64}$" recovery &&
    test "$(stat -c %a c/keys/master-key)" = 600 && files_lack "$(cut -d- -f3 recovery)" c &&
    ! grep master-key c/cluster.cfg && dfs-cluster start c
'

test_expect_success 'the root is encrypted from the start' '
    echo $MARKER >small && yes $MARKER | head -c 2500000 >large &&
    dfs-client put small large / && reads_as /small small && reads_as /large large &&
    files_lack $MARKER c &&
    dfs-client stat /small >out && grep "encrypted with a managed key" out &&
    dfs-client stat --json / /large >out && test "$(json 0.encryption out) $(json 1.encryption out)" = "managed managed"
'

test_expect_success OLD 'old clients are refused before they send content' '
    for n in 1 2; do
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client cat /small &&
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client put small /old &&
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client put large /old || return 1
    done && files_lack $MARKER c
'

test_expect_success 'a tenant has a key of its own, which only users with permissions get' '
    dfs-client mkdir /open && machine_add anna --write /open && machine_add ben --write /open &&
    dfs-client mkdir --encrypt managed /acme &&
    dfs-client share /acme --private && dfs-client share /acme anna --write &&
    on anna dfs-client put small large /acme/ && on anna dfs-client cat /acme/large >got && cmp large got &&
    chunk_ids /large >outer && chunk_ids /acme/large >inner && test -z "$(comm -12 outer inner)" &&
    fails_with 5 "" on ben dfs-client cat /acme/small &&
    fails_with 5 "" on ben dfs-client put small /acme/other &&
    fails_with 5 "" on ben dfs-client rekey /acme && fails_with 5 "" on anna dfs-client rekey /acme
'

test_expect_success 'rekey keeps old files readable, and --rewrite replaces their chunks' '
    dfs-client rekey /acme && chunk_ids /acme/large >same && test_cmp inner same &&
    on anna dfs-client cat /acme/large >got && cmp large got &&
    on anna dfs-client put large /acme/new && chunk_ids /acme/new >new && test -z "$(comm -12 inner new)" &&
    dfs-client rekey --rewrite /acme && chunk_ids /acme/large >new && test -z "$(comm -12 inner new)" &&
    reads_as /acme/large large && reads_as /acme/small small
'

test_expect_success 'the cluster restarts unattended' '
    dfs-cluster stop c && dfs-cluster start c && reads_as /acme/large large && reads_as /small small
'

test_expect_success 'shred destroys the key of one tenant' '
    dfs-client snapshot create before && dfs-client admin encryption shred --force /acme &&
    test_must_fail dfs-client cat --at before /acme/small >got && test ! -s got && reads_as /large large
'

test_expect_success 'export gives the master key to brokers alone, and vault keys to nobody' '
    dfs-client mkdir --encrypt end-to-end /vault >/dev/null && ls c/keys/vault-* &&
    dfs-client stat /vault/ >out && grep "encrypted with an end-to-end key" out &&
    dfs-cluster export c for-broker b1 && cmp c/keys/master-key for-broker/keys/master-key &&
    test -e for-broker/keys/encryption-seed && dfs-cluster export c for-worker w1 &&
    ls for-worker/keys >out && ! grep -E "master|seed|vault" out && ls for-broker/keys >out && ! grep vault out &&
    cluster_down c
'

test_expect_success 'init --master-key leaves the root unencrypted' '
    cluster_up p --master-key --workers 1 && dfs-client mkdir --encrypt managed /acme &&
    dfs-client put small /acme/ && reads_as /acme/small small && files_lack $MARKER p &&
    dfs-client put small / && files_contain $MARKER p && dfs-client stat --json /small >out && ! grep encryption out
'

test_expect_success 'a bucket policy on an unencrypted directory gets a warning' '
    dfs-client admin policy create --replicas 1 --bucket-after 30d cold && dfs-client mkdir /plain &&
    dfs-client admin policy assign cold /plain 2>err && grep "not encrypted" err &&
    dfs-client admin policy assign cold /acme 2>err && test ! -s err
'

test_expect_success 'programs with keys write no core dumps' '
    pid=$(cluster_pid p b1) && grep -E "^Max core file size +0 +0" /proc/$pid/limits &&
    test "$(cat /proc/$pid/coredump_filter)" = 00000000 &&
    { dfs-client admin backup --follow backup & } && client=$! && wait_until 30 test -e backup &&
    test "$(cat /proc/$client/coredump_filter)" = 00000000 && kill $client && cluster_down p
'

test_expect_success 'without security there are no managed keys' '
    fails_with 2 "security = none" dfs-cluster init n --encrypt --security none &&
    test ! -e n/cluster.cfg && cluster_up n --security none --workers 1 &&
    fails_with 2 "security = none" dfs-client mkdir --encrypt managed /acme &&
    fails_with 2 "security = none" dfs-client admin encryption init && cluster_down n
'

test_done
