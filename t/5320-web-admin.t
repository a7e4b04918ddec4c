#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The web interface manages snapshots, users, permissions, quotas and download links"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

replies () { # STATUS METHOD PATH
    test "$(api "$2" "$3" -o out -w "%{http_code}")" = "$1"
}
new_link () { # LIFETIME
    replies 200 POST "link?path=/docs/a%20%26%2B.txt&for=$1" && url=$web/$(json url out) && key=$(json key out)
}
is_refused () { # URL
    curl -s -o /dev/null -w "%{http_code}" "$1" | grep "^40[134]"
}

test_expect_success 'a user logs in to a cluster with encrypted folders' '
    cluster_up c --workers 1 --replicas 1 --gateways 2 --master-key && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    dfs-client mkdir --encrypt managed /docs && dfs-client mkdir --encrypt end-to-end /vault && seq 50000 >file &&
    for path in "/docs/a &+.txt" /docs/other /vault/file /hidden; do dfs-client put file "$path" || return 1; done &&
    dfs-client admin user add anna --here --read /docs && dfs-client share /vault anna && dfs-client snapshot create first &&
    login anna
'

test_expect_success 'that user can read a snapshot, but cannot administer anything' '
    api GET "file?path=/docs/other&at=first" | cmp - file && ! replies 200 GET "file?path=/hidden&at=first" &&
    replies 200 GET "list?path=/&at=first" && grep docs out && ! grep hidden out && replies 200 GET users && ! grep anna out &&
    replies 403 DELETE "snapshots?name=first" &&
    for request in "snapshots?name=x" "users?action=add&name=eve&admin=yes" "users?action=invite&name=admin" \
        "share?path=/docs&who=anna&right=write" "quota?path=/docs&size=1G" "rollback?path=/docs&at=first"; do
        replies 403 POST "$request" && test "$(curl -s -o out -w "%{http_code}" -b cookies -X POST "$web/api/1/$request")" = 401 || return 1
    done
'

test_expect_success 'a download link gives one file, on every gateway' '
    new_link 1h && curl -sf "$url" | cmp - file && test "$(curl -sf -r 2-2 "$url")" = 2 &&
    curl -sf "http://127.0.0.1:$(gateway_port c g2 web)${url#"$web"}" | cmp - file &&
    is_refused "$web/api/1/shared?path=/docs/other&${url#*&}" && is_refused "${url%?}" && is_refused "${url%%&*}" &&
    for path in /hidden /vault/file /docs; do ! replies 200 POST "link?path=$path&for=1h" || return 1; done
'

test_expect_success 'it follows the versions of its file, but not its name' '
    echo one | dfs-client put - /docs/offer && dfs-client mkdir /docs/board && dfs-client share --private /docs/board &&
    replies 200 POST "link?path=/docs/offer&for=1h" && offer=$web/$(json url out) && offer_key=$(json key out) &&
    echo two | dfs-client put - /docs/offer && test "$(curl -sf "$offer")" = two &&
    dfs-client rm /docs/offer && echo secret | dfs-client put - /docs/offer && curl -s "$offer" | grep "^The file .* no longer exists" &&
    is_refused "$(echo "$offer" | sed "s/&file=[0-9]*//")" && replies 204 DELETE "keys?name=$offer_key" && dfs-client rmdir /docs/board
'

test_expect_success 'it ends with its key, its lifetime, or the permission of its creator' '
    replies 204 DELETE "keys?name=$key" && wait_until 60 is_refused "$url" &&
    new_link 3s && wait_until 60 is_refused "$url" && wait_until 60 eval "dfs-client key list | grep expired" &&
    new_link 1h && test "$(dfs-client key list | grep -c download-link)" = 1 && curl -sf "$url" | cmp - file &&
    dfs-client unshare /docs anna && wait_until 60 is_refused "$url"
'

test_expect_success 'the last administrator stays, and a key gets only the requested permission' '
    login admin && replies 409 POST "users?action=remove&name=admin" && grep "last administrator" out &&
    replies 400 POST "keys?name=k&dir=/docs&may=readonly" && replies 200 POST "keys?name=k&dir=/docs&may=add" &&
    dfs-client key list | grep "^k .* add "
'

test_expect_success 'a link lasts for at most a year' '
    replies 400 POST "link?path=/docs/other&for=366d" && grep "one year" out
'

test_expect_success 'an unknown permission and a quota of 0 are refused' '
    replies 400 POST "share?path=/docs&who=anna&right=none" && replies 400 POST "quota?path=/docs&size=0" && grep "greater than 0" out
'

test_expect_success BROWSER 'an administrator does all of this in a browser, and each view fits a phone' '
    node "$srcdir/t/web/admin.mjs" 360 && { test -z "$DFS_LONG" || node "$srcdir/t/web/admin.mjs" 1100; }
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
