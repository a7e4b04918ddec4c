#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Files that are written while they are stored: a state that they had, never a mixture"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'a cluster, and a log that grows all the time' '
    cluster_up c --workers 1 --replicas 1 && dfs-client admin user add anna --here --write / && export DFS_USER=anna &&
    mkdir logs && random_file logs/app.log 20000000 log &&
    { perl -e "use IO::Handle; open my \$f, q(>>), q(logs/app.log) or die; \$f->autoflush(1);
        while (! -e q(enough)) { print \$f q(a line that follows the others) . qq(\n); select undef, undef, undef, 0.001 }" & } &&
    wait_until 60 eval "test \$(stat -c %s logs/app.log) -gt 20000000"
'

# is_start FILE: what was stored there is the start of the log, and more than a little.
is_start () {
    dfs-client get "$1" got && size=$(stat -c %s got) && test $size -gt 20000000 && cmp -n $size got logs/app.log
}

# named WHAT COMMAND: it says that WHAT has changed. On a busy machine the writer may get no turn in
# the time of one put: then there is another try.
named () {
    for try in $(seq 20); do
        eval "$2" 2>err || return 1
        ! grep "put: $1: the file changed during the upload" err || return 0
    done
    return 1
}
test_expect_success 'put, put -r, standard input and append store it as it was, and name it' '
    named logs/app.log "dfs-client put logs/app.log /one" && is_start /one &&
    named logs/app.log "dfs-client put -r logs /logs\$try" && is_start /logs$try/app.log &&
    named "standard input" "dfs-client put - /in <logs/app.log" && is_start /in &&
    dfs-client append logs/app.log /new 2>err && is_start /new && : >enough && wait
'

# The upload waits in the middle of the file, so it reads a part of each content.
for size in 3000000 3500000 2500000; do
    test_expect_success "a file of 3000000 bytes that is rewritten with $size during the upload is stored with its new content" '
        random_file doc 3000000 "old $size" && touch -d "1 hour ago" doc && random_file new $size "new $size" &&
        rm -f waiting && echo read hang >says && test_when_finished "rm -f says" && {
            BADDISK=$PWD/doc BADDISK_SAYS=$PWD/says BADDISK_WAITING=$PWD/waiting LD_PRELOAD=$builddir/t/lib/baddisk.so \
                dfs-client put doc /doc 2>err &
        } && wait_until 60 test -e waiting && cat new >doc && rm says && wait_job $! err && dfs-client cat /doc | cmp - new
    '
done

# The file is empty or incomplete at times, so an upload may store the start of a version.
test_expect_success 'a file that is rewritten all the time is refused, or stored without a mixture' '
    for i in $(seq 9); do perl -e "print q($i) x (1000000 + 40000 * $i)" >v$i || return 1; done && cp v1 busy && rm -f enough &&
    { perl -e "while (! -e q(enough)) { for (1 .. 9) { system qq(cat v\$_ >busy); select undef, undef, undef, 0.03 } }" & } &&
    for try in 1 2 3 4 5 6 7 8 9 10; do
        if dfs-client put busy /busy 2>err; then
            cat err && dfs-client get /busy got && fold -w 1 <got | uniq -c >runs && cat runs && test "$(wc -l <runs)" -le 1 || return 1
        else
            cat err && grep "put: busy: source changed" err || return 1
        fi
    done && : >enough && wait
'

test_expect_success 'it stops cleanly' 'cluster_down c'

test_done
