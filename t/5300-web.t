#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The web page, in a browser: files, servers, keys, and the line that says whether all is safe"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success 'a cluster with a gateway' '
    cluster_up c --workers 3 --gateways 1 && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    dfs-client mkdir -p /payroll/2026 && dfs-client share --private /payroll
'

test_expect_success 'who is not logged in gets nothing, and no other site can use a login' '
    for path in status list?path=/ file?path=/x keys speeds; do
        test "$(curl -s -o out -w "%{http_code}" "$web/api/1/$path")" = 401 || return 1
    done && login && api GET "list?path=/" | grep entries &&
    test "$(curl -s -o out -w "%{http_code}" -b cookies -X POST "$web/api/1/directory?path=/forged")" = 401 &&
    test_must_fail dfs-client stat /forged &&
    echo "<script>" | dfs-client put - /x.html && api GET "file?path=/x.html" -D head >/dev/null && cat head &&
    grep -i "^content-disposition: attachment" head && grep -i "^x-content-type-options: nosniff" head &&
    dfs-client rm /x.html
'

test_expect_success 'a colleague does on the page what they may, as themselves' '
    dfs-client admin user add anna --here && dfs-client mkdir /hers /others && dfs-client share /hers anna --write &&
    login anna &&
    api GET "list?path=/" >out && cat out && grep /hers out && test_must_fail grep /others out &&
    api PUT "file?path=/hers/f" -f --data-binary hello && dfs-client stat --json /hers/f >out && test "$(json owner out)" = anna &&
    dfs-client history /hers/f >out && cat out && grep -q anna out && test "$(api GET "file?path=/hers/f")" = hello &&
    test "$(api PUT "file?path=/others/f" --data-binary x -o out -w "%{http_code}")" = 403 &&
    test "$(api POST "drain?worker=w1" -o out -w "%{http_code}")" = 403 && wait_until 10 api GET "what-if?worker=w1" -f &&
    api GET status -f >out
'

is_out () { test "$(api GET "list?path=/" -o out -w "%{http_code}")" = 401; }
is_in () { test "$(api GET "list?path=/" -o out -w "%{http_code}")" = 200; }
test_expect_success 'who is disabled is out on the page, too, and a link works once' '
    dfs-client admin user disable anna && wait_until 2 is_out && dfs-client admin user enable anna &&
    wait_until 10 login_link anna && is_out &&
    login && is_in && test_must_fail curl -sf -H "X-Dfs: 1" --data-binary "${link#*#login=}" "$web/api/1/login" &&
    api GET "list?path=/" >out && grep /others out && dfs-client rm -r /hers /others
'

test_expect_success 'what was deleted comes back, and every version of a file is there, whatever it is called now' '
    mkdir -p old/sub && random_file first 300000 1 && random_file second 200000 2 && cp first old/sub/a &&
    dfs-client put -r old / && dfs-client put second /old/sub/a && dfs-client mv /old/sub /old/moved &&
    dfs-client mv /old/moved/a "/old/moved/b +&" && now="path=/old/moved/b%20%2B%26" &&
    dfs-client history --json "/old/moved/b +&" >events && cat events && api GET "history?$now" >out && cat out &&
    test "$(grep -o "\"what\": \"[a-z ]*" events | tr -d " ")" = "$(grep -o "\"what\":\"[a-z ]*" out | tr -d " ")" &&
    version=$(sed -n "s/.*\"version\": \([0-9]*\).*\"written\".*/\1/p" events | tail -n 1) &&
    api GET "file?$now&version=$version" >out && cmp first out && api GET "file?$now" >out && cmp second out &&
    api POST "restore?$now&version=$version" -f && dfs-client cat "/old/moved/b +&" >out && cmp first out &&
    test "$(api GET "file?$now&version=9$version" -o out -w "%{http_code}")" = 404 && grep "this version is not in the file.s history" out &&
    test "$(api GET "file?$now&version=x" -o out -w "%{http_code}")" = 400 &&
    api GET "kept?path=/old" >out && grep "\"seconds\":86400" out &&
    dfs-client get -r /old before && api POST "remove?path=/old" -f && test_must_fail dfs-client stat /old &&
    api GET "removed?path=/" >out && grep "\"path\":\"/old\".*\"removed_by\".*\"ref\":\"/old\"" out &&
    api POST "restore?path=/old" -f && dfs-client get -r /old after && diff -r before after &&
    test "$(api POST "restore?path=/old" -o out -w "%{http_code}")" = 409
'

test_expect_success 'the history of a file omits its time in a folder that the user cannot read' '
    dfs-client put first /payroll/draft && dfs-client mv /payroll/draft /old/public && dfs-client put second /old/public &&
    api GET "history?path=/old/public" >out && cat out && grep "\"size\":200000" out && ! grep -e payroll -e "\"size\":300000" out
'

test_expect_success 'a folder with files whose past is not kept is no folder that comes back' '
    dfs-client admin policy create brief --replicas 2 && dfs-client admin policy set brief --history 1s &&
    dfs-client mkdir -p /mixed/brief && dfs-client admin policy assign brief /mixed/brief &&
    api GET "kept?path=/old" >out && grep "\"seconds\":86400" out && api GET "kept?path=/mixed" >out && grep "\"seconds\":1}" out &&
    dfs-client rm -r /old
'

test_expect_success 'a deletion spares an item that has replaced the listed one' '
    api PUT "file?path=/swap/x" -f -T first && api GET "list?path=/swap" >out && listed=$(json entries.0.version out) &&
    dfs-client rm /swap/x && dfs-client put -p first /swap/x/precious &&
    test "$(api POST "remove?path=/swap/x&version=$listed" -o out -w "%{http_code}")" = 412 &&
    test "$(api POST "remove?path=/swap/x&version=0" -o out -w "%{http_code}")" = 400 && dfs-client stat /swap/x/precious &&
    api GET "list?path=/swap" >out && api POST "remove?path=/swap/x&version=$(json entries.0.version out)" -f && dfs-client rmdir /swap &&
    test "$(api POST "remove?path=/payroll" -o out -w "%{http_code}")" = 403
'

test_expect_success BROWSER 'a browser does what a person does' '
    mkdir -p "tree/sub & <b>" by-client by-tar by-undo && random_file "tree/long & film.bin" 9000000 1 &&
    echo 1 >"tree/<img src=x onerror=alert(1)>.txt" && echo 2 >"tree/100% + ü?#.txt" && echo 3 >"tree/sub & <b>/3" &&
    DFS_USER=visitor node "$srcdir/t/web/drive.mjs" "$PWD/c" "$PWD/tree"
'

test_expect_success 'it stops' 'cluster_down c'

test_done
