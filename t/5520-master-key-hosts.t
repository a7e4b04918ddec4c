#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The master key of a cluster on several hosts: deploy, rotate and resurrect"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

# Host 1 runs the broker, host 2 the worker, and host 3 has the cluster's directory.
site_client 3 120
readable () {
    client cat /file >got && cmp file got
}
copy_is_current () {
    client admin encryption status --json >out && test "$(json worker_copy_current out)" = true
}
only_broker_has_key () {
    cmp h3/keys/master-key h1/keys/master-key && files_lack "$(cat h3/keys/master-key)" h2
}

test_expect_success HOSTS 'deploy gives the master key to the broker alone' '
    site_up 3 && random_file file 300000 1 &&
    on 3 dfs-cluster init "$S" --encrypt --host 10.88.0.1 --workers-on 10.88.0.2 >recovery &&
    on 3 dfs-cluster deploy "$S" && on 3 dfs-cluster start "$S" && client put file / && readable &&
    client mkdir --encrypt end-to-end /vault >/dev/null && ls h3/keys/vault-* &&
    on 3 dfs-cluster deploy "$S" && only_broker_has_key && test -z "$(find h1 h2 -name "vault-*")"
'

test_expect_success HOSTS 'a mirroring host gets the other clusters without their vault keys' '
    cp h3/cluster.cfg saved.cfg && printf "\nlinks\n    l1\n        host = 10.88.0.2\n" >>h3/cluster.cfg &&
    mkdir -p h3/clusters/vault-b/keys && (cd h3/clusters/vault-b/keys && touch broker-b1 vault-admin-1 master-key) &&
    on 3 dfs-cluster deploy "$S" 10.88.0.2 && test "$(ls h2/clusters/vault-b/keys)" = broker-b1 &&
    rm -r h3/clusters && cp saved.cfg h3/cluster.cfg
'

test_expect_success HOSTS 'a rotation is: rotate, deploy, rotate, deploy' '
    tar -C h3 -cf old.tar cluster.cfg keys && cp h1/keys/master-key old && test_expect_code 5 client admin encryption rotate 2>err &&
    grep "b1.*dfs-cluster deploy" err && readable && on 3 dfs-cluster deploy "$S" &&
    client admin encryption rotate && on 3 dfs-cluster deploy "$S" && only_broker_has_key &&
    ! grep -f old h1/keys/master-key && on 3 dfs-cluster stop "$S" && on 3 dfs-cluster start "$S" && readable
'

# use_archive FILE: replaces the configuration and keys of host 3 until the case ends.
use_archive () {
    tar -C h3 -cf current.tar cluster.cfg keys && test_when_finished "rm -r h3/keys && tar -C h3 -xf current.tar" &&
        rm -r h3/keys && tar -C h3 -xf "$1"
}
# refused TEXT ARGUMENT…: dfs-cluster fails with TEXT, and changes no host.
refused () {
    refused_text=$1 && shift && cat h?/cluster.cfg h?/keys/* >before &&
        test_expect_code 4 on 3 dfs-cluster "$@" 2>err && grep "$refused_text" err &&
        cat h?/cluster.cfg h?/keys/* >after && cmp before after
}

test_expect_success HOSTS 'an archive from before the rotation is refused' '
    use_archive old.tar && refused "has not retired" deploy "$S" && refused "has not retired" deploy --force "$S" &&
    refused "has not retired" add-worker --host 10.88.0.2 "$S" w2 &&
    refused "has not retired" add-broker --host 10.88.0.2 "$S" b2 &&
    rm h3/keys/user-admin_secret && refused "cannot ask the cluster" deploy "$S"
'

test_expect_success HOSTS 'so is an archive that lacks a worker' '
    tar -C h3 -cf old.tar cluster.cfg keys && on 3 dfs-cluster add-worker --host 10.88.0.2 "$S" w2 &&
    ! grep w2 h1/cluster.cfg.previous && grep w1 h1/cluster.cfg.previous && use_archive old.tar &&
    refused "lacks the node w2" deploy "$S" && refused "lacks the node w2" add-worker --host 10.88.0.2 "$S" w2
'

test_expect_success HOSTS 'an older key replaces a newer one only with --force' '
    echo "# older" >>h3/keys/worker-w1_secret && touch -d yesterday h3/keys/worker-w1_secret &&
    refused "worker-w1_secret is newer" deploy "$S" && on 3 dfs-cluster deploy --force --dry-run "$S" >out &&
    test "$(cat out)" = "10.88.0.2: would replace keys/worker-w1_secret" && ! grep older h2/keys/worker-w1_secret &&
    on 3 dfs-cluster deploy --force "$S" && grep older h2/keys/worker-w1_secret
'

test_expect_success HOSTS 'an archive without the other clusters does not delete their keys' '
    mkdir -p h2/clusters/b && touch h2/clusters/b/.deployed h2/clusters/b/cluster.cfg &&
    refused "clusters/b is missing" deploy "$S" && rm -r h2/clusters/b
'

test_expect_success HOSTS 'a link does not replace a key file, and is not replaced' '
    mv h3/keys/master-key h3/device && ln -s ../device h3/keys/master-key && echo "# first" >>h3/device &&
    on 3 dfs-cluster deploy "$S" 10.88.0.1 && cmp h3/device h1/keys/master-key &&
    mv h1/keys/master-key h1/usb && ln -s ../usb h1/keys/master-key && echo "# second" >>h3/device &&
    on 3 dfs-cluster deploy "$S" 10.88.0.1 && test -L h1/keys/master-key && cmp h3/device h1/usb
'

test_expect_success HOSTS 'resurrect refuses if it cannot check a broker for metadata' '
    mv h1/cluster.cfg away.cfg && test_when_finished "mv away.cfg h1/cluster.cfg" &&
    test_expect_code 1 on 3 dfs-cluster resurrect --go "$S" 2>err && grep "cannot check whether" err
'

test_expect_success HOSTS 'resurrect needs only the recovery key, and deploys a new master key' '
    wait_until 60 copy_is_current && on 3 dfs-cluster stop "$S" &&
    rm -r h1/data/b1 h1/keys/master-key h3/keys/master-key &&
    on 3 dfs-cluster resurrect --go --recovery-key "$PWD/recovery" "$S" && readable && only_broker_has_key &&
    files_lack "$(sed -n "s/^dfs-recovery-//p" recovery)" h1 h2 h3 && on 3 dfs-cluster stop "$S" && site_clean 1 2
'

test_done
