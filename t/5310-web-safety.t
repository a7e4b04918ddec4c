#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The gateway's ports: sessions, stalled clients, partial transfers, archives and TLS"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

status () {
    curl -s -o out -w "%{http_code}" "$@"
}
web_of () {
    echo "http://127.0.0.1:$(gateway_port c "$1" web)"
}

test_expect_success 'a cluster has two gateways' '
    cluster_up c --workers 1 --replicas 1 --gateways 2 && web=$(web_of g1) && login
'

is_refused () { test "$(status -b stolen "$1/api/1/list?path=/")" -ge 401; }
test_expect_success 'a logout ends that session on every gateway, also after a restart' '
    cp cookies other-session && login && cp cookies stolen && test "$(status -b stolen "$(web_of g2)/api/1/list?path=/")" = 200 &&
    api POST logout -f && test "$(status -b stolen "$web/api/1/status")" = 401 && wait_until 10 is_refused "$(web_of g2)" &&
    dfs-cluster restart "$PWD/c" g1 && web=$(web_of g1) && wait_until 30 curl -sf "$web/health" &&
    test "$(status -b stolen "$web/api/1/status")" = 401 && cp other-session cookies && api GET "list?path=/" -f
'

test_expect_success 'a second cookie of the same name is not accepted' '
    cookie=$(awk "/dfs_/ { print \$6 \"=\" \$7 }" cookies) && test "$(status -H "Cookie: $cookie" "$web/api/1/status")" = 200 &&
    test "$(status -H "Cookie: $cookie; $cookie" "$web/api/1/status")" = 401
'

test_expect_success 'repeats of a used link do not keep others from logging in' '
    login && curl -s -H "X-Dfs: 1" --data-binary "${link#*#login=}" "$web/api/1/login?[1-1100]" >out &&
    test $(grep -c "login link is invalid" out) = 1100 && login
'

# stall PORT REQUEST-LINE TYPE: 200 requests whose bodies never come, until standard input ends.
stall () {
    perl -MIO::Socket::INET -e '
        my @all = map { IO::Socket::INET->new("127.0.0.1:$ARGV[0]") or die } 1 .. 200;
        print $_ "$ARGV[1] HTTP/1.1\r\nHost: a\r\nX-Dfs: 1\r\nContent-Type: $ARGV[2]\r\nContent-Length: 100\r\n\r\n--" for @all;
        $| = 1; print "ready\n"; <STDIN>' "$@"
}
test_expect_success 'stalled logins and forms block neither /health nor other requests' '
    s3_key all && s3=http://127.0.0.1:$(gateway_port c g1 s3) && mkfifo hold &&
    { stall "${web##*:}" "POST /api/1/login" text/plain <hold >logins & } &&
    { stall "${s3##*:}" "POST /bucket" "multipart/form-data; boundary=b" <hold >forms & } && exec 9>hold &&
    wait_until 60 grep ready logins && wait_until 60 grep ready forms &&
    curl -sf "$web/health?[1-20]" >out && login && s3_curl "$s3/" && exec 9>&-
'

test_expect_success 'a partial upload is refused, and a resumed download is of one version' '
    api PUT "file?path=/f" -f --data-binary 0123456789 &&
    test "$(api PUT "file?path=/f" -H "Content-Range: bytes 5-9/10" --data-binary 56789 -o out -w "%{http_code}")" = 400 &&
    test "$(api GET "file?path=/f" -D head)" = 0123456789 && etag=$(sed -n "s/^ETag: //Ip" head | tr -d "\r") &&
    test "$(api GET "file?path=/f" -r 5- -H "If-Range: $etag")" = 56789 && api PUT "file?path=/f" -f --data-binary abcdefghij &&
    test "$(api GET "file?path=/f" -r 5- -H "If-Range: $etag")" = abcdefghij
'

test_expect_success 'an archive has no set-user-ID file, and names the folders that it lacks' '
    dfs-client admin user add anna --here && dfs-client mkdir -p /team/secret && echo x >program && chmod 6755 program &&
    dfs-client put program /team/ && dfs-client put program /team/secret/ && dfs-client share /team anna &&
    api GET "archive?path=/team" -f >all.tar && tar tvf all.tar >out && cat out && grep "^-rwxr-xr-x .* team/program" out &&
    test_must_fail grep NOT-IN out && dfs-client share /team/secret --private &&
    login anna && api GET "archive?path=/team" -f >part.tar &&
    tar xOf part.tar NOT-IN-THIS-ARCHIVE.txt | grep "^secret: you do not have permission to read"
'

certificate () { # NAME
    openssl req -x509 -newkey rsa:2048 -nodes -subj "/CN=$1" -days 1 -keyout c/key.pem -out c/cert.pem 2>/dev/null
}
handshake () {
    openssl s_client -connect "127.0.0.1:$(gateway_port c g2 s3)" "$@" </dev/null >handshake 2>&1
}
serves () { handshake -no_ticket && grep "^subject=CN *= *$1" handshake; }
test_expect_success 'TLS needs version 1.2 and forward secrecy' '
    certificate first && sed -i "s/^\( *\)g2\$/&\n\1    certificate = cert.pem\n\1    certificate-key = key.pem/" c/cluster.cfg &&
    dfs-cluster restart "$PWD/c" g2 && serves first && handshake -tls1_2 && handshake -tls1_3 &&
    for old in -tls1 -tls1_1; do
        test_must_fail handshake $old -cipher "DEFAULT:@SECLEVEL=0" && grep "written [1-9]" handshake || return 1
    done && test_must_fail handshake -tls1_2 -cipher kRSA
'

test_expect_success 'SIGHUP loads a renewed certificate, and keeps the old one if the new one is unusable' '
    cp c/key.pem first-key.pem && certificate second && kill -HUP $(cluster_pid c g2) && wait_until 30 serves second &&
    cp first-key.pem c/key.pem && kill -HUP $(cluster_pid c g2) && wait_until 30 grep "reload_failed.*cert.pem" c/logs/g2.log &&
    serves second && test_expect_code 2 dfs-gateway --config c/cluster.cfg --node g2 --check
'

test_expect_success 'a renewed certificate needs no signal, and an expired one is logged' '
    certificate third && wait_until 30 serves third && test_must_fail grep certificate_expire c/logs/g2.log &&
    openssl x509 -in c/cert.pem -key c/key.pem -days 0 -out expired.pem && mv expired.pem c/cert.pem &&
    wait_until 30 grep "error certificate_expired" c/logs/g2.log
'

test_expect_success 'it stops' 'cluster_down c'

test_done
