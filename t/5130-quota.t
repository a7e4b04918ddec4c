#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="How much is below a directory, and how much may be: through every door"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
fuse_prereq

test_expect_success 'du is what the files have, whatever moves' '
    cluster_up c --workers 2 --gateways 1 && mkdir -p tree/a/b && random_file tree/a/b/one 300000 1 && random_file tree/two 5000 2 &&
    dfs-client put -r tree /tree && dfs-client du --json /tree >du && cat du && grep "\"bytes\": 305000" du &&
    grep "\"directories\": 3" du && dfs-client mv /tree/a /moved && dfs-client du --json /moved >du && grep "\"bytes\": 300000" du &&
    dfs-client du --json /tree >du && grep "\"bytes\": 5000" du && dfs-client rm -r /moved &&
    dfs-client du --json / >du && cat du && grep "\"bytes\": 5000" du
'

sends () { # a new file of 3 MB: the trace names a worker. What a busy one says may come too late for it.
    sends_n=$((${sends_n:-0} + 1)) && random_file out 3000000 "out $sends_n" && dfs-client --trace put out /out 2>err && cat err && grep "\bw[12]\b" err
}
test_expect_success 'a put that does not fit is refused before anything is sent, and says which quota it is' '
    dfs-client mkdir /photos && dfs-client quota /photos 1MiB && dfs-client quota /photos/ >shown && cat shown && grep "1.*MiB .*/photos$" shown &&
    random_file big 3000000 3 && test_expect_code 5 dfs-client --trace put big /photos/sub/big 2>err && cat err &&
    grep "/photos has a quota of 1.*MiB" err && test_must_fail grep "\bw[12]\b" err &&
    dfs-client put tree/a/b/one /photos/one && dfs-client put tree/a/b/one /photos/one &&
    wait_until 10 sends && test_expect_code 5 dfs-client mv /out /photos/out && test_expect_code 5 dfs-client put - /photos/stream <big &&
    dfs-client df /photos >df && cat df && grep "^ *1.*MiB .*/photos$" df
'

test_expect_success FUSE 'a mount shows the quota, and says EDQUOT' '
    dfs-client admin user add paul --here --write /photos && mkdir m && dfs-mount --user paul /photos "$PWD/m" &&
    wait_until 10 sh -c "test \$(df -B 1024 --output=size m | tail -n 1) -eq 1024" &&
    test_must_fail env LC_ALL=C cp big m/big 2>err && cat err && grep -i "quota" err
'

# refused COMMAND…: the command fails because of a quota.
refused () {
    ! "$@" 2>err && cat err && grep -i "quota exceeded" err
}
# redirect OPERATOR FILE BYTES: writes as a shell does, which ignores the result of close.
redirect () {
    bash -c "printf %$3s x $1$2"
}
# lose FILE [COMMAND…]: appends to FILE below $top. The quota shrinks between the write and the
# close, and COMMAND runs while the file is still open. Perl closes it only once.
lose () {
    rm -f go written && mkfifo go written || return
    perl -e 'open F, ">>", shift; syswrite F, "lost"; open W, ">written"; close W; open G, "<go"; <G>' "$1" &
    shift
    cat written && dfs-client quota -q "$top" 1 && "${@:-true}"
    lose_status=$?
    echo >go && wait $! && return $lose_status
}
close_beyond_quota () { # FILE [OPTIONS THAT SELECT THE QUOTA]
    perl -e 'open F, ">>", shift; syswrite F, "late" or exit; open W, ">written"; close W; open G, "<go"; <G>; close F or die $!' "$1" &
    cat written && dfs-client quota -q ${2:-"$top"} 1
    echo >go && wait $!
}
sync_writable () {
    dd if=/dev/null of="$1" conv=notrunc,fsync
}
exchange () {
    python3 -BS "$srcdir/t/mount/exchange.py" "$@"
}
doc_is () {
    test "$(dfs-client cat "$top/doc")" = "$1"
}
losses_are () {
    test "$(grep -c "not_committed.*$1" mount.log)" = "$2"
}

for close in wait behind replicated; do
    top=/$close
    test_expect_success FUSE "close=$close: a write beyond a quota fails, until space is freed" '
        dfs-client mkdir $top && dfs-client share $top paul --write && dfs-client quota $top 100KiB && mkdir -p s &&
        { dfs-mount -f --user paul -o close=$close $top "$PWD/s" 2>mount.log & } && wait_until 60 mountpoint -q s &&
        echo old >s/doc && redirect ">" s/filler 90000 && sync s &&
        refused redirect ">" s/new 50000 && refused mv s/new s/doc && doc_is old &&
        refused redirect ">>" s/filler 50000 && dfs-client rm $top/filler &&
        redirect ">>" s/new 50000 && mv s/new s/resumed && rm s/resumed
    '

    test_expect_success FUSE,python3 "close=$close: a safe save in Python keeps the document too" '
        refused python3 -BSc "import os; print(*range(30000), file=open(\"s/new\", \"w\")); os.replace(\"s/new\", \"s/doc\")" &&
        doc_is old && rm s/new
    '

    test_expect_success FUSE "close=$close: an overwrite that does not fit keeps the old content" '
        echo old >s/doc && redirect ">" s/filler 90000 && sync s/filler &&
        refused cp big s/doc && wait_until 60 losses_are doc 1 && doc_is old &&
        refused cp s/filler s/doc && wait_until 60 losses_are doc 2 && doc_is old &&
        dd if=big of=s/filler bs=1000 count=95 conv=fsync && rm s/filler && echo old >s/doc && sync s/doc s
    '

    test_expect_success FUSE,python3 "close=$close: a file whose commit has failed replaces no other file" '
        mkdir s/d s/other && lose s/d/new refused mv s/d/new s/doc && wait_until 60 losses_are d/new 1 &&
        dfs-client quota $top none && mount -i -o remount s && # the kernel forgets its inodes
        refused mv s/d/new s/doc && refused ln s/d/new s/link && refused mv s/d/new s/free &&
        refused exchange s/d/new s/doc && refused exchange s/doc s/d/new && refused exchange s/d s/other && doc_is old
    '

    test_expect_success FUSE,python3 "close=$close: the error stays with that file until it is written again" '
        sync s/doc s/other && refused sync s/d/new && refused sync s/d/new &&
        echo rest >>s/d/new && sync s/d/new s && refused mv s/d/new s/doc &&
        echo new >s/d/new && mv s/d/new s/doc && doc_is new
    '

    test_expect_success FUSE "close=$close: a log that has lost a line can be rotated, and another client can repair it" '
        echo line | dfs-client put - $top/log && cat s/log && lose s/log && wait_until 60 losses_are log 1 && dfs-client quota $top none &&
        refused sync_writable s/log && cat s/log && sync_writable s/log &&
        refused sync s/log && mv s/log s/log.1 && refused mv s/log.1 s/doc &&
        echo repaired | dfs-client put - $top/log.1 && sync s && mv s/log.1 s/doc && doc_is repaired
    '

    test_expect_success FUSE "close=$close: close reports a failed commit, and no other file gets the error" '
        test_when_finished "dfs-client quota $top none" && echo old | dfs-client put - $top/held && (
            exec 7<s/held && refused close_beyond_quota s/held && sync s/doc s/other && refused sync s/held &&
            dfs-client quota $top none && sync s/held && dfs-client cat $top/held | grep late
        ) && rm s/held
    '

    test_expect_success FUSE "close=$close: sed -i beyond a quota keeps the document" '
        lower_quota $top 100KiB && redirect ">" s/doc 60000 && sync s/doc && refused sed -i s/x/y/ s/doc &&
        doc_is "$(printf %60000s x)" && rm -f s/sed*
    '

    test_expect_success FUSE "close=$close: a failed overwrite ends with its writer, although the file stays open" '
        lower_quota $top 100KiB && echo old | dfs-client put - $top/doc && (
            exec 7<s/doc && refused cp big s/doc && printf er >>s/doc && sync s/doc &&
            doc_is "$(printf "old\ner")" && doc_is "$(cat <&7)"
        )
    '

    for next in reader appender earlier_appender retry; do
        test_expect_success FUSE,python3 "close=$close: a failed overwrite that is not released yet, and then: $next" '
            lower_quota $top 100KiB && echo old | dfs-client put - $top/$next && test_when_finished "rm s/$next" &&
            python3 -BS "$srcdir/t/mount/failed_rewrite.py" $next s/$next $top
        '
    done

    test_expect_success FUSE "close=$close: after a failed overwrite, a file can be synced, but replaces no other file" '
        test_when_finished "dfs-client quota $top none" &&
        lower_quota $top 100KiB && echo old >s/doc && echo stale | dfs-client put - $top/d/tmp &&
        refused cp big s/d/tmp && sync s/d/tmp s/d s && refused mv s/d/tmp s/doc &&
        echo more >>s/d/tmp && refused mv s/d/tmp s/doc && doc_is old && mv s/d/tmp s/d/aside && mv s/d s/e
    '

    test_expect_success FUSE "close=$close: a rename commits a file that is still open" '
        { perl -e "open F, q(>s/new); syswrite F, q(open); rename q(s/new), q(s/doc) or die; \$| = 1; print qq(\n); sleep" >renamed & } &&
        writer=$! && wait_until 60 test -s renamed && doc_is open && kill $writer && ! wait $writer && rm renamed && umount s
    '
done

test_expect_success FUSE 'a write counts the version that it leaves behind, and the quota of the owner of its file' '
    dfs-client admin user add olga --here --write /wait && dfs-client mkdir -p /wait/bucket/inner &&
    dfs-client bucket set -q --versioning enabled /wait/bucket && dfs-mount --user olga /wait "$PWD/s" &&
    dfs-client quota /wait/bucket 150000 && dfs-client quota /wait/bucket/inner 70000 &&
    redirect ">" s/bucket/inner/f 60000 && redirect ">>" s/bucket/inner/f 1 && refused redirect ">>" s/bucket/inner/f 1 &&
    lower_quota --owner olga 130000 && refused redirect ">" s/own 20000 &&
    echo x | dfs-client put - /wait/other/f && redirect ">>" s/other/f 20000 && sync s/other/f &&
    umount s && dfs-client quota --owner olga none && dfs-client quota /wait/bucket none
'

test_expect_success 'S3 and the page have their own words for it' '
    s3_key all && ! s3_curl -T big "$s3/photos/big" >out && cat out && grep QuotaExceeded out &&
    web=http://127.0.0.1:$(gateway_port c g1 web) && login && api GET "list?path=/" >list && cat list && grep "\"below\":300000" list
'

test_expect_success 'files are counted as well, a limit can be taken away, and what is there stays' '
    dfs-client rm -f /photos/big && dfs-client quota --files 2 /photos && echo x >x && dfs-client put x /photos/x && test_expect_code 5 dfs-client put x /photos/y 2>err && cat err &&
    grep "reached its quota on the number of files" err && dfs-client quota /photos 1KiB >said && cat said && grep "existing files are kept" said &&
    dfs-client get /photos/one back && cmp back tree/a/b/one && dfs-client quota --files none /photos none && dfs-client put big /photos/big &&
    dfs-client quota /photos >said && grep "no quota applies to /photos" said
'

test_expect_success 'who manages a directory limits those in it, and not itself' '
    dfs-client admin user add anna --here && dfs-client mkdir /team /team/a && dfs-client share /team anna --manage &&
    dfs-client --user anna quota /team/a 1MiB && test_expect_code 5 dfs-client --user anna quota /team none &&
    test_expect_code 5 dfs-client --user anna quota /photos 1MiB &&
    test_expect_code 5 dfs-client --user anna put big /team/a/ && dfs-client --user anna quota /team/a none
'

test_expect_success 'what belongs to somebody can be limited, wherever it is' '
    dfs-client quota --owner anna 400KiB && dfs-client --user anna put tree/a/b/one /team/one 2>err && test_must_fail grep left err &&
    random_file more 80000 4 && dfs-client --user anna put more /team/a/more 2>err && cat err && grep "your files: warning: only .* is left of the quota of 400.* KiB" err &&
    test_expect_code 5 dfs-client --user anna put tree/a/b/one /team/a/two 2>err && cat err && grep "your user account has a quota" err &&
    dfs-client status >out && cat out && grep "anna has used 9. % of its quota" out && dfs-client quota --owner anna >out && cat out &&
    grep "400.* KiB .*anna$" out && test_expect_code 5 dfs-client --user anna quota --owner anna none &&
    test_expect_code 3 dfs-client quota --owner anan && dfs-client put tree/a/b/one /team/two && dfs-client --user anna rm /team/one &&
    dfs-client --user anna put tree/a/b/one /team/a/two && dfs-client quota --owner anna none
'

gina () {
    dfs-client --user gina "$@"
}
# grows_within_quota COMMAND: the command extends a file to 1002 bytes, but only if the quota of its owner allows that.
grows_within_quota () {
    gina put short /team/grows && dfs-client quota --owner gina 1001 && ! eval "$1" 2>err && cat err && grep -i quota err &&
        gina cat /team/grows | cmp - short && dfs-client quota --owner gina 1002 && eval "$1" && gina cat /team/grows | cmp - longer
}
test_expect_success 'append, put and update grow no file beyond the quota of its owner' '
    dfs-client admin user add gina --here --write /team && printf %1000s x >short && printf %1002s xyz >longer &&
    grows_within_quota "printf yz | gina append - /team/grows" && grows_within_quota "cat longer | gina put - /team/grows" &&
    grows_within_quota "gina update longer /team/grows"
'

# The mount has accepted the write before the quota shrinks, so only the brokers can refuse it.
test_expect_success FUSE 'the commit of an open file checks the quota of its owner too' '
    gina put short /team/grows && dfs-client quota --owner gina none && dfs-mount --user gina /team "$PWD/s" &&
    test_when_finished "umount s" && rm -f go written && mkfifo go written && refused close_beyond_quota s/grows "--owner gina" &&
    gina cat /team/grows | cmp - short
'

owner_of () { stat -c %u:%g "$1"; }
test_expect_success FUSE 'one mount is for a person, another for a whole machine' '
    dfs-client key add laptop --owner anna --mount --dir /team && dfs-client --user anna key add mine --dir /team &&
    test_expect_code 5 dfs-client --user anna key add other --mount --dir /team && mkdir all one &&
    dfs-mount --user laptop /team "$PWD/all" && dfs-mount --user mine /team "$PWD/one" &&
    echo x >all/x && chown 1234:1234 all/x && test $(owner_of all/x) = 1234:1234 &&
    echo y >one/y && test $(owner_of one/y) = $(id -u):$(id -g) && test_must_fail chown 1234 one/y && umount all && umount one
'

test_expect_success 'the sizes are still right after a crash' '
    cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
