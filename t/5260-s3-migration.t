#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: what applications that come from MinIO rely on"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

cases () { # FILE [CASE…]
    cases_file=$1 && shift &&
        { "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/$cases_file" "$s3" "$@" >cases.out || ! cat cases.out; } &&
        grep ^ok cases.out
}
signs () { # ID SECRET STATUS
    test "$(AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$2 s3_status "$s3/")" = "$3"
}

test_expect_success OLD 'a new gateway runs with the broker of release 3' '
    release 3 cluster_up old --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/old/cluster.cfg &&
    s3_key first && s3_curl -X PUT "$s3/before" && s3_curl -X POST "$s3/before/begun?uploads=" &&
    release 3 dfs-cluster stop old g1 && dfs-cluster start old g1 && s3_key all
'
test_expect_success OLD 'it lists the upload that the old gateway began' '
    s3_curl "$s3/before?uploads=" | grep "<Key>begun<"
'
test_expect_success OLD 'it deletes a missing bucket policy, and sets none without s3-public' '
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"*\",\"Resource\":\"arn:aws:s3:::before\"}}" >policy &&
    s3_curl -X DELETE "$s3/before?policy=" && ! s3_curl -T policy "$s3/before?policy=" >out && grep s3-public out
'
test_expect_success OLD,BOTO3 'it lists keys without the help of that broker' '
    cases cases.py case_odd_keys_are_kept_and_sorted
'
test_expect_success OLD 'it treats each object as the version null, and refuses versioning' '
    s3_curl -T policy "$s3/before/k" && s3_curl "$s3/before?versions=" | grep "<VersionId>null<" &&
    s3_curl "$s3/before/k?versionId=null" | cmp - policy && test "$(s3_status "$s3/before/k?versionId=other")" = 404 &&
    test "$(s3_status -X DELETE "$s3/before/k?versionId=other")" = 404 && s3_curl -X DELETE "$s3/before/k?versionId=null" &&
    test_must_fail dfs-client stat /before/k && s3_curl "$s3/before?versioning=" &&
    echo "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" >enable &&
    test "$(s3_status -T enable "$s3/before?versioning=")" = 501 &&
    test "$(s3_status -T enable -H "x-amz-object-lock-legal-hold: ON" "$s3/before/k")" = 501
'
test_expect_success OLD 'chosen and managing keys need format level 4' '
    echo password >secret && test_must_fail dfs-client key add --s3 --id ABCDEFGHIJKLMNOPQRST app <secret &&
    release 3 dfs-cluster stop old b1 w1 && dfs-cluster stop old && dfs-cluster start old &&
    for option in --id=ABCDEFGHIJKLMNOPQRST --manage; do
        test_must_fail dfs-client key add --s3 $option app <secret 2>err && grep "level 4" err || return 1
    done &&
    dfs-client admin upgrade && dfs-client key add --s3 --id ABCDEFGHIJKLMNOPQRST --manage app <secret
'
test_expect_success OLD 'an old gateway, which would truncate IDs, serves only generated keys' '
    s3_key last && signs ABCDEFGHIJKLMNOPQRST password 200 && dfs-cluster stop old g1 && release 3 dfs-cluster start old g1 &&
    s3_key again && s3_curl "$s3/" && signs ABCDEFGHIJKLMNOPQRST password 403 && release 3 dfs-cluster stop old g1
'
test_expect_success OLD 'that cluster stops' 'cluster_down old'

test_expect_success 'a new cluster has the key of an ordinary user' '
    cluster_make c --workers 1 --replicas 1 --gateways 1 --master-key && patient c/cluster.cfg &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" && s3_restricted_key all
'

test_expect_success BOTO3 'the cases of migration.py pass' 'cases migration.py'

choose () { # ID NAME
    dfs-client --user s3-user key add --s3 --id "$@"
}
test_expect_success 'a chosen secret works however it was saved, and is not stored in plaintext' '
    printf "\357\273\277a chosen secret\r\n" | choose my.app app >out && test_must_fail grep chosen out &&
    signs my.app "a chosen secret" 200 && files_lack "a chosen secret" c &&
    long=$(printf "%0128d" 1) && echo $long | iconv -t UTF-16 | choose $long long && signs $long $long 200 && signs $long ${long%1}2 403
'
test_expect_success 'an ID is unique, and can return with another secret' '
    echo another-secret >secret && test_expect_code 4 choose my.app twin <secret && dfs-client key remove app &&
    choose my.app app <secret && wait_until 60 signs my.app another-secret 200 && signs my.app "a chosen secret" 403
'
anonymous_gets () { # PATH STATUS
    test "$(curl -s -o /dev/null -w "%{http_code}" "$s3/$1")" = "$2"
}
test_expect_success 'a public ACL is not signed with the chosen secret, so it ends with its key' '
    s3_curl -X PUT "$s3/signed" && choose acl.app signer <secret &&
    AWS_ACCESS_KEY_ID=acl.app AWS_SECRET_ACCESS_KEY=another-secret s3_curl -H "x-amz-acl: public-read" -T secret "$s3/signed/f" &&
    anonymous_gets signed/f 200 && dfs-client key remove signer && wait_until 60 signs acl.app another-secret 403 &&
    choose acl.app signer <secret && wait_until 60 signs acl.app another-secret 200 && anonymous_gets signed/f 403
'
test_expect_success 'an invalid ID or secret is refused with its cause' '
    ! choose a/b bad <secret 2>err && grep "ID must have" err && ! choose bad bad </dev/null 2>err && grep "but has 0" err &&
    cat secret secret >two && ! choose bad bad <two 2>err && grep "one line" err
'
test_expect_success 'a key manages only with --manage, and only where its owner does' '
    dfs-client mkdir -p /team/inner && dfs-client share /team s3-user --manage &&
    dfs-client --user s3-user key add --manage follower && test_expect_code 5 dfs-client --user follower share / everyone &&
    dfs-client --user s3-user key add --dir /team plain &&
    dfs-client --user s3-user key add --dir /team --manage boss && dfs-client admin audit | grep "key add boss.*--manage" &&
    test_expect_code 5 dfs-client --user plain share /team/inner --private &&
    dfs-client --user boss share /team/inner --private && dfs-client --user boss ls /team/inner
'

mc_refuses () { # TEXT ARGUMENT…
    mc_text=$1 && shift && { mc "$@" >out 2>&1; cat out; } && grep "does not implement $mc_text" out
}
test_expect_success MC 'mc works, or names the feature that is missing' '
    mc ready dfs && mc mb dfs/tools && mc encrypt set sse-s3 dfs/tools && mkdir -p tree/d && echo x >tree/d/x &&
    mc mirror -a tree dfs/tools && ! mc version enable dfs/tools >out 2>&1 && grep -e --manage out &&
    mc_refuses "MinIO.s administration" admin info dfs && mc_refuses "MinIO.s extensions" rm --force --purge dfs/tools/d &&
    test "$(mc cat dfs/tools/d/x)" = x && mc rb --force dfs/tools && test_must_fail dfs-client stat /tools
'

test_expect_success 'the user may manage all buckets' 'dfs-client share / s3-user --manage && s3_key manager --manage'
test_expect_success BOTO3 'the cases of policies.py pass' 'cases policies.py'

mode () { # MODE PREFIX GET LIST PUT DELETE
    mc anonymous set "$1" "dfs/site/$2" && mc anonymous get "dfs/site/$2" | grep "is .$1" && unsigned "$3" "$s3/site/d/x" &&
        unsigned "$4" "$s3/site?prefix=$2" && unsigned "$5" -T tree/d/x "$s3/site/d/y" && unsigned "$6" -X DELETE "$s3/site/d/y"
}
test_expect_success MC 'each mode of mc anonymous works on a bucket and on a prefix' '
    dfs-client put -p tree/d/x /site/d/x &&
    for prefix in "" d/; do
        mode download "$prefix" 200 200 403 403 && test "$(mc cat anon/site/d/x)" = x && mode upload "$prefix" 403 403 200 204 &&
        mode public "$prefix" 200 200 200 204 && mode private "$prefix" 403 403 403 403 || return 1
    done
'

probes () { # LIVE READY CLUSTER READ
    for probe in live ready cluster cluster/read; do unsigned "$1" "$s3/minio/health/$probe" && shift || return; done
}
test_expect_success 'the health probes follow the worker and the broker, and hide no object' '
    random_file big 100000 1 && dfs-client put -p big /minio/health/live && s3_curl "$s3/minio/health/live" | cmp - big &&
    wait_until 60 probes 200 200 200 200 && unsigned 501 "$s3/minio/health/cluster?maintenance=true" &&
    dfs-cluster stop c w1 && wait_until 120 probes 200 200 503 503 && dfs-cluster stop c b1 && wait_until 120 probes 200 503 503 503
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
