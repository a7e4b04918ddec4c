#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="What programs may rely on between two machines, and when a mount is killed: the consistency rules in doc/reference/posix.md"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq

test_expect_success FUSE 'a cluster is mounted twice; one mount would wait for ever' '
    cluster_up c --workers 2 --replicas 2 && mount_key && mkdir a b && mount_at a wait=forever && mount_at b &&
    test_must_fail dfs-mount -o wait=0s "$PWD/x" 2>err && grep "the timeout must be at least 1ms" err
'

lines=25
test -z "${DFS_LONG-}" || lines=100
# adds DIR WHO: appends lines, each by a program of its own.
adds () {
    for i in $(seq $lines); do
        echo "$2 $i" >>"$1/log" || return
    done
}
test_expect_success FUSE 'what two machines append at the same time is all there, each line whole' '
    { adds a one & one=$!; } && { adds b two & two=$!; } && wait $one && wait $two &&
    for who in one two; do seq -f "$who %g" $lines; done | sort >all && sort a/log >is && test_cmp all is &&
    grep one b/log >ones && sort -k 2n ones >sorted && test_cmp sorted ones
'

follows () {
    cat <&7 >>seen && grep -q more seen
}
test_expect_success FUSE 'who has a file open sees what another machine adds' '
    echo first >a/grows && exec 7<b/grows && cat <&7 >seen && echo more >>a/grows && wait_until 30 follows && exec 7<&- &&
    test_cmp a/grows seen
'

test_expect_success FUSE 'what is written with O_SYNC is elsewhere before it is closed' '
    perl -MFcntl -e "sysopen F, q(a/now), O_WRONLY | O_CREAT | O_SYNC or exit 1; syswrite F, q(written); exit (qx(cat b/now) ne q(written))"
'

test_expect_success FUSE 'who reads what another machine removes reads on; who writes it is told' '
    random_file big 3000000 1 && cp big a/removed && exec 7<b/removed && rm a/removed && cmp big - <&7 && exec 7<&- &&
    cp big a/removed && perl -e "open F, q(+<b/removed) or exit 1; unlink q(a/removed) or exit 1; syswrite F, q(lost);
        close F and exit 1; exit (\$!{ESTALE} ? 0 : 1)"
'

test_expect_success FUSE 'a file that is written anew is never empty, not even when the mount is killed' '
    mkdir k && mount_at k && echo old >k/saved &&
    { perl -MPOSIX -e "open F, q(>k/saved); syswrite F, q(new); open G, q(>begun); pause" & } && writer=$! && wait_until 30 test -e begun &&
    mount_kill k && kill $writer && { wait $writer || :; } && { umount -l k || :; } && test "$(cat b/saved)" = old
'

test_expect_success FUSE 'times of access are as somebody set them' '
    touch -a -d 2001-02-03 a/saved && cat a/saved b/saved && test "$(stat -c %x b/saved | cut -c1-10)" = 2001-02-03
'

written () { # by programs, as the mount counts it
    sed -n "s/^dfs_mount_written_bytes_total //p" a/.dfs-stats
}
# other PERL: by a user who is not root.
other () {
    perl -e "\$( = \$) = q(65534 65534); \$< = \$> = 65534; $1 or die \$!"
}
mode_is () { # DIR MODE
    test "$(stat -c %a "$1/runs")" = "$2"
}
modes_are () {
    mode_is a "$1" && wait_until 30 mode_is b "$1"
}
test_expect_success FUSE 'what others write, cut or get does not run as its owner any more' '
    chmod 755 . && echo program >a/runs && chmod 6777 a/runs && modes_are 6777 && echo by root >>a/runs && modes_are 6777 &&
    other "open (F, q(>>a/runs)) && syswrite (F, q(x)) && close F" && modes_are 777 &&
    chmod 4777 a/runs && other "truncate q(a/runs), 3" && modes_are 777 &&
    chmod 4777 a/runs && other "open F, q(>a/runs)" && modes_are 777 &&
    chmod 6755 a/runs && chown 65534 a/runs && modes_are 755 &&
    chmod 2644 a/runs && chgrp 65534 a/runs && modes_are 2644
'

test_expect_success FUSE,python3 'a copy moves no bytes' '
    cp big a/big && before=$(written) &&
    python3 -c "import os; print (os.copy_file_range (os.open (\"a/big\", os.O_RDONLY), os.open (\"a/copy\", os.O_WRONLY | os.O_CREAT), 3000000))" >n &&
    test "$(cat n)" = 3000000 && test "$(written)" = "$before" && cmp big b/copy
'

test_expect_success FUSE,python3 'what is written through memory is elsewhere when it is synced' '
    python3 - <<-\EOF
	import mmap, subprocess
	with open ("a/big", "r+b") as file:
	    memory = mmap.mmap (file.fileno (), 0)
	    memory[1000000:1000006] = b"mapped"
	    memory.flush ()
	    seen = subprocess.run (["cat", "b/big"], stdout=subprocess.PIPE, check=True).stdout
	    assert seen[1000000:1000006] == b"mapped" and len (seen) == 3000000
	EOF
'

test_expect_success FUSE,fallocate,python3 'fallocate punches holes and sets the size' '
    fallocate -p -o 1000000 -l 500000 a/big && cp big holed && dd if=/dev/zero of=holed bs=500000 seek=2 count=1 conv=notrunc status=none && cmp holed b/big &&
    fallocate -l 1000 a/room && test "$(stat -c %s a/room)" = 1000 &&
    python3 -c "import os; os.posix_fallocate (os.open (\"a/room\", os.O_RDWR), 0, 100000)" && head -c 100000 /dev/zero | cmp - b/room
'

received () {
    sed -n "s/^dfs_mount_changes_received_total //p" a/.dfs-stats
}
received_more () {
    test "$(received)" -gt "$1"
}
test_expect_success FUSE 'a mount receives no changes from directories that it has not looked at' '
    dfs-client mkdir -p /far/busy /near && ls a/near && before=$(received) &&
    dfs-client mkdir $(seq -f /far/busy/%g 200) && for i in $(seq 20); do dfs-client mkdir /far/busy/$i/x || return 1; done &&
    test "$(received)" -lt $((before + 10)) &&
    before=$(received) && dfs-client mkdir /near/x && wait_until 60 received_more $before
'

# A race in this case ends the mount only under the address sanitizer.
test_expect_success FUSE 'replies stay valid while other threads close the file' '
    before=$(mount_pid a) && perl -e "fork; fork; for (1 .. 2000) { open F, q(<a/.dfs-stats) or die; sysread F, \$_, 9999 or die; close F }
        1 while wait > 0" && test "$(mount_pid a)" = "$before"
'

test_expect_success FUSE 'it stops cleanly' 'umount a && umount b && cluster_down c'

test_done
