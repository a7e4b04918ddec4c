#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An ordinary user searches for files, and finds deleted files in the history and in snapshots"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

# walk QUERY: runs all steps. Each line of ./found has the path of an entry, its source, the user who
# has deleted it, and the query that selects it.
walk () {
    next= && : >found && : >problems &&
        while api_is 200 GET "$1&after=$next"; do
            python3 -c 'import json
for e in json.load(open("out"))["entries"]:
    print(e["ref"], "snapshot" if e.get("snapshot") else "history", "later" if e.get("removed_later") else e.get("removed_by"),
          "path={}&at={}&inode={}".format(e["ref"], e.get("at"), e.get("inode")))' >>found || return 1
            json problems out ref >>problems
            grep -q '"next":' out || return 0
            next=$(json next out)
        done
    return 1
}
# finds QUERY [PATH…]
finds () {
    walk "$1" && shift && cut -d " " -f 1 found >actual && for path; do echo "$path"; done | test_cmp - actual
}
entry () { grep "^$1 " found | cut -d " " -f 4; }
downloads () { api_is 200 GET "deleted/file?$(entry "$1")" && test "$(cat out)" = "$2"; }
restores () { api_is 204 POST "deleted/restore?$(entry "$1")"; }
restores_folder () { api_is 204 POST "deleted/restore?$(entry "$1")&complete=yes"; }
store () { echo "$2" | dfs-client put -q -p - "$1"; }
has_expired () { ! dfs-client ls --at "$1" "${2-/team}"; }
offer=/team/sales/Angebot%20M%C3%BCller%202024.txt
add_team () {
    web=http://127.0.0.1:$(gateway_port c g1 web) && store "/team/sales/Angebot Müller 2024.txt" offer &&
        store "/team/$(printf "Mu\314\210ller").PDF" scan && store /team/a.pdf.txt text &&
        store "/team/hr/muller 2024.pdf" secret && dfs-client share --private /team/hr && store /other/muller.pdf other &&
        dfs-client admin user add anna --here --write /team && login anna
}
searches_work () {
    finds "search?path=/team&text=muller%202024" $offer && test "$(cat problems)" = /team/hr &&
        finds "search?path=/team&text=Angebot%202024" $offer && finds "search?path=/&text=*.pdf" /team/Mu%CC%88ller.PDF &&
        finds "search?path=/&text=m%C3%BCller" /team/Mu%CC%88ller.PDF $offer && finds "search?path=/&text=other"
}

test_expect_success 'a search finds words in any case and form, and nothing that a listing hides' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && add_team && searches_work &&
    api_is 400 GET "search?path=/team&text=%20" && grep "1 to 16 words" out
'

test_expect_success 'a search continues behind pages without a match' '
    mkdir many && (cd many && seq -f "scan+&%g" 6000 | xargs touch) && dfs-client put -q -r many /team/ &&
    finds "search?path=/team&text=*%26999" /team/many/scan%2B%26999
'

test_expect_success 'on Friday, files are changed, moved and deleted after the snapshot' '
    for name in plain edited saved moved renamed/file gone/sub/file gone/private/file to-hr kept hr/pay; do store /team/$name "old $name" || return 1; done &&
    dfs-client share --private /team/gone/private && store /team/tree/a a && store /team/tree/sub/b b &&
    dfs-client snapshot create friday && store /team/edited new && store /team/new new && store /team/tmp new &&
    dfs-client mv /team/tmp /team/saved && dfs-client mv /team/moved /team/sales/moved && dfs-client mv /team/kept /team/sales/kept &&
    dfs-client mv /team/to-hr /team/hr/ && dfs-client rm /team/plain /team/edited /team/saved /team/sales/moved /team/new /team/renamed/file /team/hr/pay &&
    dfs-client mv /team/renamed /team/z && dfs-client rm -r /team/gone && dfs-client rm /team/tree/a /team/tree/sub/b &&
    dfs-client rmdir /team/tree/sub /team/tree &&
    store /team/last x && dfs-client stat --json /team/last >last.json && store /team/last y && store /team/last z
'

test_expect_success 'the history has the last versions below a folder, except in private folders' '
    set -- /team/edited /team/gone /team/gone/private /team/gone/sub /team/gone/sub/file /team/new /team/plain /team/sales/moved /team/saved \
        /team/tree /team/tree/a /team/tree/sub /team/tree/sub/b /team/z/file &&
    wait_until 60 finds "deleted?path=/team" "$@" && finds "deleted?path=/" "$@" && ! grep -v " history admin " found &&
    downloads /team/edited new && downloads /team/gone/sub/file "old gone/sub/file" && downloads /team/z/file "old renamed/file" &&
    finds "deleted?path=/team&text=FILE" /team/gone/sub/file /team/z/file && api_is 403 GET "deleted?path=/team/hr" && api_is 403 GET "deleted?path=/other"
'

test_expect_success 'on Monday, the history has expired, and the snapshot has the files' '
    dfs-client rm /team/hr/to-hr && dfs-client admin policy set default --history 1s && wait_until 60 has_expired "$(json version last.json)" &&
    wait_until 60 finds "deleted?path=/team" /team/edited /team/gone /team/gone/private /team/gone/sub /team/gone/sub/file /team/moved /team/plain \
        /team/saved /team/tree /team/tree/a /team/tree/sub /team/tree/sub/b /team/z/file &&
    api_is 403 GET "file?path=/team/to-hr&at=friday" &&
    dfs-client admin policy set default --history 1d && ! grep -v " snapshot " found &&
    grep "^/team/plain snapshot admin" found && grep "^/team/saved snapshot later" found && grep "^/team/moved snapshot later" found &&
    for name in plain edited saved moved gone/sub/file; do downloads /team/$name "old $name" || return 1; done && downloads /team/z/file "old renamed/file"
'

test_expect_success 'a restore brings back files and folders, and replaces nothing' '
    for name in edited saved moved gone/sub/file; do restores /team/$name && test "$(dfs-client cat /team/$name)" = "old $name" || return 1; done &&
    restores /team/z/file && test "$(dfs-client cat /team/z/file)" = "old renamed/file" && restores /team/tree && test "$(dfs-client cat /team/tree/sub/b)" = b &&
    store /team/plain newer && api_is 409 POST "deleted/restore?$(entry /team/plain)" && test "$(dfs-client cat /team/plain)" = newer
'

test_expect_success 'a reader can only download, and a private file stays private' '
    dfs-client admin user add ben --here --read /team && dfs-client rm /team/plain && login admin && walk "deleted?path=/team" &&
    downloads /team/hr/pay "old hr/pay" && login ben && downloads /team/plain newer && api_is 403 POST "deleted/restore?$(entry /team/plain)" &&
    for name in hr/pay gone/private/file; do
        api_is 403 GET "deleted/file?$(entry /team/$name)" && api_is 403 POST "deleted/restore?$(entry /team/$name)" || return 1
    done &&
    api_is 400 GET "deleted/file?path=/team/plain" && api_is 404 GET "deleted/file?$(entry /team/plain)1"
'

test_expect_success 'a folder that was deleted file by file comes back completely, also inside a deleted folder' '
    login anna && store /team/p/q/a a && store /team/p/q/b b && dfs-client rm /team/p/q/a /team/p/q/b && dfs-client rmdir /team/p/q /team/p &&
    api_is 204 POST "restore?path=/team/p/q" && test "$(dfs-client cat /team/p/q/a /team/p/q/b | xargs)" = "a b" &&
    dfs-client rm /team/p/q/a /team/p/q/b && dfs-client rmdir /team/p/q /team/p && dfs-client mkdir /team/p &&
    wait_until 60 finds "deleted?path=/team&text=q" /team/p/q && restores_folder /team/p/q &&
    test "$(dfs-client cat /team/p/q/a /team/p/q/b | xargs)" = "a b"
'

test_expect_success 'a refused restore of a folder names the reason, also below a renamed folder' '
    store /team/m/d/hr/pay secret && dfs-client share --private /team/m/d/hr && dfs-client rm -r /team/m/d && dfs-client mv /team/m /team/m2 &&
    wait_until 60 finds "deleted?path=/team/m2" /team/m2/d /team/m2/d/hr && api_is 403 POST "deleted/restore?$(entry /team/m2/d)"
'

test_expect_success 'deleted files stay listed when another item takes the name of their folder' '
    for name in both only sub/deep back hr/pay; do store /team/r/again/$name "first $name" || return 1; done &&
    dfs-client share --private /team/r/again/hr && dfs-client rm -r /team/r/again &&
    store /team/r/again/both "second both" && dfs-client rm -r /team/r/again &&
    store /team/r/again/back third && dfs-client mkdir /team/r/again/hr &&
    store /team/r/left/old old && store /team/r/note old && dfs-client rm -r /team/r/left /team/r/note &&
    store /team/r/left/new new && store /team/r/note new && dfs-client mv /team/r/left /team/r/note /team/sales/ &&
    wait_until 60 finds "deleted?path=/team/r" /team/r/again/both /team/r/again/only /team/r/again/sub /team/r/again/sub/deep \
        /team/r/left /team/r/left/old /team/r/note &&
    downloads /team/r/again/both "second both" && downloads /team/r/note old && restores /team/r/again/only && restores /team/r/note &&
    restores_folder /team/r/again/sub && restores_folder /team/r/left &&
    test "$(dfs-client cat /team/r/again/only /team/r/again/sub/deep /team/r/left/old /team/r/note | xargs)" = "first only first sub/deep old old" &&
    finds "deleted?path=/team/r" /team/r/again/both && finds "deleted?path=/team/r/again" /team/r/again/both
'

test_expect_success 'a large deleted folder is listed in steps, with each file once' '
    dfs-client rm -r /team/many && has_all () { walk "deleted?path=/team&text=scan" && test "$(sort -u found | wc -l) $(wc -l <found)" = "6000 6000"; } &&
    wait_until 60 has_all && test -n "$next" &&
    store "/team/many/scan+&3000" again && dfs-client rm "/team/many/scan+&3000" && has_all
'

test_expect_success BROWSER 'the page searches, and downloads and restores deleted files' '
    mkdir -p "docs/Offers 2024/Customers in the north" && (cd docs/*/* && for i in $(seq 300); do echo "$i" >"Angebot Müller $i.txt"; done) &&
    dfs-client admin policy create docs --replicas 1 && dfs-client mkdir /team/docs && dfs-client admin policy assign docs /team/docs &&
    dfs-client put -q -r docs /team/ && dfs-client snapshot create --tree /team/docs tuesday && dfs-client rm -r "/team/docs/Offers 2024" &&
    store /team/docs/last x && dfs-client stat --json /team/docs/last >last.json && store /team/docs/last y &&
    for policy in default docs; do dfs-client admin policy set $policy --history 1s || return 1; done &&
    wait_until 60 has_expired "$(json version last.json)" /team/docs &&
    dfs-client admin policy set docs --history 1d && store "/team/docs/<b>Notes & more.txt" notes && dfs-client rm "/team/docs/<b>Notes & more.txt" &&
    node "$srcdir/t/web/deleted.mjs"
'

test_expect_success OLD 'both views work with a broker of release 4' '
    cluster_down c && rm -r c && release 4 cluster_up c --workers 1 --replicas 1 --gateways 1 && export DFS_CONFIG=$PWD/c/cluster.cfg &&
    dfs-cluster stop c g1 && dfs-cluster start c g1 && add_team && searches_work &&
    dfs-client rm /team/a.pdf.txt "/team/sales/Angebot Müller 2024.txt" "/team/hr/muller 2024.pdf" &&
    finds "deleted?path=/team" /team/a.pdf.txt && test "$(json shallow out)" = true && finds "deleted?path=/team/sales&text=muller" $offer &&
    downloads $offer offer && restores $offer && searches_work
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
