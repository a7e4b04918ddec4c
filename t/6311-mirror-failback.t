#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="a failback loses no files, exposes none, and works without a common history"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

has () {
    dfs-client stat "$@" >/dev/null
}
lacks () {
    test_expect_code 3 has "$1"
}
# Runs one round of a mirror in the cluster CLUSTER, as a dfs-link does after its start.
round () { # CLUSTER PATH
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/$1/cluster.cfg" "$2"
}
store () { # TEXT PATH
    echo "$1" | dfs-client put -p - "$2"
}
holds () { # TEXT PATH
    test "$(dfs-client cat "$2")" = "$1"
}
mirror () { # PATH
    dfs-client mirror create "away:$1" "$1" && round home "$1"
}
fail_back () { # PATH [OPTION]
    away dfs-client mirror create $2 "home:$1" "$1" >out && cat out
}

may_read () { # USER PATH
    dfs-client share --who "$2" >holders && grep "^$1 " holders
}
# Replaces the metadata of the old primary with the backup.
restore_away () {
    dfs-cluster kill away b1 KILL && rm -rf away/data/b1 && dfs-cluster label --new away b1 &&
    dfs-broker --config away/cluster.cfg --node b1 --restore backup && dfs-cluster start away b1 && wait_until 60 away has /
}

test_expect_success 'two clusters know each other' '
    cluster_up away --workers 1 --replicas 1 --master-key --base-port $away_port && cluster_up home --workers 1 --replicas 1 --master-key &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card &&
    dfs-client remote invite --admin away >card && away dfs-client remote add card && dfs-client admin user add ben --here
'

test_expect_success 'a failback does not repeat the mass deletion that the mirror has refused' '
    mkdir -p mass/many && (cd mass/many && seq 1001 | xargs touch) && away dfs-client put -r mass / && mirror /mass &&
    away dfs-client rm -r /mass/many && away store new /mass/new && round home /mass && dfs-client mirror promote --lost /mass &&
    fail_back /mass && grep "deletion of 1002 entries" out && holds new /mass/new && test "$(dfs-client ls /mass/many | wc -l)" = 1001
'

test_expect_success 'a mirror stops a mass deletion that spans several rounds, but not the replacement of as many files' '
    mkdir -p slow/a slow/b && (cd slow/a && seq 600 | xargs touch) && cp -a slow/a/. slow/b && away dfs-client put -r slow / && mirror /slow &&
    away dfs-client rm -r /slow/a && round home /slow && lacks /slow/a &&
    away dfs-client put -r slow/a /slow/ && away dfs-client rm -r /slow/b && round home /slow && lacks /slow/b &&
    away dfs-client put -r slow/b /slow/ && round home /slow && away dfs-client rm -r /slow/a && round home /slow && lacks /slow/a &&
    away dfs-client rm -r /slow/b && round home /slow && round home /slow && has /slow/b/600 &&
    { dfs-client mirror list >out || :; } && grep "^/slow: 601 of .* after 601 other deletions" out
'

test_expect_success 'a confirmation ends that stop, and a failback does not' '
    dfs-client mirror confirm-deletes /slow && round home /slow && lacks /slow/b && away dfs-client put -r slow /halved && mirror /halved &&
    away dfs-client rm -r /halved/a && round home /halved && lacks /halved/a && away dfs-client rm -r /halved/b && round home /halved &&
    dfs-client mirror promote --lost /halved && fail_back /halved && grep "deletion of 601 entries" out && has /halved/b/600
'

test_expect_success 'files that come and go within an hour do not stop a mirror' '
    away dfs-client put -r slow /slow/jobs && round home /slow && has /slow/jobs/b/600 &&
    away dfs-client rm -r /slow/jobs/a && round home /slow && away dfs-client rm -r /slow/jobs/b && round home /slow && lacks /slow/jobs/b
'

test_expect_success 'a large directory can replace one with the same names, without its permissions' '
    away dfs-client put -r -p slow /www/site && mirror /www && dfs-client share /www/site ben && may_read ben /www/site &&
    away dfs-client put -r slow /staging && away store new /staging/news &&
    away dfs-client mv /www/site /retired && away dfs-client mv /staging /www/site && round home /www &&
    holds new /www/site/news && has /www/site/b/600 && ! may_read ben /www/site
'

test_expect_success 'a replacement with as many other names stops the mirror until a confirmation' '
    cp -r slow other && away dfs-client rm -r /retired/a /retired/b &&
    away dfs-client put -r other/a /retired/c && away dfs-client put -r other/b /retired/d && away store newer /retired/news &&
    away dfs-client mv /www/site /staging && away dfs-client mv /retired /www/site && round home /www && has /www/site/b/600 &&
    { dfs-client mirror list >out || :; } && grep "^/www: 1202 of " out &&
    dfs-client mirror confirm-deletes /www && round home /www && lacks /www/site/b && holds newer /www/site/news
'

test_expect_success 'a failback names each path that it deletes' '
    away store one /few/file && away store two /few/dir/file && mirror /few && dfs-client mirror promote --lost /few &&
    away dfs-client rm -r /few/file /few/dir && fail_back /few && grep "^deleted /few/file " out && grep "^deleted /few/dir/ " out &&
    lacks /few/dir
'

test_expect_success 'it protects the directories that the old primary has closed' '
    for dir in private strict open; do away store old /above/safe/$dir/old || return 1; done && mirror /above/safe &&
    dfs-client share /above ben && dfs-client mirror promote --lost /above/safe && dfs-client chmod 775 /above/safe/strict &&
    away dfs-client share --private /above/safe/private && away dfs-client share --enforce-modes /above/safe/strict &&
    away dfs-client chmod 700 /above/safe/strict && away store secret /above/safe/private/new && away store secret /above/safe/strict/new &&
    fail_back /above/safe && holds secret /above/safe/private/new && dfs-client --user ben cat /above/safe/open/old &&
    test_must_fail dfs-client --user ben cat /above/safe/private/new && test_must_fail dfs-client --user ben cat /above/safe/strict/new
'

test_expect_success 'it protects a tree whose parent has become private' '
    away store old /closed/top/old && mirror /closed/top && dfs-client share /closed ben && dfs-client mirror promote --lost /closed/top &&
    away dfs-client share --private /closed && away store secret /closed/top/new && fail_back /closed/top &&
    holds secret /closed/top/new && test_must_fail dfs-client --user ben cat /closed/top/new
'

test_expect_success 'a vault gets a conflict name if the new primary has plaintext under its name' '
    away store old /keys/old && mirror /keys && dfs-client mirror promote --lost /keys && store plain /keys/dir/file &&
    away dfs-client mkdir --encrypt end-to-end /keys/dir >token && away store secret /keys/dir/file && fail_back /keys &&
    vault="/keys/$(dfs-client ls /keys | grep -o "^dir (.*)")" && holds plain /keys/dir/file && dfs-client vault import - "$vault" <token &&
    holds secret "$vault/file"
'

test_expect_success 'a directory does not enter a vault with another key' '
    away store old /vaults/plain/old && mirror /vaults && dfs-client mirror promote --lost /vaults && dfs-client rm -r /vaults/plain &&
    away dfs-client mkdir --encrypt end-to-end /vaults/both >token && for dir in plain both; do
        dfs-client mkdir --encrypt end-to-end /vaults/$dir >/dev/null && store theirs /vaults/$dir/theirs && away store mine /vaults/$dir/mine || return 1
    done && fail_back /vaults && lacks /vaults/plain/mine && lacks /vaults/both/mine &&
    holds mine "/vaults/$(dfs-client ls /vaults | grep -o "^plain (.*)")/mine" && has "/vaults/$(dfs-client ls /vaults | grep -o "^both (.*)")/mine"
'

test_expect_success 'a directory that the old primary has encrypted arrives with all its files' '
    away store old /convert/quiet/old && away store old /convert/used/old && mirror /convert && dfs-client mirror promote --lost /convert &&
    for dir in quiet used; do
        away dfs-client mkdir --encrypt managed /convert/new && away dfs-client mv /convert/$dir/old /convert/new/ && away dfs-client rm -r /convert/$dir &&
        away dfs-client mv /convert/new /convert/$dir && away store secret /convert/$dir/new || return 1
    done && store late /convert/used/late && fail_back /convert && used="/convert/$(dfs-client ls /convert | grep -o "^used (.*)")" &&
    for dir in /convert/quiet "$used"; do holds old "$dir/old" && holds secret "$dir/new" && dfs-client stat "$dir/old" | grep managed || return 1; done &&
    holds late /convert/used/late && lacks /convert/used/old && round away /convert && away dfs-client mirror check /convert
'

test_expect_success 'an encrypted mirror refuses a planned takeover from a primary that could not follow it' '
    away store old /offsite/old && dfs-client mkdir --encrypt managed /offsite && mirror /offsite &&
    for option in --dry-run ""; do ! dfs-client mirror promote $option /offsite 2>err && grep "not encrypted.*--lost" err || return 1; done &&
    away store new /offsite/new && dfs-client mirror promote --lost /offsite
'

test_expect_success 'a directory that is renamed during a drill keeps its settings in the old primary' '
    away store old /drill/dir/file && away dfs-client admin policy create year --replicas 1 --history 365d &&
    away dfs-client admin policy assign year /drill/dir && away dfs-client stat --json /drill/dir >before.json && mirror /drill &&
    dfs-client mirror promote --lost /drill && dfs-client mv /drill/dir /drill/renamed && fail_back /drill && round away /drill &&
    away dfs-client stat --json /drill/renamed >after.json && test "$(json policy after.json)" = year &&
    test "$(json inode after.json)" = "$(json inode before.json)" && away lacks /drill/dir
'

test_expect_success 'it repeats the revocations of the old primary, also in renamed directories' '
    away dfs-client admin user add anna --here && dfs-client remote add --users away &&
    for dir in gone lower kept there here closed; do away store old /acc/$dir/f && away dfs-client share /acc/$dir anna --write || return 1; done &&
    mirror /acc && dfs-client mirror promote --lost /acc && dfs-client share /acc/gone ben &&
    dfs-client mv /acc/here /acc/here2 && dfs-client mv /acc/closed /acc/closed2 && store new /acc/there/new &&
    for dir in gone there here; do away dfs-client unshare /acc/$dir anna || return 1; done &&
    away dfs-client share /acc/lower anna && away dfs-client mv /acc/there /acc/there2 && away dfs-client share --private /acc/closed &&
    fail_back /acc --dry-run && grep "would limit.*/acc/gone" out && may_read anna@away /acc/gone &&
    fail_back /acc && grep "limited.*/acc/gone" out && may_read ben /acc/gone && may_read anna@away /acc/kept | grep write &&
    may_read anna@away /acc/lower | grep -v write && dfs-client share /acc/closed2 | grep -i private &&
    for dir in gone there there2 here2; do ! may_read anna@away /acc/$dir || return 1; done
'

test_expect_success 'a directory that the old primary has renamed keeps its settings in the new primary' '
    away store old /moved/dir/f && away dfs-client share /moved/dir anna && mirror /moved &&
    dfs-client mirror promote --lost /moved && dfs-client share /moved ben && dfs-client share --private /moved/dir &&
    dfs-client admin policy create month --replicas 1 --history 30d && dfs-client admin policy assign month /moved/dir &&
    away dfs-client mv /moved/dir /moved/new && fail_back /moved && lacks /moved/dir && ! may_read ben /moved/new/f &&
    may_read anna@away /moved/new/f && dfs-client stat --json /moved/new >after.json && test "$(json policy after.json)" = month
'

test_expect_success ACL 'an ACL that both sides have changed admits only the users whom both admit' '
    mkdir -p acl/dir && echo old >acl/file && setfacl -m u:1:rx,u:2:rx,u:3:rx,o::- acl/dir acl/file && away dfs-client sync -a acl/ :/acl/ &&
    mirror /acl && dfs-client mirror promote --lost /acl && cp -a acl acl2 && setfacl -x u:2 acl2/dir acl2/file && dfs-client sync -a acl2/ :/acl/ &&
    echo secret >acl/file && setfacl -x u:1 acl/dir acl/file && away dfs-client sync -a acl/ :/acl/ && fail_back /acl && holds secret /acl/file &&
    dfs-client sync -a :/acl/ merged/ && getfacl -n merged/dir merged/file >out && cat out && ! grep "^user:[12]:r" out && test $(grep -c ^user:3:r out) = 2
'

test_expect_success 'a takeover replaces the permissions that were given on the mirror' '
    away store old /local/dir/f && away dfs-client share /local/dir anna && mirror /local && dfs-client share /local ben &&
    dfs-client share /local/dir everyone && dfs-client share /local/dir anna@away --write &&
    dfs-client mirror promote --lost --dry-run /local 2>err && grep "/local: .*dir.* end" err && may_read ben /local &&
    dfs-client mirror promote --lost /local 2>err && grep "/local: .*dir.* end" err && ! may_read ben /local/dir/f &&
    may_read anna@away /local/dir | grep -v write
'

test_expect_success 'so it does on a demoted mirror, whose own permissions stay' '
    away dfs-client admin user add carl --here && away store old /again/dir/f && away store old /again/own/f && away store old /again/back/f &&
    away dfs-client share /again/own everyone carl && away dfs-client share /again/dir anna && away dfs-client share /again/back anna &&
    mirror /again && dfs-client mirror promote --lost /again && fail_back /again && round away /again &&
    dfs-client mv /again/own /again/own2 && dfs-client unshare /again/back anna@away && round away /again &&
    away dfs-client share /again/dir everyone carl && away dfs-client share /again/dir anna --write && away dfs-client share /again/back anna &&
    away dfs-client mirror promote --lost --dry-run /again 2>err && grep "dir.* end" err && ! grep own2 err && away may_read carl /again/dir &&
    away dfs-client mirror promote --lost /again && ! away may_read carl /again/dir && ! away may_read anna /again/back &&
    away may_read anna /again/dir | grep -v write && away dfs-client share /again/own2 >out && grep everyone out && grep carl out
'

test_expect_success 'a permission that is given before the first round of a demoted mirror is not its own' '
    away store old /early/own/f && away store old /early/dir/f && away dfs-client share /early/own everyone && mirror /early &&
    dfs-client mirror promote --lost /early && fail_back /early && away dfs-client share /early/dir everyone && round away /early &&
    away dfs-client mirror promote --lost /early && ! away may_read carl /early/dir && away may_read carl /early/own
'

test_expect_success 'so it is if the takeover precedes that round' '
    away store old /quick/own/f && away store old /quick/dir/f && away dfs-client share /quick/own carl && mirror /quick &&
    link_up && dfs-client mirror promote /quick 2>err && kill $link && wait $link && grep "not mirroring it yet" err &&
    away dfs-client share /quick/dir carl && away dfs-client mirror promote --lost /quick && ! away may_read carl /quick/dir && away may_read carl /quick/own
'

test_expect_success 'a permission that the demotion has withdrawn does not count as its own' '
    away store old /third/f && away dfs-client share /third anna && mirror /third && dfs-client mirror promote --lost /third &&
    fail_back /third && round away /third && away dfs-client mirror promote --lost /third &&
    dfs-client mirror create away:/third /third && round home /third && away dfs-client unshare /third anna && round home /third &&
    dfs-client share /third anna@away && dfs-client mirror promote --lost /third && ! may_read anna@away /third
'

test_expect_success 'an entry that the old primary has renamed or rewritten stays as closed as the new primary has made it' '
    for path in dir/f dir/open file both mode parent/sub/f; do away store old /shut/$path || return 1; done && mirror /shut &&
    dfs-client mirror promote --lost /shut && dfs-client share /shut ben && dfs-client share --private /shut/parent &&
    dfs-client chmod 750 /shut/dir && dfs-client chmod 600 /shut/dir/f /shut/file /shut/both && dfs-client chmod 755 /shut/mode &&
    away dfs-client mv /shut/dir /shut/dir2 && away dfs-client mv /shut/file /shut/file2 && away dfs-client mv /shut/parent/sub /shut/sub &&
    away store new /shut/both && away dfs-client chmod 664 /shut/both && away dfs-client chmod 600 /shut/mode && fail_back /shut &&
    dfs-client sync -a :/shut/ shut/ && stat -c %a shut/dir2 shut/dir2/f shut/dir2/open shut/file2 shut/both shut/mode | xargs >modes &&
    cat modes && grep -x "750 600 644 600 620 700" modes && may_read ben /shut/dir2 && ! may_read ben /shut/sub/f
'

test_expect_success ACL 'so it does after a change of its ACL' '
    mkdir -p moves/dir && echo old >moves/file && setfacl -m u:1:rx,u:2:rx,o::- moves/dir moves/file && away dfs-client sync -a moves/ :/moves/ &&
    mirror /moves && dfs-client mirror promote --lost /moves && setfacl -x u:2 moves/dir moves/file && dfs-client sync -a moves/ :/moves/ &&
    away dfs-client mv /moves/dir /moves/dir2 && away dfs-client mv /moves/file /moves/file2 && fail_back /moves && grep "copy of /moves/dir .*0700" out &&
    dfs-client sync -a :/moves/ moved/ && getfacl -n moved/dir2 moved/file2 >out && cat out && ! grep "^user:2:r-x$" out
'

test_expect_success ACL 'an ACL does not admit a user whom the directory of the other side denies' '
    mkdir -p named/private && mkdir -m 750 named/team && echo old >named/private/f && setfacl -m u:2:r named/private/f &&
    away dfs-client sync -a named/ :/named/ && away dfs-client share --private /named/private && mirror /named &&
    dfs-client mirror promote --lost /named && away dfs-client mv /named/private/f /named/team && fail_back /named &&
    dfs-client sync -a :/named/ stayed/ && test "$(stat -c %a stayed/private/f)" = 600
'

test_expect_success ACL 'the same holds for a copy at the former path of an entry that the new primary has renamed' '
    mkdir -p former/dir && echo old >former/file && setfacl -m u:1:rx,u:2:rx,o::- former/dir former/file && away dfs-client sync -a former/ :/former/ &&
    mirror /former && dfs-client mirror promote --lost /former && setfacl -x u:2 former/dir former/file && dfs-client sync -a former/ :/former/ &&
    dfs-client mv /former/dir /former/dir2 && dfs-client mv /former/file /former/file2 && away store new /former/dir/f &&
    away store new /former/file && fail_back /former && dfs-client sync -a :/former/ copies/ &&
    stat -c %a copies/dir copies/file | xargs >modes && cat modes && grep -x "700 600" modes
'

test_expect_success 'an entry that the new primary has renamed is as closed as the old primary has made it' '
    for path in dir/f dir/open file; do away store old /late/$path || return 1; done && mirror /late && dfs-client mirror promote --lost /late &&
    dfs-client mv /late/dir /late/dir2 && dfs-client mv /late/file /late/file2 && away dfs-client chmod 750 /late/dir &&
    away dfs-client chmod 600 /late/dir/f /late/file && fail_back /late && grep "/late/file2 gets the mode 0600" out &&
    dfs-client sync -a :/late/ late/ && test "$(stat -c %a late/dir2 late/dir2/f late/dir2/open late/file2 | xargs)" = "750 600 644 600"
'

test_expect_success 'so it is if the history of the old primary has expired' '
    away store old /later/dir/f && mirror /later && dfs-client mirror promote --lost /later && dfs-client mv /later/dir /later/dir2 &&
    away dfs-client chmod 750 /later/dir && away dfs-client admin history prune /later && fail_back /later && grep "/later/dir2 gets the mode 0750" out
'

test_expect_success 'a file stays in a directory that the new primary protects, although the old primary has moved it out' '
    for path in dir/same dir/edited dir/gone/deep dir/replaced dir/inner all/f mode/f open/f open/taken; do away store $path /left/$path || return 1; done &&
    mirror /left && dfs-client mirror promote --lost /left && dfs-client share /left ben && dfs-client share --private /left/dir &&
    dfs-client share --private /left/all && dfs-client chmod 700 /left/mode && dfs-client rm -r /left/dir/gone && dfs-client mv /left/open/taken /left/dir &&
    away dfs-client mv /left/dir/same /left/dir/edited /left/dir/gone/deep /left/dir/replaced /left/all/f /left && away store new /left/edited &&
    away dfs-client mkdir /left/dir/replaced /left/dir/sub && away dfs-client mv /left/dir/inner /left/dir/sub && away dfs-client rm -r /left/all &&
    away dfs-client mv /left/mode/f /left/mode-f && away dfs-client mv /left/open/f /left/free && away store rewritten /left/open/taken &&
    fail_back /left && grep "/left/dir/same stays" out && dfs-client get -q -r /left left && (cd left && grep -r . | sed "s/ (.*)/ ()/; s/-[0-9]*//" | LC_ALL=C sort) >found &&
    printf "%s\n" all/f:all/f "dir/edited ():new" dir/edited:dir/edited dir/replaced:dir/replaced dir/same:dir/same \
        dir/sub/inner:dir/inner "dir/taken ():rewritten" dir/taken:open/taken free:open/f mode/f:mode/f unplaced/deep:dir/gone/deep | diff - found &&
    ! may_read ben "/left/$(basename left/unplaced-*)/deep"
'

test_expect_success 'so does a file that the new primary has moved into a directory that was always closed' '
    away store old /into/f && away store old /into/dir/g && away dfs-client chmod 700 /into/dir && mirror /into && dfs-client mirror promote --lost /into &&
    dfs-client mv /into/f /into/dir && away store new /into/f && fail_back /into && lacks /into/f && holds new "/into/dir/$(dfs-client ls /into/dir | grep "^f (")"
'

test_expect_success 'the protection also holds if the history of the new primary has expired' '
    for path in dir/f renamed/f; do away store old /blind/$path || return 1; done && mirror /blind && dfs-client mirror promote --lost /blind &&
    dfs-client share /blind ben && dfs-client share --private /blind/dir && dfs-client share --private /blind/renamed && store new /blind/new &&
    dfs-client admin history prune /blind && away dfs-client mv /blind/dir/f /blind && away dfs-client mv /blind/renamed /blind/other &&
    fail_back /blind && lacks /blind/f && holds old /blind/dir/f && holds old /blind/other/f && ! may_read ben /blind/other/f
'

test_expect_success 'a directory stays protected if either side moves it, also between private directories' '
    for path in one/sub/f two/f taken/f; do away store old /apart/$path || return 1; done && mirror /apart && dfs-client mirror promote --lost /apart &&
    dfs-client share /apart ben && dfs-client share --private /apart/one && dfs-client share /apart/two ben && away dfs-client share --private /apart/two &&
    dfs-client mv /apart/taken /apart/one && away store new /apart/taken/new && away dfs-client mv /apart/one/sub /apart/two &&
    fail_back /apart && ! may_read ben /apart/two/f && dfs-client share /apart/two ben &&
    may_read ben /apart/two/f && ! may_read ben /apart/two/sub/f && holds new /apart/taken/new && ! may_read ben /apart/taken/new
'

test_expect_success ACL 'a merge without a base intersects the ACLs too' '
    mkdir -p bare/dir bare/plain && echo old >bare/file && setfacl -m u:1:rx,u:2:rx,u:3:rx,o::- bare/dir bare/file && cp -a bare bare2 &&
    setfacl -x u:1 bare/dir bare/file && away dfs-client sync -a bare/ :/bare/ && setfacl -x u:2 bare2/dir bare2/file && touch bare2/file &&
    chmod 750 bare2/plain && setfacl -m u:1:rx bare2/plain && away dfs-client chmod 750 /bare/plain &&
    dfs-client sync -a bare2/ :/bare/ && fail_back /bare --merge && dfs-client sync -a :/bare/ united/ &&
    getfacl -n united/dir united/file united/plain >out && cat out && ! grep "^user:[12]:r" out && test $(grep -c "^user:3:r-x$" out) = 2
'

test_expect_success ACL 'a user whom the ACL of one side denies does not count among the others' '
    mkdir -p deny/dir && echo old | tee deny/file deny/new && chmod -R o+rX deny && away dfs-client sync -a deny/ :/deny/ && mirror /deny &&
    dfs-client mirror promote --lost /deny && cp -a deny deny2 && setfacl -m u:2:r deny2/* && dfs-client sync -a deny2/ :/deny/ &&
    echo secret >deny/new && setfacl -m u:1:- deny/* && away dfs-client sync -a deny/ :/deny/ && fail_back /deny && dfs-client sync -a :/deny/ denied/ &&
    for name in dir file new; do getfacl -n denied/$name | tee out && grep -e "^user:1:---" -e "^other::---" out || return 1; done
'

test_expect_success 'it deletes nothing if the history has expired' '
    for name in same mine theirs gone; do away store old /long/$name || return 1; done && mirror /long &&
    dfs-client mirror promote --lost /long &&
    away store office /long/mine && away store office /long/new && away dfs-client rm /long/gone && store annex /long/theirs &&
    away dfs-client admin history prune /long && fail_back /long && grep "no common state" out && grep "2 conflicts" out &&
    holds office /long/new && holds old /long/gone && holds annex /long/theirs && holds office "/long/$(dfs-client ls /long | grep "^mine (")" &&
    round away /long && away dfs-client mirror check /long
'

test_expect_success 'an old entry arrives in a private directory if no history shows where it was' '
    for path in dir/same dir/edited dir/over dir/sub/f over taken/f open/f; do away store $path /stray/$path || return 1; done && mirror /stray &&
    dfs-client mirror promote --lost /stray && dfs-client share /stray ben && dfs-client share --private /stray/dir &&
    dfs-client mv /stray/taken /stray/dir && dfs-client admin history prune /stray &&
    away dfs-client mv /stray/dir/same /stray/dir/edited /stray/dir/over /stray/dir/sub /stray && away store dir/rewritten /stray/edited &&
    away store new /stray/new && away store new /stray/open/f && away dfs-client admin history prune /stray && fail_back /stray &&
    grep "^/stray/unplaced-.* private" out && grep "^/stray/sub/ .*private" out && fail_back /stray && round away /stray &&
    dfs-client get -q -r /stray stray && (cd stray && grep -r . | sed "s/ (.*)/ ()/; s/-[0-9]*//" | LC_ALL=C sort) >found && grep unplaced/edited:dir/rewritten found &&
    (cd stray && find . -type f | cut -c3-) | while read -r path; do dfs-client --user ben cat "/stray/$path" 2>/dev/null || :; done | sort | xargs >readable &&
    cat found readable && grep -x "new new open/f over" readable
'

test_expect_success 'that directory also works in a vault, and a dry run creates none' '
    away dfs-client mkdir /crypt && away dfs-client mkdir --encrypt end-to-end /crypt/dir >token && away store secret /crypt/dir/f && mirror /crypt &&
    dfs-client mirror promote --lost /crypt && away dfs-client mv /crypt/dir/f /crypt/dir/g && away dfs-client admin history prune /crypt &&
    fail_back /crypt --dry-run && box=$(grep -o "/crypt/dir/unplaced-[0-9]*" out | head -n 1) && lacks "$box" && fail_back /crypt &&
    dfs-client vault import - /crypt/dir <token && holds secret "$box/g"
'

test_expect_success 'a key is disabled if it reaches a directory that its copy in the primary does not reach' '
    for dir in here there same; do away store old /grant/$dir/f && away dfs-client key add --s3 $dir --dir /grant/$dir || return 1; done &&
    away dfs-client key add --s3 wide && mirror /grant && dfs-client mirror promote --lost /grant && dfs-client mv /grant/here /grant/here2 &&
    away dfs-client mv /grant/there /grant/there2 && away store new /grant/here/new && dfs-client admin history prune /grant &&
    fail_back /grant && round away /grant &&
    ! away may_read here /grant/here && ! away may_read there /grant/there2 && away may_read same /grant/same && away may_read wide /grant/here &&
    away dfs-client mirror promote --lost /grant 2>err && grep "key there is disabled" err && ! grep "key same" err &&
    away dfs-client admin user enable there && away may_read there /grant/there2
'

test_expect_success 'a key that is revoked only in the new primary ends in its own cluster' '
    away store old /leak/f && for key in removed renewed blocked ending valid; do away dfs-client key add --s3 $key --dir /leak || return 1; done &&
    mirror /leak && dfs-client mirror promote --lost /leak && away dfs-client key add --s3 later --dir /leak &&
    dfs-client key remove removed@away && dfs-client key renew renewed@away && dfs-client admin user disable blocked@away &&
    dfs-client key set ending@away --expires 2099-01-01 && fail_back /leak && round away /leak &&
    for key in removed renewed blocked; do ! away may_read $key /leak || return 1; done &&
    for key in ending valid later; do away may_read $key /leak || return 1; done && away dfs-client key list | grep "^ending .*2099"
'

test_expect_success 'a key or a member that only the old primary has revoked ends in the new one' '
    away store old /split/f && away dfs-client key add --s3 early --dir /split && away dfs-client key add --s3 stays --dir /split &&
    away dfs-client admin group add team anna carl && away dfs-client share /split team && mirror /split && dfs-client mirror promote --lost /split &&
    may_read anna@away /split && away dfs-client key remove early && away dfs-client admin group remove team anna && fail_back /split &&
    grep "removed early@away" out && grep "removed members of team@away" out && ! may_read early@away /split && ! may_read anna@away /split &&
    may_read stays@away /split
'

test_expect_success 'a deleted file stays deleted if the other side has renamed its directory' '
    for path in here/gone here/sub/gone here/kept here/edited here/used/gone there/gone there/sub/gone there/kept there/edited both/gone both/kept; do
        away store old /cross/$path || return 1
    done && mirror /cross && dfs-client mirror promote --lost /cross &&
    dfs-client mv /cross/here /cross/here2 && store new /cross/here2/edited && store new /cross/here2/used/new &&
    away dfs-client rm -r /cross/here/gone /cross/here/sub /cross/here/edited /cross/here/used /cross/both/gone &&
    away dfs-client mv /cross/there /cross/there2 && away store new /cross/there2/edited &&
    dfs-client rm -r /cross/there/gone /cross/there/sub /cross/there/edited &&
    dfs-client mv /cross/both /cross/both2 && away dfs-client mv /cross/both /cross/both2 &&
    fail_back /cross && grep "^deleted /cross/here2/gone " out && dfs-client get -q -r /cross cross &&
    (cd cross && find * | sed "s/-[0-9]*//" | LC_ALL=C sort) >found &&
    printf "%s\n" both2 both2/kept here2 here2/edited here2/kept here2/used here2/used/new there2 there2/kept there2/unplaced there2/unplaced/edited | diff - found
'

test_expect_success 'a file that the new primary has moved or kept is as closed as the old primary has left it' '
    for path in shut/f dir/f dir/g mode private/f; do away store $path /twin/$path || return 1; done && mirror /twin &&
    dfs-client mirror promote --lost /twin && dfs-client share /twin ben && dfs-client mv /twin/shut/f /twin/f && dfs-client mv /twin/dir /twin/dir2 &&
    dfs-client chmod 664 /twin/mode && away dfs-client chmod 700 /twin/shut && away dfs-client share --private /twin/private &&
    away dfs-client mv /twin/dir/g /twin/mode /twin/private && fail_back /twin && grep "/twin/f gets the mode 0600" out && lacks /twin/dir2/g &&
    grep "/twin/mode moves into the private" out && lacks /twin/mode && holds mode /twin/private/mode && may_read ben /twin/dir2/f
'

test_expect_success 'the permissions of the new primary do not open a directory that the old one has made private' '
    for dir in bare shared deep/sub hr source own; do away store old /seal/$dir/old || return 1; done &&
    away dfs-client share /seal/shared anna && away dfs-client share --private /seal/hr && mirror /seal && dfs-client mirror promote --lost /seal &&
    dirs="bare shared deep/sub both hr/both hr/moved" && away dfs-client mv /seal/source /seal/hr/moved &&
    for dir in $dirs; do away store secret /seal/$dir/pay && dfs-client mkdir -p /seal/$dir && dfs-client share /seal/$dir ben || return 1; done &&
    for dir in bare shared deep both; do away dfs-client share --private /seal/$dir || return 1; done &&
    dfs-client share /seal/bare everyone && dfs-client share --private /seal/both && dfs-client share --private /seal/own ben &&
    fail_back /seal --dry-run && grep "^/seal/bare/ is private here" out && may_read ben /seal/bare && fail_back /seal &&
    for dir in $dirs; do holds secret /seal/$dir/pay && test_must_fail dfs-client --user ben cat /seal/$dir/pay || return 1; done &&
    may_read anna@away /seal/shared/pay && may_read ben /seal/own/old
'

test_expect_success 'a new directory of the new primary does not open the files of one that had its name' '
    for dir in private mode shared key plain; do away store old /heir/$dir/f || return 1; done && away store old /heir/source/f &&
    mirror /heir && dfs-client mirror promote --lost /heir && dfs-client share --private /heir/private && dfs-client share --private /heir/source &&
    dfs-client chmod 700 /heir/mode && away dfs-client mv /heir/source /heir/dest && dfs-client mkdir /heir/dest &&
    for dir in private mode shared key plain; do
        dfs-client mv /heir/$dir /heir/$dir.old && dfs-client mkdir /heir/$dir && away store secret /heir/$dir/f || return 1
    done && for dir in private shared dest; do dfs-client share /heir/$dir ben || return 1; done && dfs-client key add --s3 heir --dir /heir/key &&
    fail_back /heir && grep "with 5 conflicts" out && for dir in private mode shared key dest; do lacks /heir/$dir/f || return 1; done && holds secret /heir/plain/f &&
    dfs-client sync -a :/heir/ heir/ && test "$(stat -c %a heir/mode heir/mode\ * | xargs)" = "755 700" &&
    grep secret heir/private\ */f && dfs-client share "/$(echo heir/private\ *)" | grep -i private && may_read ben /heir/private
'

test_expect_success 'the same holds if the new primary has deleted that directory, or moved it out of the tree' '
    for dir in deleted moved mode; do away store old /anew/$dir/f || return 1; done && away dfs-client chmod 700 /anew/mode &&
    away dfs-client share --private /anew/deleted && away dfs-client share --private /anew/moved && mirror /anew &&
    dfs-client mirror promote --lost /anew && dfs-client rm -r /anew/deleted /anew/mode && dfs-client mv /anew/moved /moved-out &&
    for dir in deleted moved mode; do
        dfs-client mkdir /anew/$dir && dfs-client share /anew/$dir ben && away store secret /anew/$dir/new || return 1
    done && fail_back /anew && dfs-client sync -a :/anew/ anew/ &&
    for dir in deleted moved mode; do lacks /anew/$dir/new && grep secret anew/$dir\ */new && ! may_read ben "/$(echo anew/$dir\ *)" || return 1; done
'

test_expect_success 'the versions of a bucket wait until such a directory has another name' '
    away store old /vers/dir/bucket/f && away dfs-client bucket set -q --versioning enabled /vers/dir/bucket && mirror /vers &&
    dfs-client mirror promote --lost /vers && dfs-client share --private /vers/dir && dfs-client mv /vers/dir /vers/dir.old &&
    dfs-client mkdir /vers/dir && dfs-client share /vers/dir ben && away store secret /vers/dir/bucket/f &&
    ! fail_back /vers 2>err && grep "versions in dir .* rename that directory" err && lacks /vers/dir/bucket/f &&
    dfs-client mv /vers/dir /vers/open && fail_back /vers && holds secret /vers/dir/bucket/f && ! may_read ben /vers/dir/bucket/f
'

test_expect_success 'a repeated merge knows which directories the first attempt has made private' '
    away store old /retry/a/f && away store old /retry/z/f && mirror /retry && dfs-client mirror promote --lost /retry &&
    dfs-client share --private /retry/a ben && away store more /retry/z/new && dfs-client quota /retry 1 &&
    test_must_fail fail_back /retry && away dfs-client share /retry/a | grep -i private &&
    dfs-client quota /retry 1GiB && fail_back /retry && may_read ben /retry/a/f
'

test_expect_success 'a merge without a takeover exposes no file of either side' '
    for path in pay sub/f key closed/mine; do away store secret /copy/$path || return 1; done && away dfs-client share --private /copy/closed &&
    for path in hr/pay hr/sub/f key closed/theirs open; do store newer /copy/$path || return 1; done && away store newer /copy/open &&
    dfs-client share /copy ben && dfs-client share /copy/closed ben && dfs-client share --private /copy/hr && dfs-client chmod 600 /copy/key &&
    fail_back /copy --merge && lacks /copy/pay && may_read ben /copy/open && ! may_read ben /copy/closed &&
    for path in unplaced-0/pay sub/f closed/unplaced-0/mine; do holds secret /copy/$path && ! may_read ben /copy/$path || return 1; done &&
    dfs-client sync -a :/copy/ copy/ && test "$(stat -c %a copy/key* | xargs)" = "600 600"
'

test_expect_success 'the rename of a large directory does not keep a merge from deleting' '
    mkdir large && (cd large && seq 1050 | xargs touch) && away store old /wide/f && away dfs-client put -q -r large /wide/ && mirror /wide &&
    dfs-client mirror promote --lost /wide && away dfs-client mv /wide/large /wide/renamed && away dfs-client rm /wide/f && fail_back /wide &&
    lacks /wide/f && lacks /wide/large && has /wide/renamed/1050 && round away /wide && away dfs-client mirror check /wide
'

test_expect_success 'the first round continues if that directory has entered one that the new primary has renamed' '
    mkdir carried && (cd carried && seq 1050 | xargs touch) && away store old /along/a/f && away dfs-client put -q -r carried /along/ &&
    mirror /along && dfs-client mirror promote --lost /along && dfs-client mv /along/a /along/b && away dfs-client mv /along/carried /along/a/carried &&
    fail_back /along && round away /along && away dfs-client mirror check /along && away has /along/a/carried/1050
'

test_expect_success 'the entries that return at a renamed path do not offset other deletions' '
    mkdir twice && (cd twice && seq 1050 | xargs touch) && away dfs-client put -q -r -p twice /offset/a && away dfs-client put -q -r carried /offset/other &&
    mirror /offset && away dfs-client mv /offset/a /offset/b && away dfs-client put -q -r twice /offset/a && away dfs-client rm -r /offset/other &&
    round home /offset && has /offset/b/1050 && has /offset/other/1050
'

test_expect_success 'files that move stop no mirror, even without a history or into the private directory of a merge' '
    dfs-client mv /wide/renamed /wide/again && dfs-client admin history prune /wide &&
    round away /wide && away dfs-client mirror check /wide && away has /wide/again/1050 &&
    away dfs-client mirror promote --lost /wide && dfs-client mv $(seq -f /wide/again/%g 1050) /wide && away dfs-client mv /wide/again /wide/last &&
    away dfs-client admin history prune /wide && dfs-client mirror create away:/wide /wide >out && grep "/wide/unplaced" out &&
    round home /wide && dfs-client mirror check /wide
'

merge_again () { # NAME
    away dfs-client mirror remove /sorted && away store secret "/sorted/$1" && fail_back /sorted --merge
}

test_expect_success 'a later merge avoids the directory of an earlier one that has been shared' '
    away store secret /sorted/first && store newer /sorted/hr/f && dfs-client share /sorted ben && dfs-client share --private /sorted/hr &&
    fail_back /sorted --merge && merge_again same && holds secret /sorted/unplaced-0/same &&
    dfs-client share /sorted/unplaced-0 ben && merge_again shared && lacks /sorted/unplaced-0/shared && ! may_read ben /sorted/unplaced-1/shared &&
    dfs-client key add --s3 sorter --dir /sorted/unplaced-1 && merge_again granted && lacks /sorted/unplaced-1/granted &&
    dfs-client unshare --private /sorted/unplaced-2 && merge_again open && holds secret /sorted/unplaced-3/open && may_read ben /sorted/unplaced-2/granted
'

revoke_blindly () { # PATH [SUFFIX]
    away dfs-client unshare "$1/dir$2" anna && away dfs-client chmod 700 "$1/mode$2" && away dfs-client chmod 600 "$1/file$2"
}
blind_tree () { # PATH
    for path in dir/f mode/f file open/f; do away store "$path" "$1/$path" || return; done &&
    away dfs-client share "$1/dir" anna && away dfs-client share "$1/open" anna && mirror "$1" &&
    dfs-client mirror promote --lost "$1" && dfs-client share "$1" ben
}
# Checks that only the untouched file is readable, and that no content is lost.
is_closed () { # PATH
    rm -rf blind && dfs-client sync -a ":$1/" blind/ && test "$(grep -rh . blind | sort -u | xargs)" = "dir/f file mode/f open/f" &&
    (cd blind && find . -type f ! -path "./open/*" | cut -c3-) >paths && may_read anna@away "$1/open/f" && may_read ben "$1/open/f" &&
    while read -r path; do ! may_read ben "$1/$path" && ! may_read anna@away "$1/$path" || return; done <paths
}

test_expect_success 'without its history, the old primary also closes the entries that it may have renamed' '
    blind_tree /forgot && for name in dir mode file; do away dfs-client mv /forgot/$name /forgot/${name}2 || return 1; done &&
    revoke_blindly /forgot 2 && away dfs-client admin history prune /forgot && fail_back /forgot --dry-run && may_read anna@away /forgot/dir &&
    fail_back /forgot && grep "/forgot/dir/ is no longer shared with anna@away" out && grep "/forgot/mode gets the mode 0700" out && is_closed /forgot
'

test_expect_success 'so it does for the entries that a new primary without history may have renamed' '
    blind_tree /expired && for name in dir mode file; do dfs-client mv /expired/$name /expired/${name}2 || return 1; done &&
    revoke_blindly /expired && dfs-client admin history prune /expired && fail_back /expired && is_closed /expired
'

test_expect_success 'these entries stay open if the old primary has closed nothing' '
    away store old /calm/dir/f && away dfs-client share --private /calm/dir && away dfs-client share /calm/dir anna && mirror /calm &&
    dfs-client mirror promote --lost /calm && dfs-client mv /calm/dir /calm/dir2 && dfs-client admin history prune /calm &&
    away store new /calm/dir/new && fail_back /calm && may_read anna@away /calm/dir2/f
'

test_expect_success 'a permission that is given on an old primary is not its own' '
    away store old /fenced/own/f && away store old /fenced/dir/f && away dfs-client share /fenced/own everyone && mirror /fenced &&
    dfs-client mirror promote --lost /fenced && round home /fenced && away dfs-client mirror list | grep "^/fenced .*old primary" &&
    away dfs-client share /fenced/dir everyone && fail_back /fenced && round away /fenced &&
    away dfs-client mirror promote --lost /fenced && ! away may_read carl /fenced/dir && away may_read carl /fenced/own
'

test_expect_success 'a pruned history, which shows the new content at the old version, hides no change' '
    away store old /pruned/f && mirror /pruned && dfs-client mirror promote --lost /pruned && away store office /pruned/f &&
    away dfs-client admin history prune /pruned && fail_back /pruned && holds office "/pruned/$(dfs-client ls /pruned | grep "^f (")"
'

test_expect_success 'the advice for an independent directory leads to a merge' '
    away dfs-client mirror remove /long && dfs-client mirror remove /long && away store apart /long/apart && store both /long/same &&
    test_expect_code 4 away dfs-client mirror create home:/long /long 2>err && grep "add --merge" err &&
    fail_back /long "--merge --dry-run" && grep "^create  */long/apart" out && lacks /long/apart &&
    fail_back /long --merge && grep "1 conflict " out && round away /long && away holds apart /long/apart && away holds both /long/same
'

test_expect_success 'a takeover returns the files that a primary has lost in a restore' '
    away store old /lost/changed && away dfs-client admin backup create backup && away store newer /lost/changed &&
    away store newer /lost/new && mirror /lost && restore_away &&
    wait_until 60 away store later /lost/later && round home /lost && dfs-client mirror promote --lost /lost && fail_back /lost &&
    round away /lost && away holds newer /lost/changed && away holds newer /lost/new && away holds later /lost/later
'

# Both restores continue with the same version numbers.
test_expect_success 'so it does after a second restore from the same backup' '
    away store old /twice/f && away store old /twice/g && away dfs-client admin backup create backup2 && mv backup2 backup && restore_away &&
    wait_until 60 away store newer /twice/new && for i in $(seq 10); do away dfs-client mkdir /first$i || return 1; done &&
    mirror /twice && restore_away && wait_until 60 away store later /twice/later &&
    for i in $(seq 40); do away dfs-client mkdir /second$i || return 1; done &&
    round home /twice && holds newer /twice/new && dfs-client mirror promote --lost /twice && fail_back /twice &&
    round away /twice && away holds newer /twice/new && away holds later /twice/later
'

test_expect_success 'a user whom a restored primary adds does not get the permissions of the lost user with that ID' '
    away dfs-client admin user add stays --here && away dfs-client admin user add leaves --here && away dfs-client admin group add crew stays leaves &&
    away store secret /reused/hr/pay && away dfs-client share --private /reused/hr crew &&
    rm -f backup && away dfs-client admin backup create backup && away dfs-client admin user add hilda --here &&
    away dfs-client share /reused/hr hilda && away store newer /reused/newer && mirror /reused && restore_away &&
    away dfs-client admin user add intern --here && away dfs-client admin group remove crew leaves && round home /reused &&
    dfs-client remote add --users away && dfs-client mirror promote --lost /reused && may_read stays@away /reused/hr &&
    ! grep -e intern -e leaves holders && dfs-client admin user list | grep intern@away
'

test_expect_success 'two primaries are merged as advised, after one was restored to a time before its demotion' '
    away store old /rivals/old && mirror /rivals && dfs-client mirror promote --lost /rivals && fail_back /rivals && round away /rivals &&
    test_expect_code 4 dfs-client mirror create --merge away:/rivals /rivals &&
    away dfs-client mirror promote --lost /rivals && dfs-client mirror create away:/rivals /rivals && round home /rivals && round away /rivals &&
    rm -f backup && away dfs-client admin backup create backup &&
    dfs-client mirror promote --lost /rivals && fail_back /rivals && round home /rivals && store here /rivals/here &&
    restore_away && away store there /rivals/there && { dfs-client mirror list >out || :; } &&
    advice=$(sed -n "s|^/rivals: .*run this there: ||p" out) && away ${advice:-false} && round away /rivals &&
    holds there /rivals/there && away holds here /rivals/here && away dfs-client mirror check /rivals
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
