#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Folder links, upload links and the passwords of links"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

# Anna writes /secret-project, Ben reads it, and Mia manages it.
top=/secret-project password="four unrelated words"
anna () { dfs-client --user anna "$@"; }
ports () {
    web=http://127.0.0.1:$(gateway_port c g1 web) && other=http://127.0.0.1:$(gateway_port c g2 web) && at=$web
}
new_link () { # KIND PATH [PARAMETERS [OPTION…]]
    link_query="kind=$1&path=$2&$3&for=1h" && shift $(($# < 3 ? 2 : 3)) &&
    api_is 200 POST "link?$link_query" "$@" && url=$(json url out) && key=$(json key out) && secret=${url#link.html#}
}
# visit STATUS ROUTE PARAMETERS [OPTION…]: uses the link at the gateway $at. No reply may name a user or the path.
visit () {
    visit_status=$1 visit_url="$at/api/1/$2?$secret&$3" && shift 3 &&
    test "$(curl -s -b jar -c jar -o out -w "%{http_code}" "$@" "$visit_url")" = "$visit_status" &&
    ! grep -a -e anna -e "${top#/}" out || { head -c 500 out; return 1; }
}
names () { # PATH
    visit 200 shared/list "path=$1" && python3 -c "import json; print(*(e['name'] for e in json.load(open('out'))['entries']))"
}
drop () { # STATUS NAME [FILE]
    visit "$1" shared/file "name=$2" -T "${3:-small}"
}
unlock () { # STATUS PASSWORD
    visit "$1" login/link "" -H "X-Dfs: 1" -d "{\"password\": \"$2\"}"
}
is_dead () {
    for dead_route in about list file archive; do visit 403 shared/$dead_route path=/ || return 1; done &&
    drop 403 new && grep "has expired" out
}

test_expect_success 'a team has an encrypted folder with a private subfolder and symbolic links' '
    cluster_up c --workers 1 --replicas 1 --gateways 2 --master-key && ports &&
    echo small >small && random_file large 3000000 1 && dfs-client mkdir --encrypt managed $top &&
    for user in anna ben mia; do dfs-client admin user add $user --here --read $top || return 1; done &&
    dfs-client share --write $top anna && dfs-client share --manage $top mia &&
    anna mkdir -p $top/out/sub $top/out/hr $top/in/dir && anna put large "$top/out/a &+.bin" &&
    for path in outside out/sub/b out/hr/salaries out/gone in/taken.tar.gz; do anna put small $top/$path || return 1; done &&
    dfs-client share --write $top/out/hr anna && dfs-client share --private $top/out/hr &&
    mkdir -p links/out links/in && ln -s $top/outside links/out/symlink && ln -s .. links/out/up &&
    ln -s ../outside links/in/symlink && anna put -r links/out links/in $top/ && anna ls -l $top/out | grep "up -> .." &&
    dfs-client snapshot create before && anna rm $top/out/gone && login anna
'

test_expect_success 'a folder link lists and serves its tree on every gateway' '
    new_link folder $top/out && visit 200 shared/about "" && test "$(json kind out) $(json name out)" = "folder out" &&
    test "$(names /)" = "a &+.bin sub" && at=$other && test "$(names /sub)" = b &&
    visit 200 shared/file "path=/a%20%26%2B.bin" && cmp out large && visit 206 shared/file path=/sub/b -r 1-2 &&
    visit 200 shared/archive path=/ && python3 -m zipfile -e out zip &&
    test "$(cd zip && find . ! -type d | sort | tr "\n" " ")" = "./out/a &+.bin ./out/sub/b " && test ! -e zip/out/hr &&
    cmp "zip/out/a &+.bin" large
'

test_expect_success 'it reaches no private folder, symbolic link, history or parent, and takes no upload' '
    visit 404 shared/file path=/missing && mv out missing &&
    for path in hr hr/salaries hr/missing symlink up/outside "gone&at=before"; do
        for route in list file archive; do visit 404 shared/$route "path=/$path" && cmp out missing || return 1; done
    done &&
    visit 400 shared/file path=/../outside && drop 403 new &&
    secret=${secret%????????}00000000 && is_dead && secret=${url#link.html#}
'

test_expect_success 'it is listed and audited, follows a rename, and does not pass to a new folder' '
    anna share $top/out | grep "$key .*list,get until" && dfs-client share --who $top/out/sub/b | grep "$key" &&
    dfs-client share --who $top/out/hr >who && ! grep "$key" who &&
    dfs-client admin audit | grep "anna .*$key for $top/out created as a folder link" &&
    anna mv $top/out $top/sent && anna mkdir $top/out && test "$(names /sub)" = b &&
    test_must_fail dfs-client --user ben unshare $top/sent $key && dfs-client --user mia unshare $top/sent $key && is_dead &&
    new_link folder $top/out && anna rm -r $top/out && anna put -p small $top/out/new && visit 404 shared/list path=/ &&
    visit 404 shared/about path=/
'

test_expect_success 'an upload link adds files under free names, and reveals nothing' '
    new_link upload $top/in "size=7MB&files=9" && drop 204 new large && drop 204 new && drop 204 taken.tar.gz &&
    drop 204 dir && drop 204 symlink && long=$(printf "ü%.0s" $(seq 126)).js &&
    for i in 1 2; do drop 204 "$(printf "%%C3%%BC%.0s" $(seq 126)).js" || return 1; done &&
    for name in "new (2)" "taken (2).tar.gz" "dir (2)" "symlink (2)" "${long#üü}"; do
        anna get "$top/in/$(echo "$name" | sed "s/\.js/ (2).js/")" - | cmp - small || return 1
    done &&
    anna get $top/in/new - | cmp - large && anna stat $top/in/new | grep "anna" &&
    for route in list file archive; do visit 404 shared/$route path=/ && visit 404 shared/$route path=/new || return 1; done &&
    for name in "" .. dir/x ..%2Fx a%0Ab %FF a%C2%85b a%E2%80%AEfdp.exe "x$(printf "%0255d" 0)"; do drop 400 "$name" || return 1; done &&
    anna share $top/in | grep "$key .*upload (2.86 MiB of 6.68 MiB, 7 of 9 files)"
'

test_expect_success 'its limits hold across gateways, concurrent uploads, deletions and a restart' '
    pids= && for gateway in $web $other $web $other; do
        curl -s -o /dev/null -w "%{http_code}\n" --limit-rate 6M -T large "$gateway/api/1/shared/file?$secret&name=race" >>statuses &
        pids="$pids $!"
    done && wait $pids && test "$(sort statuses | tr "\n" " ")" = "204 413 413 413 " && anna rm $top/in/race &&
    dfs-cluster stop "$PWD/c" && dfs-cluster start "$PWD/c" && ports && login anna &&
    drop 413 late large && grep "exceeds the limit" out && drop 413 chunked - <large &&
    drop 204 ninth && drop 413 tenth && visit 200 shared/about "" && test "$(json files_left out)" = 0
'

# An upload without a length stays unfinished when it exceeds the link.
test_expect_success 'the bytes of unfinished uploads are limited for each link' '
    new_link upload $top/in size=2MiB && head -c 1048576 large >half &&
    for i in 1 2 3; do drop 413 unfinished - <large || return 1; done && drop 204 finished half &&
    drop 413 unfinished - <large && for i in 1 2 3 4 5; do drop 413 unfinished - <large || break; done &&
    grep "Too many uploads" out && drop 429 late half && new_link upload $top/in size=2MiB && drop 204 late half
'

test_expect_success 'its visitors leave request slots to its owner' '
    python3 -B "$srcdir/t/s3/slots.py" "$web/api/1/shared/file?$secret&name=slow" visitor=1 \
        curl -fsS -b cookies -o got "$web/api/1/file?path=$top/outside" && cmp got small
'

test_expect_success 'a taken name gets no new version in a bucket' '
    anna mkdir $top/bucket && dfs-client bucket set --versioning enabled $top/bucket && new_link upload $top/bucket size=1GB &&
    drop 204 report.pdf && drop 204 report.pdf large && anna get $top/bucket/report.pdf - | cmp - small &&
    anna get "$top/bucket/report (2).pdf" - | cmp - large
'

test_expect_success 'the name of a private or encrypted subfolder does not differ from a free name' '
    dfs-client mkdir $top/in/private && dfs-client share --private $top/in/private &&
    dfs-client mkdir --encrypt end-to-end $top/in/vault && new_link upload $top/in size=1GB &&
    for name in private vault; do drop 204 $name large && anna get "$top/in/$name (2)" - | cmp - large || return 1; done
'

test_expect_success 'the quota of its owner applies' '
    new_link upload $top/in size=1GB && dfs-client quota --owner anna 1MB && drop 507 over large &&
    grep "no free space" out && dfs-client quota --owner anna none && drop 204 under
'

test_expect_success 'the URL of a link to a file has only the name of that file' '
    new_link file $top/outside && ! grep "${top#/}" out && curl -sf -D headers "$web/$url" | cmp - small &&
    grep -i "^content-disposition: attachment.*outside" headers && anna unshare $top/outside $key &&
    api_is 200 POST "link?path=$top/outside&for=1h" && grep "path=$top/outside" out && anna unshare $top/outside "$(json key out)"
'

test_expect_success 'only its creator copies a link, and the copy follows the file and ends with the link' '
    anna put small $top/old && new_link file $top/old && anna mv $top/old $top/new && anna put large $top/old &&
    for user in ben mia admin; do login $user && api_is 404 GET "link?name=$key" || return 1; done && login anna &&
    api_is 200 GET "links?path=/" && grep "\"ref\":\"$top/new\"" out &&
    api_is 200 GET "link?name=$key" && copy=$(json url out) && curl -sf "$web/$copy" | cmp - small &&
    anna unshare $top/new $key && api_is 404 GET "link?name=$key" &&
    test "$(curl -s "$web/$copy")" = "This download link has expired or is not valid." &&
    anna key add --s3 --read --dir $top scanner && api_is 404 GET "link?name=scanner"
'

test_expect_success 'a link that cannot work is refused with the cause' '
    refused () { api_is "$1" POST "link?for=1h&path=$2" && grep "$3" out; } &&
    refused 400 "$top/in&kind=upload" "needs a size limit" && refused 400 "$top/in&kind=upload&size=1MB&files=0" "1 to 100000" &&
    refused 400 "$top/outside&kind=folder" "needs a folder" && refused 400 "$top/in&kind=Folder" "file, folder or upload" &&
    refused 400 "$top/in&kind=folder&size=1MB" "only an upload link" && refused 400 "$top/outside&password=x" "in the body" &&
    api_is 200 POST "link?for=1h&path=$top/outside" -d "{}" && api_is 204 DELETE "keys?name=$(json key out)" &&
    api_is 400 POST "link?for=1h&path=$top/outside" -d "{\"password\": \"short\"}" && grep "10 characters" out &&
    login ben && refused 403 "$top/in&kind=upload&size=1MB" "permission to add" && login anna
'

test_expect_success 'each kind of link can need a password, which opens only that link' '
    for link in "folder $top/sent" "upload $top/in size=1MB" "file $top/outside"; do
        set -- $link && at=$web && new_link $1 $2 "${3-}" -d "{\"password\": \"$password\"}" &&
        api_is 200 GET "link?name=$key" && (secret=$(json url out | cut -d"#" -f2) && visit 401 shared/about "") &&
        for route in about list file archive; do visit 401 shared/$route path=/ || return 1; done &&
        drop 401 locked && unlock 403 "wrong password" && visit 401 shared/about "" &&
        unlock 204 "$password" && at=$other && visit 200 shared/about "" && test "$(json kind out)" = $1 || return 1
    done &&
    visit 200 shared/file path=/ && cmp out small && anna share $top/outside | grep "get with password" &&
    files_lack "$password" c
'

test_expect_success 'neither S3 nor the route of plain links accepts such a link' '
    id=${secret#key=} && id=${id%%&*} && visit 403 shared "path=$top/outside" &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) AWS_ACCESS_KEY_ID=$id && ! s3_curl "$s3/" >out && grep InvalidAccessKeyId out
'

test_expect_success 'wrong passwords are slowed down, and need the token' '
    rm jar && for i in $(seq 12); do unlock 403 "wrong password" || break; done && grep "Too many attempts" out &&
    secret=${secret%????????}00000000 && unlock 403 "$password" && grep "not valid" out && secret=${url#link.html#}
'

test_expect_success 'links end with the permission or the account of their owner, and obey an administrator' '
    dfs-client share --add $top/in anna && dfs-client share $top anna && new_link upload $top/in size=1MB &&
    dfs-client unshare --dry-run $top/in anna | grep "$key" && dfs-client unshare $top/in anna && wait_until 60 is_dead &&
    dfs-client share --write $top anna && is_dead &&
    new_link upload $top/in size=1MB && dfs-client admin links --forbid && is_dead && ! new_link folder $top/in &&
    dfs-client admin links --allow everyone && new_link folder $top/in && dfs-client admin links --max-lifetime 1s &&
    wait_until 60 is_dead && dfs-client admin links --max-lifetime 1d &&
    new_link folder $top/in && dfs-client admin user disable anna && is_dead
'

test_expect_success OLD 'a gateway of release 4 does not know a link with a password' '
    login mia && new_link file $top/outside "" -d "{\"password\": \"$password\"}" && id=${secret#key=} &&
    dfs-cluster stop "$PWD/c" g1 && release 4 dfs-cluster start "$PWD/c" && ports && visit 403 shared "path=$top/outside" &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) AWS_ACCESS_KEY_ID=${id%%&*} && ! s3_curl "$s3/" >out && grep InvalidAccessKeyId out
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
