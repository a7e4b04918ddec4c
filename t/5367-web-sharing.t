#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The web interface follows permissions and the changes of others, and returns to its place in each page"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success BROWSER 'marks and controls match the permissions, and no view keeps an outdated state' '
    cluster_up c --workers 2 --replicas 1 --gateways 1 && node "$srcdir/t/web/journeys.mjs" sharing && cluster_down c
'

test_done
