#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An import mistakes no failed request to its source or to the brokers for absence or success"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"

SWEEP_PYTHONPATH=$srcdir/client/python:$srcdir/t/s3

# The gateway only shows the results, so its requests must not count.
test_expect_success 'a cluster starts' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && dfs-client admin user add anna --here --write / &&
    dfs-client share / anna --manage && s3_key observer --owner anna --manage && export SWEEP_GATEWAY=$s3
'

sweep_cases python3 import
sweep_cases python3 directory

test_expect_success python3,OLD 'the sweep finds that a 404 page makes release 4 release a legal hold' '
    (export SWEEP_CASE=page-404:8 && ! release 4 sweep import repeated-source) >found &&
    cat found && grep "after a success: .*lock" found
'

test_expect_success python3 'such pages delete nothing, and do not prevent the verification of parts' '
    (export SWEEP_CASE="page-404:1 page-404:9+" && sweep import delete-source) &&
    (export SWEEP_CASE=page-200:16 && sweep import first-source)
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
