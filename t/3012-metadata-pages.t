#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Damaged pages of the namespace are neither served nor copied"
. "${srcdir:-.}/t/lib/cluster.sh"

ns=c/data/b1/namespace

# Changes one bit of the name in every page that has it, or zeroes these pages.
damage () { # flip|zero
    perl -e 'open my $h, "+<:raw", $ARGV[1] or die; sysread $h, my $d, -s $h; my $zero = $ARGV[0] eq "zero";
        while ($d =~ /unmistakable/g) {
            sysseek $h, $zero ? $-[0] & ~4095 : $-[0], 0; syswrite $h, $zero ? "\0" x 4096 : "t"; $n++ }
        exit !$n' "$1" $ns/data.mdb
}
undo () {
    test_might_fail dfs-cluster kill c b1 KILL && rm -r c/data/b1 && cp -a intact c/data/b1
}
tools_report_damage () {
    for tool in --fsck --dump; do
        test_expect_code 7 dfs-broker --node b1 $tool >out 2>err && grep "data.mdb is damaged" err || return 1
    done
}

test_expect_success 'a cluster stores a file' '
    cluster_up c --workers 1 --replicas 1 && echo content >file && dfs-client put file /unmistakable &&
    dfs-cluster stop c b1 && cp -a c/data/b1 intact
'

test_expect_success 'a damaged name is not served' '
    dfs-cluster start c b1 && dfs-client cat /unmistakable && damage flip &&
    test_must_fail dfs-client --timeout 2s cat /tnmistakable
'

test_expect_success 'a damaged namespace is not backed up' '
    undo && dfs-cluster start c b1 && damage flip &&
    test_must_fail dfs-client --timeout 2s admin backup create backup && test ! -e backup
'

test_expect_success 'the offline tools report a zeroed page and a truncated file, also without checksums' '
    undo && damage zero && tools_report_damage && rm $ns/sums.mdb && tools_report_damage &&
    undo && truncate -s 12288 $ns/data.mdb && tools_report_damage && rm $ns/sums.mdb && tools_report_damage
'

test_expect_success 'an altered namespace gets no new checksums' '
    undo && damage flip && rm $ns/sums.mdb && test_must_fail dfs-cluster start c b1 &&
    grep "differs from the stored hash" c/logs/b1.log && test ! -e $ns/sums.mdb
'

test_expect_success 'an intact namespace gets them' '
    undo && rm $ns/sums.mdb && dfs-broker --node b1 --fsck && dfs-cluster start c b1 &&
    dfs-client --timeout 60s cat /unmistakable | cmp - file && test -s $ns/sums.mdb && cluster_down c
'

test_done
