#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The mount, S3, the web interface and Python work on coded files, also during a conversion and with a worker lost"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"
fuse_prereq

# /cold/text has compressed chunks, and the other two have uncompressed ones. Each has a local namesake.
files="cold/text cold/random raw/wide"

s3_reads () {
    for file in $files; do s3_ranges "/$file" "${file#*/}" || return 1; done
}
mount_reads () { # SEED
    for file in $files; do random_io read "m/$file" "${file#*/}" "$1" || return 1; done
}
# mount_writes SEED: changes a clone of each file, and reads it back without the mount's cache.
mount_writes () {
    for file in $files; do
        dfs-client cp "/$file" "/$file.$1" && cp "${file#*/}" changed && random_io write "m/$file.$1" changed "$1" &&
            has_content "/$file.$1" changed && dfs-client rm "/$file.$1" || return 1
    done
}
# reads_until PREDICATE: reads through S3 and the mount until the predicate holds for every file.
reads_until () {
    s3_reads && { ! test_have_prereq FUSE,python3 || mount_reads $((seed += 1)); } || : >misread
    test -e misread || for file in $files; do "$1" "/$file" || return 1; done
}
seed=100

test_expect_success 'files from the command line, S3 and the web interface are coded' '
    forms_up c --gateways 1 && s3_key all && login && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    text_file text $((9 * MiB)) 1 && random_file random $((8 * MiB + 5)) 2 && text_file wide $((8 * MiB)) 3 &&
    api PUT "file?path=/cold/text" -f -T text && s3_curl -T random "$s3/cold/random" && dfs-client put wide /raw/wide &&
    coded /cold/text /cold/random /raw/wide && takes /cold/text 6 8 && takes /cold/random 12 12.1 && takes /raw/wide 12 12
'

test_expect_success 'S3 reads ranges, and the web interface downloads files' '
    s3_reads && for file in $files; do api GET "file?path=/$file" -f -o got && cmp got "${file#*/}" || return 1; done
'

test_expect_success python3 'Python reads ranges, and writes files that are coded' '
    text_file python $((5 * MiB)) 4 && dfs_python "
f = c.open(\"/cold/text\", \"rb\"); f.seek(4000000); assert f.read(300000) == open(\"text\", \"rb\").read()[4000000:4300000]
with c.open(\"/cold/python\", \"wb\") as f: f.write(open(\"python\", \"rb\").read())" &&
    coded /cold/python && takes /cold/python 3 5 && has_content /cold/python python
'

test_expect_success FUSE,python3 'the mount reads, maps, overwrites, truncates and extends them' '
    mkdir m && mount_at m cache=0s && mount_reads 1 && mount_writes 2
'

test_expect_success FUSE,python3 'a file that the mount writes under a temporary name has the policy of its directory' '
    text_file edited $((4 * MiB)) 5 && cp edited m/raw/.temporary && mv m/raw/.temporary m/raw/edited &&
    coded /raw/edited && takes /raw/edited 6 6 && has_content /raw/edited edited
'

# The default policy compresses, and its history would keep the chunks of deleted parts replicated.
test_expect_success 'the parts of a multipart upload have the policy of the object' '
    dfs-client admin policy set default --history 1h && text_file one $((8 * MiB)) 6 && text_file two $((2 * MiB)) 7 &&
    s3_begin /raw/new/multi && s3_part 1 -T one && coded "/.dfs/uploads/$upload/00001" &&
    takes "/.dfs/uploads/$upload/00001" 12 12 &&
    s3_part 2 -H "x-amz-copy-source: /raw/wide" -H "x-amz-copy-source-range: bytes=1000-6000999" &&
    s3_part 3 -H "x-amz-copy-source: /raw/wide" && s3_part 4 -T two && s3_complete &&
    { cat one && range_of wide 1000 6000000 && cat wide two; } >multi &&
    coded /raw/new/multi && s3_ranges /raw/new/multi multi && has_content /raw/new/multi multi &&
    dfs-client rm /raw/new/multi
'

test_expect_success 'the parts get the replica count of the object that they replace' '
    dfs-client put --replicas 3 - /plain/three </dev/null && random_file three $MiB 8 &&
    s3_begin /plain/three && s3_part 1 -T three && is_replicated "/.dfs/uploads/$upload/00001" 3 && s3_complete &&
    has_content /plain/three three
'

# From here on, the short run uses one file for each code, of which one is compressed.
test -n "${DFS_LONG-}" || files="cold/text raw/wide"

test_expect_success 'reads continue while the files return to replicas' '
    dfs-client admin policy set cold --code off && dfs-client admin policy set raw --code off &&
    wait_until 120 reads_until is_replicated && test ! -e misread
'

test_expect_success 'reads continue while the files are coded again' '
    dfs-client admin policy set cold --code 2+1 && dfs-client admin policy set raw --code 4+2 &&
    wait_until 120 reads_until is_coded && test ! -e misread && coded /cold/random
'

# The leader waits for a worker that has stopped cleanly, so these stripes stay incomplete.
test_expect_success 'S3, the web interface and the mount read stripes that lack shards' '
    dfs-cluster stop "$PWD/c" w1 && wait_until 60 worker_is w1 dead && s3_reads &&
    api GET "file?path=/cold/text" -f -o got && cmp got text && { ! test_have_prereq FUSE,python3 || mount_reads 3; } &&
    is_coded /cold/text 2 && dfs-cluster start "$PWD/c" w1 && wait_until 60 health_is ok
'

test_expect_success 'reads continue when a worker is killed' '
    dfs-cluster kill "$PWD/c" w2 KILL && s3_reads && wait_until 60 worker_is w2 dead
'

test_expect_success FUSE,python3 'without that worker, the mount overwrites and copies files' '
    mount_writes 4 && cp m/cold/random m/cold/copy && has_content /cold/copy random && umount m
'

test_expect_success 'without that worker, S3 copies objects and parts' '
    s3_curl -X PUT -H "x-amz-copy-source: /raw/wide" "$s3/raw/copy" | grep CopyObjectResult && has_content /raw/copy wide &&
    s3_begin /cold/joined && s3_part 1 -H "x-amz-copy-source: /cold/text" &&
    s3_part 2 -H "x-amz-copy-source: /cold/text" -H "x-amz-copy-source-range: bytes=3000000-5999999" && s3_complete &&
    { cat text && range_of text 3000000 3000000; } >joined && has_content /cold/joined joined
'

test_expect_success 'after the outage, everything is coded and intact' '
    dfs-cluster start "$PWD/c" w2 && coded /raw/copy /cold/joined /cold/random &&
    has_content /cold/joined joined && s3_reads && wait_until 60 health_is ok && cluster_down c
'

test_done
