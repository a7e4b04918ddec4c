#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Neither the web API nor the S3 API mistakes a failed request for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/sweep/lib.sh"

test_expect_success 'a user has a login and an access key' '
    sweep_cluster c --workers 1 --replicas 1 --gateways 1 && dfs-client share / anna --manage &&
    s3_key sweep --owner anna --manage && login anna &&
    SWEEP_S3_PORT=$(gateway_port c g1 s3) && SWEEP_WEB_PORT=$(gateway_port c g1 web) &&
    SWEEP_COOKIE=$(awk -F "\t" "NF == 7 { print \$6 \"=\" \$7 }" cookies) && export SWEEP_S3_PORT SWEEP_WEB_PORT SWEEP_COOKIE
'
sweep_cases python3 web
sweep_cases python3 s3
test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
