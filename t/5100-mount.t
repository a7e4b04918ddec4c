#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The cluster as a directory: what programs do with files, on one machine and between two"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
fuse_prereq
unpacked=40
test -z "${DFS_LONG-}" || unpacked=300

test_expect_success FUSE 'a cluster is mounted twice, as on two machines' '
    cluster_make c --workers 3 --replicas 2 && patient && dfs-cluster start c && mount_key && mkdir a b && mount_at a && mount_at b && ls a && test -z "$(ls -A a)"
'

test_expect_success FUSE 'what is closed on one is there on the other, whole and with its attributes' '
    random_file big 20000000 1 && cp big a/big && cmp big b/big && dfs-client get /big back && cmp big back &&
    mkdir -p a/d/e && echo text >a/d/e/f && chmod 640 a/d/e/f && touch -d 2001-02-03 a/d/e/f &&
    test "$(stat -c "%a %s %y" b/d/e/f | cut -c1-16)" = "640 5 2001-02-03" &&
    ln -s e/f a/d/link && test "$(cat b/d/link)" = text && ln a/d/e/f a/d/g && test "$(stat -c %h a/d/g)" = 2
'

test_expect_success FUSE 'the time that a program sees while it writes is that of the file afterwards' '
    exec 8>a/timed && echo 1 >&8 && seen=$(stat -L -c %y /proc/self/fd/8) && exec 8>&- &&
    test "$(stat -c %y b/timed)" = "$seen" && test "$(stat -c %y a/timed)" = "$seen"
'

test_expect_success FUSE 'a write into the middle changes just that' '
    printf "in the middle" | dd of=a/big bs=1 seek=7000001 conv=notrunc status=none &&
    printf "in the middle" | dd of=big bs=1 seek=7000001 conv=notrunc status=none && cmp big b/big &&
    truncate -s 12345678 a/big && truncate -s 12345678 big && cmp big b/big &&
    truncate -s 13000000 a/big && truncate -s 13000000 big && cmp big b/big
'

test_expect_success FUSE 'each piece of a file with many holes is verified once' '
    perl -e "open F, q(>a/holes) or exit 1; for (1 .. 300) { seek F, 1000000 * \$_, 0; printf F q(%05d) x 1000, (\$_) x 1000 } close F or exit 1" &&
    dfs-client verify /holes >out && cat out && grep "^1 files, 300 chunks .* [6-8][0-9][0-9] replicas: .* 0 missing" out &&
    test "$(stat -c %s b/holes)" -eq 300005000 && rm a/holes
'

test_expect_success FUSE 'a file that is saved is never seen empty' '
    echo old >a/saved && cat b/saved && perl -e "open F, q(>a/saved); open G, q(b/saved); print <G>; print F qq(new\\n); close F or exit 1" >seen &&
    echo old >old && test_cmp old seen && test "$(cat b/saved)" = new
'

test_expect_success FUSE 'a program begins to write a log, and another file anew, and closes neither' '
    echo old >a/anew && { perl -MPOSIX -e "open F, q(>>a/log); open G, q(>a/anew); syswrite G, q(line); syswrite F, q(line); pause" & } && logs=$! &&
    wait_until 60 test -s a/log && test "$(cat b/anew)" = old
'

test_expect_success FUSE 'an open file outlives its name' '
    echo kept >a/gone && exec 8<>a/gone && rm a/gone && test_must_fail cat a/gone && test_must_fail cat b/gone &&
    test "$(stat -L -c %h /proc/self/fd/8)" = 0 &&
    echo more >>/proc/self/fd/8 && test "$(cat /proc/self/fd/8)" = "$(printf "kept\nmore")" && exec 8>&-
'

test_expect_success FUSE 'a directory of many names is read whole, and again from any place in it' '
    mkdir many && (cd many && seq -f %04g 3000 | xargs touch) && dfs-client put -r many /many && ls many >names &&
    ls a/many >there && test_cmp names there && test $(find b/many -name "*7*" | wc -l) -eq 813 &&
    perl -e "opendir D, q(a/many); readdir D for 1 .. 2500; \$at = telldir D; \$x = readdir D; readdir D for 1 .. 100;
        for (1, 2) { seekdir D, \$at; \$x eq readdir D or exit 1 } rewinddir D; @all = readdir D; exit (@all == 3002 ? 0 : 1)" &&
    rm a/many/0001 && test_must_fail dfs-client stat /many/0001 && test_must_fail rmdir b/many && dfs-client rm -r /many
'

test_expect_success FUSE 'extended attributes are kept' '
    perl -e "(\$f, \$n, \$v) = @ARGV; exit syscall (188, \$f, \$n, \$v, length \$v, 0)" a/big user.colour blue &&
    perl -e "(\$f, \$n, \$v) = @ARGV; exit (syscall (191, \$f, \$n, \$v, 9) == 4 && \$v =~ /^blue/ ? 0 : 1)" b/big user.colour 123456789
'

test_expect_success FUSE 'a lock on one machine holds on the other, until its program ends' '
    touch a/lock && mkfifo go && { flock a/lock sh -c "touch locked; read -r word <go" & locker=$!; } &&
    wait_until 60 test -e locked && test_must_fail flock -n b/lock true && { flock b/lock touch taken & waits=$!; } &&
    dfs-client admin locks /lock >holders && dfs-client admin locks --json /lock >holders.json &&
    echo on >go && wait $locker && wait $waits && test -e taken
'

test_expect_success FUSE 'only an administrator sees who holds a lock' '
    grep -E "^machine +127\.0\.0\.1[0-9:]* +$locker +flock +write +0-end$" holders && test "$(wc -l <holders)" = 2 &&
    grep "\"pid\": *$locker\b" holders.json && test_expect_code 5 dfs-client --user mounter admin locks /lock &&
    test_must_fail dfs-client admin locks /missing
'

test_expect_success FUSE 'df says what it is, and how much room there is' '
    wait_until 60 sh -c "test \$(df --output=size a | tail -1) -gt 0" && test "$(df --output=source a | tail -1)" = dfs:/
'

known () { # from .dfs-stats
    sed -n "s/^dfs_mount_names_known_total //p" a/.dfs-stats
}
asks_no_more () {
    before=$(known) && (cd a/k && seq 200 | xargs stat) >/dev/null && test "$(($(known) - before))" -ge 150
}
is_changed () {
    test "$(stat -c %a a/k/107)" = 600 && test ! -e a/k/108
}
test_expect_success FUSE 'what nobody changes is asked for once; what another machine changes is seen soon' '
    mkdir a/k && (cd a/k && seq 200 | xargs touch) && wait_until 30 asks_no_more && ls a/k/108 &&
    chmod 600 b/k/107 && rm b/k/108 && wait_until 10 is_changed && test_must_fail touch a/.dfs-stats &&
    chmod 640 a/k/107 && test "$(stat -c %a a/k/107)" = 640 && mv a/k/107 a/k/109 && test "$(stat -c %a a/k/109)" = 640 &&
    echo text >>a/k/109 && test "$(stat -c %s a/k/109)" = 5 && test_must_fail stat a/k/107 && rm -r a/k && test ! -e a/k
'

pieces () {
    dfs-client stat /pieces --json >s.json && json chunks s.json
}
are_merged () {
    test "$(pieces)" -le 3
}
# The mount stands still until the pieces have been counted; it may have put them together before, and they are written anew.
scattered () {
    rm -f synced && { perl -MIO::Handle -e "open F, q(+<), \$_ or exit 1 for q(merged/pieces); for (0 .. 99) { sysseek F, 9000 * \$_, 0; syswrite F, \$_ x 100 }
        F->sync or exit 1; kill STOP => shift; open G, q(>synced)" $(mount_pid merged) & writer=$!; } && wait_until 60 test -e synced &&
        { test "$(pieces)" -ge 100 || { kill -CONT $(mount_pid merged) && wait $writer && return 1; }; }
}
test_expect_success FUSE 'what was written in small pieces is put together when nobody writes any more' '
    random_file whole 1000000 2 && cp whole a/pieces && mkdir merged && mount_at merged merge=1s && wait_until 60 scattered &&
    cp b/pieces before && stat -c %y b/pieces >then && kill -CONT $(mount_pid merged) && wait $writer && wait_until 60 are_merged && cmp before merged/pieces && cmp before b/pieces &&
    stat -c %y merged/pieces >now && test_cmp then now && umount merged
'

uname -r | awk -F. '{ exit $1 * 100 + $2 < 606 }' && test_set_prereq BTIME
test_expect_success FUSE,BTIME 'the birth time outlasts changes, and the other attributes come with it' '
    mknod a/born c 300 70000 && created=$(stat -c %z a/born) && chown 5:6 a/born && touch -d @-5.25 a/born && mv a/born a/renamed &&
    test "$(stat -c %w a/renamed)" = "$created" && fields="%i %f %h %u %g %s %b %o %t %T %x %y %z" &&
    for file in b/renamed b/pieces; do
        stat -c "$fields" $file >plain && stat -c "$fields|%w" $file | cut -d"|" -f1 | cmp - plain || return 1
    done && test "$(stat -c %w b/renamed)" = "$created" && rm a/renamed
'

log_is_merged () {
    dfs-client stat /short-lived/log --json >s.json && test "$(json chunks s.json)" -lt 10
}
test_expect_success FUSE 'an unmount merges a fragmented file, even after small writes to many others' '
    mount_at merged && mkdir merged/short-lived && head -c 7000 whole >log &&
    dd if=log of=merged/short-lived/log bs=100 oflag=sync && ! log_is_merged &&
    others=${DFS_LONG:+12000} && seq ${others:-10} | split -a 4 -l 1 - merged/short-lived/ &&
    umount merged && wait_until 60 log_is_merged && dfs-client cat /short-lived/log | cmp - log && dfs-client rm -r /short-lived
'

are_half () {
    dfs-client stat /steady --json >s.json && lines=$(dfs-client cat /steady | wc -l) && test $lines -ge 30 &&
    test "$(json chunks s.json)" -lt $((lines / 2))
}
test_expect_success FUSE 'a log that is written all the time has its pieces put together as well' '
    mkdir written && mount_at written merge=1s &&
    { perl -MIO::Handle -e "open F, q(>>written/steady); for (1 .. 100000) { syswrite F, qq(\$_\n); F->sync or exit 1; select undef, undef, undef, 0.1 }" & } &&
    writer=$! && wait_until 50 are_half && kill $writer && { wait $writer || true; } && umount written &&
    dfs-client cat /steady >is && seq "$(wc -l <is)" >all && test_cmp all is && dfs-client rm /steady
'

test_expect_success FUSE 'a directory is as new as what is made in it, at once' '
    mkdir a/new && stat a/new && : >a/new/1 && stat -c "%z" a/new/1 >is && stat -c "%z" a/new >shown && test_cmp is shown &&
    mkdir a/new/d && test "$(stat -c %h a/new)" = 3 && stat -c "%z" a/new/d >is && stat -c "%z" a/new >shown && test_cmp is shown &&
    mv a/new/d a/new/e && test "$(stat -c %z a/new/e)" != "$(cat is)" && rmdir a/new/e && test "$(stat -c %h a/new)" = 2
'

# refused COMMAND…: as something that cannot be written.
refused () {
    test_must_fail "$@" 2>err && grep "Read-only" err
}
test_expect_success FUSE 'what was is in .at, by the name of a snapshot or a time, and stays as it was' '
    mkdir -p a/then/d && seq 5000 >a/then/d/many && echo one >a/then/f && chmod 640 a/then/f && ln -s f a/then/link && cp a/then/d/many many.txt &&
    dfs-client snapshot create before && at=$(date +%s) && wait_until 5 sh -c "test \$(date +%s) -gt $((at + 1))" &&
    echo two >a/then/f && rm -r a/then/d && ! ls -a a/then | grep "[.]at" && test "$(ls b/then/.at)" = before &&
    for when in before "@$((at + 1))"; do
        old=b/then/.at/$when && test "$(ls "$old" | xargs)" = "d f link" && test "$(cat "$old/f" "$old/link" | xargs)" = "one one" &&
            cmp many.txt "$old/d/many" && refused touch "$old/new" && refused rm "$old/f" && refused chmod 600 "$old/f" &&
            refused mv "$old/f" b/then/g && refused truncate -s 0 "$old/f" || return 1
    done && cp -a b/then/.at/before/f b/then/.at/before/d a/then && test "$(stat -c %a a/then/f) $(cat b/then/f)" = "640 one" &&
    cmp many.txt b/then/d/many && test_must_fail ls a/then/.at/someday && refused mkdir a/then/.at/new
'

test_expect_success FUSE 'signals disturb nobody: a program with a timer can do all that it can on a disk' '
    mkdir a/timer && perl -e "use Time::HiRes q(setitimer); use Fcntl; \$SIG{ALRM} = sub { \$n++ }; setitimer (Time::HiRes::ITIMER_REAL, 0.001, 0.001);
        while (\$n < 100 || \$i < 100) { \$i++; sysopen (F, qq(a/timer/\$i), O_CREAT | O_EXCL | O_WRONLY) && syswrite (F, q(x) x 5000) == 5000 && chmod (0600, *F) && close F &&
            rename (qq(a/timer/\$i), qq(a/timer/new\$i)) && -s qq(a/timer/new\$i) == 5000 or die qq(\$i: \$!) } setitimer (Time::HiRes::ITIMER_REAL, 0); print \$i" >made &&
    test $(ls b/timer | wc -l) -eq $(cat made)
'

test_expect_success FUSE 'close=behind is still accepted, and other mounts see the unpacked tree' '
    mkdir fast tree && mount_at fast close=behind && (cd tree && for i in $(seq $unpacked); do seq "$i" >"$i"; done) &&
    tar cf tree.tar tree && tar xf tree.tar -C fast && sync fast/tree && diff -r tree b/tree && diff -r tree fast/tree &&
    echo last >fast/last && umount fast && wait_until 60 grep last b/last && rm -r b/tree b/last &&
    test_must_fail dfs-mount -o close=never "$PWD/fast" 2>err && grep "wait or replicated" err
'

helper_prereq
test_expect_success FUSE,HELPER 'mount(8) knows it, and a line of fstab is mounted once' '
    mkdir f && mount -t dfs -o "config=$DFS_CONFIG,user=machine,ro" /d f && test -e f/e/f && test_must_fail touch f/x && umount f &&
    echo "dfs:/d $PWD/f dfs config=$DFS_CONFIG,dfs-user=machine,_netdev 0 0" | sed "s/trash directory/trash\\\\040directory/g" >fstab &&
    mount -T fstab -a && touch f/x && mount -T fstab -av >again && grep "already mounted" again && umount f && ! mountpoint f &&
    rm a/d/x
'

test_expect_success FUSE 'half a minute later others see the log, and the file that is being rewritten' '
    wait_until 45 grep line b/log && wait_until 45 grep line b/anew && kill $logs && rm b/log b/anew
'

test_expect_success FUSE 'told to end, it commits what a program still has open' '
    mkdir t && mount_at t && pid=$(mount_pid t) &&
    { perl -MPOSIX -e "open F, q(>t/open); syswrite F, q(written); pause" & } && writer=$! &&
    wait_until 60 test -s t/open && ! dfs-client cat /open | grep written && kill $pid &&
    wait_until 60 sh -c "dfs-client cat /open | grep written" && kill $writer && { umount -l t || :; }
'

test_expect_success FUSE 'unmounted is unmounted; kill -9 loses nothing that was closed' '
    echo safe >a/safe && mount_kill a && { umount -l a || :; } && test "$(cat b/safe)" = safe && umount b && test -z "$(ls -A b)" &&
    cluster_down c
'

test_done
