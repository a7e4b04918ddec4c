#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: versions, object lock and lifecycle rules through boto3, mc, rclone and aws"
. "${srcdir:-.}/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

fuse_prereq
aws=/usr/bin/aws
test -x $aws || aws=$(command -v aws)
unset AWS_CA_BUNDLE # some versions of rclone cannot read it

test_expect_success 'a cluster has a short lifecycle day, and a key of an ordinary user who may manage' '
    cluster_make c --workers 1 --replicas 1 --gateways 1 && patient c/cluster.cfg && lifecycle_day c/cluster.cfg 1s &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    dfs-client admin user add s3-user --here && dfs-client share / s3-user --manage && s3_restricted_key all --manage &&
    echo one >one && echo second >two
'

test_expect_success BOTO3 'the cases of versions.py pass' '
    "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/versions.py" "$s3"
'

test_expect_success FUSE 'the refusal of a bucket with hard links names them' '
    mkdir m && mount_at m && mkdir m/linked && cp one m/linked/first && ln m/linked/first m/linked/twin && umount m &&
    echo "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>" >enable &&
    ! s3_curl -T enable "$s3/linked?versioning=" >out && grep "InvalidBucketState.*twin.*--split-links" out &&
    s3_curl "$s3/linked?versioning=" >out && test_must_fail grep Status out
'

mc_version () { # PATH N: prints the ID of the Nth newest version.
    mc ls --versions --json "$1" | sed -n "$2p" >version.json && json versionId version.json
}
test_expect_success MC 'mc lists, reads, restores and removes versions' '
    mc ready dfs && mc mb dfs/notes && mc version enable dfs/notes && mc version info dfs/notes | grep "is enabled" &&
    mc cp one dfs/notes/d/k && mc cp two dfs/notes/d/k && mc cat --version-id "$(mc_version dfs/notes/d/k 2)" dfs/notes/d/k | cmp - one &&
    mc rm dfs/notes/d/k && test_must_fail dfs-client stat /notes/d/k && mc undo dfs/notes/d/k && dfs-client cat /notes/d/k | cmp - two &&
    mc anonymous set download dfs/notes && mc cat anon/notes/d/k | cmp - two &&
    mc version suspend dfs/notes && mc rb --force dfs/notes && test_must_fail dfs-client stat /notes
'
test_expect_success MC 'mc sets retentions and legal holds' '
    mc mb --with-lock dfs/vault && mc retention set --default governance 1d dfs/vault && mc cp one dfs/vault/k &&
    mc retention info dfs/vault/k | grep GOVERNANCE && id=$(mc_version dfs/vault/k 1) &&
    ! mc rm --version-id "$id" dfs/vault/k && mc legalhold set dfs/vault/k && mc legalhold info dfs/vault/k | grep ON &&
    ! mc rm --bypass --version-id "$id" dfs/vault/k && mc legalhold clear dfs/vault/k &&
    mc retention clear dfs/vault/k && mc rm --version-id "$id" dfs/vault/k &&
    mc cp --retention-mode compliance --retention-duration 1d two dfs/vault/k && id=$(mc_version dfs/vault/k 1) &&
    ! mc rm --bypass --version-id "$id" dfs/vault/k && ! mc rb --force dfs/vault && mc cat --version-id "$id" dfs/vault/k | cmp - two
'
is_gone () { ! dfs-client stat "$1"; }
test_expect_success MC 'mc adds lifecycle rules, and learns what replaces a transition' '
    mc mb dfs/logs && mc cp one dfs/logs/tmp/k && mc cp one dfs/logs/kept &&
    mc ilm rule add --prefix tmp/ --expire-days 1 dfs/logs &&
    mc ilm rule add --tags "a=1&b=2" --size-gt 1KiB --noncurrent-expire-days 9 --noncurrent-expire-newer 2 dfs/logs &&
    mc ilm rule export dfs/logs >rules && mc ilm rule import dfs/logs <rules &&
    ! mc ilm rule add --transition-days 1 --transition-tier COLD dfs/logs >out 2>&1 && grep -e --code-after out &&
    mc ilm rule export dfs/logs | cmp - rules && wait_until 120 is_gone /logs/tmp/k && dfs-client stat /logs/kept &&
    mc ilm rule rm --all --force dfs/logs && ! mc ilm rule ls dfs/logs
'

test_expect_success rclone 'rclone lists, cleans up and purges versions' '
    printf "[d]\ntype = s3\nprovider = Other\nenv_auth = true\nendpoint = %s\n" "$s3" >rclone.conf &&
    RCLONE_CONFIG=$PWD/rclone.conf && export RCLONE_CONFIG && rclone mkdir d:rclone && rclone backend versioning d:rclone Enabled &&
    rclone copyto one d:rclone/k && rclone copyto two d:rclone/k && old=$(rclone lsf --s3-versions d:rclone | grep "^k-v") &&
    rclone cat --s3-versions "d:rclone/$old" | cmp - one && rclone backend cleanup-hidden d:rclone &&
    test "$(rclone lsf --s3-versions d:rclone)" = k && rclone copyto one d:rclone/k && rclone purge d:rclone && is_gone /rclone
'

s3api () { "$aws" --endpoint-url "$s3" --region us-east-1 --output text s3api "$@"; }
test_expect_success aws,LONG 'aws locks a version, and sets lifecycle rules' '
    s3api create-bucket --bucket awscli --object-lock-enabled-for-bucket &&
    id=$(s3api put-object --bucket awscli --key k --body one --query VersionId --object-lock-mode GOVERNANCE \
        --object-lock-retain-until-date 2100-01-01) && s3api delete-object --bucket awscli --key k &&
    test "$(s3api list-object-versions --bucket awscli --query "Versions[].VersionId")" = "$id" &&
    s3api get-object --bucket awscli --key k --version-id "$id" got && cmp got one &&
    ! s3api delete-object --bucket awscli --key k --version-id "$id" 2>err && grep "object lock" err &&
    s3api delete-object --bucket awscli --key k --version-id "$id" --bypass-governance-retention &&
    s3api put-bucket-lifecycle-configuration --bucket awscli --lifecycle-configuration \
        "{\"Rules\":[{\"Status\":\"Enabled\",\"Filter\":{},\"Expiration\":{\"ExpiredObjectDeleteMarker\":true}}]}" &&
    wait_until 120 s3api delete-bucket --bucket awscli
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
