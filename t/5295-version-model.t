#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Random operations through two gateways, a mount and restore follow a model of S3 versions and locks"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"
fuse_prereq
steps=250 brokers=1
test -z "$DFS_LONG" || steps=1500 brokers=3
programs () { # NAME STEPS [OPTION…]
    programs_name=$1 programs_steps=$2 && shift 2 &&
        "$srcdir/build-tools/python/bin/python" -B "$srcdir/t/s3/version_programs.py" "$@" "$programs_name" "$DFS_SEED" "$programs_steps" mnt \
            "http://127.0.0.1:$(gateway_port c g1 s3)" "http://127.0.0.1:$(gateway_port c g2 s3)"
}

test_expect_success FUSE,BOTO3 'a cluster has two gateways and a mount, all for ordinary users' '
    cluster_up c --brokers $brokers --workers 1 --replicas 1 --gateways 2 &&
    s3_restricted_key writer && cp key writer.key && dfs-client share / s3-user --manage && s3_key manager --manage && cp key manager.key &&
    mount_key && mkdir mnt && mount_at mnt cache=0s
'

test_expect_success FUSE,BOTO3 'every result is the one that the model predicts' '
    programs short ${MODEL_STEPS:-$steps}
'

test_expect_success FUSE,BOTO3,LONG 'the same holds while the leader is killed' '
    programs faults 4000 --fault "
        dfs-client status --json >leader.json && leader=\$(\"$builddir/t/lib/json\" brokers leader.json role name | sed -n \"s/^leader //p\") &&
        dfs-cluster -q kill c \$leader KILL && dfs-cluster -q start c \$leader" && wait_until 120 health_is ok
'

test_expect_success FUSE,BOTO3 'the cluster stops cleanly, and its metadata is consistent' '
    umount mnt && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
