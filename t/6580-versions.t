#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Ordinary users work with versions, locks and rules through dfs-client, the mount and the web interface"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
check_refusals
fuse_prereq

# Mia manages the buckets, Will may write in them, and Rita may read them.
mia () { dfs-client --user mia "$@"; }
will () { dfs-client --user will "$@"; }
rita () { dfs-client --user rita "$@"; }
directory () { # PATH
    dfs-client mkdir -p "$1" && dfs-client share -q "$1" mia --manage && dfs-client share -q "$1" will --write &&
        dfs-client share -q "$1" rita
}
bucket () { # PATH OPTION...
    directory "$1" && mia bucket set -q "$@"
}
store () { # PATH TEXT...
    store_path=$1
    shift
    will mkdir -p "${store_path%/*}" || return
    for text; do echo "$text" | will put -q - "$store_path" || return; done
}
id_of () { # PATH INDEX
    rita version list --json "$1" >versions.json && json "$2.version_id" versions.json
}
# Succeeds if the versions at and below PATH have these contents. A delete marker counts as "-".
versions_are () { # PATH CONTENTS
    found=$(rita version list "$1" | sed 1d | while read -r id rest; do
        case $rest in *" marker "*) echo - ;; *) rita version cat "${rest##* }" "$id" ;; esac
    done | xargs) && echo "versions: $found" && test "$found" = "$2"
}
replies () { # STATUS METHOD PATH
    test "$(api "$2" "$3" -o out -w "%{http_code}")" = "$1"
}

test_expect_success 'a cluster has three ordinary users' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    for user in mia will rita; do dfs-client admin user add -q $user --here || return 1; done && directory /plain
'

test_expect_success 'only a manager changes settings, and wrong options change nothing' '
    directory /docs && store /docs/f zero && will mkdir /docs/sub && test_expect_code 2 rita version list /docs &&
    test_expect_code 5 will bucket set --versioning enabled /docs &&
    for options in "" "--versioning on" "--for 1d" "--retention governance" "--retention governance --for 1d" \
        "--object-lock --retention compliance --for 36h"; do
        test_expect_code 2 mia bucket set $options /docs || return 1
    done &&
    rita bucket show /docs | grep "versioning *off" && mia bucket set --versioning enabled /docs | grep "versioning *enabled" &&
    rita bucket show --json /docs/sub >out && test "$(json path out) $(json versioning out)" = "/docs enabled" &&
    test_expect_code 2 mia bucket set --versioning suspended /docs/sub 2>err && grep "inside the bucket /docs" err
'

test_expect_success 'versions can be listed, read, restored and deleted' '
    store /docs/f one two && store /docs/f2 other && will rm /docs/f && versions_are /docs/f "- two one zero" &&
    test "$(id_of /docs/f 3)" = null && rita du --json /docs >out && test "$(json 0.bytes out) $(json 0.version_bytes out)" = "6 13" &&
    test_expect_code 5 rita version remove /docs/f null && test_expect_code 3 will version remove /docs/f nonsense &&
    test_expect_code 2 will version restore /docs/f "$(id_of /docs/f 0)" &&
    will version remove /docs/f "$(id_of /docs/f 0)" "$(id_of /docs/f 2)" && test "$(rita cat /docs/f)" = two &&
    will version restore /docs/f null && versions_are /docs/f "zero two zero" &&
    rita stat --json /docs/f >out && test "$(json version_id out)" = "$(id_of /docs/f 0)" &&
    will version remove --all /docs/f | grep "deleted 3 versions" && versions_are /docs other &&
    test_expect_code 3 rita version list /docs/f
'

test_expect_success 'put -r, sync and cp -r add one version for each changed file' '
    mkdir -p tree/a/b && echo 1 >tree/a/b/x && echo 2 >tree/y && will put -r tree /docs/t && echo 11 >tree/a/b/x && rm tree/y &&
    will sync --delete tree/ :/docs/t && versions_are /docs/t "11 1 - 2" &&
    will cp -r /docs/t /docs/copy && versions_are /docs/copy 11
'

test_expect_success 'mv moves a tree within, out of and into a bucket, without temporary versions' '
    will mv /docs/copy /docs/moved && versions_are /docs/copy "- 11" && versions_are /docs/moved 11 &&
    will mv /docs/moved /plain/out && test_expect_code 3 rita stat /docs/moved && will mv /plain/out /docs/in &&
    versions_are /docs/in 11 && test -z "$(rita ls /plain)" && ! rita version list /docs | grep dfs-mv &&
    store /plain/in/keep 3 && test_expect_code 4 will mv /plain/in /docs && versions_are /docs/in 11
'

test_expect_success 'rm -r deletes name by name, and a bucket stays until its versions are deleted' '
    will rm -r /docs/t && versions_are /docs/t "- 11 1 - 2" && test_expect_code 3 rita stat /docs/t &&
    bucket /plain/top/b --versioning enabled && store /plain/top/b/d/f one && store /plain/top/g two &&
    test_expect_code 4 will rm -r /plain/top 2>err && test "$(wc -l <err)" = 1 && grep "/plain/top/b: the directory stays" err &&
    test "$(rita ls /plain/top)" = b/ && will version remove --all /plain/top/b && dfs-client rm -r /plain/top
'

test_expect_success 'a move into a bucket needs space for the whole tree' '
    store /plain/big/a 1 && store /plain/big/b 2 && bucket /small --versioning enabled && dfs-client quota /small 3 &&
    test_must_fail will mv /plain/big /small/big && rita cat /plain/big/a /plain/big/b && dfs-client quota /small 1M &&
    will mv /plain/big /small/big && versions_are /small "1 2" && test_expect_code 3 rita stat /plain/big
'

test_expect_success 'a tree with more names than one batch is deleted, and so are its versions' '
    mkdir -p many/a/b many/c && (cd many && seq -f a/b/%g 300 | xargs touch && seq -f c/%g 300 | xargs mkdir && touch a-b c/7/f) &&
    will put -qr many /small/many && will rm -r /small/many && test_expect_code 3 rita stat /small/many &&
    will version remove --all /small/many | grep "deleted 604 versions" && versions_are /small "1 2"
'

test_expect_success 'the versions of S3 keys that are no ordinary paths have one too' '
    s3_key k --dir /small --owner will && for key in d d/f d/ d//x; do echo "$key" | s3_curl --path-as-is -X PUT --data-binary @- "$s3/small/$key" || return 1; done &&
    versions_are /small/d "d d/ d//x d/f" && will rm -r /small/d && will version restore /small/d "$(id_of /small/d 1)" &&
    test "$(rita cat /small/d)" = d && will version remove --all /small/d && versions_are /small "1 2"
'

test_expect_success 'versions in encrypted buckets can be read and restored' '
    seq 30000 >long && for kind in managed end-to-end; do
        directory /$kind && dfs-client share -q /$kind mia --manage && mia mkdir --encrypt $kind /$kind/b >/dev/null &&
            mia bucket set -q --versioning enabled /$kind/b && mia put -q long /$kind/b/f && id=$(id_of /$kind/b/f 0) &&
            mia rm /$kind/b/f && mia version cat /$kind/b/f $id | cmp - long && mia version restore /$kind/b/f $id &&
            mia cat /$kind/b/f | cmp - long || return 1
    done && test_expect_code 5 will version cat /end-to-end/b/f $id
'

test_expect_success 'a retention can be extended, and only a manager can weaken a lock' '
    bucket /locked --object-lock --retention governance --for 1d && mia bucket set --object-lock /locked | grep "governance for 1d" &&
    test_expect_code 4 mia bucket set --versioning suspended /locked &&
    store /locked/f one && id=$(id_of /locked/f 0) && rita stat /locked/f | grep "lock *governance until" &&
    will version lock --retention governance --for 2d /locked/f &&
    test_expect_code 5 will version lock --retention governance --for 1h /locked/f &&
    test_expect_code 5 will version remove --bypass-governance /locked/f $id && test_expect_code 5 mia version remove /locked/f $id &&
    will version lock --legal-hold on /locked/f $id && test_expect_code 5 will version lock --legal-hold off /locked/f &&
    test_expect_code 5 mia version remove --bypass-governance /locked/f $id &&
    mia version lock --legal-hold off /locked/f && mia version remove --bypass-governance /locked/f $id &&
    test_expect_code 2 will version lock --legal-hold on /docs/f2
'

test_expect_success 'rm --purge deletes the unlocked versions, and a locked one stays deleted but readable' '
    mia bucket set -q --retention none /locked && store /locked/d/f one two three && store /locked/d/g four &&
    will version lock --retention compliance --for 1d /locked/d/f "$(id_of /locked/d/f 1)" &&
    will version remove --dry-run --all /locked >out && test "$(grep -c ^delete out) $(grep -c "^keep.*locked)" out)" = "3 1" &&
    dfs-client rm -r --purge --dry-run /locked | grep "^keep" && versions_are /locked "three two one four" &&
    test_expect_code 5 dfs-client rm -r --purge /locked 2>err && grep /locked/d/f err && versions_are /locked "- two" &&
    grep "/locked: none of its history was erased" err &&
    bucket /plain/top/b --versioning enabled && store /plain/top/b/d/f one two && store /plain/top/b/g one two &&
    dfs-client rm --purge /plain/top/b/g && versions_are /plain/top/b "two one" &&
    dfs-client rm -r --purge /plain/top && test_expect_code 3 rita stat /plain/top &&
    bucket /emptied --versioning enabled && store /emptied/f one && will rm /emptied/f && dfs-client rm -r --purge /emptied
'

test_expect_success 'rekey does not suggest --resume for a locked file' '
    mia mkdir --encrypt managed /managed/l && mia bucket set -q --object-lock /managed/l && mia put -q long /managed/l/f &&
    mia version lock -q --legal-hold on /managed/l/f && test_expect_code 5 mia rekey --rewrite /managed/l 2>err &&
    grep "1 locked file .* before the retention or legal hold has ended" err && ! grep -e --resume err &&
    mia version lock -q --legal-hold off /managed/l/f && mia rekey --resume /managed/l 2>err && ! grep noncurrent err
'

test_expect_success 'rekey warns of noncurrent versions, which keep their key' '
    mia mkdir /managed/l/d && mia put -q long /managed/l/d/f && mia put -q long /managed/l/d/f &&
    mia rekey --resume /managed/l/d 2>err && grep "up to 1 noncurrent version keeps an old key" err
'

test_expect_success 'an empty directory is not listed as a version' '
    bucket /folders --versioning enabled && will mkdir -p /folders/a/b && store /folders/f one &&
    rita version list /folders >out && test "$(wc -l <out)" = 2 && grep /folders/f out
'

test_expect_success 'concurrent commands lose no rule' '
    directory /rules && pids= && for i in $(seq 12); do
        mia bucket rule add -q --expire-after 9d /rules r$i & pids="$pids $!"
    done && for pid in $pids; do wait $pid || return 1; done &&
    test "$(rita bucket show /rules | grep -c "^  rule ")" = 12
'

test_expect_success 'a lifecycle rule deletes the files that it matches' '
    directory /logs && store /logs/tmp/a 1 && store /logs/keep 2 &&
    test_expect_code 2 mia bucket rule add --prefix tmp/ /logs r && test_expect_code 2 mia bucket rule add --expire-on 2021-02-30 /logs r &&
    mia bucket rule add --tag a=b --larger-than 0 --smaller-than 1k --expire-after 3 /logs tagged |
        grep "tagged: --tag a=b --larger-than 0 --smaller-than 1024 --expire-after 3d" &&
    mia bucket rule add --prefix k --expire-after 1w /logs week && rita stat /logs/keep | grep "expires .* by the rule week" &&
    mia bucket rule add --prefix tmp/ --expire-on 2021-01-01 /logs past && wait_until 60 eval "! rita stat /logs/tmp/a" &&
    mia bucket rule remove /logs past >out && ! grep past out && grep week out && rita cat /logs/keep &&
    test_expect_code 3 mia bucket rule remove /logs past
'

test_expect_success FUSE 'a mount writes one version from the open to the last close' '
    mkdir mnt && mount_key && mount_at mnt cache=0s && echo one >mnt/docs/m && wait_until 60 versions_are /docs/m one &&
    exec 7>mnt/docs/m && echo a >&7 && sync mnt/docs/m && echo b >&7 && sync mnt/docs/m && exec 7>&- &&
    versions_are /docs/m "a b one" && chmod 600 mnt/docs/m && cat mnt/docs/m && test "$(id_of /docs/m 1)" && ! id_of /docs/m 2 &&
    echo c >>mnt/docs/m && versions_are /docs/m "a b c a b one" && truncate -s 2 mnt/docs/m && versions_are /docs/m "a a b c a b one"
'

test_expect_success FUSE 'writers in quick succession make one version each, even while a reader has the file open' '
    echo 0 >mnt/docs/q && (exec 7<mnt/docs/q && for i in $(seq 20); do echo $i >mnt/docs/q || exit; done) &&
    versions_are /docs/q "$(seq 20 -1 0 | xargs)"
'

test_expect_success FUSE 'the default retention starts at the close' '
    mia bucket set -q --retention governance --for 1d /locked && echo one >mnt/locked/m &&
    wait_until 60 eval "rita stat /locked/m | grep governance" && echo two >mnt/locked/m && rm mnt/locked/m &&
    test_expect_code 5 will version remove --all /locked/m && versions_are /locked/m "- two one"
'

test_expect_success FUSE 'an editor that saves by a rename keeps the versions of the name' '
    echo one >mnt/docs/e && sed -i s/one/two/ mnt/docs/e && mv mnt/docs/e mnt/docs/e~ && echo three >mnt/docs/e &&
    versions_are /docs/e "three - two one"
'

test_expect_success FUSE 'programs get EPERM and ENOTEMPTY, and rename trees' '
    ! ln mnt/docs/e mnt/docs/link 2>err && grep "Operation not permitted" err &&
    perl -e "exit !rename (q(mnt/docs/in), q(mnt/docs/in2))" && versions_are /docs/in2 11 &&
    bucket /plain/b --versioning enabled && echo one >mnt/plain/b/f && ! rm -r mnt/plain/b 2>err && grep "not empty" err
'

test_expect_success FUSE 'hard links are named, and are split only on request' '
    directory /links && echo one >mnt/links/a && ln mnt/links/a mnt/links/b && ln mnt/links/a mnt/plain/outside &&
    test_must_fail mia bucket set --versioning enabled /links 2>err && grep /links/a: err && grep /links/b: err && grep split-links err &&
    rita bucket show /links | grep "versioning *off" && mia bucket set --versioning enabled --split-links /links &&
    echo two >mnt/links/a && wait_until 60 eval "! rita bucket show /links | grep applying" &&
    versions_are /links "two one one" && test "$(cat mnt/plain/outside)" = one && umount mnt
'

test_expect_success 'the web interface lists, sends and deletes versions within the permissions' '
    bucket /web --versioning enabled && mia bucket rule add -q --noncurrent-after 90d /web "<i>rule" &&
    odd="/web/<b>a &+%.txt" && ref=/web/%3Cb%3Ea%20%26%2B%25.txt && store "$odd" one two && will rm "$odd" && id=$(id_of "$odd" 2) &&
    for request in "GET versions?path=$ref" "GET version?path=$ref&id=$id" "DELETE version?path=$ref&id=$id"; do
        test "$(curl -s -o out -w "%{http_code}" -H "X-Dfs: 1" -X ${request% *} "$web/api/1/${request#* }")" = 401 &&
            login && dfs-client share -q --private /web && replies 403 $request || return 1
    done &&
    login rita && replies 200 GET "list?path=/web" && test "$(json bucket.versioning out)" = enabled &&
    replies 200 GET "versions?path=$ref" && test "$(json versions.2.version_id out)" = $id &&
    replies 200 GET "version?path=$ref&id=$id" && grep one out && replies 403 DELETE "version?path=$ref&id=$id" &&
    replies 404 GET "version?path=$ref&id=none" && replies 400 GET "version?path=$ref" && replies 400 GET "versions?path=/plain" &&
    login will && replies 204 DELETE "version?path=$ref&id=$id" && ! id_of "$odd" 2 &&
    replies 403 DELETE "version?path=/locked/d/f&id=$(id_of /locked/d/f 1)"
'

test_expect_success 'it renames and deletes a folder in a bucket' '
    store /docs/w0/x/f one && replies 204 POST "rename?path=/docs/w0&to=/docs/w" && versions_are /docs/w0 "- one" &&
    replies 412 POST "remove?path=/docs/w&version=1" && replies 204 POST "remove?path=/docs/w" && versions_are /docs/w "- one"
'

test_expect_success BROWSER 'a browser shows the settings and the versions, and odd names stay text' '
    node "$srcdir/t/web/versions.mjs" "$(login_link will)"
'

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
