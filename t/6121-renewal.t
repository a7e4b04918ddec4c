#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The gateway commands need and change only the gateway's host"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"
skip_all_without HOSTS,openssl

site_client 4 60
admin () {
    on 4 dfs-cluster "$@"
}
# install_from HOST SUBCOMMAND NAME [ARGUMENT…]: creates a certificate, and installs it from that host.
install_from () {
    host=$1 command=$2 name=$3 && shift 3 &&
        openssl req -x509 -newkey ed25519 -nodes -subj "/CN=$name" -addext subjectAltName=IP:10.88.0.2,IP:10.88.0.3 \
            -keyout "$name.key" -out "$name.pem" &&
        on "$host" dfs-cluster gateway "$command" --certificate "$PWD/$name.pem" --key "$PWD/$name.key" "$S" "$@"
}
serves () { # HOST NAME
    host_run 4 curl -sS --noproxy '*' -o /dev/null --cacert "$2.pem" "https://10.88.0.$1:9081/"
}

test_expect_success 'a gateway is added while another host is down, and a stopped worker stays stopped' '
    site_up 5 && admin init "$S" --hosts 10.88.0.1 --replicas 1 && admin apply "$S" &&
    install_from 4 add first --host 10.88.0.3 && admin stop "$S" w1 && host_cut 3 &&
    install_from 4 add second --host 10.88.0.2 2>err && grep "when all hosts are back" err && serves 2 second &&
    test ! -e h1/run/w1.ready
'

test_expect_success 'a renewal needs no broker, and copies no edit' '
    host_cut 1 && printf "cache\n    size = 48MiB\n" >>h4/cluster.cfg && cp h2/run/g2.ready ready &&
    install_from 4 renew third g2 && serves 2 third && install_from 4 add fourth g2 && serves 2 fourth &&
    cmp h2/run/g2.ready ready && test_must_fail grep 48MiB h2/cluster.cfg && cmp fourth.pem h4/keys/tls-g2.pem
'

test_expect_success 'a renewal fails if its own host is down, or if the gateway is ambiguous' '
    test_must_fail install_from 4 renew lost g1 && cmp first.pem h4/keys/tls-g1.pem && test_expect_code 2 install_from 4 renew lost
'

test_expect_success 'a hook needs no ssh, and apply keeps its certificate even from a freshly copied directory' '
    (DFS_SSH=false && install_from 2 renew hook) && serves 2 hook && host_heal 1 && host_heal 3 &&
    wait_until 60 host_reaches 4 1 && wait_until 60 host_reaches 4 3 &&
    touch h4/keys/tls-* && admin deploy --dry-run "$S" && cmp fourth.pem h4/keys/tls-g2.pem &&
    admin apply "$S" && serves 2 hook && serves 3 first && cmp hook.pem h4/keys/tls-g2.pem
'

test_expect_success 'apply deploys files that were replaced by hand only if they work' '
    cp third.pem h4/keys/tls-g2.pem && test_must_fail admin apply "$S" 2>err && grep "not the key" err &&
    cmp hook.pem h2/keys/tls-g2.pem && cp third.key h4/keys/tls-g2_secret && admin apply "$S" && serves 2 third
'

test_expect_success 'deploy fetches no key through a link, and --force replaces a newer certificate' '
    install_from 2 renew linked && mv h2/keys/tls-g2_secret outside && ln -s "$PWD/outside" h2/keys/tls-g2_secret &&
    touch -d "1 hour ago" h4/keys/tls-g2* && test_must_fail admin deploy "$S" 2>err && grep "is newer" err &&
    cmp third.key h4/keys/tls-g2_secret && install_from 2 renew discarded &&
    admin apply --force "$S" && serves 2 third && cmp third.key h4/keys/tls-g2_secret
'

test_expect_success 'host replace warns of a missing name, and so does the health' '
    install_from 2 renew last && admin host replace "$S" 10.88.0.2 10.88.0.5 2>err &&
    grep "warning: .*not valid for 10.88.0.5" err && cmp last.pem h5/keys/tls-g2.pem &&
    wait_until 60 eval "client status | grep \"not valid for 10.88.0.5\""
'

test_expect_success 'removing a gateway starts nothing' '
    admin stop "$S" w1 && admin gateway remove "$S" g1 && test ! -e h3/run/g1.ready && test ! -e h1/run/w1.ready &&
    admin stop "$S" && site_clean 1 2 3 5
'

test_done
