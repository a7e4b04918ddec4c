#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="apply reloads or restarts only the nodes that an edit affects"
. "${srcdir:-.}/t/lib/cluster.sh"

# apply_edit COMMAND…: applies the edit that COMMAND makes to cluster.cfg, and writes the
# names of the nodes that have a new process to the file "restarted".
apply_edit () {
    grep pid c/run/*.ready >before && "$@" c/cluster.cfg && dfs-cluster apply c >out 2>err && cat out err &&
        grep pid c/run/*.ready | { grep -vxFf before || true; } | sed 's|c/run/||; s|\..*||' | xargs >restarted
}

# refuses TEXT SED-SCRIPT: "apply" refuses that edit, and leaves the nodes alone.
refuses () {
    cp c/cluster.cfg saved && grep pid c/run/*.ready >before && sed -i "$2" c/cluster.cfg &&
        test_must_fail dfs-cluster apply c 2>err && cat err && grep -q "$1" err &&
        grep pid c/run/*.ready | cmp - before && cp saved c/cluster.cfg
}

test_expect_success 'init lays out the same ports on every host, and --dry-run leaves nothing' '
    dfs-cluster init plan --dry-run --hosts "10.88.0.1, 10.88.0.2,10.88.0.3,10.88.0.4" --gateways 1 --disks /a,/b >out &&
    test ! -e plan && test "$(grep -c "port = 9000" out)" = 3 && test "$(grep -c "port = 9010" out)" = 4 &&
    test "$(grep -c "stream-ports = 20000-20999" out)" = 4 && grep -q "data = /a/w4, /b/w4" out &&
    grep -A 1 "^    g1" out | grep -q "host = 10.88.0.1" && grep -q service-directory out &&
    dfs-cluster init plan --dry-run --hosts 10.88.0.1 --base-port 9100 | grep "stream-ports = 20100-21099" &&
    dfs-cluster init plan --dry-run --hosts 10.88.0.1 --base-port 20500 | grep "stream-ports = 1" &&
    dfs-cluster init plan --dry-run >out && test_must_fail grep "service-directory\|stream-ports" out
'

test_expect_success 'comments, line ends and another spelling of a value affect no node' '
    cluster_up c --workers 2 && random_file file 300000 1 && dfs-client put file /file && cp c/cluster.cfg saved &&
    apply_edit sed -i -e "1i# A comment" -e "s/24h/1d/; s/\$/\r/" && grep -q "no node needs" out &&
    test -z "$(cat restarted)" && cp saved c/cluster.cfg
'

test_expect_success 'status and --dry-run name the pending reloads, and apply performs them' '
    printf "cache\n    size = 48MiB\n" >>c/cluster.cfg && dfs-cluster apply --dry-run c >out &&
    test "$(grep -c "would reload" out)" = 2 && dfs-cluster status c | grep "node w2 needs a reload" &&
    apply_edit true && grep -qx "+ cache/size = 48MiB" out && test -z "$(cat restarted)" &&
    wait_until 60 grep -q cache=50331648 c/logs/w2.log && dfs-cluster status c >out && test_must_fail grep "needs a" out
'

test_expect_success 'a reload does not hide the need for a restart' '
    sed -i "s|data/w2|data/w2, data/second|" c/cluster.cfg && dfs-cluster reload c &&
    apply_edit true && test "$(cat restarted)" = w2 && test -f c/data/second/dfs-mark
'

test_expect_success 'a new worker gets its key and starts' '
    apply_edit sed -i "/^workers/a\\    w3\n        bind = 127.0.0.1\n        data = data/w3" &&
    test "$(cat restarted)" = w3 && worker_is w3 up
'

test_expect_success 'an edit of the initial policy is reported as having no effect' '
    apply_edit sed -i s/24h/48h/ && grep -q "admin policy set default" err && test -z "$(cat restarted)"
'

test_expect_success 'each setting of the first start is reported with a command that works' '
    apply_edit sed -i -E -e "/^ +(replicas|min-replicas|chunk-size|compress|history|inline-max) /d" \
        -e "/^policy/a\\    replicas = 3\n    min-replicas = 3\n    chunk-size = 1MiB\n    compress = off\n    history = 90m" \
        -e "/^policy/a\\    inline-budget = 2GiB\n    inline-max = 64KiB" &&
    grep "inline-budget.*no command" err && grep "inline-max has no effect" err &&
    sed -n "s/.*no effect.*run .\(.*\).$/\1/p" err >commands && test $(wc -l <commands) = 5 &&
    apply_edit true && grep "replicas = 3, but the cluster keeps 2" err && sh -e commands &&
    dfs-client admin policy list | grep "default  *3  *3  *1.00 MiB  *plain  *1h30m" &&
    apply_edit sed -i "s/replicas = 3/replicas = 2/" && test_must_fail grep "cluster keeps" err &&
    sed -n "s/.*no effect.*run .\(.*\).$/\1/p" err | sh -e && dfs-client admin policy list | grep "default  *2  *2 "
'

test_expect_success 'edits that would lose data or votes are refused, and so is a typo' '
    refuses "worker remove" "/^    w3/,/data/d" && refuses "all of its data directories" "s|data/w1|data/other|" &&
    refuses "broker add" "/^brokers/a\\    b2\n        data = data/b2" && refuses "cluster.cfg:[0-9]*: .*sizee" "s/^    size/&e/" &&
    refuses "cannot change the .id" "s/^    id = .*/    id = 0123456789abcdef0123456789abcdef/" && test ! -e c/data/other
'

test_expect_success 'a stopped worker takes another path only together with its data' '
    dfs-cluster stop c w1 && refuses "all of its data directories" "s|data/w1|data/other|" && mv c/data/w1 c/data/other &&
    apply_edit sed -i "s|data/w1|data/other|" && test "$(cat restarted)" = w1
'

test_expect_success 'a gateway accepts PEM files from Windows, and survives a wrong path to its certificate' '
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=test \
        -addext subjectAltName=IP:127.0.0.1 -keyout key.pem -out cert.pem &&
    { printf "\357\273\277" && sed "s/\$/\r/" cert.pem; } >windows.pem &&
    test_must_fail dfs-cluster gateway add --certificate key.pem --key cert.pem c 2>err && grep -q "no certificate" err &&
    dfs-cluster gateway add c && dfs-cluster gateway add --certificate windows.pem --key key.pem c &&
    refuses typo.pem s/tls-g1.pem/typo.pem/ &&
    wait_until 60 curl -fsS --cacert cert.pem "https://127.0.0.1:$(sed -n "s/^ports [0-9]* //p" c/run/g1.ready)/health"
'

test_expect_success 'a removed gateway stops, and the data is intact' '
    dfs-cluster gateway remove c g1 && test ! -e c/run/g1.ready && dfs-client cat /file | cmp - file
'

test_expect_success 'upgrade restarts exactly the nodes whose program was replaced by one of the same release' '
    mkdir bin && cp "$builddir/client/dfs-cluster" "$builddir/broker/dfs-broker" bin && ln -s "$builddir/worker/dfs-worker" bin &&
    bin/dfs-cluster restart c b1 && bin/dfs-cluster upgrade --dry-run c >out && test_must_fail grep would out &&
    cp -p bin/dfs-broker bin/new && mv bin/new bin/dfs-broker && bin/dfs-cluster upgrade c >out &&
    test "$(grep upgrading out | cut -d " " -f 1)" = b1 && bin/dfs-cluster upgrade c >out && test_must_fail grep upgrading out
'

test_expect_success 'apply does not start an empty broker next to workers that have data' '
    dfs-cluster stop c && rm -r c/data/b1 c/run/b1.marks && test_must_fail dfs-cluster apply c 2>err &&
    grep -q "dfs-cluster recover" err && test ! -e c/data/b1
'

test_done
