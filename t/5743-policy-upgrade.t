#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The policies of release 5 keep their meaning, and statements need format level 6"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

# statement EFFECT ACTION RESOURCE [CONDITION]
statement () {
    echo "{\"Effect\":\"$1\",\"Action\":\"s3:$2\",\"Resource\":\"arn:aws:s3:::$3\"${4:+,\"Condition\":$4}}"
}
echo "{\"Statement\":[$(statement Allow GetObject "one/*"),$(statement Allow ListBucket one)]}" >plain.json
echo "{\"Statement\":[$(statement Allow "*" "one/*"),$(statement Deny GetObject "*/secret"),
    $(statement Deny ListBucket one '{"StringEquals":{"s3:delimiter":"-"}}')]}" >deny.json
echo "{\"Statement\":[$(statement Allow "Get*" "one/k*"),$(statement Allow GetObject two/k),
    $(statement Allow ListBucket one '{"StringLike":{"s3:prefix":"k*"}}')]}" >part.json

# gets PATH=STATUS…
gets () {
    for pair; do
        echo "$pair" && test "$(s3_status "$s3/${pair%=*}")" = "${pair##*=}" || return 1
    done
}
# restart PROGRAMS [NODE]
restart () {
    dfs-cluster stop "$PWD/c" $2 && $1 dfs-cluster start "$PWD/c" $2 && s3=http://127.0.0.1:$(gateway_port c g1 s3)
}
assume () {
    curl -s --aws-sigv4 aws:amz:us-east-1:sts --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
        -d Action=AssumeRole --data-urlencode "Policy@$1" "$s3/"
}
# write_export POLICY: ben has that policy. The service account app narrows the policy of ann, which allows everything.
write_export () {
    on='"secretKey":"secret-1","status":"on"' && mkdir -p export &&
        for name in groups group_mappings stsuser_mappings; do echo {} >export/$name.json; done &&
        echo "{\"ann\":{$on},\"ben\":{$on}}" >export/users.json &&
        echo '{"ann":{"policy":"all"},"ben":{"policy":"own"}}' >export/user_mappings.json &&
        echo "{\"all\":{\"Statement\":$(statement Allow "*" "*")},\"own\":$(cat "$1.json")}" >export/policies.json &&
        echo "{\"app\":{$on,\"parent\":\"ann\",\"sessionPolicy\":$(cat part.json)},
            \"job\":{$on,\"parent\":\"ben\",\"sessionPolicy\":$(cat part.json)}}" >export/svcaccts.json
}
iam () {
    dfs-client import --iam export --adopt
}
as () (
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=secret-1 && shift && wait_until 60 "$@"
)
imported_keys_work () {
    as ann gets one/secret=200 two/k=200 "two?versioning==200" && as ben gets "one/k?versionId=null=200" one=200 two/k=403 &&
        as app gets one/k=200 one/secret=403 two/k=200 one=403 "one?prefix=k=200" "one/k?tagging==200" &&
        as job gets one/k=200 one/secret=403 two/k=403 one=403 "one?prefix=k=200" "one/k?tagging==403"
}
has_old_meaning () {
    gets one/k=200 one=200 "one/k?versionId=null=403" "one?versions==403" "one?delimiter=%2F&prefix==200"
}

test_expect_success OLD 'release 5 stores a key with a policy' '
    release 5 dfs-cluster init "$PWD/c" --base-port 0 --workers 1 --replicas 1 --gateways 1 &&
    export DFS_CONFIG=$PWD/c/cluster.cfg && patient && release 5 dfs-cluster start "$PWD/c" &&
    dfs-client mkdir /one && dfs-client put plain.json /one/k && dfs-client put plain.json /one/secret &&
    s3_key new-client --policy plain.json && gets one/k=200 &&
    s3_key stored --policy plain.json && release 5 dfs-client key set stored --policy plain.json && has_old_meaning
'

test_expect_success OLD 'at level 5, the new programs take the policies that release 5 took' '
    restart new && has_old_meaning && assume plain.json | grep SessionToken && assume deny.json | grep "level 6" &&
    test_must_fail dfs-client key set stored --policy deny.json 2>err && grep "level 6" err &&
    (s3_key later --policy plain.json && gets one/k=200) && ! dfs-client key list | grep Allow:
'

test_expect_success OLD 'at level 5, an import keeps the keys of release 5, and names the policies that need level 6' '
    dfs-client mkdir /two && dfs-client put plain.json /two/k && write_export plain && release 5 iam && imported_keys_work &&
    iam >out && cat out && grep "^limited ann" out && ! grep -E "^(created|removed)" out && imported_keys_work &&
    iam >out && ! grep ^updated out && dfs-client key remove minio.ann/s3.app && iam | grep "^created app" && imported_keys_work &&
    dfs-client mkdir /colleague && dfs-client share /colleague everyone --write && as ann gets colleague=403 &&
    write_export deny && test_expect_code 1 iam 2>err && grep "ben.*level 6" err && as ben gets one/k=403 && as ann gets one/k=200
'

test_expect_success OLD 'at level 5, a key takes 100 buckets, and is not removed when there are more' '
    write_export plain && dfs-client mkdir $(seq -f /z%03g 97) && iam && as ann gets z097=200 &&
    dfs-client mkdir /z098 && test_expect_code 1 iam 2>err && grep "ann.*last buckets.*level 6" err &&
    as ann gets z097=200 z098=403 && imported_keys_work
'

test_expect_success OLD 'at level 6, the stored key gains nothing, and takes a Deny' '
    dfs-client admin upgrade && has_old_meaning && assume deny.json | grep SessionToken &&
    dfs-client key set stored --policy deny.json &&
    gets "one/k?versionId=null=200" one/secret=403 "one?delimiter=%2F=200" "one?delimiter=-=403"
'

test_expect_success OLD 'at level 6, an import gives the same access to the buckets of level 5, and takes a Deny' '
    iam && imported_keys_work && as ann gets z098=200 && write_export deny && iam && as ben gets one/k=200 one/secret=403
'

test_expect_success OLD 'the Deny also holds on a gateway of release 5, which sends no delimiter' '
    restart "release 5" g1 && gets one/k=200 one/secret=403 "one?delimiter=-=403" && cluster_down c
'

test_done
