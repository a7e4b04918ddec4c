#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Small writes of every interface travel in the log, and are readable before and after they reach the workers"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/carried.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/lib/two_clusters.sh"
fuse_prereq

interfaces="put python"
test_have_prereq FUSE && interfaces="$interfaces mount"
gateway_interfaces="s3 web"

anna () {
    DFS_USER=anna dfs-client "$@"
}
# sample PATH [BYTES]: creates compressible content for PATH in ./files. Its first line names the path.
sample () {
    text_file text "${2:-16384}" "$1" && mkdir -p "files${1%/*}" && cat <(echo "marker$1") text >marked &&
        head -c "${2:-16384}" marked >"files$1"
}
store () { # INTERFACE PATH [BYTES]
    sample "$2" "$3" && case $1 in
    put) anna put "files$2" "$2" ;;
    python) DFS_USER=anna dfs_python "f = c.open('$2', 'wb'); f.write(open('files$2', 'rb').read()); f.close()" ;;
    mount) dd if="files$2" of="mnt$2" conv=fsync bs=1M status=none ;;
    s3) s3_curl -T "files$2" "$s3$2" ;;
    web) api PUT "file?path=$2" -Sf -T "files$2" ;;
    esac
}
load () { # INTERFACE PATH
    case $1 in
    put) anna cat "$2" ;;
    python) DFS_USER=anna dfs_python "open(1, 'wb', 0).write(c.open('$2', 'rb').read())" ;;
    mount) cat "mnt$2" ;;
    s3) s3_curl "$s3$2" ;;
    web) api GET "file?path=$2" -f ;;
    esac >loaded && cmp "files$2" loaded
}
copy_range () { # SOURCE DESTINATION
    python3 -c "import os; os.copy_file_range(0, 1, 9000, 100)" <"$1" >"$2"
}
everything_reads_back () {
    rm -rf back && mkdir back && anna get -r /plain /secret /vault back && diff -r files back
}
requests () { # PATTERN OF KINDS
    cat c/logs/b*.log | grep -E " request .*kind=($1) " | wc -l
}
# The first PUT renews the caches of the gateway, which expire during a pause of wait_until.
put_takes_one_request () {
    store s3 /plain/counted && before=$(requests "[a-z_]*") &&
        s3_curl -T files/plain/counted "$s3/plain/counted" && test "$(requests "[a-z_]*")" = $((before + 1))
}

test_expect_success 'an ordinary user works on a cluster that keeps its carried chunks for an hour' '
    cluster_make c --brokers 3 --workers 3 --replicas 2 --gateways 1 --master-key && slow_heartbeats &&
    sed "/^gateways/,/^[a-z]/ { /^gateways/d; /^ /d; }; /master-key/d" c/cluster.cfg >c/old.cfg &&
    carry_delay 1h && add_setting log "level = debug" && dfs-cluster start c && wait_until 60 health_is ok &&
    dfs-client admin user add anna --here --write / && anna mkdir /plain /tight && dfs-client quota /tight 20000 &&
    s3_restricted_key app --owner anna && web=http://127.0.0.1:$(gateway_port c g1 web) && login anna &&
    mkdir mnt && { ! test_have_prereq FUSE || mount_at mnt user=anna; }
'

test_expect_success 'an S3 PUT of 16 KiB is one request, although the cluster has quotas' '
    carries 1 wait_until 60 put_takes_one_request
'

test_expect_success 'each interface carries its chunk, also into a directory that was encrypted after it connected' '
    anna mkdir --encrypt managed /secret && anna mkdir --encrypt end-to-end /vault >token &&
    for interface in $gateway_interfaces $interfaces; do
        for dir in secret plain; do carries 1 store $interface /$dir/$interface || return 1; done
    done &&
    for interface in $interfaces; do carries 1 store $interface /vault/$interface || return 1; done &&
    test "$(requests place)" = 0 && files_lack marker/ c/data/w?/volumes
'

test_expect_success 'no server has the plaintext of an encrypted file' '
    files_contain marker/plain/s3 c/data/b?/journal && files_lack "$(printf "marker/%s/\n" secret vault)" c/data c/logs
'

test_expect_success 'each interface reads carried chunks, completely and in ranges' '
    for interface in $gateway_interfaces $interfaces; do
        for dir in plain secret; do load $interface /$dir/put || return 1; done
    done &&
    everything_reads_back && range_of files/secret/s3 5000 100 >part && s3_curl -r 5000-5099 "$s3/secret/s3" | cmp - part &&
    reads_as /secret/s3 part --range 5000-5099
'

test_expect_success OLD 'clients of all releases read, verify and copy them' '
    old_clients_read /plain/put files/plain/put --config c/old.cfg --user anna &&
    for n in $releases; do
        DFS_CONFIG=c/old.cfg release $n dfs-client verify /plain/put &&
        DFS_CONFIG=c/old.cfg release $n anna cp /plain/put /plain/old$n && cp files/plain/put files/plain/old$n || return 1
    done &&
    DFS_CONFIG=c/old.cfg release 4 load put /secret/python
'

test_expect_success FUSE 'a mount compresses and encrypts exactly as an upload does' '
    for dir in secret vault; do
        carries 0 anna put files/$dir/mount /$dir/twin && cp files/$dir/mount files/$dir/twin || return 1
    done &&
    before=$(json carried.bytes carried.json) && carries 1 store mount /secret/more &&
    test $(($(json carried.bytes carried.json) - before)) -lt 10000
'

test_expect_success 'the limit of 64 KiB includes the authentication tag' '
    for interface in $interfaces; do
        carries 1 store $interface /plain/$interface-at 65536 && carries 0 store $interface /plain/$interface-over 65537 &&
        carries 1 store $interface /vault/$interface-at 65520 && carries 0 store $interface /vault/$interface-over 65521 || return 1
    done
'

test_expect_success 'trees go straight to the workers' '
    for name in tree/a tree/b synced/a synced/b; do sample /plain/$name || return 1; done &&
    carries 0 anna put -r files/plain/tree /plain && carries 0 anna sync files/plain/synced/ :/plain/synced &&
    is_replicated /plain/tree/a 2 && is_replicated /plain/synced/b 2
'

test_expect_success 'copies and multipart uploads share carried chunks, and keep the ETag' '
    carries 0 s3_curl -X PUT -H "x-amz-copy-source: /plain/s3" "$s3/plain/copy" && cp files/plain/s3 files/plain/copy &&
    s3_curl -I "$s3/plain/copy" >head && grep -i "^etag: .$(md5sum <files/plain/s3 | cut -c 1-32)" head &&
    sample /plain/parts && s3_begin /plain/parts && carries 1 s3_part 1 -T files/plain/parts && carries 0 s3_complete &&
    load s3 /plain/parts && load s3 /plain/copy
'

# Only a user who may read everything can refer to a chunk without sending it.
test_expect_success FUSE 'a mount shares a range of a carried chunk, and appends to the copy' '
    mkdir all && mount_at all &&
    carries 0 copy_range all/plain/web all/plain/range && umount all &&
    random_file more 8192 1 && carries 1 dd if=more of=mnt/plain/range bs=8k oflag=append,sync conv=notrunc &&
    { range_of files/plain/web 100 9000 && cat more; } >files/plain/range && load put /plain/range
'

test_expect_success 'another cluster copies carried chunks, and stores them on its workers' '
    (cluster_make away --workers 1 --replicas 1 --base-port $away_port && patient && carry_delay 1h) && dfs-cluster start away &&
    away dfs-client admin cluster card --write / >card && dfs-client admin cluster add card &&
    dfs-client cp /plain/web away:/copy && away reads_as /copy files/plain/web && away carried_chunks_are 0 && away cluster_down away
'

test_expect_success 'verify and the health find nothing missing' '
    all_verified && test "$(json missing v.json)" = 0 && anna explain /plain/put >out && grep "in metadata" out &&
    wait_until 60 health_is ok
'

test_expect_success 'a quota refuses a carried chunk in each interface' '
    carries 1 store put /tight/first && for interface in $gateway_interfaces $interfaces; do
        carries 0 eval "! store $interface /tight/$interface" >out 2>&1 && grep -iE "quota.*exceeded|has a quota|error: 507" out || return 1
    done && rm -r files/tight
'

test_expect_success 'the history keeps a carried chunk, and an erasure makes it unreadable' '
    carries 1 store put /plain/erased && dfs-client snapshot create before && anna rm /plain/erased &&
    anna restore /plain/erased && load put /plain/erased && dfs-client rm --purge /plain/erased && rm files/plain/erased &&
    test_must_fail anna cat --at before /plain/erased
'

test_expect_success 'the chunks reach the workers while a file is open, and are compressed there' '
    { ! test_have_prereq FUSE || exec 7<mnt/plain/python; } && anna stat --json /plain/put >before.json &&
    carry_delay 1s && dfs-cluster restart c b1 b2 b3 7<&- && offloaded &&
    { ! test_have_prereq FUSE || { cmp files/plain/python - <&7 && exec 7<&- && umount mnt; }; } &&
    anna stat --json /plain/put >after.json && test_cmp before.json after.json &&
    is_replicated /plain/put 2 && takes /plain/put 0.01 0.025 && everything_reads_back && all_verified &&
    files_lack "$(printf "marker/%s/\n" secret vault)" c/data c/logs
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && for broker in b1 b2 b3; do dfs-broker --node $broker --fsck || return 1; done
'

test_done
