#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Passwords, invitation links and sessions of the web interface"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"

first="correct horse ü" second="battery staple 2"
use_gateway () {
    web=http://127.0.0.1:$(gateway_port c "$1" web)
}
invite () { # SUBCOMMAND ARGUMENT…
    link=$(dfs-client admin user "$@" --web) && secret=${link#*#invitation=}
}
accept () { # STATUS PASSWORD
    api_is "$1" POST login/accept -c cookies -d "{\"secret\": \"$secret\", \"password\": \"$2\"}"
}
try () { # STATUS NAME PASSWORD [CURL-OPTION…]
    try_status=$1 try_form="{\"name\": \"$2\", \"password\": \"$3\"}" && shift 3 &&
        api_is "$try_status" POST login/password -c cookies -d "$try_form" "$@"
}
change () { # STATUS CURRENT NEW
    api_is "$1" POST password -d "{\"current\": \"$2\", \"password\": \"$3\"}"
}
has_ended () { # COOKIE-FILE
    unsigned 401 -b "$1" "$web/api/1/me"
}
# The list comes from the router, so that it includes future routes.
all_routes_refuse () {
    tr -d "\n" <"$srcdir/client/gateway/web/router.c" | grep -o '{"[A-Z]*", *"/api/1/[^"]*"' |
        sed 's/{"//; s/", *".api.1./ /; s/"//' | grep -v ' login\| shared$' >routes && test $(wc -l <routes) -ge 40 &&
        while read -r method route; do
            api_is 401 "$method" "$route?path=/team" || return 1
        done <routes
}

test_expect_success 'an invitation link sets a password once, and logs in' '
    cluster_up c --brokers 3 --workers 1 --replicas 1 --gateways 2 && use_gateway g1 && dfs-client mkdir -p /team /deep/down /gone /other &&
    invite add anna --write /team && test "${link%%/#*}" = "$web" && dfs-client admin user list | grep "^anna .*an invitation link" &&
    api_is 200 POST login/invited -d "{\"secret\": \"$secret\"}" && test "$(json name out)" = anna &&
    accept 400 "üüüüüüüüü" && grep "at least 10 characters" out && accept 204 "$first" && accept 403 "$second" &&
    api_is 200 GET me && test "$(json name out) $(json admin out) $(json password out)" = "anna false true" &&
    for text in "$first" "$secret" "$(awk "\$6 ~ /^dfs_[^_]*\$/ { sub (/.*[.]/, \"\"); print }" cookies)"; do
        files_lack "$text" c || return 1
    done
'

test_expect_success 'a user sees the shared folders that exist, and cannot administer' '
    dfs-client admin group add staff anna && dfs-client share /deep/down staff && dfs-client share /gone anna && dfs-client rmdir /gone &&
    api_is 200 GET me && json shared out ref right | sort >actual && printf "/deep/down read\n/team write\n" | test_cmp - actual &&
    api_is 403 GET overview && api_is 403 POST "users?action=invite-web&name=admin" && api_is 403 POST "users?action=add-web&name=eve"
'

test_expect_success 'replaced, revoked and expired links fail, and only people get one' '
    invite add ben && old=$secret && invite invite ben && dfs-client admin user uninvite ben && accept 403 "$first" &&
    secret=$old && accept 403 "$first" && secret= && accept 403 "$first" && invite invite ben --for 1ms && accept 403 "$first" &&
    invite invite ben && dfs-client admin user disable ben && accept 403 "$first" && api_is 403 POST login/invited -d "{\"secret\": \"$secret\"}" &&
    ! invite invite staff && ! invite invite bne && ! invite add carl --here
'

test_expect_success 'the reply does not reveal which names exist' '
    try 403 anna "$second" && mv out expected &&
    for name in nobody ben admin staff "<b>\\n"; do try 403 "$name" "$first" && test_cmp expected out || return 1; done &&
    grep "login_failed .*address=127.0.0.1 name=.*anna" c/logs/g1.log
'

test_expect_success 'malformed forms and forms of other sites are refused' '
    for body in "" "[]" "{\"name\": 1}" "{\"password\": \"a\\u0000\"}" "{\"name\": \"$(printf %05000d 0)\"}"; do
        api_is 400 POST login/password -d "$body" || return 1
    done && unsigned 403 -d "{\"name\": \"anna\", \"password\": \"$first\"}" "$web/api/1/login/password" &&
    try 403 anna "$first" -H "Origin: http://localhost.example" && grep HTTPS out
'

test_expect_success 'guessing is slowed, but not for another address or for a known browser' '
    mv cookies known && wait_until 120 try 429 anna guess --interface 127.0.0.2 -D head && grep -i "^retry-after: [1-9]" head &&
    cp known cookies && try 204 anna "$first" --interface 127.0.0.2 && rm cookies && try 204 anna "$first"
'

test_expect_success 'a user lists and ends sessions on any gateway, but only their own' '
    cp cookies anna && use_gateway g2 && api_is 200 GET sessions && id=$(json sessions.0.id out) &&
    test "$(json sessions.1.address out) $(json sessions.2.current out)" = "127.0.0.2 true" &&
    login && api_is 404 DELETE "sessions?id=$id" && api_is 400 DELETE "sessions?id=x" && ! has_ended known &&
    cp anna cookies && api_is 200 DELETE "sessions?id=$id" && has_ended known && use_gateway g1 && has_ended known
'

test_expect_success 'a password and a session of 30 days survive the loss of the leader' '
    api_is 204 POST login/password -c cookies -D head -d "{\"name\": \"anna\", \"password\": \"$first\", \"remember\": true}" &&
    grep "HttpOnly; SameSite=Strict; Max-Age=2592000" head && dfs-cluster kill "$PWD/c" "$(who_leads)" KILL && who_leads &&
    api_is 200 GET me && try 204 anna "$first"
'

test_expect_success 'behind a proxy, passwords and cookies stay off plain HTTP' '
    for header in "X-Forwarded-Proto: http" "X-Forwarded-Proto: https, HTTP" "Forwarded: for=192.0.2.1;proto=\"http\""; do
        try 403 anna "$first" -H "$header" && grep HTTPS out || return 1
    done &&
    for header in "Origin: https://files.example" "X-Forwarded-Proto: https" "Forwarded: proto=https;host=http"; do
        api_is 204 POST login/password -H "$header" -D head -d "{\"name\": \"anna\", \"password\": \"$first\"}" &&
        test $(grep -ci "^set-cookie: .*; Secure" head) = 2 || return 1
    done && try 204 anna "$first" -H "Origin: http://localhost:8080" -H "X-Forwarded-Proto: http" -D head && ! grep Secure head
'

test_expect_success 'a change needs the current password, and ends the other sessions' '
    change 403 wrong "$second" && ! has_ended anna && change 204 "$first" "$second" && has_ended anna && api_is 200 GET me &&
    try 403 anna "$first" && try 204 anna "$second"
'

test_expect_success 'revoking a machine ends the sessions that may be on it' '
    dfs-client admin user invite anna --here && dfs-client admin user revoke anna --key-files && has_ended cookies && try 204 anna "$second"
'

test_expect_success 'a reset ends the password and its sessions' '
    invite invite anna && has_ended cookies && try 403 anna "$second" && accept 204 "$first"
'

test_expect_success 'a reset also ends a session from a login link' '
    cp cookies annas && login && invite invite visitor && has_ended cookies && cp annas cookies
'

test_expect_success 'the audit log has the logins and changes' '
    dfs-client admin audit >audit && cat audit && grep "anna .*web login with an invitation" audit &&
    grep "anna .*web login with a password at g1 from 127.0.0.2" audit && grep "visitor .*web login with a link" audit &&
    grep "anna .*password changed" audit && grep "admin .*user invite --web anna" audit
'

test_expect_success 'every route refuses a disabled, a removed and an anonymous user' '
    dfs-client admin user disable anna && all_routes_refuse && try 403 anna "$first" &&
    dfs-client admin user remove anna && invite add anna && all_routes_refuse && try 403 anna "$first" &&
    rm cookies && all_routes_refuse && cluster_down c
'

# remote SCHEME ROUTE: sends a form from the address of a simulated host to its own gateway.
remote () {
    host_run 1 curl -sk --interface 10.88.0.1 -H "X-Dfs: 1" -d "{\"secret\": \"${link#*=}\", \"password\": \"$first\"}" -D head \
        "$1://127.0.0.1:$(gateway_port d g1 web)/api/1/login/$2"
}
test_expect_success HOSTS 'another address needs TLS' '
    hosts_up 1 && cluster_make d --workers 1 --replicas 1 --gateways 1 && host_run 1 dfs-cluster start "$PWD/d" &&
    link=$(host_run 1 dfs-client admin user add --web anna) &&
    for route in password invited accept; do remote http $route | grep "only over HTTPS" || return 1; done &&
    openssl req -x509 -newkey ed25519 -nodes -subj /CN=g1 -days 99 -keyout d/key.pem -out d/cert.pem &&
    sed -i "s/^\( *\)g1\$/&\n\1    certificate = cert.pem\n\1    certificate-key = key.pem/" d/cluster.cfg &&
    host_run 1 dfs-cluster restart "$PWD/d" g1 && remote https accept && grep -i "^set-cookie: .*; Secure" head &&
    host_run 1 dfs-cluster stop "$PWD/d" && hosts_down
'

test_done
