#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Replacing cluster-hmac ends the credentials that come from it, and nothing else"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/hosts.sh"

password="correct horse ü"
signs () ( # ID SECRET STATUS
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$2 && test "$(s3_status "$s3/team/file")" = "$3"
)
rotate () {
    dfs-cluster rotate-hmac --apply "$@" "$PWD/c" >rotated
}
restore () { # BACKUP
    dfs-cluster stop c b1 && rm -r c/data/b1 && dfs-cluster label --new c b1 && dfs-broker --node b1 --restore "$1"
}
intact () {
    dfs-client --user anna cat /team/file | cmp - file
}

test_expect_success 'the plan names each credential, and changes nothing' '
    cluster_make c --workers 1 --replicas 1 --gateways 1 --encrypt --chunk-size 64KiB && patient &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    dfs-client mkdir /team && dfs-client admin user add anna --here --write /team && dfs-client admin user add ben --here &&
    random_file file 300000 1 && dfs-client put file /team/file && s3_key app --user anna --dir /team --read --expires 9d &&
    echo old-secret | dfs-client key add --user anna --s3 --id chosen --dir /team nas &&
    invitation=$(dfs-client admin user invite anna --web) &&
    api_is 204 POST login/accept -d "{\"secret\": \"${invitation#*#invitation=}\", \"password\": \"$password\"}" &&
    login anna && api_is 200 POST "link?path=/team/file&for=1d" && url=$web/$(json url out) && link_key=$(json key out) &&
    dfs-client admin backup create before.bak && cp -p c/keys/cluster-hmac old-hmac &&
    dfs-cluster rotate-hmac c >plan && cmp old-hmac c/keys/cluster-hmac &&
    grep "$key_id of anna.*key renew app" plan && grep "key renew nas" plan && grep "$link_key of anna, for /team/file" plan &&
    signs "$key_id" "$key_secret" 200 && signs chosen old-secret 200 && unsigned 200 "$url" && api_is 200 GET me
'

test_expect_success 'a rotation ends secrets, links and sessions, and keeps files and passwords' '
    unused=$(login_link anna) && rotate && grep "key renew app" rotated && dfs-client admin audit | grep "admin .*rotate-hmac" &&
    wait_until 60 signs "$key_id" "$key_secret" 403 && wait_until 60 signs chosen old-secret 403 &&
    wait_until 60 unsigned 403 "$url" && wait_until 60 api_is 401 GET me && ! open_link "$unused" &&
    api_is 204 POST login/password -d "{\"name\": \"anna\", \"password\": \"$password\"}" &&
    intact && random_file new 100000 2 && dfs-client --user anna put new /team/new && dfs-client admin backup create after.bak
'

test_expect_success 'only its owner renews a key, which keeps its name, grants and expiry' '
    dfs-client key list | awk "{ \$2 = 0; print }" >before &&
    test_must_fail dfs-client --user ben key renew app &&
    test_must_fail dfs-client --user anna key renew "$link_key" 2>err && grep "only an S3 access key" err &&
    echo new-secret | test_must_fail dfs-client --user anna key renew --id chosen app &&
    dfs-client --user anna key renew --json app >key && signs "$(json id key)" "$(json secret key)" 200 &&
    echo new-secret | dfs-client --user anna key renew --id chosen nas && wait_until 60 signs chosen new-secret 200 &&
    dfs-client --user anna key renew app && wait_until 60 signs "$(json id key)" "$(json secret key)" 403 &&
    dfs-client key list | awk "{ \$2 = 0; print }" | diff before - && dfs-client admin audit | grep "anna .*key renew nas"
'

test_expect_success 'the printed commands renew keys of the same name, whose grants and ACLs stay' '
    (
        dfs-client key add --s3 twin && s3_key twin --user anna --grant read:/team --grant write:/team//open/ &&
        s3_curl -H "x-amz-acl: public-read" -T file "$s3/team/open/file" && rotate &&
        sed -n "s/.*key renew \(.*\).\$/\1/p" rotated >names && printf "%s\n" app nas twin anna/twin | diff - names &&
        dfs-client key renew twin && dfs-client key renew --json anna/twin >key &&
        AWS_ACCESS_KEY_ID=$(json id key) AWS_SECRET_ACCESS_KEY=$(json secret key) &&
        wait_until 60 s3_curl -T file "$s3/team/open/more" && test "$(s3_status -T file "$s3/team/other")" = 403 &&
        unsigned 200 "$s3/team/open/file"
    )
'

test_expect_success FUSE 'a file that is open on a mount stays readable' '
    mkdir mnt && dfs-mount --user anna mnt && test_when_finished "fusermount3 -uz mnt" &&
    random_file large 9000000 3 && dfs-client put large /team/large &&
    { dd bs=1 count=1 && rotate </dev/null && cat; } <mnt/team/large >copy && cmp large copy
'

test_expect_success 'an older backup works with the new key, and revives no secret' '
    restore before.bak && dfs-cluster start c b1 && wait_until 60 intact &&
    wait_until 60 signs "$key_id" "$key_secret" 403 && signs chosen old-secret 403
'

test_expect_success 'a newer backup refuses the old key, and works after another rotation' '
    restore after.bak && cp -p old-hmac c/keys/cluster-hmac &&
    test_expect_code 5 dfs-cluster start c b1 2>err && grep "cluster-hmac is not the current key" err &&
    rotate --force && wait_until 60 intact && cluster_down c
'

site_client 5 600
admin () {
    on 5 dfs-cluster "$@"
}
# This ssh fails for the host in the file "down". It kills dfs-cluster instead of running a
# command that matches the file "fatal".
write_ssh () {
    cat >ssh <<EOF && chmod +x ssh && : >down && : >fatal && DFS_SSH="'$PWD/ssh'"
#!/bin/sh
echo "\$2" >>"$PWD/contacted"
echo "\$2" | grep -qf "$PWD/down" && exit 255
printf %s "\$*" | tr "\n" " " | grep -qf "$PWD/fatal" && { kill -9 \$(cat "$PWD/pid"); exit 255; }
exec "$srcdir/t/lib/nsssh" "\$@"
EOF
}
killed_at () { # PATTERN
    echo "$1" >fatal &&
        test_expect_code 137 on 5 sh -c 'echo $$ >"$1" && exec dfs-cluster rotate-hmac --apply "$2"' - "$PWD/pid" "$S" &&
        : >fatal
}
has_key () { # HOST…
    for host; do cmp h5/keys/cluster-hmac "h$host/keys/cluster-hmac" || return 1; done
}

test_expect_success HOSTS 'a stolen host that still responds is not contacted, and must leave first' '
    site_up 5 && write_ssh && admin init "$S" --brokers-on 10.88.0.1,10.88.0.2,10.88.0.4 --workers-on 10.88.0.1 --replicas 1 &&
    patient h5/cluster.cfg && admin deploy "$S" && admin start "$S" && client put file /file &&
    test_expect_code 2 admin host replace --stolen "$S" 10.88.0.4 &&
    test_must_fail admin host replace --stolen "$S" 10.88.0.4 10.88.0.2 &&
    test_must_fail admin rotate-hmac --apply "$S" 2>err && grep "stolen host 10.88.0.4 is still" err && has_key 1 2 4 &&
    : >contacted && admin host replace --stolen "$S" 10.88.0.4 10.88.0.3
'

test_expect_success HOSTS 'the command can be repeated after it was killed at each step' '
    killed_at "0[.]2 .*tar -C .deploy" && killed_at " stop .*--here" && killed_at " start .*--here" &&
    admin rotate-hmac --apply "$S" && has_key 1 2 3 && ! has_key 4 && test_must_fail grep 10.88.0.4 contacted &&
    client cat /file | cmp - file
'

test_expect_success HOSTS 'a broker that has missed the key stops, until apply brings it' '
    echo 10.88.0.3 >down && test_expect_code 6 admin rotate-hmac --apply "$S" && has_key 1 2 3 &&
    admin rotate-hmac --apply --skip-unreachable "$S" 2>err && grep "b3: warning" err &&
    wait_until 60 grep "cluster-hmac is not the current key" h3/logs/b3.log && : >down &&
    wait_until 60 eval "admin status \"\$S\" | grep \"b3.*stopped\"" &&
    admin apply "$S" && has_key 1 2 3 && wait_until 60 client admin broker transfer b3 && client cat /file | cmp - file
'

test_expect_success HOSTS 'the broker of a stolen host leaves before its worker is drained' '
    admin worker add --host 10.88.0.3 "$S" w2 && admin host remove --stolen --force "$S" 10.88.0.3 &&
    client admin audit >audit && grep "b3 removed\|w2 draining" audit | tail -n 1 | grep draining &&
    client cat /file | cmp - file && on 3 dfs-cluster stop --here "$S" b3 w2 &&
    admin stop "$S" && on 4 dfs-cluster stop --here "$S" b3 && site_clean 1 2 3
'

test_done
