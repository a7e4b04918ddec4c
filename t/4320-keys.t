#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Keys for programs: each does less than its owner, and goes with them"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
check_refusals

as () { # USER COMMAND…
    DFS_USER=$1 && shift && { env DFS_USER="$DFS_USER" dfs-client "$@"; code=$?; unset DFS_USER; return $code; }
}

test_expect_success 'a cluster with a gateway and a colleague' '
    cluster_up c --workers 2 --gateways 1 && dfs-client admin user add anna --here && random_file old 300000 o &&
    random_file new 300000 n && dfs-client mkdir /backup /photos && dfs-client put old /backup/ &&
    dfs-client put old /photos/ && dfs-client share /photos anna --write
'

test_expect_success 'a key that only adds cannot destroy what is there, or look elsewhere' '
    dfs-client key add nas --dir /backup --add >out && grep -q "created key nas with add permission on /backup; to use it, pass --user nas" out &&
    as nas put new /backup/ && as nas cat /backup/old | cmp - old && as nas cat /backup/new | cmp - new &&
    test_expect_code 5 as nas rm /backup/old && test_expect_code 5 as nas put new /backup/old && as nas rm /backup/new &&
    test_expect_code 5 as nas cat /photos/old && as nas ls / >out && echo backup/ >want && test_cmp want out &&
    test_expect_code 5 as nas admin audit
'

test_expect_success 'a slip of the finger is named' '
    test_expect_code 3 dfs-client key add tape --dir /bakcup 2>err && cat err && grep -q "the directory for the key does not exist" err &&
    test_expect_code 4 dfs-client key add nas --dir /backup && test_expect_code 4 dfs-client key add anna &&
    test_expect_code 2 dfs-client key add "my nas" 2>err && grep -q "invalid name .my nas.: use at most" err &&
    test_expect_code 2 dfs-client key add tape --read --add && test_expect_code 2 dfs-client key list --read &&
    test_expect_code 3 dfs-client key remove tpae && test_expect_code 5 as nas key add other --dir /backup
'

test_expect_success 'a colleague makes keys of their own, within what they may' '
    as anna key add phone --dir /photos --read && as phone cat /photos/old | cmp - old &&
    test_expect_code 5 as phone put new /photos/ && test_expect_code 5 as anna key add more --dir /backup &&
    test_expect_code 5 as anna key add mine --dir /photos --owner admin &&
    as anna key list >out && cat out && grep -q "phone *- *read */photos *anna" out && test_must_fail grep nas out &&
    test_expect_code 3 as anna key remove nas && dfs-client key list >out && grep -q nas out && grep -q phone out &&
    as anna key add sync --dir /photos && as sync put new /photos/ && dfs-client stat --json /photos/new >out &&
    test "$(json owner out)" = anna && dfs-client history /photos/new >out && cat out && grep -q sync out
'

test_expect_success 'it follows its owner: what they lose, it loses' '
    dfs-client share /photos anna && test_expect_code 5 as sync put old /photos/x && as sync cat /photos/new | cmp - new &&
    dfs-client admin user disable anna && test_expect_code 5 as sync ls /photos && dfs-client admin user enable anna &&
    as sync ls /photos && dfs-client admin user disable sync && test_expect_code 5 as sync ls / && as anna ls /photos &&
    dfs-client admin user enable sync && dfs-client share /photos anna --write
'

test_expect_success 'a key does not reveal where its directory has been moved' '
    dfs-client mkdir -p /photos/trip /photos/gone /payroll && as anna key add --s3 trip --dir /photos/trip &&
    as anna key add moved --dir /photos/trip && as anna key add gone --dir /photos/gone && dfs-client rm -r /photos/gone &&
    as anna key add two --grant read:/photos/trip --grant write:/photos && dfs-client mv /photos/trip /payroll/layoffs &&
    as anna key list >out && as anna key list --json >>out && as moved key list >>out && cat out && ! grep -e payroll -e layoffs out &&
    grep "^trip .* /(hidden) " out && grep "^gone .* /photos/gone " out && dfs-client key list | grep "^trip .* /payroll/layoffs " &&
    dfs-client mv /payroll/layoffs /photos/trip && as anna key list | grep "^trip .* /photos/trip " &&
    for key in trip moved gone two; do as anna key remove $key || return 1; done && dfs-client rm -r /photos/trip /payroll
'

test_expect_success 'one for S3 has an id and a secret, and is its owner'"'"'s' '
    s3_key restic --dir /photos --owner=anna && s3_curl "$s3/photos/old" | cmp - old && s3_curl -T new "$s3/photos/s3" &&
    test "$(s3_status "$s3/backup/old")" = 403 && dfs-client key list >out && cat out &&
    grep -q "restic *$AWS_ACCESS_KEY_ID *write */photos *anna" out && test_must_fail grep "$AWS_SECRET_ACCESS_KEY" out
'

test_expect_success 'the gateway itself may nothing, not even what everyone may' '
    dfs-client admin user list >out && cat out && grep -q "gateway *gateway *active" out && dfs-client share /photos everyone &&
    test_expect_code 5 as gateway ls /photos && test_expect_code 5 as gateway put new /photos/gate &&
    test_expect_code 5 as gateway admin audit && test_expect_code 5 as gateway admin user add mallory --admin &&
    test_expect_code 5 as gateway key add more --dir /photos && test_expect_code 2 dfs-client share /photos gateway &&
    dfs-client unshare /photos everyone
'

test_expect_success 'what comes by S3 belongs to the owner of the key, also in parts, and is under their quota' '
    id=$(s3_curl -X POST "$s3/photos/parts?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p") && test -n "$id" &&
    etag=$(s3_curl -D - -o put -T new "$s3/photos/parts?partNumber=1&uploadId=$id" | sed -n "s/^ETag: //Ip" | tr -d "\r") &&
    s3_curl --data-binary "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
        "$s3/photos/parts?uploadId=$id" && dfs-client cat /photos/parts | cmp - new &&
    dfs-client find --owner anna /photos >out && cat out && grep /photos/s3 out && grep /photos/parts out &&
    dfs-client history /photos/parts >out && cat out && grep -q restic out && random_file big 1500000 b &&
    dfs-client quota --owner anna 1MiB && test_must_fail s3_curl -T big "$s3/photos/big" >out && grep QuotaExceeded out &&
    test_must_fail s3_curl --expect100-timeout 600 -H "Expect: 100-continue" -w "%{size_upload}" -o out -T big "$s3/photos/big" >sent && grep QuotaExceeded out &&
    test "$(cat sent)" = 0 &&
    dfs-client quota --owner anna none && s3_curl -T big "$s3/photos/big" && s3_curl -X DELETE "$s3/photos/big"
'

begin_parts () { s3_curl -X POST "$s3/photos/$1?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p"; }
put_part () { s3_curl -D - -o put -T "$1" "$2" | sed -n "s/^ETag: //Ip" | tr -d "\r"; }
owned () { dfs-client quota --owner anna --json >usage && json 0.bytes usage; }
# What belongs to anna has grown by that many bytes since $before; the rest are symlinks.
grew () { more=$(($(owned) - before)); echo "grew by $more"; test $more -ge "$1" && test $more -lt $(($1 + 1000)); }
test_expect_success 'parts count for the owner of the key, until they are an object or are dropped' '
    random_file half 1000000 h && before=$(owned) && id=$(begin_parts half) && test -n "$id" &&
    etag=$(put_part half "$s3/photos/half?partNumber=1&uploadId=$id") && test -n "$etag" && grew 1000000 &&
    dfs-client quota --owner anna $((before + 1500000)) && test -z "$(put_part big "$s3/photos/half?partNumber=2&uploadId=$id")" &&
    s3_curl --data-binary "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
        "$s3/photos/half?uploadId=$id" && dfs-client cat /photos/half | cmp - half && grew 1000000 &&
    s3_curl -X DELETE "$s3/photos/half" && id=$(begin_parts more) && put_part half "$s3/photos/more?partNumber=1&uploadId=$id" &&
    grew 1000000 && s3_curl -X DELETE "$s3/photos/more?uploadId=$id" && test "$(owned)" = $before &&
    dfs-client quota --owner anna none
'

test_expect_success 'a quota of the directory refuses the end of an upload in parts, and keeps the parts' '
    id=$(begin_parts half) && etag=$(put_part half "$s3/photos/half?partNumber=1&uploadId=$id") && dfs-client quota /photos 1MiB &&
    test_might_fail s3_curl --data-binary "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
        "$s3/photos/half?uploadId=$id" >out && grep QuotaExceeded out && dfs-client quota /photos none &&
    s3_curl --data-binary "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$etag</ETag></Part></CompleteMultipartUpload>" \
        "$s3/photos/half?uploadId=$id" && dfs-client cat /photos/half | cmp - half && s3_curl -X DELETE "$s3/photos/half"
'

test_expect_success 'by S3, too, a key can add and destroy nothing' '
    old_id=$AWS_ACCESS_KEY_ID old_secret=$AWS_SECRET_ACCESS_KEY && s3_key vault --dir=/backup --add &&
    s3_curl -T new "$s3/backup/deep/v" && s3_curl "$s3/backup/deep/v" | cmp - new && test "$(s3_status -T new "$s3/backup/old")" = 403 &&
    test "$(s3_status -X DELETE "$s3/backup/old")" = 403 && dfs-client cat /backup/old | cmp - old &&
    test "$(s3_status -T new "$s3/photos/v")" = 403 && s3_curl -T old "$s3/backup/deep/v" && s3_curl -X DELETE "$s3/backup/deep/v" &&
    dfs-client key list >out && grep "vault .* add */backup" out &&
    AWS_ACCESS_KEY_ID=$old_id AWS_SECRET_ACCESS_KEY=$old_secret
'

is_refused () { test "$(s3_status "$s3/photos/old")" = 403; }
may_not_write () { test "$(s3_status -T new "$s3/photos/s4")" = 403; }
has_moved () { test "$(s3_status "$s3/pictures/old")" = 200; }
is_served () { test "$(s3_status "$s3/photos/old")" = 200; }
test_expect_success 'it is shut out within a second when its owner is, and follows its directory' '
    dfs-client admin user disable anna && wait_until 2 is_refused && dfs-client admin user enable anna &&
    wait_until 2 is_served && dfs-client share /photos anna &&
    wait_until 2 may_not_write && is_served &&
    dfs-client mv /photos /pictures && wait_until 2 has_moved && s3_curl "$s3/pictures/old" | cmp - old && dfs-client mv /pictures /photos
'

test_expect_success 'keys that an older version left in its file are good until they are removed' '
    printf "%s" "[{\"name\":\"old one\",\"id\":\"DFSABCDEFGHIJKLMNOPQ\",\"dir\":\"/photos\",\"read_only\":true}]" >keys &&
    dfs-client mkdir -p /.dfs && dfs-client put keys /.dfs/s3-keys && dfs-client key list >out && cat out &&
    grep -q "old one *DFSABCDEFGHIJKLMNOPQ *read */photos" out && dfs-client key remove "old one" &&
    dfs-client key list >out && test_must_fail grep "old one" out
'

test_expect_success 'a gateway that still comes as an administrator goes on' '
    dfs-client share /photos anna --write &&
    dfs-cluster stop "$PWD/c" g1 && sed -i "s/user = gateway/user = admin/" c/cluster.cfg && dfs-cluster start "$PWD/c" g1 &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && s3_curl -T new "$s3/photos/later" && dfs-client stat --json /photos/later >out &&
    test "$(json owner out)" = anna
'

test_expect_success 'who is removed takes their keys along' '
    dfs-client admin user remove anna && test_expect_code 5 as sync ls / && wait_until 2 is_refused &&
    dfs-client key list >out && cat out && test_must_fail grep anna out && dfs-client key remove nas &&
    test_must_fail as nas ls / 2>err && cat err && dfs-client admin audit >out && cat out &&
    grep -q "admin *key add nas --dir /backup --add" out && grep -q "anna *key add phone --dir /photos --read" out
'

test_expect_success 'it stops' 'cluster_down c'

test_done
