#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A colleague and an administrator use the web interface with the keyboard alone, on a desktop and on a phone"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success BROWSER 'an office has a cluster with a few folders' '
    cluster_up office --workers 3 --replicas 3 --gateways 1 && dfs-client mkdir -p /projects/archive /handbook /payroll && dfs-client quota /projects 1GiB &&
    random_file rules.docx 3000000 1 && dfs-client put rules.docx /handbook/ && dfs-client snapshot create monday
'

test_expect_success BROWSER 'all journeys succeed, and axe-core has no serious finding' '
    node "$srcdir/t/web/journeys.mjs" && cluster_down office
'

test_done
