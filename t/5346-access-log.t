#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The access log of the gateway"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

password="correct horse battery"
configure () { # GATEWAY SETTING
    sed -i "s|^\( *\)$1\$|&\n\1    $2|" c/cluster.cfg
}
lines () {
    grep -c " info access " "c/logs/${1:-g1}.log"
}
has_line () { # PATTERN
    grep -E " info access node=g1 interface=$1\$" c/logs/g1.log
}
# logged INTERFACE STATUS FIELDS: waits for a complete request from this host whose line ends with FIELDS.
logged () {
    set -- "$1 address=127.0.0.1 status=$2 complete=yes received=[0-9]+ sent=[0-9]+ ms=[0-9]+ method=$3" &&
        wait_until 60 has_line "$1" && has_line "$1"
}
# secret TEXT…: adds to the texts that the last case looks for.
secret () {
    for secret_text; do test ${#secret_text} -ge 16 && printf "%s\n" "$secret_text" >>secrets || return 1; done
}
presign () { # PATH: prints a URL with a signature of version 2.
    presign_end=$(($(date +%s) + 3600)) &&
        signature=$(python3 -c 'import base64, hmac, sys, urllib.parse
key, end, path = sys.argv[1:]
print(urllib.parse.quote_plus(base64.b64encode(hmac.digest(key.encode(), f"GET\n\n\n{end}\n{path}".encode(), "sha1"))))
' "$AWS_SECRET_ACCESS_KEY" $presign_end "$1") && secret "$signature" &&
        echo "$s3$1?AWSAccessKeyId=$AWS_ACCESS_KEY_ID&Expires=$presign_end&Signature=$signature"
}
case_failed () {
    tail -n 20 c/logs/g1.log | cut -c -400
}

test_expect_success 'an S3 request is logged with its user, key, path and bytes, at any log level' '
    cluster_make c --workers 1 --replicas 1 --gateways 2 && patient && configure g1 "access-log = yes" &&
    configure g1 "trusted-proxies = 127.0.0.2" && printf "log\n    level = error\n" >>c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    web=http://127.0.0.1:$(gateway_port c g1 web) && s3_key backup && s3=http://127.0.0.1:$(gateway_port c g1 s3) &&
    secret "$AWS_SECRET_ACCESS_KEY" && random_file file 300000 && s3_curl -X PUT $s3/box && s3_curl -T file $s3/box/a &&
    s3_curl -o got $s3/box/a && s3_curl -I $s3/box/a && s3_curl -r 0-9 -o got $s3/box/a && who="user=s3-user key=backup" &&
    logged s3 200 "PUT operation=PutObject $who path=/box/a" | grep " received=300000 sent=0 " &&
    logged s3 200 "GET operation=GetObject $who path=/box/a" | grep " received=0 sent=300000 " &&
    logged s3 200 "HEAD operation=HeadObject $who path=/box/a" | grep " sent=0 " &&
    logged s3 206 "GET operation=GetObject $who path=/box/a" | grep " sent=10 " &&
    s3_curl -X PUT -H "x-amz-copy-source: /box/a" $s3/box/b && logged s3 200 "PUT operation=CopyObject $who path=/box/b from=/box/a" &&
    test "$(lines)" = 6
'

test_expect_success 'a refused request names a user only if its signature is right' '
    unsigned 403 -X DELETE $s3/box/a && logged s3 403 "DELETE operation=DeleteObject path=/box/a" &&
    (AWS_SECRET_ACCESS_KEY=wrong && ! s3_curl $s3/box/forged) && logged s3 403 "GET operation=GetObject path=/box/forged" &&
    dfs-client mkdir /hidden && dfs-client share --private /hidden && ! s3_curl -T file $s3/hidden/a &&
    logged s3 403 "PUT operation=PutObject $who path=/hidden/a" &&
    unsigned 431 $(seq -f "-H X-%g:1" 200) $s3/box/a && logged s3 431 "GET operation=other"
'

test_expect_success 'presigned URLs and temporary credentials name their key' '
    url=$(presign /box/b) && unsigned 200 "$url" && logged s3 200 "GET operation=GetObject $who path=/box/b" &&
    unsigned 403 "$(echo "$url" | sed s/?/%3F/)" && logged s3 403 "GET operation=GetObject path=/box/b[?]" &&
    curl -sf --aws-sigv4 aws:amz:us-east-1:sts --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
        -d "Action=AssumeRole&Version=2011-06-15" $s3/ >role && logged s3 200 "POST operation=AssumeRole $who" &&
    field () { sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" role; } && secret "$(field SessionToken)" "$(field SecretAccessKey)" &&
    (AWS_ACCESS_KEY_ID=$(field AccessKeyId) AWS_SECRET_ACCESS_KEY=$(field SecretAccessKey) &&
        s3_curl -H "x-amz-security-token: $(field SessionToken)" -T file $s3/box/c) &&
    logged s3 200 "PUT operation=PutObject $who path=/box/c"
'

test_expect_success 'web requests name the user, from the login on' '
    link=$(dfs-client admin user add anna --write /box --web) && secret "${link#*=}" "$password" &&
    api_is 204 POST login/accept -c cookies -d "{\"secret\": \"${link#*=}\", \"password\": \"$password\"}" &&
    logged web 204 "POST operation=login user=anna" && secret $(awk "\$6 ~ /^dfs_/ { gsub (/[.]/, \" \", \$7); print \$7 }" cookies) &&
    api_is 403 POST login/password -d "{\"name\": \"$password\", \"password\": \"$password\"}" && logged web 403 "POST operation=login" &&
    api_is 200 GET "file?path=/box/a" && logged web 200 "GET operation=download user=anna path=/box/a" | grep " sent=300000 " &&
    api_is 204 POST "rename?path=/box/c&to=/box/d" && logged web 204 "POST operation=rename user=anna path=/box/c to=/box/d" &&
    api_is 200 POST "upload?path=/box/large&size=300000" && api_is 200 PUT "upload?id=$(json id out)&offset=0" -T file &&
    logged web 200 "PUT operation=upload user=anna path=/box/large" | grep " received=300000 " &&
    unsigned 401 "$web/api/1/file?path=/box/b" && logged web 401 "GET operation=download path=/box/b"
'

test_expect_success 'a link has the name that share lists, and the current path of its file' '
    api_is 200 POST "link?path=/box/d&for=1h" && url=$web/$(json url out) && secret "${url##*token=}" && dfs-client mv /box/d /box/e &&
    name=$(dfs-client share /box/e | grep -o "download-link-[0-9a-f]*" | head -n 1) && unsigned 200 "$url" &&
    logged web 200 "GET operation=shared link=$name path=/box/e" && unsigned 403 "${url}x" && logged web 403 "GET operation=shared" &&
    unsigned 404 "$(echo "$url" | sed s/?/%3F/)" && logged web 404 "GET operation=other" &&
    unsigned 403 "$(echo "$url" | sed "s/&/%26/g")"
'

test_expect_success 'folder links and upload links are logged with their name and the complete path' '
    dfs-client put -p file /box/out/sub/f && api_is 200 POST "link?kind=folder&path=/box/out&for=1h" && url=$(json url out) &&
    secret "${url##*token=}" && name=$(dfs-client share /box/out | grep -o "download-link-[0-9a-f]*" | head -n 1) &&
    unsigned 200 "$web/api/1/shared/file?${url#*#}&path=/sub/f" && logged web 200 "GET operation=shared link=$name path=/box/out/sub/f" &&
    unsigned 403 "$web/api/1/shared/file?${url#*#}x&path=/sub/f" && logged web 403 "GET operation=shared" &&
    api_is 200 POST "link?kind=upload&path=/box/out&size=1MB&for=1h" && url=$(json url out) && secret "${url##*token=}" &&
    unsigned 204 -T file "$web/api/1/shared/file?${url#*#}&name=new" &&
    logged web 204 "PUT operation=shared link=download-link-[0-9a-f]+ path=/box/out/new"
'

test_expect_success 'a HEAD request for an archive reads no content' '
    mkdir vast && (cd vast && truncate -s 1T $(seq 16)) && dfs-client put -r vast /box/ &&
    api_is 200 POST "link?kind=folder&path=/box&for=1h" && url=$(json url out) && secret "${url##*token=}" &&
    unsigned 200 -I "$web/api/1/shared/archive?${url#*#}&path=/vast" && wait_until 60 has_line "web .* method=HEAD operation=shared.*"
'

test_expect_success 'only a trusted proxy can state the address of the client' '
    unsigned 401 -H "X-Forwarded-For: 192.0.2.7" "$web/api/1/list?path=/direct" && logged web 401 "GET operation=list path=/direct" &&
    unsigned 401 --interface 127.0.0.2 -H "X-Forwarded-For: 192.0.2.1, 192.0.2.7" "$web/api/1/list?path=/proxied" &&
    wait_until 60 has_line "web address=192.0.2.7 .* path=/proxied"
'

test_expect_success 'a name cannot add a line or a field, and a long path is complete' '
    api_is 404 GET "file?path=/box/%C3%BC%0A%22%20user=admin%1B%5B2J%FF%C2%9B%E2%80%A8%5C" &&
    wait_until 60 grep -F "user=anna path=\"/box/ü\\x0a\\\" user=admin\\x1b[2J\\xff\\xc2\\x9b\\xe2\\x80\\xa8\\\\\"" c/logs/g1.log &&
    long=/box$(for i in $(seq 16); do printf "/%0250d" 0; done | sed s/0/%01/g) && api POST "rename?path=$long/a&to=$long/z" &&
    wait_until 60 grep -c "x01/a\" to=\".*x01/z\"\$" c/logs/g1.log && test "$(grep -vc "^[0-9T:.-]*Z info access " c/logs/g1.log)" = 0
'

test_expect_success 'aborted transfers are logged with the bytes so far' '
    truncate -s 200M huge && dfs-client put huge /box/huge && { s3_curl $s3/box/huge | head -c 1000 >/dev/null; } &&
    wait_until 60 has_line "s3 .* status=200 complete=no received=0 sent=[1-9][0-9]{3,7} .* $who path=/box/huge" &&
    printf "PUT /api/1/file?path=/box/cut HTTP/1.1\r\nHost: h\r\nX-Dfs: 1\r\nContent-Length: 900\r\nCookie: %s\r\n\r\nhalf" \
        "$(awk "\$6 ~ /^dfs_[^_]*\$/ { print \$6 \"=\" \$7 }" cookies)" >request &&
    bash -c "cat request >/dev/tcp/127.0.0.1/${web##*:}" && wait_until 120 has_line "web .* complete=no received=4 .* user=anna path=/box/cut"
'

test_expect_success 'a burst of equal requests loses no line, and the log is off by default' '
    curl -s "$web/api/1/list?path=/burst&n=[1-500]" >/dev/null && unsigned 200 "http://127.0.0.1:$(gateway_port c g2 web)/" &&
    dfs-cluster stop "$PWD/c" && test "$(grep -c "path=/burst\$" c/logs/g1.log)" = 500 && test "$(lines g2)" = 0
'

test_expect_success 'a blocked log stalls no request, and counts the lines that it drops' '
    mkfifo pipe && { dfs-gateway --config c/cluster.cfg --node g1 2<>pipe >/dev/null & } && gateway=$! && wait_until 60 gateway_port c g1 web &&
    curl -s -w "\n%{http_code}\n" "http://127.0.0.1:$(gateway_port c g1 web)/api/1/list?path=/$(printf %04000d 0)&n=[1-300]" >out &&
    test "$(grep -cx 401 out)" = 300 && { cat pipe >drained & } && wait_until 60 grep log_dropped drained && kill $gateway && wait $gateway $! &&
    test "$(awk "/ access / { n++ } / log_dropped / { n += substr (\$4, 7) } END { print n }" drained)" = 300
'

test_expect_success 'the log has no secret of this run' '
    test "$(wc -l <secrets)" -ge 9 && test_expect_code 1 grep -Ff secrets c/logs/g1.log &&
    test_expect_code 1 grep -iE "signature|token|credential" c/logs/g1.log
'

test_done
