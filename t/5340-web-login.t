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
    api_is "$1" POST password -c cookies -d "{\"current\": \"$2\", \"password\": \"$3\"}"
}
confirm () { # STATUS PASSWORD
    api_is "$1" POST confirm -D head -d "{\"password\": \"$2\"}" && sed -n "s/^X-Dfs-Confirmation: \(.*\).$/\1/p" head >confirmation
}
needs_confirmation () { # MEANS
    for route in "keys?name=k&dir=/team" "users?action=invite-web&name=admin" "users?action=invite&name=admin"; do
        api_is 403 POST "$route" -D head && grep "^X-Dfs-Confirm-With: $1" head || return 1
    done
}
configure () { # GATEWAY SETTING
    sed -i "s|^\( *\)$1\$|&\n\1    $2|" c/cluster.cfg
}
has_ended () { # COOKIE-FILE
    unsigned 401 -b "$1" "$web/api/1/me"
}
# The list comes from the router, so that it includes future routes.
all_routes_refuse () {
    tr -d "\n" <"$srcdir/client/gateway/web/router.c" | grep -o '{"[A-Z]*", *"/api/1/[^"]*"' |
        sed 's/{"//; s/", *".api.1./ /; s/"//' | grep -v ' login\| shared$\| shared/' >routes && test $(wc -l <routes) -ge 40 &&
        while read -r method route; do
            api_is 401 "$method" "$route?path=/team" || return 1
        done <routes
}

test_expect_success 'an invitation link sets a password once, and logs in' '
    cluster_make c --brokers 3 --workers 1 --replicas 1 --gateways 3 && patient && configure g2 "session-idle = 30m" &&
    configure g2 "trusted-proxies = 127.0.0.1,10.0.7.0/24" && configure g3 "session-idle = 1s" &&
    dfs-cluster start "$PWD/c" && use_gateway g1 && dfs-client mkdir -p /team /deep/down /gone /other &&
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
    api_is 403 GET overview && confirm 204 "$first" &&
    api_is 403 POST "users?action=invite-web&name=admin" && api_is 403 POST "users?action=add-web&name=eve"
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
    grep _browser known >cookies && try 204 anna "$first" --interface 127.0.0.2 && rm cookies && try 204 anna "$first"
'

test_expect_success 'a user lists and ends sessions on any gateway, but only their own' '
    cp cookies anna && use_gateway g2 && api_is 200 GET sessions && id=$(json sessions.0.id out) &&
    test "$(json sessions.1.address out) $(json sessions.2.current out)" = "127.0.0.2 true" &&
    login && api_is 404 DELETE "sessions?id=$id" && api_is 400 DELETE "sessions?id=x" && ! has_ended known &&
    cp anna cookies && api_is 200 DELETE "sessions?id=$id" && has_ended known && use_gateway g1 && has_ended known
'

test_expect_success 'a password and a session of 30 days survive the loss of the leader' '
    rm cookies && api_is 204 POST login/password -c cookies -D head -d "{\"name\": \"anna\", \"password\": \"$first\", \"remember\": true}" &&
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
    change 403 wrong "$second" && ! has_ended anna && cp cookies copy && change 204 "$first" "$second" &&
    has_ended anna && has_ended copy && api_is 200 GET me &&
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

test_expect_success 'a new password must be hard to guess' '
    invite add xqzvkwj && for weak in 1234567890 password123 Summer2026! xqzvkwjxqzvkwj $(printf "12%.0s" $(seq 120))-Tq7vLx0wKe; do
        accept 400 $weak && grep "too easy to guess" out || return 1
    done && change 400 "$first" annaannaanna && grep "too easy to guess" out
'

test_expect_success 'enabling a user revives no session, and ends none of an active user' '
    dfs-client admin user enable anna && api_is 200 GET me &&
    dfs-client admin user disable anna && dfs-client admin user enable anna && use_gateway g2 && has_ended cookies && use_gateway g1
'

test_expect_success 'a login ends the previous session of the browser on every gateway' '
    try 204 anna "$first" && cp cookies by-password && link=$(login_link) && api_is 204 POST login -c cookies -d "${link#*=}" &&
    cp cookies by-link && try 403 anna wrong && api_is 200 GET me && try 204 anna "$first" &&
    use_gateway g2 && has_ended by-password && has_ended by-link
'

test_expect_success 'a cookie alone creates no credential' '
    cp cookies annas && login admin && mv confirmation foreign && needs_confirmation link && confirm 403 "" &&
    cp annas cookies && needs_confirmation password && cp foreign confirmation && needs_confirmation password &&
    confirm 403 wrong && test ! -s confirmation && confirm 204 "$first" && use_gateway g1 && api_is 200 POST "keys?name=k&dir=/team"
'

test_expect_success 'a session cookie is renewed by actions but not by polls, and ends when idle' '
    use_gateway g2 && try 204 anna "$first" -D head && grep "^Set-Cookie: dfs_[^_]*=" head >cookie && ! grep Max-Age cookie &&
    use_gateway g1 && api_is 200 GET status -D head && ! grep Set-Cookie head &&
    api_is 200 GET "stamp?path=/team" -D head && ! grep Set-Cookie head &&
    api_is 200 GET "list?path=/team&passive=yes" -D head && ! grep Set-Cookie head &&
    api_is 200 GET me -c cookies -D head && grep Set-Cookie head && ! grep Max-Age head && api_is 200 GET me && use_gateway g3 &&
    api_is 204 POST login/password -c staying -d "{\"name\": \"anna\", \"password\": \"$first\", \"remember\": true}" &&
    try 204 anna "$first" && wait_until 60 api_is 401 GET status -c cookies && has_ended cookies &&
    cp staying cookies && api_is 200 GET me -D head && ! grep Set-Cookie head
'

test_expect_success 'by default, only a script gets a cookie for twelve hours' '
    use_gateway g1 && try 204 anna "$first" -D head && grep Max-Age=43200 head && api_is 200 GET me -D head && ! grep Set-Cookie head &&
    try 204 anna "$first" -D head -H "Origin: null" && ! grep Max-Age=43200 head
'

test_expect_success 'only a trusted proxy names the client for the logs and the delay' '
    rm cookies && via="X-Forwarded-For:" && use_gateway g1 && try 403 nobody guess -H "$via 192.0.2.1" &&
    use_gateway g2 && try 403 nobody guess -H "$via 192.0.2.1" --interface 127.0.0.2 &&
    wait_until 120 try 429 anna guess -H "$via 192.0.2.1, 192.0.2.2" && grep "login_failed .*address=192.0.2.2" c/logs/g2.log &&
    try 204 anna "$first" -H "$via 192.0.2.2" -H "$via 192.0.2.3" -H "$via 10.0.7.9" && files_lack address=192.0.2.1 c/logs &&
    dfs-client admin audit | grep "at g2 from 192.0.2.3" && use_gateway g1 &&
    sed "s|7.0/24|7.0/33|" c/cluster.cfg >c/bad.cfg && ! dfs-client --config c/bad.cfg ls / 2>err && grep trusted-proxies err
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
