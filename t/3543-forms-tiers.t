#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The mount, S3, snapshots, deduplication and coding work on chunks that move from an SSD to an HDD"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"
fuse_prereq

# forms_configure: gives each worker a small SSD and an HDD.
forms_configure () {
    sed -i "s|data = \(data/w[123]\)\$|&, \1b\n        capacity = 48MiB, 1GiB\n        class = ssd, hdd|" "$DFS_CONFIG" &&
        for worker in w1 w2 w3; do dfs-worker --node $worker --format "$PWD/c/data/${worker}b" || return 1; done
}
# on_hdd NAME: each saved chunk has a replica or a shard on an HDD.
on_hdd () {
    sed "s|data = data/w[123], |data = |; /capacity = 48MiB/d; /class = ssd/d" c/cluster.cfg >c/hdd.cfg &&
        (DFS_CONFIG=$PWD/c/hdd.cfg && copies_on w1 && copies_on w2 && copies_on w3) >copies.hdd &&
        cut -d " " -f 2 copies.hdd | sort -u | comm -13 - "$1.digests" >missing && test ! -s missing
}
read_until_moved () {
    s3_ranges /warm/text text || : >misread
    test -e misread || { on_hdd text && on_hdd old; }
}

test_expect_success 'compressed files and a snapshot start on the SSDs' '
    forms_up c --gateways 1 && s3_key all && policy_dir warm --replicas 2 --compress on &&
    text_file old $((4 * MiB)) 1 && dfs-client put old /warm/text && save_chunks /warm/text old &&
    dfs-client snapshot create kept && text_file text $((8 * MiB)) 2 && dfs-client put text /warm/text &&
    save_chunks /warm/text text && ! on_hdd text
'

test_expect_success 'S3 reads ranges while the chunks move to the HDDs' '
    random_file filler $((120 * MiB)) 3 && { dfs-client put filler /plain/filler & } && putter=$! &&
    wait_until 120 read_until_moved && wait $putter && test ! -e misread && s3_ranges /warm/text text
'

test_expect_success 'the moved chunks are deduplicated and restored' '
    put_sends "0 B" text /warm/again && dfs-client restore --at kept --to /warm/old /warm/text && has_content /warm/old old
'

test_expect_success FUSE,python3 'the mount reads and overwrites them' '
    mkdir m && mount_at m && random_io read m/warm/text text 1 && cp text changed && random_io write m/warm/again changed 2 &&
    umount m && has_content /warm/again changed
'

test_expect_success 'they are coded, and are freed when their files go' '
    dfs-client admin policy set warm --code 2+1 --code-after 0 && coded /warm/text /warm/old && s3_ranges /warm/text text &&
    dfs-client snapshot remove kept && dfs-client rm -r /warm && wait_until 90 saved_are text gone &&
    wait_until 90 saved_are old gone && cluster_down c
'

test_done
