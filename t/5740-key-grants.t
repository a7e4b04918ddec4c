#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description='The grants, names and origins of program keys'
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

as () { dfs-client --user "$@"; }
denied () { test_expect_code 5 dfs-client --user "$@"; }
gets () { wanted=$1 && shift && test "$(s3_status "$@")" = "$wanted"; }
laptop () { dfs-client --config "$PWD/laptop/cluster.cfg" "$@"; }
# multipart FILE URL
multipart () {
    id=$(s3_curl -X POST "$2?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p") &&
        etag=$(s3_curl -D - -o part -T "$1" "$2?partNumber=1&uploadId=$id" | sed -n "s/^ETag: //Ip" | tr -d "\r") &&
        s3_curl --data-binary "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
            -o completed "$2?uploadId=$id"
}
# post FILE BUCKET KEY
post () {
    policy=$(printf '{"expiration":"2099-01-01T00:00:00Z","conditions":[{"bucket":"%s"},{"key":"%s"}]}' "$2" "$3" | base64 -w0) &&
        curl -fsS -F "key=$3" -F "AWSAccessKeyId=$AWS_ACCESS_KEY_ID" -F "policy=$policy" \
            -F "signature=$(printf %s "$policy" | openssl sha1 -hmac "$AWS_SECRET_ACCESS_KEY" -binary | base64)" -F "file=@$1" "$s3/$2"
}

test_expect_success 'set up an encrypted cluster with two colleagues' '
    cluster_up c --workers 2 --gateways 1 --encrypt && echo small >f && random_file big 1500000 b &&
    dfs-client admin user add anna --here && dfs-client admin user add ben --here && dfs-client mkdir -p /one /two /drop /other &&
    dfs-client put f /one && dfs-client put f /two && dfs-client put f /drop && dfs-client put f /other &&
    dfs-client share --write /one anna && dfs-client share --write /two anna && dfs-client share --write /drop anna
'

test_expect_success 'a key has several directories, each with its own permission' '
    as anna key add --dir /one --dir /two both && as both cp /one/f /two/copy && as both mv /two/copy /one/ && denied both ls /drop &&
    as anna key add --grant read:/one --grant write:/two mixed && as mixed cp /one/f /two/copy && denied mixed put f /one/new &&
    test "$(as mixed ls / | xargs)" = "one/ two/" && as anna key list >out && grep "mixed .* read  */one" out && grep "mixed .* write  */two" out &&
    dfs-client admin audit | grep "key add mixed .*read:/one write:/two"
'

test_expect_success FUSE 'a mount shows the directories of its key' '
    mkdir mnt && mount_at mnt user=mixed && test "$(echo mnt/*)" = "mnt/one mnt/two" && cp mnt/one/f mnt/two/saved &&
    mv mnt/two/saved mnt/two/moved && ! mkdir mnt/one/new && umount mnt && as anna cat /two/moved | cmp - f
'

test_expect_success 'a bad grant is refused' '
    denied anna key add --dir /one --dir /other bad 2>err && grep /other err &&
    test_expect_code 3 as anna key add --dir /one --dir /two/none bad && test_expect_code 2 as anna key add --grant list:/one bad &&
    test_expect_code 2 as anna key add --grant read:/one//../ bad && test_expect_code 2 as anna key add --grant read:/one//a bad &&
    test_expect_code 2 as anna key add --read --grant write:/one bad &&
    test_expect_code 2 as anna key add --grant manage:/one//a/ bad &&
    test_expect_code 2 as anna key add $(seq -f --grant=read:/one//%g/ 101) many && as anna key add $(seq -f --grant=read:/one//%g/ 100) many
'

test_expect_success 'without a directory, a key follows its owner' '
    as anna key add all && as all put f /one/all && denied all cat /other/f && dfs-client share /other anna && as all cat /other/f &&
    denied all put f /other/new && dfs-client unshare /other anna && s3_key all3 --owner anna &&
    gets 200 -T f "$s3/two/all" && gets 200 "$s3/one" && gets 403 "$s3/other/f" &&
    dfs-client share /two anna && denied mixed put f /two/new && dfs-client share --write /two anna
'

test_expect_success 'an upload-only key cannot read, list or destroy, not even its own files' '
    as anna key add --upload --dir /drop --grant write:/two box && as box put big /drop/ && as box put - /drop/piped <f &&
    mkdir -p tree/sub && cp f tree/sub && as box put -r tree /drop/ && as anna cat /drop/big | cmp - big && as anna cat /drop/tree/sub/f &&
    denied box cat /drop/big && denied box stat /drop/big && denied box ls /drop && denied box ls /drop/tree && denied box history /drop/big &&
    denied box put big /drop/ && denied box rm /drop/big && denied box cp /drop/big /two/ && denied box mv /drop/tree /two/ &&
    denied box chmod 777 /drop && as box ls -R / >out && ! grep big out
'

test_expect_success 'it must send content that the cluster already has' '
    script -qec "dfs-client put big /drop/known" /dev/null </dev/null >out && cat out && ! grep "MiB sent" out &&
    script -qec "dfs-client --user box put big /drop/proved" /dev/null </dev/null >out && cat out && grep "1.43 MiB sent" out
'

test_expect_success 'deleting is not enough to move a tree into a readable directory' '
    as anna key add --grant delete:/drop --grant write:/two cleaner && denied cleaner mv /drop/tree /two/
'

test_expect_success 'S3 lists the granted buckets, and copies between them' '
    s3_key app --owner anna --grant read:/one --grant write:/two && s3_curl "$s3/" >out &&
    test "$(grep -o "<Name>[a-z]*" out | xargs)" = "<Name>one <Name>two" && gets 200 "$s3/two?uploads=" &&
    gets 200 -X PUT -H "x-amz-copy-source: /one/f" "$s3/two/s3" && gets 403 -X PUT -H "x-amz-copy-source: /two/f" "$s3/one/s3" &&
    gets 403 -X PUT -H "x-amz-copy-source: /drop/f" "$s3/two/s3" && gets 403 -X POST "$s3/one/parts?uploads=" && gets 403 "$s3/drop"
'

test_expect_success 'an upload-only access key works with PUT, POST and multipart uploads' '
    dfs-client bucket set --versioning enabled /drop && s3_key box3 --owner anna --upload --dir /drop &&
    gets 200 -T big "$s3/drop/a/put" && post f drop a/post && multipart big "$s3/drop/a/parts" &&
    as anna cat /drop/a/put /drop/a/post /drop/a/parts >out && cat big f big | cmp - out &&
    gets 403 "$s3/drop/a/put" && gets 403 -I "$s3/drop/a/put" && gets 403 "$s3/drop/f?versionId=null" && gets 403 "$s3/drop" &&
    gets 403 "$s3/drop?versions=" && gets 403 "$s3/drop?uploads=" && gets 403 -X DELETE "$s3/drop/a/put" && gets 403 -T f "$s3/drop/a/put" &&
    gets 403 -X PUT -H "x-amz-copy-source: /drop/a/put" "$s3/drop/copy" && gets 403 -T f -H "If-Match: \"0\"" "$s3/drop/a/put" &&
    s3_key replacer --owner anna --grant create,change:/drop && gets 200 -T big "$s3/drop/a/post" && gets 403 "$s3/drop/a/post"
'

test_expect_success 'a prefix need not exist' '
    s3_key part --owner anna --grant write:/one//in/box/ && gets 200 "$s3/one?prefix=in%2Fbox%2F" && gets 404 "$s3/one/in/box/x" &&
    gets 403 -T f "$s3/one/in/box" && gets 403 -T f "$s3/one/in/boxes/x" && gets 200 -T f "$s3/one/in/box/x" && gets 200 "$s3/one/in/box/x" &&
    s3_curl "$s3/one?prefix=in%2Fbox%2F" | grep in/box/x && gets 403 "$s3/one" && gets 403 "$s3/one/f" && gets 403 -T f "$s3/one/in/x" &&
    gets 204 -X DELETE "$s3/one/in/box/x" && multipart f "$s3/one/in/box/y"
'

test_expect_success 'the name of a key blocks no user and no key of another owner' '
    as ben key add --s3 both && as both ls /one && as both whoami | grep "key of anna" && test_expect_code 4 as ben key add --s3 both &&
    as anna key list | grep "^both " && test_expect_code 3 dfs-client key remove both 2>err && grep /both err &&
    test_expect_code 4 dfs-client key set --owner anna ben/both && test_expect_code 3 as ben key remove anna/both &&
    as ben key remove both && as both ls /one && dfs-client key remove anna/both && test ! -e c/keys/user-both &&
    dfs-client admin user add mixed && as mixed put f /two/named && dfs-client history /two/named | grep anna/mixed &&
    as ben key add --s3 anna && as ben key remove anna && as anna ls /one
'

new_link () { api_is 200 POST "link?path=$1&for=1h" && url=$web/$(json url out); }
join_laptop () { rm -rf laptop && mkdir laptop && laptop join "$(dfs-client admin user invite anna | cut -d " " -f 3)"; }
test_expect_success 'a machine is revoked with the keys that it has created, also in the web interface' '
    mkdir copy && cp -a c/cluster.cfg c/keys copy && ln -s ../c/run copy/run &&
    join_laptop && laptop key add script && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    cp -p laptop/keys/user-anna* copy/keys && open_link "$(dfs-client --config copy/cluster.cfg --user anna login)" &&
    api_is 200 POST "keys?name=browser&dir=/one&may=upload&more=read:/two" &&
    grep "\"upload\"" out && new_link /one/f && curl -fsS "$url" | cmp - f &&
    dfs-client key list | grep "^browser .*/two .*$(uname -n)" &&
    dfs-client admin user revoke --dry-run anna "$(uname -n)" | grep "would remove key script" && laptop --user script ls /one &&
    dfs-client admin user revoke anna "$(uname -n)" >out && grep "revoked key script" out && grep "revoked key browser" out &&
    grep "revoked key download-link-" out && unsigned 403 "$url" &&
    test_expect_code 5 laptop --user script ls /one && as all ls /one && dfs-client admin audit | grep "revoked keys: 3) script browser"
'

test_expect_success '--keep-keys keeps them' '
    join_laptop && laptop key add script && dfs-client admin user revoke --keep-keys anna "$(uname -n)" && laptop --user script ls /one
'

test_expect_success 'a revocation names the keys of a password login, and those that it has kept before' '
    link=$(dfs-client admin user invite anna --web) &&
    api_is 204 POST login/accept -c cookies -d "{\"secret\": \"${link#*#invitation=}\", \"password\": \"quiet harbor lantern\"}" &&
    new_link /one/f && join_laptop && dfs-client admin user revoke anna "$(uname -n)" 2>err &&
    grep "download-link-.*password login" err && grep "script: .* stays valid" err && curl -fsS "$url" | cmp - f
'

test_expect_success 'a file server outlives the machine that has invited it' '
    dfs-client admin user add boss --admin --here && as boss key add --mount local && as boss key add --mount --invite unused &&
    rm -r laptop && mkdir laptop && laptop join "$(as boss key add --mount --dir /one --invite files | cut -d " " -f 3)" &&
    for option in --dry-run --; do
        dfs-client admin user revoke --key-files $option boss >out 2>err && grep "key local" out && grep "key unused" out &&
        ! grep "key files" out && grep "files: .* stays valid" err || return 1
    done && laptop --user files ls /one && denied local ls /one
'

test_expect_success 'an access key keeps the subdirectory that its owner keeps' '
    dfs-client put -p f /shrunk/own/f && dfs-client put f /shrunk/f && dfs-client share --write /shrunk anna &&
    dfs-client share --write /shrunk/own anna && s3_key shrunk --owner anna --dir /shrunk && dfs-client unshare /shrunk anna &&
    gets 200 "$s3/shrunk/own/f" && gets 200 -T f "$s3/shrunk/own/g" &&
    gets 403 "$s3/shrunk/f" && gets 403 -T f "$s3/shrunk/g" && gets 403 "$s3/shrunk"
'

test_expect_success OLD 'release 4 lists a key with grants, and its gateway refuses that key' '
    release 4 dfs-client key list | grep "^box3 " && dfs-cluster stop "$PWD/c" g1 && release 4 dfs-cluster start "$PWD/c" g1 &&
    s3_key plain --owner anna --dir /one && gets 200 "$s3/one/f" && s3_key pair --owner anna --dir /one --dir /two && gets 403 "$s3/one/f"
'

test_expect_success 'the cluster stops' 'cluster_down c'

test_expect_success OLD 'an older cluster refuses grants, and a revocation names the keys without an origin' '
    release 4 cluster_up older --workers 1 && export DFS_CONFIG="$PWD/older/cluster.cfg" && dfs-client mkdir /one &&
    dfs-client admin user add anna --here --write /one && test_must_fail as anna key add --upload --dir /one box 2>err && grep "level 5" err &&
    as anna key add --dir /one kept && dfs-client admin user revoke --key-files anna 2>err && grep "kept: .* stays valid" err &&
    as kept ls /one && release 4 cluster_down older
'

test_done
