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
    cp h1/keys/master-key old && test_expect_code 5 client admin encryption rotate 2>err &&
    grep "b1.*dfs-cluster deploy" err && readable && on 3 dfs-cluster deploy "$S" &&
    client admin encryption rotate && on 3 dfs-cluster deploy "$S" && only_broker_has_key &&
    ! grep -f old h1/keys/master-key && on 3 dfs-cluster stop "$S" && on 3 dfs-cluster start "$S" && readable
'

test_expect_success HOSTS 'resurrect needs only the recovery key, and deploys a new master key' '
    wait_until 60 copy_is_current && on 3 dfs-cluster stop "$S" &&
    rm -r h1/data/b1 h1/keys/master-key h3/keys/master-key &&
    on 3 dfs-cluster resurrect --go --recovery-key "$PWD/recovery" "$S" && readable && only_broker_has_key &&
    files_lack "$(sed -n "s/^dfs-recovery-//p" recovery)" h1 h2 h3 && on 3 dfs-cluster stop "$S" && site_clean 1 2
'

test_done
