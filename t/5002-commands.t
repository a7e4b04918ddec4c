#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The commands of dfs-client: destinations, messages, output and exit codes"
. "${srcdir:-.}/t/lib/cluster.sh"
umask 022
check_refusals

# run STATUS [with FAULT] ARGUMENT…: dfs-client exits with STATUS, and its output is in the files out and err.
# t/lib/client_faults.c lists the faults.
run () {
    run_status=$1 run_program=dfs-client && shift
    test "$1" != with || { run_program=$builddir/t/lib/client_faults && shift; }
    "$run_program" "$@" >out 2>err
    test $? = "$run_status" || { echo "$*: the exit status is not $run_status" && cat out err && false; }
}
# holds FILE LINE…: the file consists of these lines.
holds () {
    holds_file=$1 && shift && printf '%s\n' "$@" >expected && test_cmp expected "$holds_file"
}
# says STATUS MESSAGE COMMAND ARGUMENT…: the command prints only this message.
says () {
    says_status=$1 says_text=$2 && shift 2 && run "$says_status" "$@" && holds err "dfs-client: $1: $says_text"
}
silent () {
    run 0 "$@" && test_must_be_empty err
}
# values PATH=VALUE…: checks the JSON in the file out.
values () {
    for pair; do
        test "$(json "${pair%%=*}" out)" = "${pair#*=}" || { echo "expected $pair" && cat out && return 1; }
    done
}
# keys PATH KEY…: the object at PATH in the file out has these keys, which may be null.
keys () {
    object=$(json "$1" out | sed ':a; s/\(.\){[^{}]*}/\1/; ta') && shift || return
    for key; do
        case $object in *\""$key"\":*) ;; *) echo "no $key in $object" && return 1 ;; esac
    done
}
shape () {
    find "$1" -printf "%P %y %m %T@ %l\n" | sort
}

test_expect_success 'a cluster with files' '
    cluster_up c --workers 2 --replicas 2 && echo one >a && echo two >b && echo new >new &&
    mkdir -p seed && (
        cd seed && mkdir -p d dd dir sub n/in s/d s/e v/d j/d w/d/e several sizes/e sorted names &&
        echo 1 | tee f n/a several/f s/d/f s/e/f sub/g v/fine v/same j/a w/f w/d/e/g.txt &&
        echo 2 | tee g n/b several/g && echo xyz >v/d/other && echo yy >j/fine && ln -s f w/l &&
        printf x >"j/$(printf "\\377\\\\\\nz")" && touch empty names/a "names/$(printf "b\\nc\\377")" &&
        random_file sizes/f 1536 1 && cd sorted && printf 22 >a && printf 1 >b && printf 333 >c &&
        touch -d 1960-01-01 a && touch -d 2020-01-01 b && touch -d 2001-01-01 c
    ) && run 0 put -r seed/. /
'

test_expect_success 'put chooses the destination as cp does' '
    run 0 put a && run 0 upload a /x && run 0 put a /d && run 0 put a b /dd/ && run 0 put b d// &&
    run 1 put a b /x && says 3 "/none/: no such directory" put a /none/ && run 1 put a /x/ &&
    run 0 put -p a /made/deep/ && run 0 cat /a /x /d/a /dd/b /d/b /made/deep/a && holds out one one one two two one
'

test_expect_success 'put names each failure, and uploads the other files' '
    says 3 "nothing: No such file or directory" put nothing /x &&
    says 1 "seed: is a directory; use -r to upload directories" put seed &&
    says 4 "/x: already exists" put -n a /x && says 3 "/absent: no such file or directory" update a /absent &&
    run 3 put nothing new /dd && mkdir -p odd/sub && mkfifo odd/sub/pipe && cp a odd/sub &&
    says 1 "odd/sub/pipe: cannot upload a FIFO" put -r odd && run 0 cat /dd/new /odd/sub/a && holds out new one
'

test_expect_success 'files are replaced, updated and extended' '
    run 0 stat --json /x && version=$(json version out) && run 4 put --if-version $((version - 1)) b /x &&
    run 0 put --if-version $version b /x && run 0 put new /d/a && run 0 update new /a && run 0 append a /a &&
    run 0 append b /log && run 0 cat /x /d/a /a /log && holds out two new new one two
'

test_expect_success 'standard input, standard output and ranges' '
    printf 0123456789 >ten && run 0 put - /ten <ten && run 1 put - /dir &&
    run 0 get /ten - && cmp ten out && run 0 cat /ten /ten && cat ten ten | cmp - out &&
    for range in 0-0=0 2-4=234 5-=56789 -3=789 8-99=89 -99=0123456789; do
        run 0 get --range ${range%=*} /ten - && echo >>out && holds out ${range#*=} || return 1
    done &&
    run 2 get --range 10- /ten - && run 2 get --range 0-1 /empty -
'

test_expect_success 'get chooses the destination as cp does' '
    mkdir got && run 0 get /f got && holds got/f 1 && run 0 download /f got/new && holds got/new 1 &&
    run 0 get /f g got/ && holds got/g 2 && run 0 get /f && holds f 1 &&
    run 1 get /f /g got/new && run 3 get /f nowhere/ && says 1 "got/new/: not a directory" get /f got/new/ &&
    run 1 get /f/ got && says 3 "/absent: no such file or directory" get /absent got &&
    says 1 "/sub: is a directory; use -r to download directories" get /sub got
'

test_expect_success 'a tree returns unchanged, and an existing directory receives it under its name' '
    test_when_finished "chmod -R u+w tree back" && mkdir -p tree/empty tree/a/b/c &&
    echo 1 | tee tree/a/1 tree/a/2 "tree/a/b/sp ace" "tree/$(printf "\\377\\001")" &&
    ln -s a/1 tree/link && ln -s nowhere tree/a/dangling && ln -s a tree/dirlink && chmod 600 tree/a/1 && chmod 555 tree/a/b &&
    touch -d 2001-02-03T04:05:06.789 tree/a/b/c tree/a/b tree/a tree/empty tree/a/2 tree &&
    silent put -r tree /tree && silent get -r /tree back && diff -r --no-dereference tree back &&
    shape tree >before && shape back >after && test_cmp before after &&
    run 0 put -r tree /dir && run 0 stat /dir/tree/a/1 && run 0 put -r tree/. /dir/tree &&
    run 0 get -r /dir/tree back && diff -r --no-dereference tree back/tree
'

test_expect_success 'a directory gets its time after the last batch of its files' '
    mkdir -p many/d && (cd many/d && seq 1500 | xargs touch) && touch -d 2001-02-03T04:05:06Z many many/d &&
    run 0 put -r many && run 0 ls -d --json /many /many/d &&
    values 0.mtime=2001-02-03T04:05:06.000000000Z 1.mtime=2001-02-03T04:05:06.000000000Z &&
    run 0 ls /many/d && test "$(wc -l <out)" = 1500 && run 0 rm -r /many
'

test_expect_success 'get does not follow a symbolic link in the destination' '
    mkdir dest outside && ln -s ../outside dest/d && run 1 get -r /s/. dest && grep "get: dest/d: " err &&
    run 0 get -r /s dest && rm -r dest/s/d dest/s/e && ln -s ../../outside dest/s/d &&
    run 1 get -r /s dest && grep "get: dest/s/d: " err && test ! -e outside/f && holds dest/s/e/f 1
'

test_expect_success 'mv, cp, rm, mkdir and rmdir' '
    run 0 mv /n/a /n/in && says 4 "/n/b: already exists" mv -n /n/in/a /n/b /n &&
    run 0 mv /n/in /n/out/ && run 3 mv /n/a /n/c/ && says 1 "/g/: not a directory" mv /f /g/ &&
    run 0 cp /n/a /n/out && run 1 cp /n /m && run 0 cp -rn /n /m && run 1 cp -r /n /n/out/x &&
    run 0 ls -R /m && holds out a b out/ out/a && run 0 ls -ld /m/out && grep ^drwxr-xr-x out &&
    run 0 put new /m/a && run 4 cp -rn /n/. /m && run 0 cat /m/a && holds out new &&
    run 3 rm /n/a /n/absent /n && grep "rm: /n/absent: no such file or directory$" err &&
    grep "rm: /n: is a directory; use -r to delete directories$" err && run 3 stat /n/a &&
    run 0 rm -f /n/absent && run 0 delete -r /n && run 3 stat /n && run 1 rm -r / &&
    run 3 mkdir -m 700 /p/q && run 0 mkdir -p -m 700 /p/q && run 0 ls -l /p && grep ^drwx------ out && run 4 mkdir /p/q &&
    run 4 rmdir /p && run 0 rmdir /p/q && run 2 mkdir /a/../b
'

test_expect_success 'several operands are handled in order, also after a failure' '
    run 0 mkdir /several/a /several/a/b /several/a/b/c /several/d &&
    run 4 mkdir /several/d /several/e && grep /several/d err &&
    run 3 cp /several/f /several/no /several/g /several/d && grep /several/no err &&
    run 0 ls -R /several && holds out a/ a/b/ a/b/c/ d/ d/f d/g e/ f g &&
    run 3 stat /several/g /several/no /several/f /several/d/ && grep -o "/several/." out >rows &&
    holds rows /several/g /several/f /several/d && run 1 stat /several/g/ /several/f && grep /several/f out
'

# t/1070-habits.t has the cases of mv, and the simple ones of the other commands.
test_expect_success 'an error names the path that causes it' '
    says 3 "none: no such directory" get /f none/f && says 1 "a: not a directory" get /f a/f &&
    says 1 "a: not a directory" get -r /sub a/sub && says 4 "/f: already exists" mkdir /f &&
    for words in "put -p a /f/f" "put -p a /f/f/f/" "put -r got /f/f" "cp -r /sub /f/f"; do
        says 1 "/f: not a directory" $words || return 1
    done &&
    run 6 with unlisted cp -r /sub /s /dir &&
    holds err "dfs-client: cp: /sub: injected failure" "dfs-client: cp: /s: injected failure" &&
    says 3 "/d: is neither a mirror nor the primary of a mirror" mirror check /d &&
    run 3 verify /none && run 3 analyze /none && test_must_be_empty out && run 3 du /none && test_must_be_empty out
'

test_expect_success 'a trailing slash requires a directory' '
    for words in rm "rm -r" "rm -f" ls "ls -l" stat "stat -L" du verify explain cat get analyze rmdir; do
        says 1 "/f: not a directory" $words /f/ || return 1
    done &&
    says 1 "/f: not a directory" cp /f/ /none && says 1 "/f: not a directory" mv /f/ /none &&
    run 3 ls /f /none && holds out /f
'

test_expect_success 'the usual options of the Unix tools work' '
    run 0 ls -lh /sizes && grep "  1.50 KiB  " out && run 0 ls -l /sizes && grep "  1536  " out &&
    run 0 ls -a1FA /sizes && holds out e/ f && run 0 du -sh /sizes && grep "1.50 KiB" out && run 0 df -h && grep w1 out &&
    run 0 cp -R /sizes /copy1 && run 0 cp -a /copy1 /copy2 && run 0 get -R /copy2 && run 0 put -R copy2 /copy3 &&
    run 0 mv -f /copy3/f /copy3/e/ && run 0 cat /copy3/e/f && cmp out seed/sizes/f &&
    run 0 rm -Rf /copy3 /none && run 3 stat /copy3
'

test_expect_success 'a destination that looks like a source causes a warning' '
    warning="warning: the last operand is the destination, so this file is" && ln a same &&
    says 0 "a: $warning uploaded to /b; the local file b is not uploaded" put a b &&
    silent put a /b && silent put a a && silent put a same && silent put a three && silent put -q a b &&
    run 0 put -p a "$PWD/three" && silent get /a "$PWD/four" &&
    says 0 "/a: $warning written to the local path $PWD/three; the file of that name in the cluster is not downloaded" \
        get /a "$PWD/three"
'

test_expect_success 'a repeated copy of a tree explains how to resume' '
    into="copying into a subdirectory of" hint="because that directory exists; to resume an earlier copy instead, use:" &&
    mkdir -p t/a t/b && cp a t/a/f && cp -r t ./-t && run 0 mkdir /parent /-t &&
    silent put -r t /t && silent put -r t/. /t && run 0 rmdir /t/b &&
    says 0 "t: $into /t, $hint put -r t/. /t" put -r t /t && run 0 stat /t/t/a/f && run 0 rm -r /t/a /t/t &&
    run 0 put -r t/ /t && grep "$hint put -r t/\. /t$" err && run 0 rm -r /t/t &&
    run 0 put -r -- -t /-t && grep "$hint put -r -- -t/\. /-t$" err &&
    silent put -rq t /t && silent put -r t /parent && silent put -r t / && run 0 rm -r /t/t &&
    run 0 get -r /t again && says 0 "/t: $into again, $hint get -r /t/. again" get -r /t again &&
    run 0 cp -r /t /again && says 0 "/t: $into /again, $hint cp -r /t/. /again" cp -r /t /again
'

test_expect_success 'new directories follow the umask' '
    (umask 027 && run 0 mkdir /u && run 0 mkdir -p -m 755 /u/a/b && run 0 put -p a /u/c/d/f && run 0 put -p a /u/e/) &&
    run 0 ls -ld /u /u/a /u/a/b /u/c /u/c/d /u/e && cut -c 1-10 out >rows &&
    holds rows drwxr-x--- drwxr-x--- drwxr-xr-x drwxr-x--- drwxr-x--- drwxr-x---
'

test_expect_success 'ls lists and sorts' '
    run 0 ls --timeout 1m /w && holds out d/ f l && run 0 list -R /w && holds out d/ d/e/ d/e/g.txt f l &&
    run 0 ls -d /w/d && holds out /w/d/ && run 0 ls -l /w/f && grep "^-rw-r--r--  2  admin  2  " out &&
    run 3 ls /w/nothing /w/d && holds out /w/d/e/ &&
    run 0 ls /sorted && holds out a b c && run 0 ls -t /sorted && holds out b c a && run 0 ls -tr /sorted && holds out a c b &&
    run 0 ls -S /sorted && holds out c a b && run 0 ls -r /sorted && holds out c b a &&
    run 0 ls -t /sorted/a /sorted/b && holds out /sorted/b /sorted/a &&
    run 0 ls -ltrh /sorted && sed "s/.*  //" out >rows && holds rows a c b
'

test_expect_success 'find matches patterns, and escapes names except with -0' '
    run 0 find "*.txt" /w && holds out /w/d/e/g.txt && run 0 find /w "g*" && holds out /w/d/e/g.txt &&
    run 0 search e /w && holds out /w/d/e/ &&
    run 0 find /names -0 && printf "/names/a\\0/names/b\\nc\\377\\0" | cmp - out &&
    run 0 find /names && holds out /names/a "/names/b\\x0ac\\xff"
'

# t/5000-json.t checks the other keys.
test_expect_success 'the JSON of ls, stat, du and explain' '
    run 0 ls --json /j && json "" out name >rows && holds rows a d fine "\\xff\\\\\\x0az" &&
    run 0 ls --json /j/d && values "=[]" && run 0 stat --json /j/fine && values size=3 &&
    run 0 du --json /j && values 0.bytes=6 &&
    run 0 snapshot create counted && run 0 du --json --at counted /j && values 0.bytes=6 &&
    run 0 explain --json /j/fine && values 0.wanted=2 0.rule=met
'

test_expect_success 'status and df show no free space of a dead worker, and no unknown ETA' '
    run 0 with counters status && grep " up .*9.00 MiB" out && grep " dead " out | grep -v "9.00 MiB" &&
    grep "repair: 2 queued, 0 active, 0 B/s, ETA -" out &&
    grep -x "reads: 12 pieces, 3 hedged (sent to a second worker), 2 reassigned to idle workers; cache hit rate 25 % of 4 lookups" out &&
    run 0 with counters status --json && keys repair held held_seconds && json repair out | grep "\"eta_seconds\":null" &&
    values placement_unmet.0.level=2 placement_unmet.0.example=dc1/rack1 placement_unmet.0.chunks=20 &&
    run 0 with counters df && grep QUARANTINED out && grep " up .* 1.00 MiB " out && grep " dead " out | grep -v "12.0 MiB" &&
    run 0 with counters df --json && values bytes_free=9437184
'

test_expect_success 'verify counts shared chunks once, and tells repaired from lost ones' '
    run 0 verify --json /v && values chunks=2 replicas=4 bytes=6 && run 0 verify /v/fine &&
    run 7 with damaged verify /v/d && grep "verify: /v/d/other: chunk 0 .*worker w2: data is damaged$" err &&
    grep -x "/v/d/other: chunk 0: 2 of 2 replicas intact, repaired" out &&
    run 7 with lost verify /f && grep -x "/f: chunk 0: 0 of 2 replicas intact, no intact replica to repair from" out &&
    run 7 with lost verify --json /f && keys damaged.0 path index id copies whole && values damaged.0.state=lost &&
    run 6 with unreachable verify /v
'

test_expect_success 'explain counts only usable replicas' '
    run 0 with stranded explain --json /f && values 0.lost=true && run 0 with unreachable explain --json /f && values 0.lost=false
'

# The command reports the usage only after the broker has handled its request.
rebalanced () {
    run 0 with counters admin rebalance && grep "^mean" out
}
test_expect_success 'rebalance reports the disk usage' '
    run 0 admin repair resume && wait_until 60 rebalanced &&
    holds out "mean disk usage is 40.0 %, and worker w2 deviates most, by 1.2 percentage points: nothing to do"
'

test_expect_success 'upgrade and status name the node that prevents a higher format level' '
    run 0 status --json && level=$(json level out) && run 0 with old admin upgrade --dry-run &&
    grep -x "b1    broker  0.2.0                   2" out && grep -x "b2    broker  0.2.0                   2" out &&
    grep -x "w2    worker  0.1.0                   1" out && grep "Raising the format level cannot be undone" out &&
    run 1 with old admin upgrade && holds err "dfs-client: admin: injected refusal of level $level" &&
    run 0 with old status && grep -x "format: level 1; nodes run dfs 0.2.0, w2 runs 0.1.0" out &&
    run 0 with old status --json && values level=1 level_next=1
'

test_expect_success 'at an old format level, the restore of a directory warns' '
    run 0 rm -r /sub /g && run 0 with old restore /sub && grep "a restore drops quotas" err && silent with old restore /g
'

test_expect_success 'policies are created, changed, assigned and removed' '
    run 0 admin policy create wide --replicas 4 && grep "4 replicas, but the cluster has only 2 workers" err &&
    run 0 admin policy create thin --replicas 1 && run 0 admin policy create spare --replicas 3 &&
    run 0 admin policy set spare --replicas 1 && run 0 admin policy list --json &&
    values wide.replicas=4 wide.min_replicas=2 thin.replicas=1 thin.min_replicas=1 spare.replicas=1 spare.min_replicas=1 &&
    run 0 admin policy assign thin /dir && run 0 put a /dir && run 0 stat --json /dir/a && values replicas=1 &&
    run 3 admin policy assign none /dir && run 0 admin policy remove spare && run 3 admin policy remove spare &&
    run 0 admin policy remove --json wide && keys "" id name removed &&
    run 2 admin policy remove default && grep "default policy" err &&
    run 2 admin policy create wide && run 2 admin policy set default --min-replicas 3
'

test_expect_success 'analyze counts equal content once, and no inline file as a chunk' '
    run 0 put -p a /equal/a && run 0 put a /equal/b &&
    run 0 admin policy set default --replicas 1 && run 0 put b /equal/inline &&
    run 0 with counters analyze --json /equal && keys "" totals unique workers kept_by_history chunks_surplus &&
    values "cluster=a \"name\"" unique_of_files.chunks=1 unique_of_files.bytes=8 dedup_ratio=1.5 replication_factor=1.0 &&
    json files out path >rows && test "$(wc -l <rows)" = 3 && run 0 with old analyze --json /equal && values totals.files=3
'

# t/5410-rate-limits.t has a user who is called list.
test_expect_success 'a rate limit changes only the given values, also for a user who is called remove' '
    run 0 admin user add --here remove && run 0 admin group add acme remove && run 0 admin limit acme --write 1M --ops 5 --priority low &&
    run 0 admin limit acme --read 2KiB --ops none && run 0 admin limit set remove --priority high &&
    run 0 admin limit list --json && keys acme ops_per_second &&
    json "" out name kind read_bytes_per_second write_bytes_per_second ops_per_second priority | sort >rows &&
    holds rows "acme group 2048 1048576  low" "remove user    high"
'

# same STATUS OLD NEW: both command lines have the same result.
same () {
    run "$1" $2 && mv out old.out && mv err old.err && run "$1" $3 && test_cmp old.out out && test_cmp old.err err
}
test_expect_success 'an old spelling has the same result as the current one' '
    run 1 admin remove w1 && grep "drain it first" err && run 3 admin drain none &&
    same 0 "admin --json drain w1" "admin worker drain --json w1" && wait_until 60 worker_is w1 draining &&
    run 0 admin undrain w1 && wait_until 60 worker_is w1 up &&
    same 1 "admin --force remove -- w1" "admin worker remove --force w1" &&
    run 0 admin brokers --json && tr -d 0-9 <out >old.out && run 0 admin broker list --json && tr -d 0-9 <out | test_cmp old.out - &&
    same 3 "admin user forget remove pc" "admin user revoke remove pc" &&
    same 0 "admin reclaim undo" "admin reclaim pause" && run 0 admin user add --here --admin tree &&
    same 3 "admin --user tree tree --lost take /x" "mirror promote --user tree --lost /x" &&
    same 0 "admin --read 1M limit acme" "admin limit set acme --read 1M" && same 0 "trees --json" "mirror list --json" &&
    same 3 "conflicts list" "conflict list /list" && same 0 "list -l /w" "ls -l /w"
'

test_expect_success 'an operand that cannot mean what it says gets a hint, and keeps its result' '
    run 0 mkdir /hints && run 0 put a "/hints/Hello Wörld.txt" &&
    run 0 search hello /hints && test_must_be_empty out && grep -e --words err && silent search -q hello /hints &&
    silent search "*.none" /hints && silent search --words "world HELLO" /hints && holds out "/hints/Hello Wörld.txt" &&
    run 0 rm -rf "/hints/*" && grep "nothing was deleted.*wildcards" err && run 3 ls "/hints/*" && grep wildcards err &&
    run 0 put a :hints && grep "write /hints" err && run 0 rm /:hints &&
    run 2 cp "/hints/Hello Wörld.txt" . && grep "get. downloads" err && run 2 start && grep "dfs-cluster start" err &&
    run 2 undelete /hints && grep "mean .restore" err &&
    cp "$srcdir/etc/examples/one-host.cfg" . && run 2 status --config one-host.cfg && grep "init NEW-DIR --from" err
'

test_expect_success 'the help begins with the everyday commands' '
    run 0 --help && head -n 14 out >first && for name in upload download list search delete; do grep "^  $name, " first || return 1; done
'

test_expect_success 'share --why says what it means to delete a directory' '
    run 0 admin user add carl --write /hints && run 0 share --why carl /hints &&
    grep "^carl can read, add, change, delete contents:" out && grep "^carl cannot delete the directory itself, manage:" out &&
    run 0 share --why carl "/hints/Hello Wörld.txt" && grep "^carl can read, change, delete:" out
'

test_expect_success 'share --who agrees with rm about keys that can only delete, or cannot delete' '
    run 0 mkdir /keyed && run 0 put a /keyed && run 0 key add editor --grant get,list,create,change:/keyed &&
    run 0 key add cleaner --grant delete:/keyed && run 0 share --who /keyed &&
    grep "editor .*change" out && ! grep "editor .*delete contents" out && grep "cleaner .*delete contents" out &&
    run 0 share --why editor --json /keyed && ! grep deletes_contents out &&
    run 0 share --why cleaner --json /keyed && grep "deletes_contents.: true" out &&
    run 5 rm --user editor /keyed/a && run 0 rm --user cleaner /keyed/a
'

test_expect_success 'sync --delete and restore --to say what they have deleted, and their commands bring it back' '
    undo () { eval "$(sed -n "s/.*to undo [a-z ]*: //p" out)" && run 0 cat "/hints/Hello Wörld.txt" && holds out one; } &&
    mkdir unmounted && run 0 sync --delete unmounted/ :/hints && grep "1 deleted" out && undo &&
    run 0 mkdir /bare && run 0 restore --at 0s --to /hints /bare && grep "deleted 1 file in /hints" out && undo
'

# Some usage errors are found only after the cluster is opened. Three commands are left to cli_help: monitor would not end,
# and import and join would contact other hosts. Local paths in /srv become relative.
# This case changes the cluster, so it comes last, and its health is not checked.
refusals_checked=
test_expect_success 'no example in the help causes a usage error or a crash' '
    "$builddir/t/unit/client/cli/cli_help" --examples >all &&
    sed -n "/^#/d; s, /srv/, srv/,; s/.*dfs-client \([^|<>]*\).*/\1/p" all | awk "!/^(monitor|import|join)/ && !seen[\$0]++" >examples &&
    test "$(wc -l <examples)" -gt 150 && : >err &&
    while read -r words; do
        echo "$words" >>err && { eval "dfs-client $words" </dev/null >/dev/null 2>>err || test $? -lt 126; } || return 1
    done <examples &&
    test_expect_code 1 grep -E -B 2 "^Usage: |$diagnose_reports" err
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
