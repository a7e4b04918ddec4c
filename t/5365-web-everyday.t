#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The web interface repeats and resumes uploads, follows a folder, manages groups and shows the audit log"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

matches () { # QUERY COUNT
    api_is 200 GET "audit?$1" && test "$(grep -o '"what"' out | wc -l)" = "$2"
}
stamp () {
    api_is 200 GET "stamp?path=/docs" && json stamp out
}

test_expect_success 'an upload sets the time of its file, and runs only for the user that it names' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    dfs-client mkdir /docs /hidden && dfs-client admin user add -q anna --here --write /docs && login anna &&
    api_is 200 GET me && id=$(json id out) && api_is 401 PUT "file?path=/docs/a&only-user=$((id + 1))" -d one &&
    api_is 400 PUT "file?path=/docs/a&mtime=yesterday" -d one && api_is 404 GET "current?path=/docs/a" &&
    api_is 204 PUT "file?path=/docs/a&only-user=$id&mtime=-1500" -d one &&
    api_is 200 GET "current?path=/docs/a" && test "$(json mtime out)" = 1969-12-31T23:59:58.500000000Z
'

test_expect_success 'the stamp of a folder changes with a new file, and with the size of a file' '
    before=$(stamp) && api_is 200 GET "list?path=/docs" && test "$(json stamp out)" = "$before" &&
    echo two | dfs-client put - /docs/a && test "$(stamp)" != "$before" &&
    before=$(stamp) && : | dfs-client put - /docs/b && test "$(stamp)" != "$before"
'

test_expect_success 'an ordinary user gets no hidden digest, no names, no groups and no audit log' '
    api_is 200 GET "digest?path=/docs/a&offset=0" && test "$(json sha256 out)  -" = "$(echo two | sha256sum)" &&
    echo secret | dfs-client put - /hidden/a && api_is 403 POST "groups?action=add&name=g&member=anna" &&
    for request in "digest?path=/hidden/a&offset=0" "stamp?path=/hidden/a" "names?path=/docs" groups audit; do
        api_is 403 GET "$request" || return 1
    done
'

test_expect_success 'a change of a group needs a confirmation, and only "delete" removes all members' '
    login admin && api_is 200 POST "groups?action=add&name=g&member=anna" && api_is 400 POST "groups?name=g" &&
    ! api_is 200 POST "groups?action=remove&name=g" && mv confirmation saved &&
    api_is 403 POST "groups?action=delete&name=g" -D head && grep X-Dfs-Confirm-With head && mv saved confirmation &&
    api_is 200 GET "groups?name=g" && grep "\"members\":\[\"anna\"\]" out
'

test_expect_success 'the filter of the audit log is plain text in any case, within a time range' '
    dfs-client mkdir "/Büro[1]" && start=$(date +%s%3N) && dfs-client share "/Büro[1]" anna &&
    matches "text=B%C3%9CRO%5B1" 1 && matches "text=B*ro" 0 && matches "text=ro%5B&since=$start" 1 && matches "text=ro%5B&until=$start" 0 &&
    for i in $(seq 100); do api_is 200 POST "quota?path=/hidden&size=${i}G" || return 1; done && matches "" 100
'

test_expect_success BROWSER 'users do all of this in a browser' '
    node "$srcdir/t/web/journeys.mjs" everyday
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
