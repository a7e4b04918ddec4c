#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Single sign-on with oauth2-proxy, its example configuration and an OpenID provider"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

export OAUTH2_PROXY_CLIENT_SECRET=client OAUTH2_PROXY_COOKIE_SECRET=0123456789abcdef OAUTH2_PROXY_BASIC_AUTH_PASSWORD=fedcba9876543210fedcba9876543210
# Until the servers listen, the kernel could give an ephemeral port to another test.
unused_ports () {
    perl -MIO::Socket::INET -e '@free = grep { IO::Socket::INET->new (LocalAddr => "127.0.0.1", LocalPort => $_, Listen => 1) } 29000 .. 29019; print "@free[0, 1]\n"'
}
start_provider () {
    node "$srcdir/t/web/provider.mjs" "$provider_port" "$proxy/oauth2/callback" >provider.log 2>&1 &
    provider_pid=$!
    wait_until 120 curl -fs -o /dev/null "http://127.0.0.1:$provider_port/.well-known/openid-configuration"
}
start_proxy () {
    sed -e "s|https://login.example.org|http://127.0.0.1:$provider_port|; s|https://files.example.org|$proxy|; /^tls_/d" \
        -e "s|http://127.0.0.1:9081|$web|; s|^https_address.*|http_address = \"${proxy#http://}\"\ncookie_secure = false|" \
        "$srcdir/etc/examples/oauth2-proxy.conf" >proxy.cfg || return
    "$srcdir/build-tools/oauth2/bin/oauth2-proxy" --config proxy.cfg >proxy.log 2>&1 &
    proxy_pid=$!
    wait_until 120 curl -fs "$proxy/health" || { cat proxy.log && false; }
}

test_expect_success BROWSER,OAUTH2 'a gateway runs behind the proxy, which lets no client choose an identity' '
    cluster_make c --workers 1 --replicas 1 --gateways 1 && digest=$(printf %s $OAUTH2_PROXY_BASIC_AUTH_PASSWORD | sha256sum | cut -c1-64) &&
    sed -i "s|^\( *\)g1\$|&\n\1    sso-secret-sha256 = $digest|" c/cluster.cfg && dfs-cluster start "$PWD/c" && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    dfs-client mkdir /team && dfs-client admin user add --external "auth0|1" --write /team anna@example.com &&
    unused_ports >ports && read -r provider_port proxy_port <ports && proxy=http://127.0.0.1:$proxy_port && start_provider && start_proxy &&
    unsigned 302 -H "X-Forwarded-User: auth0|1" -u "auth0|1:x" "$proxy/sso" && unsigned 401 "$proxy/api/1/me"
'

test_expect_success BROWSER,OAUTH2 'a colleague logs in, uploads and creates a key; unknown and disabled people are refused' '
    node "$srcdir/t/web/sso.mjs" "$proxy" && dfs-client admin audit | grep "anna@example.com *web login with single sign-on"
'

test_expect_success BROWSER,OAUTH2 'an administrator logs in through the proxy while the provider is down' '
    kill $provider_pid && link=$(login_link admin) && web=$proxy && open_link "$proxy/#${link#*#}" && api_is 200 GET overview &&
    kill $proxy_pid && cluster_down c
'

test_done
