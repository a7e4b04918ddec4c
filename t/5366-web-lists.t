#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The lists of the web interface keep their order and their place, and select everything"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success BROWSER 'Back shows the same rows in each view, and a large folder is complete' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && node "$srcdir/t/web/journeys.mjs" lists && cluster_down c
'

test_done
