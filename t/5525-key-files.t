#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Commands that write key files, backups and disk labels destroy nothing else"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

DIGEST=$(echo image | sha256sum | cut -c-64)
umask 077

encryption () {
    dfs-client admin encryption "$@"
}
survives_restart () {
    dfs-cluster restart -q "$1" && reads_as /small small
}
# with_file FILE: prints the configuration of c with that master key file.
with_file () {
    sed "/^cluster\$/a\\    master-key-file = \"$1\"" c/cluster.cfg
}

test_expect_success 'rotate removes the old key only when a worker has a backup under the new one' '
    cluster_make c --encrypt -q --workers 1 >recovery && patient && dfs-cluster start c &&
    echo small >small && dfs-client put small / && cp -Rp c/keys old-keys && dfs-client admin backup first.bak &&
    wait_until 60 key_status_is worker_copy_current true && encryption rotate &&
    dfs-client admin backup check c/data/w1/names && ! grep -f old-keys/master-key c/keys/master-key
'

test_expect_success 'without a worker, the old key stays' '
    dfs-cluster stop c w1 && test_when_finished "dfs-cluster start c w1" &&
    encryption rotate 2>err && grep "keep the old key" err && dfs-client admin backup check c/data/w1/names
'

test_expect_success 'a recovery key is not sent to /dev/null, and a preview changes nothing' '
    id=$(key_status recovery_key) && cp c/keys/master-key before &&
    fails_with 1 /dev/null sh -c "dfs-client admin encryption rotate --recovery >/dev/null" &&
    encryption rotate --recovery --dry-run >out && grep "would retire recovery key $id" out &&
    key_status_is recovery_key $id && cmp before c/keys/master-key
'

test_expect_success OLD 'the leader does not let an old client choose the recovery key' '
    cp c/keys/master-key before && cat recovery >>c/keys/master-key &&
    fails_with 5 "cannot be the master key" release 3 dfs-client admin encryption rotate && cp before c/keys/master-key
'

test_expect_success 'rotate follows a link, keeps notes, and takes no note for the new key' '
    mkdir device && cp c/keys/master-key before && mv c/keys/master-key device/key && ln -s "$PWD/device/key" c/keys/master-key &&
    { echo "# a comment" && cat recovery && echo "sha256:$DIGEST"; } >notes && cat notes >>device/key &&
    encryption rotate && test -L c/keys/master-key && ! grep -f before device/key &&
    tail -n 3 device/key >out && test_cmp notes out &&
    grep -vFf notes device/key >out && cat out >device/key && survives_restart c
'

test_expect_success 'a link to an unplugged device is not replaced' '
    mv device unplugged && test_when_finished "mv unplugged device" &&
    fails_with 5 "mount its device" encryption recover --recovery-key recovery && test -L c/keys/master-key
'

test_expect_success 'recover replaces a key that is only in memory, with an empty file and a key from paper' '
    rm c/keys/master-key && : >c/keys/master-key &&
    sed "s/.\$//" recovery >short && fails_with 5 "has 63" encryption recover --recovery-key short &&
    cut -d- -f3 recovery | sed "s/..../&-/g; s/0/O/g; s/^/Key #1: dfs-recovery-/" >paper &&
    encryption recover --recovery-key - <paper && survives_restart c
'

test_expect_success 'a new cluster does not adopt the key file of another' '
    with_file "$PWD/shared" >shared.cfg && dfs-cluster init one --from shared.cfg --encrypt >out &&
    fails_with 5 "another cluster" dfs-cluster init two --from shared.cfg --encrypt &&
    with_file "$PWD/c/keys/master-key" >shared.cfg &&
    fails_with 5 "another cluster" dfs-cluster init two --from shared.cfg --encrypt
'

test_expect_success 'rotate removes nothing from a file that may be shared' '
    cp c/keys/master-key outside && cp c/cluster.cfg saved.cfg && cluster_key master-key-file "$PWD/outside" &&
    test_when_finished "cp outside c/keys/master-key && cp saved.cfg c/cluster.cfg" && dfs-cluster restart c b1 &&
    encryption rotate >out && grep -f c/keys/master-key outside && grep "unless another cluster" out
'

test_expect_success 'init leaves the keys of a cluster without cluster.cfg alone' '
    rm one/cluster.cfg && test_expect_code 4 dfs-cluster init one && test -e one/keys/encryption-seed
'

test_expect_success 'export keeps a master key in use, and another cluster' '
    dfs-cluster export c box b1 && mkdir stale && cp -R old-keys stale/keys && cp -R c/cluster.cfg c/run stale/ &&
    fails_with 4 "has not retired" dfs-cluster export stale box b1 && cmp c/keys/master-key box/keys/master-key &&
    dfs-cluster init other && fails_with 4 "another cluster" dfs-cluster export other box b1
'

test_expect_success 'a copy of a secret key is not taken for a public key' '
    cp c/keys/user-admin_secret c/keys/user-admin_secret.bak && dfs-cluster export c for-worker w1 &&
    rm c/keys/user-admin_secret.bak && test -e for-worker/keys/user-admin && test ! -e for-worker/keys/user-admin_secret.bak
'

test_expect_success 'previews change nothing' '
    cat c/cluster.cfg c/keys/* c/data/w1/dfs-mark >before &&
    dfs-cluster remove-worker --force --dry-run c w1 >out && grep "not drained" out &&
    fails_with 1 "only voting broker" dfs-cluster remove-broker --dry-run c b1 &&
    dfs-cluster rescue --dry-run c >out && grep "would replace" out &&
    dfs-worker --node w1 --format c/data/w1 --force --dry-run >out && grep "worker w1 of this cluster" out &&
    fails_with 2 "requires --format" dfs-worker --node w1 --rebuild-index --dry-run &&
    cat c/cluster.cfg c/keys/* c/data/w1/dfs-mark >after && cmp before after
'

test_expect_success 'a backup follows a link, replaces no pipe, and has one writer' '
    cp first.bak device/nightly && ln -s device/nightly nightly && dfs-client admin backup nightly &&
    test -L nightly && ! cmp first.bak nightly && test "$(echo device/nightly*)" = device/nightly &&
    mkfifo pipe && fails_with 2 "not a regular file" dfs-client admin backup pipe &&
    fails_with 1 "another command" flock device/nightly.part dfs-client admin backup nightly &&
    fails_with 1 "another command" flock nightly dfs-client admin backup --add nightly
'

test_expect_success 'a rescue that does not reach the leader keeps the valid key' '
    dfs-cluster stop c && cp c/keys/user-admin_secret valid &&
    test_expect_code 6 dfs-cluster rescue c && test_expect_code 6 dfs-cluster rescue c &&
    cmp valid c/keys/previous-admin_secret && rm c/keys/rescue-admin && cp old-keys/user-admin* c/keys/
'

test_expect_success 'a restore names its recovery key, and the newer backups survive it' '
    cp c/data/w1/names newer && cp nightly newer.bak && rm -r c/data/b1 && dfs-cluster mark --new c b1 &&
    cp old-keys/master-key c/keys/ && dfs-broker --node b1 --restore first.bak >out && grep "recovery key.*$id" out &&
    dfs-cluster start c && wait_until 60 eval "! cmp -s newer c/data/w1/names" && cmp newer c/data/w1/names.[0-9]* &&
    dfs-client admin backup nightly 2>err && grep "was kept as" err && cmp newer.bak device/nightly.[0-9]* && cluster_down c
'

test_expect_success 'a new cluster waits for its seed and for an unambiguous key, and ignores a digest' '
    cluster_make d --encrypt --workers 0 >out && mv d/keys/master-key secret && mv d/keys/encryption-seed . &&
    echo "$DIGEST" >banner && cluster_key master-key-command "sh key.sh" &&
    echo "set -x; : passphrase; key=\$(cat ../secret); echo \"found \$key\" >&2; cat ../banner ../secret" >d/key.sh &&
    { dfs-cluster start d & } && starter=$! &&
    wait_until 30 grep -q "seed_failed.*encryption-seed is missing" d/logs/b1.log && mv encryption-seed d/keys/ &&
    wait_until 30 grep -q "seed_failed.*exactly one master key" d/logs/b1.log &&
    echo "Digest: sha256:$DIGEST" >banner && wait $starter && key_status_is root_encrypted true && dfs-client put small / &&
    fails_with 5 "no new master key" encryption rotate &&
    { echo "$DIGEST" && encryption new-key; } >banner && fails_with 5 "2 unused keys" encryption rotate &&
    : >banner && survives_restart d
'

test_expect_success 'the log has the messages of the key command, but no secret' '
    files_lack "$(cat secret)" d/logs && files_lack passphrase d/logs &&
    files_contain "master-key-command: found" d/logs && cluster_down d
'

test_done
