#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="key add --policy and import --iam never widen a policy, and name the elements that they refuse"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/import.sh"

# policy ACTIONS RESOURCES [MEMBER]: prints a policy. A single quote stands for a double quote, also in put_json.
policy () {
    echo "{'Statement':[{'Effect':'Allow','Action':['s3:$(echo "$1" | sed "s/ /','s3:/g")'],
        'Resource':['arn:aws:s3:::$(echo "$2" | sed "s/ /','arn:aws:s3:::/g")']${3:+,$3}}]}" | tr "'" '"'
}
put_json () {
    echo "$2" | tr "'" '"' >"export/$1.json"
}
# is STATUS METHOD PATH [CURL-ARGUMENT…]
is () {
    is_status=$1 is_method=$2 is_path=$3 && shift 3 &&
        is_actual=$(s3_status -X "$is_method" -d "" "$@" "$s3/$is_path" || :) &&
        echo "$is_method $is_path: $is_actual" && test "$is_actual" = "$is_status"
}
set_policy () {
    policy "$@" | dfs-client --user s3-user key set app --policy /dev/stdin
}
# set_deny ACTIONS RESOURCES: allows all other requests for the bucket new.
set_deny () {
    policy "$@" | sed 's|"Effect":"Allow"|"Effect":"Allow","Action":"s3:*","Resource":"arn:aws:s3:::new/*"},{"Effect":"Deny"|' |
        dfs-client --user s3-user key set app --policy /dev/stdin
}
# refused TEXT: expects that the policy on standard input is refused with TEXT.
refused () {
    test_must_fail dfs-client --user s3-user key add bad --policy /dev/stdin 2>err && cat err && grep -qF "$1" err
}
use () {
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=${2:-secret-1}
}
iam () {
    iam_status=$1 && shift && { dfs-client import --iam export "$@" >out 2>&1; iam_actual=$?; } &&
        cat out && echo "status $iam_actual" && test "$iam_actual" = "$iam_status" && ! grep secret- out
}
on="'secretKey':'secret-1','status':'on'"
service="$on,'claims':{'sa-policy':'inherited-policy'}"
write_export () {
    mkdir -p export && put_json stsuser_mappings {} &&
        put_json users "{'ann':{$on},'ben':{$on},'off':{'status':'disabled'}}" &&
        put_json policies "{'all':$(policy "*" "*"),'own':$(policy "$@")}" &&
        put_json user_mappings "{'ann':{'policy':'all'},'ben':{'policy':'own'},'off':{'policy':'all'}}" &&
        put_json groups "{'former':{'status':'disabled','members':['ben']}}" &&
        put_json group_mappings "{'former':{'policy':'all'}}" &&
        put_json svcaccts "{'late':{$service,'parent':'ann','expiration':'2020-01-01T00:00:00Z'},'child':{$service,'parent':'off'},
            'timed':{$service,'parent':'ben','expiration':'2200-01-01T00:00:00Z'}}"
}

test_expect_success 'a bucket policy takes a run of stars for one' '
    cluster_down c && sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) &&
    is 200 PUT pub && is 200 PUT pub/p/x && is 200 PUT pub/q && policy GetObject "pub/p/**" "\"Principal\":\"*\"" >p &&
    s3_curl -T p "$s3/pub?policy=" && unsigned 200 "$s3/pub/p/x" && unsigned 403 "$s3/pub/q" && is 204 DELETE "pub?policy="
'

test_expect_success 'a secret with a space at its end is refused' '
    echo "secret-1 " | test_must_fail dfs-client key add --s3 --id abc abc 2>err && grep "ends with a space" err &&
    echo "secret-1 " | test_must_fail dfs-client key renew --id abc first 2>err && grep "ends with a space" err
'

test_expect_success 'each element that dfs cannot evaluate is refused by name' '
    policy GetObject "b/*" >p && sed s/Allow/Deny/ p | refused "no Allow" && sed s/Action/NotAction/ p | refused NotAction &&
    sed s/Resource/NotResource/ p | refused NotResource && sed "s/s3:GetObject/admin:*/" p | refused "no Allow for S3" &&
    sed s/Allow/allow/ p | refused Effect && policy "GetObject DeleteObjects" "b/*" | refused s3:DeleteObjects &&
    policy GetObject "b/\${aws:username}/*" | refused aws:username && policy GetObject b | refused "does not apply" &&
    policy "*" b "\"Condition\":{\"IpAddress\":{}}" | refused IpAddress && policy "*" b "\"Principal\":\"*\"" | refused Principal &&
    policy "*" b "\"Condition\":{\"StringEquals\":{\"s3:max-keys\":\"1\"}}" | refused s3:max-keys &&
    policy "*" b "\"Condition\":{\"StringLike\":{\"s3:prefix\":[$(yes \"a\" | head -n 1001 | paste -sd,)]}}" | refused "more than 1000" &&
    iconv -t UTF-16 p | refused UTF-8 &&
    test_expect_code 2 dfs-client key add bad --policy p --read &&
    test_must_fail dfs-client key set first --policy p 2>err && grep "created with a policy" err
'

test_expect_success 'a key creates and deletes its own bucket, and no other' '
    { printf "\357\273\277" && policy "*" "new new/*" | sed "s/$/\r/"; } >p && s3_key app --user s3-user --policy p &&
    dfs-client key list | grep "^app .* policy  *Allow: Action=\* Resource=new,new/\* " && is 404 GET new && is 200 PUT new && is 409 PUT new &&
    is 403 PUT newer && is 403 DELETE pub && is 204 DELETE new && is 200 PUT new
'

test_expect_success 'a key creates and deletes its own folder' '
    set_policy "PutObject DeleteObject" "new/a/b/*" && is 200 PUT new/a/b/ && is 204 DELETE new/a/b/ &&
    is 403 PUT new/a/b && test_must_fail dfs-client stat /new/a/b &&
    set_policy PutObject "new/c/*" && is 200 PUT new/c/ && is 200 PUT new/c/ && is 200 PUT new/c/x
'

test_expect_success 'tags, ACLs and settings need their own actions, but versions do not' '
    set_policy "GetObject PutObject ListBucket" "new new/*" && is 200 PUT new/k && is 200 GET new/k && is 403 DELETE new/k &&
    is 200 GET "new/k?versionId=null" && is 200 GET "new?versions=" && is 403 DELETE "new/k?tagging=" &&
    is 403 PUT new/k -H "x-amz-acl: public-read" && is 403 DELETE "new?cors=" &&
    set_policy DeleteObject "new/*" && is 403 GET new/k && is 204 DELETE "new/k?versionId=null" &&
    set_policy "*" "new/a/*" && is 403 DELETE "new?policy=&prefix=a/" && set_policy "*" "new/*" && is 204 DELETE "new?policy=" &&
    dfs-client admin audit | grep "key set app --policy.*Action=DeleteObject Resource=new/"
'

test_expect_success 'a Deny holds for each way to an object, and share --who shows an upper bound' '
    is 200 PUT new/s/k && is 200 PUT new/open &&
    s3_curl -X PUT "$s3/new?versioning=" -d "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" &&
    set_deny "*Object" "new/s/*" && is 200 GET new/open && is 403 GET "new/s/k?versionId=null" &&
    for method in GET PUT DELETE; do is 403 $method new/s/k || return 1; done &&
    is 403 PUT new/copy -H "x-amz-copy-source: new/s/k" && is 403 PUT new/s/k -H "x-amz-copy-source: new/open" &&
    is 404 GET new//s/k && is 404 GET new/./s/k --path-as-is && is 404 GET new/open/../s/k --path-as-is && is 403 GET new/%73/k &&
    s3_curl "$s3/new?list-type=2&metadata=true&prefix=s%2F" >out && grep "<Key>s/k" out && ! grep UserMetadata out &&
    set_deny "DeleteObjectVersion ListBucketVersions" "new/*" && is 403 DELETE "new/open?versionId=null" && is 204 DELETE new/open &&
    is 403 GET "new?versions=" && is 200 GET new && dfs-client share --who /new/s/k | grep app
'

test_expect_success 'a key with a policy works only through S3' '
    test_must_fail dfs-client --user app cat /new/s/k &&
    test_must_fail dfs-client key add --policy p --invite machine &&
    test_must_fail dfs-client key add --policy p --mount server
'

test_expect_success 'a policy can have hundreds of resources, and a costly match is denied' '
    set_policy GetObject "$(seq -f "new/%g/*" -s " " 300) new/s/*" && is 200 GET new/s/k && is 403 GET new/open &&
    long=$(printf %0900d 0) && set_deny GetObject "$(seq -f "new/*$(printf %0400d 0)%g" -s " " 9)" &&
    is 403 GET "new/$long" && is 404 GET new/000
'

test_expect_success 'neither a symbolic link nor a listing reveals another object' '
    mkdir links && ln -s ../../q links/q && dfs-client put -r links /pub/p/links && dfs-client stat /pub/p/links/q &&
    set_policy "GetObject ListBucket" "pub pub/p/*" && is 200 GET pub/p/x && is 403 GET pub/p/links/q && is 200 GET pub
'

test_expect_success 'a policy for all buckets warns, and stays within the permissions of the owner' '
    dfs-client mkdir /closed && dfs-client share /closed --private &&
    set_policy "*" "*" 2>err && grep warning err && is 200 GET pub/q && is 403 GET closed && is 403 PUT closed/x
'

test_expect_success 'a key for a prefix works with the versioning and the object lock of its bucket' '
    s3_key creator --manage && is 200 PUT locked -H "x-amz-bucket-object-lock-enabled: true" &&
    dfs-client bucket rule add /locked old --expire-after 9 &&
    policy "*Object PutObjectRetention GetObjectLegalHold" "locked/p/*" >p && s3_key part --policy p &&
    is 200 POST "locked/p/parts?uploads=" -H "x-amz-object-lock-mode: GOVERNANCE" \
        -H "x-amz-object-lock-retain-until-date: 2099-01-01T00:00:00Z" &&
    is 200 PUT locked/p/x && is 200 GET "locked/p/x?legal-hold=" &&
    is 200 PUT locked/p/folder/ -D head && grep -i "^x-amz-version-id" head &&
    is 204 DELETE locked/p/x && is 404 GET locked/p/x -D head && grep -i "^x-amz-delete-marker: true" head &&
    (s3_key prefix --grant read:/locked//p/ && is 404 GET "locked?lifecycle=")
'

test_expect_success 'an import needs an administrator, imported buckets and a complete export' '
    write_export GetObject "odd/*" && iam 3 && grep "import the buckets first" out && imports 0 "$mock/odd" &&
    iam 5 --user s3-user && grep administrator out && rm export/groups.json && iam 3 && grep groups.json out &&
    put_json users "{\"secret-1" && iam 2 && grep users.json out &&
    write_export GetObject "odd/*" && for name in users groups; do printf "%5000000s" "" >>export/$name.json; done &&
    ! dfs-client import --iam export 2>err && grep "groups.json is larger than" err
'

test_expect_success 'a dry run predicts the import, which skips inactive accounts' '
    write_export GetObject "odd/*" && iam 0 -n && grep "^limited ann.*--adopt" out && grep -v "^dry run" out >predicted && ! dfs-client admin user list | grep minio &&
    iam 0 && cmp out predicted && test "$(grep -cE "^skipped (off|late|child)" out)" = 3 &&
    dfs-client key list | grep "timed.*2[12][09][09]-" && iam 0 --json && test "$(json complete out)" = true &&
    grep limited out && iam 0 -n --adopt && ! grep limited out
'

test_expect_success 'the keys reach only imported buckets, and a disabled group gives nothing' '
    dfs-client share /pub everyone --write && use ann && is 200 PUT odd/new && is 403 GET pub/q &&
    use ben && is 200 GET odd/new && is 403 PUT odd/new &&
    write_export "PutObject RestoreObject" "odd/* pub/*" && iam 1 && grep "ben.*no access to .pub" out && grep ben.*s3:RestoreObject out &&
    is 403 GET odd/new && is 403 PUT pub/q && wait_until 60 is 200 PUT odd/new
'

test_expect_success 'a later import follows a new secret, and withdraws a key whose policy it refuses' '
    sed -i s/secret-1/secret-2/ export/users.json && sed -i 3s/Resource/NotResource/ export/policies.json && iam 1 &&
    grep "ben: policy own.*NotResource" out && grep "^removed timed" out && is 403 PUT odd/new &&
    use ann secret-2 && wait_until 60 is 200 GET odd/new
'

test_expect_success 'only --delete removes the keys that the export lacks' '
    write_export GetObject "odd/*" && iam 0 && put_json svcaccts {} && iam 0 && grep "^kept timed" out &&
    iam 0 --delete && test "$(grep ^removed out)" = "removed timed"
'

test_expect_success 'an import does not bring back a removed user' '
    dfs-client admin user remove minio.ann && iam 1 && grep "minio.ann.*removed" out && ! dfs-client admin user list | grep "^minio.ann " &&
    dfs-client admin user add minio.ann >/dev/null && dfs-client admin user uninvite minio.ann && iam 0 && grep "^created ann" out
'

test_expect_success 'an import takes over no user and no key' '
    dfs-client admin user add minio.cleo >/dev/null && echo secret-3 | dfs-client key add --s3 --id dora dora &&
    sed -i "s/ann/cleo/; s/ben/dora/" export/*.json && iam 1 && grep "cleo.*own login" out && grep "already has this ID" out &&
    write_export GetObject "odd/*" && sed -i s/ben/boss/ export/svcaccts.json && iam 1 && grep "timed.*--root-user" out
'

test_expect_success 'a service account is imported although its user has an unusual name' '
    write_export GetObject "odd/*" && sed -i "s/ben/ben+dev@example.org/; s/timed/service/" export/*.json && iam 1 &&
    grep "ben+dev.*access key ID" out && grep "^created service" out && use service && is 200 GET odd/new
'

test_expect_success 'a policy for all buckets does not reach those of another server' '
    write_export GetObject "odd/*" && other=http://localhost:${mock##*:} && imports 0 "$other/foreign" &&
    iam 4 && grep "several URLs.*--from" out &&
    iam 3 --from http://127.0.0.1:1 && iam 2 --from "$mock/odd" && iam 0 --from "$mock/" &&
    use ann && wait_until 60 is 200 GET odd/new && is 403 GET foreign/k &&
    dfs-client key remove minio.ann/s3.ann &&
    iam 1 --from "$other" && wait_until 60 is 200 GET foreign/k && is 403 GET odd/new
'

# ann now has a key for the other server, and ben for the first one.
test_expect_success 'an import neither replaces nor removes the keys of another server or directory' '
    dfs-client key list --json >before && imports 0 "$other/odd" /second &&
    write_export GetObject "odd/*" && sed -i s/secret-1/secret-2/ export/*.json &&
    iam 1 /second && grep "ann.*other imported buckets" out && grep "ben.*other imported buckets" out &&
    put_json svcaccts {} && put_json users "{\"ann\":{$on}}" && iam 0 --from "$other" --delete && grep "^kept ben" out &&
    put_json users {} && iam 0 /second --delete && grep "^kept ann" out &&
    dfs-client key list --json >after && test_cmp before after && is 200 GET foreign/k &&
    write_export GetObject "odd/*" && sed -i "s/ann/eva/; s/ben/finn/; s/timed/job/" export/*.json &&
    iam 0 /second && iam 0 /second && grep "^unchanged eva" out && grep "^unchanged finn" out &&
    put_json users {} && put_json svcaccts {} && iam 0 --from "$other" --delete --dry-run && test "$(grep ^removed out)" = "removed ann" &&
    iam 0 /second --delete && test "$(grep ^removed out | sort | xargs)" = "removed eva removed finn removed job" &&
    write_export GetObject "odd/*"
'

test_expect_success 'with --adopt, a policy for all buckets creates buckets and reaches later ones' '
    is 403 PUT created && iam 0 --adopt && wait_until 60 is 200 PUT created && is 200 PUT created/k &&
    dfs-client mkdir /later && is 200 PUT later/k && use ben && is 403 GET later/k
'

test_expect_success 'an action can have a wildcard in the name of its service' '
    deny="{\"Effect\":\"Deny\",\"Action\":\"*:DeleteObject\",\"Resource\":\"*\"}" &&
    write_export "*" "odd/*" && sed -i "\$s/}]}}/},$deny]}}/" export/policies.json && iam 0 --adopt &&
    use ben && wait_until 60 is 200 PUT odd/new && is 403 DELETE odd/new &&
    sed -i "s/s3:\*/s3*/" export/policies.json && iam 0 --adopt && is 200 PUT odd/new && is 403 DELETE odd/new &&
    policy GetObject "b/*" | sed s/s3:GetObject/GetObject/ | refused GetObject
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
