#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Imported keys and temporary credentials get MinIO's own decisions, for usual and for random policies"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

PATH=$PATH:$srcdir/build-tools/minio/bin
old=http://127.0.0.1:9

minio_is_ready () {
    old=$(sed -n "s|^.*API: *\(http://127.0.0.1:[1-9][0-9]*\).*|\1|p" minio.log) && test -n "$old" &&
        curl -fs "$old/minio/health/cluster"
}
cases () {
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/iam_cases.py" "$@"
}
# A random policy can have a refused element. The status must be 1 exactly if an account has failed.
import_accounts () {
    rm -f old-iam-info.zip && mc admin cluster iam export old && python3 -m zipfile -e old-iam-info.zip export &&
        { dfs-client import --iam export --root-user "$AWS_ACCESS_KEY_ID" --json "$@" >import.json; import_status=$?; } &&
        python3 -c 'import json
for row in json.load(open("import.json"))["keys"]: print(row["action"], row["id"], row.get("reason", ""))' >out && cat out &&
        test "$import_status" = "$(grep -c -m 1 ^failed out)"
}

test_expect_success MINIO,BOTO3 'MinIO has buckets, users, a group and service accounts' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && s3_key root --manage && dfs-client share / s3-user --manage &&
    dfs-client mkdir /colleague && dfs-client share /colleague everyone --write && {
        HOME=$PWD MINIO_ROOT_USER=$AWS_ACCESS_KEY_ID MINIO_ROOT_PASSWORD=$AWS_SECRET_ACCESS_KEY \
            MINIO_UPDATE=off MINIO_BROWSER=off MINIO_CALLHOME_ENABLE=off \
            minio server --address 127.0.0.1:0 "$PWD/minio" >minio.log 2>&1 &
    } && minio=$! && wait_until 120 minio_is_ready &&
    export "MC_HOST_old=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@${old#http://}" &&
    cases fill "$old" && mc admin cluster iam import old accounts.zip
'

test_expect_success MINIO,BOTO3 'the accounts are imported once' '
    dfs-client --user s3-user import "$old" && import_accounts && grep "^created usual" out &&
    import_accounts && ! grep -E "^(created|updated)" out
'

test_expect_success MINIO,BOTO3 'no key is lost when the server has 102 buckets' '
    cases grow "$old" && dfs-client --user s3-user import "$old" && import_accounts &&
    grep "^updated ann@example.org" out && ! grep "^removed" out
'

test_expect_success MINIO,BOTO3 'both servers decide alike' 'cases compare "$old" "$s3"'

test_expect_success MINIO,BOTO3 'the comparison finds a widened policy, which the next import corrects' '
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:PutObject\",\"Resource\":\"arn:aws:s3:::one/home*\"}}" >wide &&
    dfs-client key set s3.upload --policy wide && ! cases compare "$old" "$s3" upload >found &&
    grep "^WIDER.*PUT /one/homework" found && import_accounts && grep "^updated upload" out
'

test_expect_success MINIO,BOTO3 'the servers stop' '
    kill "$minio" && { wait "$minio" || :; } && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
