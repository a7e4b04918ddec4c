#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every interface stores a file under the complete policy of its destination, and cp and mv can inherit it"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/carried.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

KiB=1024

field () { # NAME PATH
    dfs-client stat --json "$2" >stat.json && json "$1" stat.json
}
# stored PATH FILE CHUNKS [POLICY]: PATH has the content of FILE in that many chunks.
stored () {
    has_content "$1" "$2" && field chunks "$1" >actual && echo "$3" >expected && test_cmp expected actual &&
        { test -z "$4" || has_policy "$4" "$1"; }
}
has_policy () { # POLICY PATH…
    wanted=$1
    shift
    for path; do test "$(field policy "$path")" = "$wanted" || return 1; done
}
as () { # USER ARGUMENT…
    as_user=$1 as_verb=$2
    shift 2
    dfs-client "$as_verb" --user "$as_user" "$@"
}
peak_kib () { # NODE
    sed -n "s/^VmHWM:[^0-9]*\([0-9]*\).*/\1/p" "/proc/$(cluster_pid home "$1")/status"
}

test_expect_success 'a gateway connects while the cluster has only the default policy' '
    random_file mib $MiB 1 && random_file other $MiB 2 && random_file wide $((6 * MiB)) 3 && echo tiny >tiny &&
    cluster_up home --workers 3 --replicas 2 --gateways 1 && dfs-client mkdir /early &&
    s3_key second && second="$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" && s3_curl -T mib "$s3/early/second" &&
    s3_key first && s3_curl -T mib "$s3/early/first" && stored /early/first mib 1
'

test_expect_success 'it follows a change of the default policy at once' '
    dfs-client admin policy set default --chunk-size 512KiB && s3_curl -T mib "$s3/early/half" &&
    stored /early/half mib 2 && dfs-client admin policy set default --chunk-size 4MiB
'

# The policy has the replica count of the default policy, so the broker refuses nothing.
test_expect_success 'it follows the first other policy at once' '
    policy_dir fine --replicas 2 --chunk-size 64KiB --compress off &&
    s3_curl -T mib "$s3/fine/s3" && stored /fine/s3 mib 16 fine
'

test_expect_success 'a connection that stores only small files learns of the policy from its first commit' '
    text_file short1 60000 1 && text_file short2 60000 2 &&
    s3_curl --user "$second" -T short1 "$s3/fine/short1" && s3_curl --user "$second" -T short2 "$s3/fine/short2" &&
    takes /fine/short2 0.11 0.12
'

test_expect_success 'more policies, and users who cannot list them' '
    policy_dir coarse --replicas 3 --chunk-size 256KiB && dfs-client mkdir /fine/drop /fine/closed &&
    dfs-client share /fine/closed --private && dfs-client admin user add -q anna --here --write /fine &&
    dfs-client admin user add -q bob --here && dfs-client share /fine/drop bob --add
'

test_expect_success 'put uses the chunk size for a file, a pipe and missing parents' '
    dfs-client put mib /fine/file && stored /fine/file mib 16 fine &&
    cat mib | dfs-client put - /fine/pipe && stored /fine/pipe mib 16 &&
    dfs-client put -p mib /coarse/a/b/c && stored /coarse/a/b/c mib 4 coarse &&
    head -c $((64 * KiB + 1)) mib >edge && dfs-client put edge /fine/edge && stored /fine/edge edge 2
'

test_expect_success 'it also uses the replica count, the inline limit, the compression and the code' '
    text_file text $MiB 4 && dfs-client put text /fine/text && takes /fine/text 2 2 &&
    text_file text2 $MiB 5 && dfs-client put text2 /coarse/text && takes /coarse/text 1 2.5 &&
    is_replicated /coarse/text 3 && dfs-client put tiny /coarse/tiny && is_replicated /coarse/tiny 3 &&
    policy_dir cold --replicas 2 --chunk-size 2MiB --code 2+1 --code-after 0 &&
    random_file icy $((4 * MiB)) 6 && dfs-client put icy /cold/icy && stored /cold/icy icy 2 && coded /cold/icy
'

test_expect_success 'a chunk size that prevents erasure coding gets a warning' '
    for size in 64KiB 32MiB; do
        dfs-client admin policy set cold --chunk-size $size 2>err && grep "only chunks of 1 to 16 MiB" err || return 1
    done && dfs-client admin policy set cold --chunk-size 2MiB 2>err && test_must_be_empty err
'

test_expect_success 'an explicit chunk size wins, and --replicas keeps that of the policy' '
    dfs-client put --chunk-size 512KiB mib /fine/own && stored /fine/own mib 2 fine &&
    dfs-client put --replicas 3 other /fine/own && stored /fine/own other 16 fine-copies-3 &&
    dfs-client admin policy set fine-copies-3 --chunk-size 128KiB &&
    dfs-client put --replicas 3 mib /fine/variant && stored /fine/variant mib 8 fine-copies-3
'

test_expect_success 'put -r and sync give each file its own policy' '
    mkdir -p tree/fine tree/coarse tree/new && for dir in fine coarse new; do cp mib tiny tree/$dir || return 1; done &&
    for top in put sync; do
        dfs-client mkdir -p /$top/tree/fine /$top/tree/coarse && dfs-client admin policy assign fine /$top/tree/fine &&
            dfs-client admin policy assign coarse /$top/tree/coarse || return 1
    done &&
    dfs-client put -r tree /put && dfs-client sync tree/ :/sync/tree &&
    for top in put sync; do
        stored /$top/tree/fine/mib mib 16 fine && stored /$top/tree/coarse/mib mib 4 coarse &&
            stored /$top/tree/new/mib mib 1 default || return 1
    done
'

test_expect_success 'sync does not upload a file again because its chunk size has changed' '
    dfs-client admin policy assign -r coarse /sync && version=$(field version /sync/tree/fine/mib) &&
    dfs-client sync --checksum tree/ :/sync/tree && test "$(field version /sync/tree/fine/mib)" = "$version" &&
    cp other tree/fine/mib && dfs-client sync --checksum tree/ :/sync/tree && stored /sync/tree/fine/mib other 4
'

test_expect_success 'update and append use the policy of the file, and not its directory or its old chunks' '
    dfs-client put mib /fine/moved && dfs-client admin policy assign coarse /fine/moved &&
    dfs-client append other /fine/moved && cat mib other >both && stored /fine/moved both 20 coarse &&
    dfs-client update other /fine/moved && stored /fine/moved other 4 coarse
'

test_expect_success 'a repeated upload sends nothing' '
    put_sends "0 B" mib /fine/again && stored /fine/again mib 16
'

test_expect_success 'a symbolic link leads to the policy of its target, unless the file replaces it' '
    mkdir links && ln -s /coarse links/dir && ln -s /coarse/text links/file && dfs-client put -r links /fine &&
    dfs-client put mib /fine/links/dir/through && stored /coarse/through mib 4 coarse &&
    dfs-client admin policy assign -r coarse /fine/links && dfs-client admin policy assign fine /fine/links &&
    dfs-client put mib /fine/links/file && stored /fine/links/file mib 16 fine
'

test_expect_success 'ordinary users get the policy, also with only the permission to add' '
    as anna put -p mib /fine/anna/file && stored /fine/anna/file mib 16 &&
    cat mib | as bob put - /fine/drop/pipe && stored /fine/drop/pipe mib 16 &&
    as bob put mib /fine/drop/file && stored /fine/drop/file mib 16
'

test_expect_success 'an ordinary user can choose a replica count that an administrator has used' '
    as anna put --replicas 3 mib /fine/three && dfs-client stat --json /fine/three >s.json &&
    test "$(json replicas s.json)" -eq 3 && test_expect_code 5 as anna put --replicas 1 mib /fine/one 2>err &&
    grep "only administrators" err && test_expect_code 5 as anna admin policy list
'

test_expect_success 'an upload does not reveal whether an unreadable path exists' '
    dfs-client put tiny /fine/closed/a &&
    test_expect_code 5 as bob put mib /fine/closed/a 2>exists && test_expect_code 5 as bob put mib /fine/closed/b 2>absent &&
    sed "s|closed/a|closed/b|" exists | test_cmp - absent
'

test_expect_success 'S3 streams, and an object whose name is also a directory' '
    s3_curl -T wide "$s3/coarse/deep/er/wide" && stored /coarse/deep/er/wide wide 24 coarse &&
    s3_curl -T mib "$s3/fine/key" && dfs-client admin policy assign coarse /fine/key &&
    s3_curl -T mib "$s3/fine/key/below" && stored /fine/key/below mib 16 fine &&
    s3_curl -T other "$s3/fine/key" && dfs-client ls /fine/key | grep -v "^below" >name &&
    stored "/fine/key/$(cat name)" other 4 coarse
'

test_expect_success 'a multipart upload, with a key that is limited to its bucket' '
    s3_key limited --dir /coarse && s3_begin /coarse/new/multi && s3_part 1 -T wide && s3_part 2 -T mib && s3_complete &&
    cat wide mib >multi && stored /coarse/new/multi multi 28 coarse
'

test_expect_success 'the web interface' '
    login && web=http://127.0.0.1:$(gateway_port home g1 web) &&
    api PUT "file?path=/fine/web" -f -T mib && stored /fine/web mib 16 &&
    api PUT "file?path=/coarse/web" -f -T wide && stored /coarse/web wide 24
'

test_expect_success python3 'Python' '
    dfs_python "
c.put(\"mib\", \"/fine/py-put\")
with c.open(\"/coarse/py-open\", \"wb\") as f: f.write(open(\"wide\", \"rb\").read())" &&
    stored /fine/py-put mib 16 && stored /coarse/py-open wide 24
'

test_expect_success FUSE 'the mount, for new, overwritten and appended files' '
    mount_key && mkdir m && mount_at m cache=0s &&
    dd if=mib of=m/fine/mounted bs=1M && stored /fine/mounted mib 16 &&
    dd if=other of=m/fine/mounted bs=1M && stored /fine/mounted other 16 &&
    dfs-client admin policy assign coarse /fine/mounted && dd if=mib of=m/fine/mounted bs=1M oflag=append conv=notrunc &&
    cat other mib >both && stored /fine/mounted both 20
'

test_expect_success 'the largest chunk size works through the gateway' '
    policy_dir huge --replicas 2 --chunk-size 64MiB --compress off && random_file big $((65 * MiB)) 7 &&
    s3_key all && s3_curl -T big "$s3/huge/big" && stored /huge/big big 2
'

# The stalled upload holds most of the memory for large chunks, so the others get shorter chunks.
test_expect_success 'a stalled upload with that size blocks no other upload, and memory stays bounded' '
    mkfifo pipe && { s3_curl -T - -H "Transfer-Encoding:" -H "Content-Length: $((65 * MiB))" "$s3/huge/slow" <pipe & } &&
    slow=$! && exec 7>pipe && head -c $((60 * MiB)) big >&7 &&
    s3_curl -T tiny "$s3/fine/meanwhile" && s3_curl -T wide "$s3/early/meanwhile" &&
    s3_curl --parallel -T big "$s3/huge/one" -T big "$s3/huge/two" -T big "$s3/huge/three" &&
    tail -c $((5 * MiB)) big >&7 && exec 7>&- && wait $slow &&
    has_content /huge/slow big && has_content /huge/two big && echo "# gateway: $(peak_kib g1) KiB" &&
    { grep -q "^MODE_CFLAGS.*fsanitize" "$builddir/Makefile" || test "$(peak_kib g1)" -lt $((224 * KiB)); }
'

test_expect_success python3 'a program uploads such files while its own stream is unfinished' '
    dfs_python "
with c.open(\"/huge/py-open\", \"wb\") as f:
    f.write(open(\"wide\", \"rb\").read()); f.flush()
    c.put(\"big\", \"/huge/py-put\")" &&
    stored /huge/py-open wide 1 && stored /huge/py-put big 2
'

test_expect_success 'copies and mirrors of another cluster keep their chunks, and get the replicas' '
    (cluster_up away --workers 1 --replicas 1 --base-port $away_port) && random_file far $MiB 8 && random_file near $MiB 9 &&
    away dfs-client mkdir /src && away dfs-client put far /far && away dfs-client put near /src/near &&
    away dfs-client admin cluster card >card && dfs-client admin cluster add card &&
    dfs-client cp away:/far /coarse/far && stored /coarse/far far 1 coarse && is_replicated /coarse/far 3 &&
    dfs-client admin tree follow away:/src /coarse/mirror && link_up && wait_until 60 has_content /coarse/mirror/near near &&
    end_job $link && stored /coarse/mirror/near near 1 coarse && is_replicated /coarse/mirror/near 3
'

# The tags of the cipher take a part of each chunk, so a file needs one more chunk.
test_expect_success 'encrypted directories' '
    dfs-client admin encryption init >recovery &&
    dfs-client mkdir --encrypt managed /coarse/managed && dfs-client mkdir --encrypt end-to-end /coarse/vault >token &&
    dfs-client put mib /coarse/vault/file && stored /coarse/vault/file mib 5 coarse &&
    dfs-client share /coarse/managed bob --add && cat mib | as bob put - /coarse/managed/pipe &&
    stored /coarse/managed/pipe mib 5 && s3_curl -T wide "$s3/coarse/managed/s3" && stored /coarse/managed/s3 wide 25 &&
    s3_begin /coarse/managed/multi && s3_part 1 -T wide && s3_part 2 -T mib && s3_complete &&
    stored /coarse/managed/multi multi 30 &&
    dfs-client cp away:/far /coarse/managed/far && stored /coarse/managed/far far 5 &&
    dfs-client mkdir --encrypt managed /huge/managed && s3_curl -T big "$s3/huge/managed/big" && stored /huge/managed/big big 2
'

test_expect_success FUSE 'the mount overwrites an encrypted file' '
    dd if=other of=m/coarse/managed/pipe bs=1M && stored /coarse/managed/pipe other 5 && umount m
'

test_expect_success 'cp and mv keep the policy, and say so once' '
    dfs-client put -r tree /from && dfs-client cp -r /from /fine/kept 2>err && has_policy default /fine/kept/new/mib &&
    test "$(wc -l <err)" = 1 && grep "note: this entry and 5 more .*--inherit-policy" err &&
    dfs-client mv /fine/kept/new/mib /coarse/kept 2>err && has_policy default /coarse/kept &&
    grep "/coarse/kept: note: this entry kept" err
'

test_expect_success 'there is no note for an equal policy, for a rename in one directory, or with --quiet' '
    dfs-client cp -r /from /equal 2>err && dfs-client mv /equal /early 2>>err && dfs-client mv /coarse/kept /coarse/renamed 2>>err &&
    dfs-client cp -q /from/new/mib /fine/quiet 2>>err && dfs-client mv -q /fine/quiet /coarse 2>>err && test_must_be_empty err
'

test_expect_success 'cp --inherit-policy changes only the copies, each to the policy of its directory' '
    dfs-client mkdir -p /fine/into/from/coarse && dfs-client admin policy assign coarse /fine/into/from/coarse &&
    dfs-client cp -q /from/new/tiny /fine/into/from/bystander && dfs-client cp -r --inherit-policy /from /fine/into 2>err &&
    test_must_be_empty err && has_policy fine /fine/into/from/new/mib /fine/into/from/new/tiny &&
    has_policy coarse /fine/into/from/coarse/mib && has_policy default /fine/into/from/bystander /from/new/mib &&
    dfs-client cp --inherit-policy /from/new/mib /from/new/tiny /coarse/a && stored /coarse/a/mib mib 1 coarse &&
    has_policy coarse /coarse/a/tiny
'

test_expect_success 'mv --inherit-policy changes a tree, also across a key boundary' '
    dfs-client mv --inherit-policy /fine/kept /coarse/tree 2>err && test_must_be_empty err &&
    has_policy coarse /coarse/tree /coarse/tree/fine /coarse/tree/fine/mib /coarse/tree/new/tiny &&
    dfs-client mv --inherit-policy /coarse/managed /fine && has_policy fine /fine/managed /fine/managed/s3 &&
    dfs-client mv --inherit-policy /coarse/tree /fine/managed && has_policy fine /fine/managed/tree/fine/mib
'

test_expect_success 'ordinary users bring files under a history lock, also with only the permission to add' '
    policy_dir locked --replicas 2 --history 1d --lock 1d && dfs-client share /locked anna --write &&
    dfs-client share /locked bob --add && as anna mv --inherit-policy /fine/anna /locked &&
    as bob cp --inherit-policy /fine/drop/file /locked/bob && has_policy locked /locked/anna /locked/anna/file /locked/bob
'

test_expect_success 'a lock that would be weakened is reported, and stays' '
    test_expect_code 5 as anna mv --inherit-policy /locked/anna /fine 2>err && has_policy locked /fine/anna /fine/anna/file &&
    test "$(wc -l <err)" = 2 && grep "/fine/anna: is in place, but cannot get the policy of its directory: .*lock" err &&
    grep "2 entries keep their old policy" err &&
    test_expect_code 5 dfs-client cp --inherit-policy /locked/bob /fine/bob 2>err && stored /fine/bob mib 16 locked
'

test_expect_success OLD 'the client of the last release still uploads' '
    release 3 dfs-client put mib /fine/old && has_content /fine/old mib
'

test_expect_success 'the clusters stop cleanly' 'cluster_down home && away cluster_down away'

# write_around PATH COMMAND…: commits two small writes through one descriptor, and runs COMMAND between them.
write_around () {
    perl -MIO::Handle -e 'my $path = shift; open F, ">", $path or die $!;
        syswrite F, "1$path" x 1000 and F->sync and system(@ARGV) == 0 and syswrite F, "2$path" x 1000 and close F or die $!' "$@"
}
# The mount still knows the old policy, so only the leader can refuse to carry the second chunk.
test_expect_success FUSE 'a quorum of two brokers carries no chunk of an open file that now needs three replicas' '
    cluster_make trio --brokers 3 --workers 3 --replicas 2 && slow_heartbeats && carry_delay 1h && dfs-cluster start trio &&
    wait_until 60 health_is ok && policy_dir rising --replicas 2 && mount_key && mount_at m &&
    carries 2 write_around m/rising/unchanged true &&
    carries 1 write_around m/rising/raised dfs-client admin policy set rising --replicas 3 &&
    dfs-client cat /rising/raised >raised && perl -e "print map { qq(\${_}m/rising/raised) x 1000 } 1, 2" | cmp - raised &&
    umount m && cluster_down trio
'

for n in 2 3; do
    test_expect_success OLD "the chunk size also applies with the brokers of release $n" '
        release $n cluster_up old$n --workers 1 --replicas 1 && export DFS_CONFIG=$PWD/old$n/cluster.cfg &&
        release $n policy_dir fine --replicas 1 --chunk-size 64KiB &&
        dfs-client put -p mib /fine/a/b && stored /fine/a/b mib 16 &&
        dfs-client put --chunk-size 512KiB mib /fine/own && cat other | dfs-client put - /fine/own && stored /fine/own other 16 &&
        dfs-client put mib /plain && stored /plain mib 1 && release $n cluster_down old$n
    '
done

test_done
