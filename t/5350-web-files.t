#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The web API for pages of a folder, search, ZIP, copies, previews and resumable uploads"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

# steps METHOD PATH: runs all steps of a walk, and collects ./entries and ./problems.
steps () {
    next= && : >entries && : >problems &&
        while api_is 200 "$1" "$2&after=$next"; do
            json entries out ref >>entries
            json problems out ref >>problems
            grep -q '"next":' out || return 0
            next=$(json next out)
        done
    return 1
}
# move_in_steps FROM TO: a rate limit forces the first step to pause.
move_in_steps () {
    dfs-client admin limit anna --ops 150 && api_is 202 POST "rename?path=$1&to=$2&steps=yes" && dfs-client admin limit anna --ops 100000 || return
    while code=$(api POST "rename?path=$1&to=$2&steps=yes" -o out -w "%{http_code}") && test "$code" = 202; do :; done
    cat out && test "$code" = 204 && test_expect_code 3 dfs-client stat "$1"
}
has_lines () { # FILE LINE…
    file=$1 && shift && printf "%s\n" "$@" | test_cmp - "$file"
}
unpack () { # QUERY
    rm -rf unpacked && api_is 200 GET "archive?format=zip&$1" && python3 -X utf8 -m zipfile -e out unpacked
}
start_upload () { # PATH SIZE
    api_is 200 POST "upload?path=$1&size=$2" && upload="upload?id=$(json id out)"
}

test_expect_success 'a user has a folder with odd names and an unreadable subfolder' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    mkdir -p tree/sub/empty many/a many/b && random_file tree/big 3000000 1 && echo 1 >"tree/sub/<b>Übung & 100%.txt" &&
    (cd many/a && seq 1100 | sed "s/^/n/" | xargs touch) && touch many/b/n && dfs-client mkdir /team /other /library &&
    dfs-client put -r tree many /team/ && dfs-client put -p tree/big /team/tree/secret/übung && dfs-client share --private /team/tree/secret &&
    dfs-client put tree/big /other/a.png && dfs-client admin user add anna --here --write /team --read /library && login anna
'

test_expect_success 'a listing has pages, the permission and the inherited quota' '
    dfs-client quota /team 100MB && api_is 200 GET "list?path=/team/many/a&limit=2" &&
    test "$(json entries.1.name out) $(json more out) $(json right out) $(json quotas.0.ref out)" = "n10 true write /team" &&
    api_is 200 GET "list?path=/team/many/a&limit=2&after=n997" && test "$(json entries.1.name out) $(json more out)" = "n999 false" &&
    for limit in 0 -1 x 10001; do api_is 400 GET "list?path=/team&limit=$limit" || return 1; done
'

test_expect_success 'a search ignores case, continues in steps, and names the folders that it cannot read' '
    steps GET "search?path=/team&text=%C3%BCBUNG" && has_lines entries /team/tree/sub/%3Cb%3E%C3%9Cbung%20%26%20100%25.txt &&
    has_lines problems /team/tree/secret && steps GET "search?path=/&text=png" && test ! -s entries && ! grep other problems &&
    steps GET "search?path=/team/many&text=n" && test -n "$next" && test "$(sort -u entries | wc -l) $(wc -l <entries)" = "1101 1101" &&
    api_is 403 GET "search?path=/other&text=a" && api_is 400 GET "search?path=/team"
'

test_expect_success 'a ZIP archive has a folder or a selection, and lists its omissions' '
    unpack path=/team/tree && rmdir unpacked/tree/secret && diff -r tree unpacked/tree && grep "^secret: .*permission" unpacked/NOT-IN* &&
    unpack "path=/team&only=tree/sub//many/b/n//tree/secret//typo" && diff -r tree/sub unpacked/team/tree/sub && test -f unpacked/team/many/b/n &&
    test ! -e unpacked/team/tree/big && cut -d : -f 1 unpacked/NOT-IN* | sort >actual && has_lines actual tree/secret typo &&
    api_is 204 PUT "file?path=/team/odd/..%5Cx%FF%F4%90%80%80" -d x && unpack path=/team/odd && test -f "unpacked/odd/..%5Cx%FF%F4%90%80%80" &&
    api_is 204 PUT "file?path=/team/odd/a%5Cb" -d 1 && api_is 204 PUT "file?path=/team/odd/a%255Cb" -d 2 && unpack path=/team/odd &&
    test "$(cat unpacked/odd/a%5Cb)" = 2 && grep "^a.*b: .*same name" unpacked/NOT-IN* &&
    api_is 400 GET "archive?path=/team&only=../other" && api_is 400 GET "archive?path=/team&format=rar" &&
    api_is 403 GET "archive?format=zip&path=/other&only=a.png"
'

test_expect_success jar,unzip 'Java reads a ZIP archive as a stream, and unzip restores modes, times and links' '
    mkdir -p sizes/empty && for size in 0 1 65535 65536 131070; do head -c $size tree/big >sizes/$size || return 1; done &&
    ln -s 1 sizes/link && chmod 750 sizes/1 && touch -d @1000000001 sizes/1 && dfs-client put -r sizes /library/sizes &&
    api_is 200 GET "archive?format=zip&path=/library/sizes" && mkdir java && (cd java && jar x <../out) &&
    diff -r -x link sizes java/sizes && unzip -d unzipped out && diff -r --no-dereference sizes unzipped/sizes &&
    test "$(stat -c "%a %Y" unzipped/sizes/1)" = "750 1000000001"
'

# The first file is larger than all buffers, so the gateway cannot reach the second before the move.
test_expect_success 'an archive lists the files that are moved during the download' '
    head -c 64000000 /dev/zero | dfs-client put -p - /library/busy/a && echo text | dfs-client put -p - /library/busy/old/b &&
    api GET "archive?format=zip&path=/library/busy" -f |
        { dd bs=1 count=1 && dfs-client mv /library/busy/old /library/busy/new >&2 && cat; } >busy.zip &&
    python3 -m zipfile -e busy.zip busy && grep "^old/b: .*moved or deleted" busy/NOT-IN* && rm -r busy busy.zip
'

test_expect_success 'the targets of symlinks count toward the memory limit of an archive' '
    mkdir links && python3 -c "import os; [os.symlink(4000 * \"x\", f\"links/{n}\") for n in range(200)]" && dfs-client put -r links /library/ &&
    api GET "archive?path=/library&only=$(printf "links//%.0s" $(seq 90))links" | head -c 1000 | grep -a "too many files"
'

test_expect_success 'a copy belongs to the user, replaces nothing, and reports its omissions' '
    steps POST "copy?path=/team/tree&to=/team/copy" && has_lines problems /team/tree/secret && dfs-client get -r /team/copy copy && diff -r tree copy &&
    dfs-client stat --json /team/copy/big >out && test "$(json owner out)" = anna &&
    steps POST "copy?path=/team/many&to=/team/more" && test $(dfs-client ls /team/more/a | wc -l) = 1100 &&
    api_is 409 POST "copy?path=/team/many/b/n&to=/team/copy/big" && api_is 400 POST "copy?path=/team/tree&to=/team/tree/sub/x" &&
    api_is 403 POST "copy?path=/other/a.png&to=/team/x" && api_is 403 POST "copy?path=/team/tree&to=/library/x" &&
    dfs-client mkdir /team/small && dfs-client quota /team/small 1MB && api_is 507 POST "copy?path=/team/tree&to=/team/small/x" && grep incomplete out
'

test_expect_success 'a copy keeps a folder private or encrypted, and leaves out a vault' '
    dfs-client admin encryption init >master &&
    dfs-client mkdir --encrypt managed /team/tree/keyed && dfs-client mkdir --encrypt end-to-end /team/tree/vault >token &&
    dfs-client put tree/big /team/tree/keyed/ && dfs-client put tree/big /team/tree/vault/ && dfs-client share /team/tree/secret anna &&
    api_is 403 POST "copy?path=/team/tree/secret&to=/team/exposed" && test_must_fail dfs-client stat /team/exposed &&
    login admin && steps POST "copy?path=/team/tree&to=/team/full" && has_lines problems /team/tree/vault && login anna &&
    api_is 403 GET "list?path=/team/full/secret" && api_is 200 GET "list?path=/team/full/keyed" && test "$(json encryption out)" = managed &&
    dfs-client cat /team/full/keyed/big | cmp - tree/big &&
    unpack "path=/team/tree&only=keyed//vault" && cmp tree/big unpacked/tree/keyed/big && grep "^vault: .*end-to-end" unpacked/NOT-IN*
'

test_expect_success 'a copy names its losses, and continues behind a given name' '
    dfs-client quota /team/many/b 1MB && api_is 200 POST "copy?path=/team/many/b&to=/team/b" &&
    test "$(json copied out) $(json lost.quotas out)" = "2 the quota" && dfs-client mkdir /team/rest &&
    api_is 200 POST "copy?path=/team/many/a&to=/team/rest&after=n998" && test "$(dfs-client ls /team/rest)" = n999
'

test_expect_success 'a folder moves in steps into a bucket and to another key, and stays with its owner' '
    dfs-client mkdir /team/bucket && dfs-client bucket set --versioning enabled /team/bucket && dfs-client mkdir --encrypt managed /team/safe &&
    move_in_steps /team/more /team/bucket/more && move_in_steps /team/bucket/more /team/safe/more &&
    test $(dfs-client ls /team/safe/more/a | wc -l) = 1100 && api_is 409 POST "rename?path=/team/b&to=/team/safe/more" &&
    dfs-client stat --json /team/safe/more/b/n >out && test "$(json owner out)" = anna &&
    api_is 403 POST "rename?path=/library/links&to=/team/safe/links"
'

test_expect_success 'an archive has no entry with an absolute name' '
    api_is 400 GET "archive?path=/team&only=/tree/sub" && grep "relative paths" out
'

test_expect_success 'a search, an archive and a copy report the entries that modes protect' '
    mkdir -p office/closed office/listed && for name in diary memo closed/memo listed/memo; do echo text >office/$name || return 1; done &&
    chmod -R a+rX office && chmod 600 office/diary && chmod 700 office/closed && chmod 744 office/listed &&
    dfs-client put -r office /team/ && dfs-client share --enforce-modes /team/office &&
    steps GET "search?path=/team/office&text=memo" && has_lines entries /team/office/memo && has_lines problems /team/office/closed /team/office/listed &&
    for only in "" closed//diary//listed//memo; do
        unpack "path=/team/office&only=$only" && test "$(find unpacked/office -type f)" = unpacked/office/memo &&
        cut -d : -f 1 unpacked/NOT-IN* | sort >actual && has_lines actual closed diary listed || return 1
    done &&
    steps POST "copy?path=/team/office&to=/team/part" && test "$(dfs-client ls /team/part)" = memo &&
    cut -d / -f 4 problems | sort >actual && has_lines actual closed diary listed &&
    api_is 200 POST "copy?path=/team/office/memo&to=/team/memo" && test "$(json modes_lost out)" = true &&
    login admin && steps POST "copy?path=/team/office/closed&to=/team/kept" && login anna && api_is 403 GET "file?path=/team/kept/memo"
'

test_expect_success 'a preview has a harmless type, and needs the read permission' '
    for name in a.html a.js a.SVG; do api_is 204 PUT "file?path=/team/$name" -d "<script>" || return 1; done &&
    api_is 400 GET "preview?path=/team/a.html" && api_is 400 GET "preview?path=/team/a.js" && api_is 403 GET "preview?path=/other/a.png" &&
    api_is 206 GET "preview?path=/team/a.SVG" -r 1- -D head && grep -i "^content-type: image/svg" head &&
    grep -i "^content-security-policy: .*sandbox" head && grep -i "^content-disposition: attachment" head
'

has_progress () { api_is 200 PUT "$upload&offset=0" && test "$(json offset out)" -gt 0; }
test_expect_success 'an upload continues while its previous connection hangs, and appears only at its end' '
    start_upload /team/new/big 3000000 && mkfifo pipe && { api PUT "$upload&offset=0" -T - <pipe >hung & } && job=$! && exec 9>pipe &&
    head -c 1000000 tree/big >&9 && wait_until 60 has_progress && test_must_fail dfs-client stat /team/new/big &&
    api_is 400 PUT "$upload&offset=2000000" -d x && tail -c +1001 tree/big >rest && api_is 200 PUT "$upload&offset=1000" -T rest &&
    exec 9>&- && wait $job && has_progress && test "$(json done out)" = true && dfs-client cat /team/new/big | cmp - tree/big &&
    api_is 400 PUT "$upload&offset=3000000" -d x && api_is 200 DELETE "$upload" && api_is 410 PUT "$upload&offset=0"
'

test_expect_success 'an upload or a restore replaces only the version that the user has seen' '
    api_is 204 PUT "file?path=/team/doc" -d old && api_is 200 GET "history?path=/team/doc" && seen=$(json 0.version out) &&
    start_upload /team/doc "1&replace=yes&version=$seen" && echo newer | dfs-client put - /team/doc &&
    api_is 412 PUT "$upload&offset=0" -d x && api_is 200 DELETE "$upload" &&
    for name in doc deleted; do
        api_is 412 PUT "file?path=/team/$name&version=$seen" -d x && api_is 412 POST "upload?path=/team/$name&size=1&version=$seen" || return 1
    done &&
    for wrong in 0 x -1; do api_is 400 PUT "file?path=/team/doc&version=$wrong" -d x || return 1; done &&
    for current in 0 $seen; do api_is 412 POST "restore?path=/team/doc&version=$seen&current=$current" || return 1; done &&
    api_is 403 GET "current?path=/other/a.png" && api_is 200 GET "current?path=/team/doc" &&
    test "$(json size out) $(json written.user out)" = "6 admin" && api_is 204 PUT "file?path=/team/doc&version=$(json version out)" -d x
'

test_expect_success 'an upload obeys permissions, quotas and files that appear meanwhile' '
    api_is 409 POST "upload?path=/team/new/big&size=1" && api_is 403 POST "upload?path=/other/x&size=1" &&
    for path in x new/deep/x busy/a; do api_is 403 POST "upload?path=/library/$path&size=1&replace=yes" || return 1; done &&
    api_is 403 POST "upload?path=/team/office/memo&size=1&replace=yes" &&
    api_is 507 POST "upload?path=/team/small/y&size=2000000" && api_is 400 POST "upload?path=/team/x&size=-1" &&
    api_is 409 POST "upload?path=/team/new&size=1&replace=yes" && grep "a folder" out &&
    start_upload /team/raced 1 && echo first | dfs-client put - /team/raced && api_is 409 PUT "$upload&offset=0" -d x &&
    api_is 409 PUT "$upload&offset=0" && test "$(dfs-client cat /team/raced)" = first
'

test_expect_success 'uploads are limited for each user, and end with the access of that user' '
    for n in 2 3 4 5 6; do start_upload /team/open$n 1 || return 1; done && api_is 503 POST "upload?path=/team/x&size=1" &&
    cp cookies anna && login && api_is 410 PUT "$upload&offset=0" -d x && api_is 410 DELETE "$upload" && api_is 200 POST "upload?path=/x&size=1" &&
    cp anna cookies && dfs-client admin user disable anna && api_is 401 PUT "$upload&offset=0" -d x && test_must_fail dfs-client stat /team/open6
'

test_expect_success LONG 'an upload survives a pause that is longer than every timeout' '
    login && random_file large 40000000 2 && start_upload /large 40000000 && head -c 30000000 large | api_is 200 PUT "$upload&offset=0" -T - &&
    end=$(($(date +%s) + 150)) && wait_until 300 eval "test \$(date +%s) -gt $end" &&
    tail -c 10000000 large | api_is 200 PUT "$upload&offset=30000000" -T - && dfs-client cat /large | cmp - large
'

# The directory exists only after dfs-link has started.
mirror_is_read_only () {
    api_is 200 GET "list?path=/docs" && test "$(json right out) $(json may_manage out)" = "read true"
}
test_expect_success 'the overview has the disks and the mirrors' '
    cluster_up annex --workers 1 --replicas 1 && dfs-client mkdir /docs && dfs-client remote invite >invitation && DFS_CONFIG=$PWD/c/cluster.cfg &&
    dfs-client remote add invitation && dfs-client mirror create annex:/docs /docs && login admin && api_is 200 GET overview && cat out &&
    test "$(json disks.0.worker out) $(json mirrors.0.path out) $(json mirrors.0.cluster out)" = "w1 /docs annex" &&
    { dfs-link --config "$DFS_CONFIG" --node l1 2>c/logs/l1.log & } && job=$! && wait_until 60 mirror_is_read_only &&
    end_job $job && cluster_down annex
'

test_expect_success 'the gateway stops cleanly with open uploads' 'cluster_down c'

test_done
