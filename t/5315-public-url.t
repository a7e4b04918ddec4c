#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Links name the public URL or a running gateway, and doctor tests both"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/doctor.sh"
. "$srcdir/t/lib/releases.sh"

url_of () { # GATEWAY web|s3
    echo "http://127.0.0.1:$(gateway_port c "$1" "$2")"
}
links_are () { # WEB S3
    n=$((${n:-0} + 1)) &&
        dfs-client login >out && grep "^$1/#login=" out &&
        dfs-client admin user add --web "user$n" >out && grep "^$1/#invitation=" out &&
        dfs-client key add --s3 --json --dir / "key$n" >out && test "$(json endpoint out)" = "$2"
}
configure () { # LINE…
    printf '    %s\n' "$@" >lines && sed "/^cluster$/r lines" original >c/cluster.cfg
}
# A reload of the broker leaves the gateways on their ports.
publish () { # WEB S3
    configure "web-url = $1" "s3-url = $2" && dfs-cluster reload "$PWD/c" b1
}
results_are () {
    dfs-client doctor --json --timeout 60s >d.json
    test "$(json gateways d.json result | xargs)" = "$*" && json findings d.json code >findings
}

test_expect_success 'without the settings, links and doctor follow the running gateways' '
    cluster_up c --workers 1 --replicas 1 --gateways 2 && cp c/cluster.cfg original &&
    links_are "$(url_of g1 web)" "$(url_of g1 s3)" && wait_until 60 results_are ok ok ok ok &&
    kill -KILL "$(sed -n "s/^pid //p" c/run/g1.ready)" && wait_until 60 results_are failed failed ok ok &&
    grep -x gateway findings && links_are "$(url_of g2 web)" "$(url_of g2 s3)"
'

test_expect_success 'a malformed setting is refused with its name' '
    for line in "web-url = localhost" "web-url = http://localhost/dfs" "s3-url = http://localhost:65536" \
        "s3-url = http://me@localhost" "web-url = http://[::1" "public-address = 127.0.0.9/8"; do
        configure "$line" && test_must_fail dfs-gateway --dump-config 2>err && grep "${line%% *}: " err || return 1
    done &&
    cp original c/cluster.cfg
'

test_expect_success 'gateways on the loopback address get no public address' '
    test_must_fail dfs-cluster address set "$PWD/c" 127.0.0.9 2>err && grep "g1 cannot serve the public address" err &&
    test_cmp original c/cluster.cfg
'

test_expect_success 'the commands and the page use the settings' '
    configure "web-url = HTTPS://Localhost:8/" "s3-url = http://[::1]:9" && dfs-cluster apply "$PWD/c" &&
    links_are https://localhost:8 "http://[::1]:9" && web=$(url_of g2 web) &&
    link=$(dfs-client login g2) && test "${link%%/#*}" = "$web" && open_link "$link" && api_is 200 GET me &&
    test "$(json web_url out) $(json s3_url out)" = "https://localhost:8 http://[::1]:9"
'

test_expect_success BROWSER 'a browser shows them in invitations, download links and recipes' '
    node "$srcdir/t/web/links.mjs" "$(dfs-client login g2)" https://localhost:8 "http://[::1]:9"
'

test_expect_success 'a user who has joined gets them from the brokers' '
    token=$(dfs-client admin user add -q anna --write /) && joined=$PWD/anna/cluster.cfg &&
    dfs-client join --config "$joined" "$token" && ! grep url "$joined" &&
    dfs-client login --config "$joined" >out && grep "^https://localhost:8/#login=" out &&
    dfs-client key add --config "$joined" --s3 --json --dir / own >out && test "$(json endpoint out)" = "http://[::1]:9"
'

test_expect_success OLD 'release 4 prints the public link too' '
    release 4 dfs-client login --config "$joined" >out && grep "^https://localhost:8/#login=" out
'

test_expect_success 'a link works at any gateway, but only once, and its session works at all' '
    link=$(login_link) && open_link "$(url_of g2 web)/#${link#*#}" && web=$(url_of g1 web) &&
    api_is 200 GET me && api POST logout -f && api_is 403 POST login --data-binary "${link#*#login=}" &&
    link=$(login_link) && open_link "$web/#${link#*#}"
'

test_expect_success 'doctor finds public URLs that lead to the wrong service' '
    publish "$(url_of g2 web)" "$(url_of g2 s3)" && wait_until 60 results_are ok ok ok ok ok ok &&
    publish "$(url_of g2 s3)" "$(url_of g2 web)" && wait_until 60 results_are failed failed ok ok ok ok &&
    grep -x public-url findings && doctor 1 --timeout 60s && grep "another service responds" d.json
'

test_expect_success 'doctor tests a gateway behind a local proxy at the address to which it is bound' '
    sed "s/^\( *\)g2\$/&\n\1    plain = yes\n\1    bind = 127.0.0.2/" original >c/cluster.cfg &&
    dfs-cluster apply "$PWD/c" && wait_until 60 results_are ok ok ok ok && grep -F //127.0.0.2: d.json
'

test_done
