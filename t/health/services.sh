# SPDX-License-Identifier: MPL-2.0
# The fixtures of the rows about gateways, certificates and mirrors.
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"

# shared_gateways [INIT OPTION…]: starts a cluster whose gateways g1 and g2 have the same user.
shared_gateways () {
    configure --gateways 2 "$@" && shared_user=$(sed -n '/^ *g1$/,$ s/^ *user = //p' c/cluster.cfg | head -n 1) &&
        sed -i "/^ *g2\$/,\$ s/^\( *user = \).*/\1$shared_user/" c/cluster.cfg && launch
}

# never_lists CODE: watches the list for longer than the brokers wait for a report.
never_lists () {
    ! wait_at_most 22 lists "$1"
}
lists () {
    dfs-client status --timeout 3 --check | grep "$1"
}
leader_hangs () {
    hung=$(dfs-client status | awk '$2 == "leader" { print $1 }') && dfs-cluster kill c "$hung" STOP &&
        wait_until 10 lists BROKER_DOWN && never_lists GATEWAY_DOWN && dfs-cluster kill c "$hung" CONT
}
restart_old () {
    dfs-cluster stop c "$1" && release 3 dfs-cluster start c "$1"
}
# Replaces g2 with a gateway whose own cluster.cfg names another user.
start_as_other_user () {
    dfs-cluster stop c g2 && sed '/^ *g2$/,$ s/^\( *user = \).*/\1observer/' c/cluster.cfg >c/other.cfg &&
        { dfs-gateway --config c/other.cfg --node g2 2>other.log & } && other=$! && wait_until 10 grep "only the user of a node" other.log
}

# certificate FROM TO: writes a certificate for g2, with dates such as "-1 day".
certificate () {
    : >index && printf '%s\n' '[ca]' 'default_ca=own' '[own]' 'database=index' 'new_certs_dir=.' 'rand_serial=yes' \
        'default_md=sha256' 'policy=any' '[any]' 'commonName=supplied' >ca.cnf &&
        openssl req -new -key c/keys/tls.key -subj /CN=localhost -out request.pem &&
        openssl ca -batch -notext -config ca.cnf -selfsign -keyfile c/keys/tls.key -in request.pem -out new.pem \
            -startdate "$(date -ud "$1" +%y%m%d%H%M%SZ)" -enddate "$(date -ud "$2" +%y%m%d%H%M%SZ)" &&
        mv new.pem c/keys/tls.pem
}
new_tls_key () {
    openssl ecparam -genkey -name prime256v1 -noout -out c/keys/tls.key
}
renew () {
    certificate "-1 day" "+89 days"
}
printed_renewal () {
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=files.example.com -keyout new.key -out new.pem &&
        printed renew "DIR=--certificate new.pem --key new.key c"
}
public_name () {
    sed -i '/^cluster$/a\    web-url = https://files.example.com' c/cluster.cfg && dfs-cluster restart c g2
}
tls_gateway () {
    configure --gateways 2 && new_tls_key && renew &&
        sed -i 's|^    g2$|&\n        bind = 127.0.0.1\n        certificate = keys/tls.pem\n        certificate-key = keys/tls.key|' c/cluster.cfg && launch
}
# The file has a valid certificate, but for another key, so the gateway keeps serving the expired one.
renew_wrongly () {
    mv c/keys/tls.key served.key && (mkdir -p wrong/c/keys && cd wrong && new_tls_key && renew) && mv wrong/c/keys/tls.pem c/keys/tls.pem &&
        mv served.key c/keys/tls.key && wait_until 10 grep recheck_failed c/logs/g2.log
}

# mirror: /secret is a mirror of the cluster "away", which the daemon l1 updates.
mirror () {
    cluster_up away --workers 1 --replicas 1 --base-port "$away_port" && dfs-client mkdir /secret &&
        dfs-client admin cluster card --admin c >away.card &&
        configure --base-port $((away_port + 15)) && printf 'links\n    l1\n' >>c/cluster.cfg && launch &&
        dfs-client admin cluster add away.card &&
        dfs-client admin tree follow away:/secret /secret && wait_until 30 mirror_is follower
}
mirror_is () {
    dfs-client trees --json | grep "\"here\": *\"$1\""
}
# A bandwidth limit keeps the mirror in one round for more than five minutes.
long_round () {
    mirror && dfs-client mirror create --bandwidth 100KiB away:/secret /secret && dfs-cluster stop c l1 && random_file large 40000000 2 &&
        away dfs-client put --chunk-size 64KiB large /secret && dfs-cluster start c l1 && wait_until 30 is_copying
}
is_copying () {
    dfs-client mirror list --json >mirrors.json && test "$(json 0.bytes_left mirrors.json)" -gt 0
}
# The mirror is a bucket with so many files that their deletion needs a confirmation.
mirrored_bucket () {
    mirror && away dfs-client bucket set -q --versioning enabled /secret && mkdir many && (cd many && seq 1001 | xargs touch) &&
        away dfs-client put -q -r many/. /secret && wait_until 60 same_names /secret >/dev/null
}
empty_primary () {
    dfs-cluster stop c l1 && away dfs-client version remove -q --all /secret && dfs-cluster start c l1
}
# The administrator sees the path, but a user without permissions and the metrics do not.
path_is_restricted () {
    test "$(json trees_stuck seen/status.json path)" = /secret && test "$(json health seen/status.json)" = degraded &&
        files_lack /secret seen/user.json seen/api.json seen/metrics.txt
}
# This cluster is the primary of /secret, and "away" has a mirror of it.
primary () {
    mirror && dfs-client admin cluster card --admin away >c.card &&
        away dfs-client admin cluster add c.card && printf 'links\n    l1\n' >>away/cluster.cfg &&
        dfs-cluster start away l1 && dfs-client admin tree take /secret && wait_until 30 away mirror_is follower
}
take_over () {
    dfs-cluster stop c b1 && away dfs-client admin tree take --lost /secret && dfs-cluster start c b1 && wait_until 30 mirror_is late
}

# webhook LIMIT: gives /events a rule for the queue "app", which no gateway reads.
webhook () {
    cluster && dfs-client mkdir /events && events register app "$1" && events rule /events app
}
events () {
    "$builddir/t/lib/events" "$@"
}
