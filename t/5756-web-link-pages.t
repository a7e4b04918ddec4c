#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="People without an account use the pages of links, on a desktop and on a phone"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success BROWSER 'a user has a folder with more files than one reply lists' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && dfs-client mkdir -p /team/inbox &&
    dfs-client admin user add anna --here --write /team && mkdir -p "photos/<b> #1 & 100%+" &&
    for i in $(seq 1100); do echo "$i" >"photos/IMG $i.jpg" || return 1; done &&
    echo text >"photos/<b> #1 & 100%+/Minutes_of_the_meeting_about_the_quarterly_figures_of_the_northern_region_ü.txt" &&
    dfs-client --user anna put -r photos /team/
'

test_expect_success BROWSER 'she creates links, and outsiders browse, download and upload' '
    node "$srcdir/t/web/outsider.mjs" "$(login_link anna)" && cluster_down c
'

test_done
