#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="History, snapshots, restore, erase and changes of policy work on coded files"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/lib/forms.sh"

version_of () {
    dfs-client stat --json "$1" >stat.json && json version stat.json
}

test_expect_success 'chunks that only the history or a snapshot has are coded, and can be restored' '
    forms_up c && policy_dir late --replicas 2 --history 1h && text_file old $((4 * MiB)) 4 && text_file snapped $((4 * MiB)) 5 &&
    dfs-client put old /late/f && save_chunks /late/f old && old=$(version_of /late/f) &&
    dfs-client put snapped /late/f && save_chunks /late/f snapped && dfs-client snapshot create kept &&
    dfs-client rm /late/f && saved_are old replicated && dfs-client admin policy set late --code 4+2 --code-after 0 &&
    wait_until 90 saved_are old coded && wait_until 90 saved_are snapped coded && has_content /late/f old --at "$old" &&
    dfs-client admin policy set late --history 1s && wait_until 90 saved_are old gone && saved_are snapped coded &&
    dfs-client restore --at kept /late/f && has_content /late/f snapped && is_coded /late/f 6
'

test_expect_success 'erasing the history of a deleted file frees all its shards' '
    dfs-client admin policy set late --history 1h && dfs-client snapshot remove kept && dfs-client rm /late/f &&
    has_content /late/f snapped --at "$(dfs-client history --json /late/f >events && json 1.version events)" &&
    dfs-client admin history prune /late && wait_until 90 saved_are snapped gone
'

# The file has one chunk that is large enough for a code, after 4100 extents that all name one small chunk.
test_expect_success 'a file with thousands of extents changes its policy, and so does its restored version' '
    policy_dir first --replicas 2 --history 1h && policy_dir archive --replicas 3 --code 2+1 --code-after 0 --lower-tolerance accept --history 1h &&
    yes 123456789012345 | head -c $((4100 * 65536)) | dfs-client put --chunk-size 64KiB - /first/large &&
    random_file last $((2 * MiB)) 6 && dfs-client append last /first/large && before=$(version_of /first/large) &&
    dfs-client append old /first/large && dfs-client admin policy assign -r archive /first &&
    dfs-client put last /archive/last && dfs-client restore --at "$before" /first/large &&
    dfs-client admin policy set first --history 1s && dfs-client admin policy set archive --history 1s &&
    coded /first/large && wait_until 60 dfs-client admin policy remove first &&
    dfs-client get --range $((4100 * 65536))- /first/large got && cmp got last
'

test_expect_success 'the cluster stops cleanly, and the metadata is consistent' '
    cluster_down c && dfs-broker --node b1 --fsck
'

test_done
