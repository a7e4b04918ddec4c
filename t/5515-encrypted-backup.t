#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Encrypted metadata backups, their copies on workers, and resurrect with the recovery key"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

NAME=name-marker-0123456789

lose_broker () {
    dfs-cluster stop -q c && rm -rf c/data/b1
}
restore () {
    lose_broker && dfs-cluster mark --new c b1 && dfs-broker --node b1 --restore "$@"
}
readable () {
    reads_as /acme/$NAME large && reads_as /acme/small small
}
# A worker that has just started asks for the metadata at once.
copy_is_current () {
    dfs-cluster stop -q c w1 && dfs-cluster start -q c w1 && wait_until 60 copy_reaches "$(dfs-client stat --json /acme/small | json version /dev/stdin)" &&
        wait_until 60 key_status_is worker_copy_current true
}
copy_reaches () {
    dfs-broker --check-backup c/data/w1/names >copy && test "$(sed "s/^version=//; s/ .*//" copy)" -ge "$1"
}

test_expect_success 'without a master key, backups and copies show the names' '
    cluster_up c --workers 1 && echo small >small && random_file large 300000 1 && dfs-client put small /$NAME &&
    dfs-client admin backup plain.bak && grep -q $NAME plain.bak &&
    dfs-cluster stop c w1 && dfs-cluster start c w1 && wait_until 60 grep -q $NAME c/data/w1/names
'

test_expect_success 'with a master key, they do not' '
    dfs-client admin encryption init -q >recovery && dfs-client mkdir --encrypt managed /acme &&
    dfs-client put large /acme/$NAME && dfs-client put small /acme/ &&
    dfs-client admin backup a.bak && dfs-client admin backup - >piped.bak && copy_is_current &&
    files_lack $NAME a.bak piped.bak c/data/w1
'

test_expect_success 'an unencrypted backup still opens, but cannot be continued' '
    dfs-client admin backup check --json plain.bak >out && test "$(json files out) $(json encrypted out)" = "1 false" &&
    cp plain.bak same && fails_with 3 "make a new full backup" dfs-client admin backup --add plain.bak && cmp same plain.bak
'

test_expect_success OLD 'old clients get no backup' '
    fails_with 1 "upgrade it to dfs 0.3.0" release 2 dfs-client admin backup old.bak
'

test_expect_success 'check uses the master key or the recovery key, or else only checksums' '
    dfs-client admin backup check a.bak >out && grep "valid encrypted metadata backup.* 3 files" out &&
    on elsewhere dfs-client admin backup check --recovery-key recovery piped.bak >out && grep " 3 files" out &&
    on elsewhere dfs-client admin backup check a.bak >out && grep "content was not checked" out &&
    dfs-client admin encryption new-key >wrong &&
    fails_with 5 "needs master key $(key_status master_key) or recovery key $(key_status recovery_key)" \
        dfs-client admin backup check --recovery-key wrong a.bak &&
    head -c 3000 a.bak >short.bak && fails_with 7 "damaged or truncated" dfs-client admin backup check short.bak &&
    fails_with 7 "damaged or truncated" on elsewhere dfs-client admin backup check short.bak
'

test_expect_success '--add continues a backup across a restart and a torn end' '
    dfs-client put small /second && dfs-client admin backup --add a.bak && dfs-cluster stop c b1 && dfs-cluster start c b1 &&
    mkdir many && for i in $(seq 400); do random_file many/$i 4000 $i || return 1; done &&
    dfs-client put -r many /acme/many && dfs-client admin backup --add a.bak && truncate -s -10 a.bak &&
    dfs-client put small /third-$NAME && dfs-client admin backup --add a.bak && ! grep $NAME a.bak &&
    dfs-client admin backup check --json a.bak >out && test "$(json files out) $(json cut out)" = "405 0"
'

test_expect_success 'a broker is restored with the master key' '
    restore a.bak && dfs-cluster start c && readable && reads_as /acme/many/400 many/400
'

test_expect_success 'after a rotation, an older backup needs the recovery key' '
    dfs-client admin backup b.bak && dfs-client admin encryption rotate &&
    fails_with 3 "master key has changed" dfs-client admin backup --add b.bak &&
    fails_with 5 "recovery-key" restore b.bak && dfs-broker --node b1 --restore b.bak --recovery-key recovery &&
    dfs-cluster start c && fails_with 5 "encryption recover" dfs-client cat /acme/small &&
    wait_until 60 grep "names_not_kept.*key is not available" c/logs/w1.log && key_status_is worker_copy_current false &&
    dfs-client admin encryption recover --recovery-key recovery && readable
'

test_expect_success '--follow starts a new backup after each rotation' '
    { dfs-client admin backup --follow followed.bak & } && follower=$! && wait_until 30 test -e followed.bak &&
    for round in 1 2; do
        dfs-client admin encryption rotate && wait_until 30 dfs-client admin backup check followed.bak || return 1
    done && kill $follower
'

test_expect_success 'resurrect works with the master key' '
    dfs-client put small /acme/ && copy_is_current && lose_broker && dfs-cluster resurrect c >out && grep "backup: encrypted" out &&
    dfs-cluster resurrect --go c && readable
'

test_expect_success 'resurrect works with the newest recovery key alone' '
    dfs-client admin encryption rotate --recovery >newest && dfs-client put small /acme/ && copy_is_current &&
    lose_broker && rm c/keys/master-key &&
    fails_with 5 "recovery-key" dfs-cluster resurrect --go c &&
    fails_with 5 "needs master key" dfs-cluster resurrect --go --recovery-key recovery c &&
    dfs-cluster resurrect --go --recovery-key newest c && readable &&
    files_lack "$(sed -n "s/^dfs-recovery-//p" newest)" c && files_lack $NAME c/data/w1 &&
    dfs-cluster stop c && dfs-cluster start c && readable && cluster_down c
'

test_done
