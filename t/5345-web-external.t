#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="External users log in to the web interface through libpam, or with the secret of a proxy"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

secret=0123456789abcdef0123456789abcdef local_password="correct horse ü"
use_gateway () {
    web=http://127.0.0.1:$(gateway_port c "$1" web)
}
configure () { # GATEWAY SETTING
    sed -i "s|^\( *\)$1\$|&\n\1    $2|" c/cluster.cfg
}
try () { # STATUS NAME PASSWORD
    api_is "$1" POST login/password -c cookies -d "{\"name\": \"$2\", \"password\": \"$3\"}"
}
i_am () { # NAME
    api_is 200 GET me && test "$(json name out)" = "$1"
}
sso () { # STATUS SUBJECT SECRET
    test "$(curl -s -o out -D head -c cookies -w "%{http_code}" -H "Authorization: Basic $(printf %s "$2:$3" | base64 -w0)" "$web/sso")" = "$1"
}
add_external () { # NAME ID UID
    dfs-client admin user add --external "$2" --write /team "$1" && dfs-client admin id set "$1" "$3:100" && echo "$1:x:$3:100::/:/bin/false" >>passwd
}
# pam_exec stands in for the directory. The gateways have their own /etc/passwd.
make_directory () {
    cp /etc/passwd passwd && mkfifo blocked && cat >check <<-EOF && chmod +x check &&
	#!/bin/sh
	cd "$PWD" && echo "\$PAM_USER \$PAM_RHOST" >>asked
	test ! -e slow || read -r line <blocked
	test "\$(tr -d '\\0')" = "pässword of \$PAM_USER"
	EOF
    set_pam pam_permit.so
}
set_pam () { # ACCOUNT-MODULE
    printf '%s\n' "auth [success=1 default=ignore] pam_exec.so quiet expose_authtok [$PWD/check]" "auth requisite pam_deny.so" \
        "auth required pam_permit.so" "account required $1" >service
}
start () {
    unshare --mount sh -c 'mount --bind passwd /etc/passwd && exec "$@"' - dfs-cluster "$@"
}
two_are_waiting () {
    test "$(wc -l <asked)" -ge 2
}

test_expect_success NAMESPACES 'an external user logs in with the password of the directory, in any case' '
    make_directory && cluster_make c --workers 1 --replicas 1 --gateways 2 && configure g1 "pam-service = \"$PWD/service\"" &&
    configure g1 "sso-secret-sha256 = $(printf %s $secret | sha256sum | cut -c1-64)" && start start "$PWD/c" && use_gateway g1 &&
    dfs-client mkdir /team && add_external jürgen id-1 5001 && add_external anna@example.com "auth0:2" 5002 &&
    try 204 JÜRGEN "pässword of jürgen" && i_am jürgen && test "$(json external out) $(json admin out)" = "true false" &&
    api_is 204 PUT "file?path=/team/a" -d text && grep -x "jürgen 127.0.0.1" asked &&
    dfs-client admin audit | grep "jürgen *web login with a directory password at g1 from 127.0.0.1" && files_lack "ssword of" c
'

test_expect_success NAMESPACES 'the same password confirms a new key, and dfs stores none for the user' '
    rm -f confirmation && api_is 403 POST confirm -d "{\"password\": \"wrong\"}" &&
    api_is 204 POST confirm -D head -d "{\"password\": \"pässword of jürgen\"}" && grep -i ^X-Dfs-Confirmation head &&
    api_is 403 POST password -d "{\"current\": \"pässword of jürgen\", \"password\": \"$local_password\"}" &&
    test_must_fail dfs-client admin user invite --web jürgen 2>err && grep "no password in dfs" err
'

test_expect_success NAMESPACES 'wrong passwords get one reply, and the directory is asked only about its own users' '
    echo "admin:x:5003:100::/:/bin/false" >>passwd && dfs-client admin id set admin 5003:100 && : >asked &&
    try 403 nobody wrong && mv out expected && try 403 admin "pässword of admin" && test_cmp expected out &&
    try 403 anna@example.com "" && test_cmp expected out && test_must_be_empty asked &&
    try 403 anna@example.com wrong && test_cmp expected out &&
    set_pam pam_deny.so && try 403 jürgen "pässword of jürgen" && set_pam pam_permit.so && try 204 jürgen "pässword of jürgen"
'

test_expect_success NAMESPACES 'another case of the name gives no further attempts' '
    add_external victim id-3 5004 &&
    for name in victim Victim vIctim viCtim vicTim victIm victiM VIctim VICtim VICTim VICTIm VICTIM; do
        api POST login/password -o /dev/null -w "%{http_code}\n" -d "{\"name\": \"$name\", \"password\": \"wrong\"}"
    done >statuses && grep 429 statuses
'

test_expect_success NAMESPACES 'a namesake on the host cannot log in, and each fault of the directory is named' '
    dfs-client admin id set jürgen 5009:100 && try 503 jürgen "pässword of jürgen" && grep "different UIDs" c/logs/g1.log && dfs-client admin id set jürgen 5001:100 &&
    dfs-client admin user add --external id-4 nouid && try 403 nouid "pässword of nouid" && grep "no UID" c/logs/g1.log &&
    set_pam "pam_debug.so acct=new_authtok_reqd" && try 400 jürgen "pässword of jürgen" && grep "has expired" out &&
    set_pam "pam_debug.so acct=authinfo_unavail" && try 503 jürgen "pässword of jürgen" && grep "cannot check passwords" out &&
    rm service && try 503 jürgen "pässword of jürgen" && set_pam pam_permit.so
'

test_expect_success NAMESPACES 'a local user logs in while the directory does not respond' '
    link=$(dfs-client admin user add --web ben) &&
    api_is 204 POST login/accept -d "{\"secret\": \"${link#*#invitation=}\", \"password\": \"$local_password\"}" &&
    for n in 1 2 5; do add_external u$n u$n 600$n || return 1; done && : >asked && touch slow && waiting= &&
    for n in 1 2; do
        api POST login/password -o /dev/null -d "{\"name\": \"u$n\", \"password\": \"x\"}" &
        waiting="$waiting $!"
    done && wait_until 60 two_are_waiting && try 204 Ben "$local_password" && i_am ben && try 503 u5 "pässword of u5" &&
    rm slow && : >blocked && wait $waiting && try 204 u5 "pässword of u5"
'

test_expect_success NAMESPACES 'single sign-on needs the secret, and an active external user with that subject' '
    rm cookies && sso 403 auth0:2 wrong && sso 403 auth0:2 ${secret}0 && sso 403 auth0:2 "" &&
    unsigned 403 -H "X-Forwarded-User: auth0:2" "$web/sso" && unsigned 403 -H "Authorization: Basic %%%" "$web/sso" &&
    sso 403 "<b>unknown" $secret && grep "your ID: <b>unknown" out && grep -i "^Content-Type: text/plain" head &&
    sso 403 admin $secret && sso 403 anna@example.com $secret && sso 403 "" $secret && api_is 401 GET me &&
    sso 303 auth0:2 $secret && i_am anna@example.com && sed -n "s/^Location: .*#confirmation=\(.*\).$/\1/p" head >confirmation &&
    api_is 200 POST "keys?name=k&dir=/team" && dfs-client admin audit | grep "anna@example.com *web login with single sign-on" && files_lack $secret c
'

test_expect_success NAMESPACES 'a renamed user stays logged in, and a disabled one cannot log in again' '
    dfs-client admin user rename anna@example.com anna.berg && i_am anna.berg && sso 303 auth0:2 $secret &&
    dfs-client admin user disable anna.berg jürgen && api_is 401 GET me && sso 403 auth0:2 $secret && try 403 jürgen "pässword of jürgen" &&
    dfs-client admin user enable anna.berg jürgen
'

test_expect_success NAMESPACES 'the password and the sessions of a local user end when the user becomes external' '
    try 204 ben "$local_password" && dfs-client admin user set --external id-ben ben && api_is 401 GET me && try 403 ben "$local_password"
'

test_expect_success NAMESPACES 'both methods are off by default, and the brokers decide that, not the gateway' '
    use_gateway g2 && try 403 jürgen "pässword of jürgen" && sso 404 id-1 $secret &&
    configure g2 "pam-service = \"$PWD/service\"" && configure g2 "sso-secret-sha256 = $(printf %s $secret | sha256sum | cut -c1-64)" &&
    start restart "$PWD/c" g2 && use_gateway g2 && try 500 jürgen "pässword of jürgen" && grep "dfs-cluster apply" out && sso 500 id-1 $secret &&
    start apply "$PWD/c" && use_gateway g2 && try 204 jürgen "pässword of jürgen" && cluster_down c
'

test_done
