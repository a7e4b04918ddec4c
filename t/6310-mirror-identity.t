#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="a mirror follows changes in place and renames, and stops if its primary goes back in time"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

has () {
    dfs-client stat "$@" >/dev/null
}
lacks () {
    test_expect_code 3 has "$1"
}
# Runs one round of the mirror, as a dfs-link does after its start.
round () {
    echo | "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /docs
}
# Overwrites the middle of the primary's file with TEXT, and keeps its header, size and time.
overwrite () { # TEXT
    away "$builddir/doc/examples/patch" /docs/box 0 "$(yes "$1" | head -c 100000)" >/dev/null &&
    away "$builddir/doc/examples/patch" /docs/box 0 header >/dev/null &&
    truncate -s 100000 box && touch -d @1000 box && away dfs-client sync --size-only box :/docs/
}

test_expect_success 'a cluster mirrors another one' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    away dfs-client remote invite --admin >card && dfs-client remote add card && echo text >text &&
    away dfs-client mkdir /docs && dfs-client mirror create away:/docs
'

test_expect_success 'a change in place arrives although it keeps the size and the time' '
    overwrite one && round && dfs-client mirror check /docs && overwrite two && round &&
    away dfs-client cat /docs/box >expected && dfs-client cat /docs/box | cmp - expected && dfs-client mirror check /docs
'

test_expect_success 'such a file is not copied again, in either direction' '
    dfs-client cp -a away:/docs /copy && dfs-client cp -a away:/docs /copy >out && grep "^0 files copied" out &&
    dfs-client cp -a /copy away:/docs >out && grep "^0 files copied" out
'

inode () {
    dfs-client stat --json "$1" >stat.json && json inode stat.json
}
# Runs the commands at the primary, and expects the mirror's directory FORMER at PATH after the next ROUND.
moves () { # ROUND FORMER PATH COMMAND...
    next=$1 before=$(inode "/docs/$2") path=/docs/$3 && shift 3 &&
    for command; do away dfs-client $command || return 1; done &&
    $next && test "$(inode "$path")" = "$before" && dfs-client mirror check /docs
}
step () { # PATH
    echo >&7 && read -r reply <&8 && has "$1"
}
# Runs the dfs-link that compares only the changes, until it has received all events.
next_round () {
    away dfs-client put text /docs/mark$((marks += 1)) && wait_until 60 step /docs/mark$marks
}

test_expect_success 'a large directory is renamed without a confirmation' '
    mkdir -p big/sub && (cd big && seq 1001 | xargs touch) && away dfs-client put -r big /docs && round &&
    moves round big large "mv /docs/big /docs/large" && lacks /docs/big
'

test_expect_success 'directories keep their identity below new parents, in chains and in renamed parents' '
    mkfifo requests replies && { "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /docs <requests >replies & } &&
    exec 7>requests 8<replies && next_round &&
    moves next_round large new/er/large "mkdir -p /docs/new/er" "mv /docs/large /docs/new/er" &&
    moves next_round new/er/large old "mv /docs/new/er/large /docs/old" "mkdir /docs/new/er/large" &&
    moves next_round old new "mv /docs/new /docs/older" "mv /docs/old /docs/new" &&
    moves next_round new/sub a/inner "mv /docs/new /docs/a" "mv /docs/a/sub /docs/a/inner" "put text /docs/a/inner" &&
    exec 7>&- 8<&- && wait $!
'

test_expect_success 'a rotation is not repeated if the renamed file changes in the next round' '
    { "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /docs <requests >replies & } && exec 7>requests 8<replies &&
    away dfs-client put text /docs/log && away dfs-client put text /docs/pid && step /docs/log && rotated=$(inode /docs/log) &&
    away dfs-client mv /docs/log /docs/log.1 && echo new | away dfs-client put - /docs/log && step /docs/log.1 && current=$(inode /docs/log) &&
    away dfs-client put card /docs/log.1 && away dfs-client rm /docs/pid && next_round &&
    test "$(inode /docs/log) $(inode /docs/log.1)" = "$current $rotated" && exec 7>&- 8<&- && wait $!
'

test_expect_success 'a directory is copied if it leaves a private one, but only if it has changed' '
    away dfs-client share --private /docs/older && echo | away dfs-client put - /docs/older/er/secret && round && before=$(inode /docs/older/er) &&
    away dfs-client mv /docs/older/er /docs/out && round && test "$(inode /docs/out)" = "$before" &&
    away dfs-client mv /docs/out /docs/older/er && round && away dfs-client rm /docs/older/er/secret &&
    away dfs-client mv /docs/older/er /docs/out && round && test "$(inode /docs/out)" != "$before"
'

test_expect_success 'a large one needs no confirmation for that, even if it replaces another or its name is used again' '
    away dfs-client mv /docs/a /docs/older && round && away dfs-client mv /docs/older/a /docs/free && round && has /docs/free/1001 && lacks /docs/older/a &&
    away dfs-client mv /docs/free /docs/older && round && away dfs-client mv /docs/older/free /docs/a && away dfs-client mkdir /docs/older/free && round &&
    has /docs/a/1001 && away dfs-client mkdir /docs/b && round && away dfs-client rm -r /docs/b && away dfs-client mv /docs/a /docs/b && round &&
    has /docs/b/1001 && moves round b older/b "mv /docs/b /docs/older"
'

test_expect_success 'it does if the directory has also lost its files' '
    away dfs-client mv /docs/older/b /docs/a && seq -f /docs/a/%g 1001 | away xargs dfs-client rm && round && has /docs/older/b/1001 &&
    { dfs-client mirror list >out || :; } && grep "^/docs: 1001 of " out && dfs-client mirror confirm-deletes /docs && round && lacks /docs/older/b
'

test_expect_success 'a rename does not follow the symlink that its new parent replaces' '
    dfs-client mkdir /outside && ln -s /outside link && away dfs-client put -r link /docs/ && round && away dfs-client rm /docs/link &&
    away dfs-client mkdir /docs/link && away dfs-client mv /docs/out /docs/link && round && lacks /outside/out && has /docs/link/out
'

test_expect_success 'a vault is renamed with its key' '
    away dfs-client mkdir --encrypt end-to-end /docs/vault >/dev/null && away dfs-client put text /docs/vault/ && round &&
    moves round vault safe "mv /docs/vault /docs/safe"
'

test_expect_success 'a bucket is renamed with its versions' '
    away dfs-client mkdir /docs/bucket && away dfs-client bucket set --versioning enabled /docs/bucket &&
    away dfs-client put text /docs/bucket/key && away dfs-client put card /docs/bucket/key && round &&
    moves round bucket pail "mv /docs/bucket /docs/pail" && moves round pail a/pail "mv /docs/pail /docs/a" &&
    away dfs-client version remove --all /docs/a/pail/key && away dfs-client rm -r /docs/a/pail
'

test_expect_success 'files keep their identity through moves, rotations and replacements, also if they are encrypted' '
    away dfs-client mkdir /docs/logs && for name in 0 1 2; do echo $name | away dfs-client put - /docs/logs/$name || return 1; done && round &&
    oldest=$(inode /docs/logs/2) && moves round logs/0 logs/1 "mv /docs/logs/2 /docs/logs/3" "mv /docs/logs/1 /docs/logs/2" "mv /docs/logs/0 /docs/logs/1" \
        "put text /docs/logs/0" "put card /docs/logs/1" && test "$(inode /docs/logs/3)" = "$oldest" &&
    moves round logs/1 logs/2 "mv /docs/logs/1 /docs/logs/2" "put text /docs/logs/2" &&
    moves round logs/3 up/3 "mv /docs/logs /docs/diary" "mkdir /docs/up" "mv /docs/diary/3 /docs/up" &&
    moves round diary/2 up/2 "mv /docs/diary/2 /docs/up" "rm -r /docs/diary" &&
    moves round safe/text safe/in/text "mkdir /docs/safe/in" "mv /docs/safe/text /docs/safe/in"
'

test_expect_success 'a file is copied if it changes while it moves, so that its new readers never see the old content' '
    echo secret | away dfs-client put - /docs/older/draft && round && before=$(inode /docs/older/draft) &&
    away dfs-client put text /docs/older/draft && away dfs-client mv /docs/older/draft /docs/up && round && test "$(inode /docs/up/draft)" != "$before"
'

# Runs the commands at the primary, and expects another inode at the mirror's PATH after the next ROUND.
renews () { # ROUND PATH COMMAND...
    next=$1 path=/docs/$2 && shift 2 && before=$(inode $path) &&
    for command; do away dfs-client $command || return 1; done &&
    $next && test "$(inode $path)" != "$before" && dfs-client mirror check /docs
}

test_expect_success 'a file gets another inode exactly if it has one in the primary, even if nothing else differs' '
    away dfs-client put text /early && away dfs-client put text /later && away dfs-client put card /docs/up/c && away dfs-client put text /twin &&
    away dfs-client put text /docs/up/b && round &&
    renews round up/b "rm /docs/up/b" "put text /docs/up/b" && renews round up/b "mv /twin /docs/up/b" &&
    renews round up/b "rm --purge /docs/up/b" "mv /early /docs/up/b" &&
    renews round up/b "mv /docs/up/b /docs/up/x" "mv /docs/up/c /docs/up/b" "mv /docs/up/x /docs/up/c" &&
    renews round safe/in/text "rm /docs/safe/in/text" "put text /docs/safe/in/text" &&
    moves round up/b down/b "put text /docs/up/b" "mv /docs/up /docs/down" &&
    { "$builddir/t/sweep/mirror_steps" "$PWD/home/cluster.cfg" /docs <requests >replies & } && exec 7>requests 8<replies && next_round &&
    renews next_round down/b "mv /later /docs/down/b" && moves next_round down/b down/b "put card /docs/down/b" &&
    renews next_round down/b "put card /docs/down/x" "mv /docs/down/x /docs/down/b" && moves next_round down/b down/b "put text /docs/down/b" &&
    exec 7>&- 8<&- && wait $!
'

test_expect_success 'that also holds for a file that an incomplete round has copied' '
    away dfs-client mkdir /docs/full && round && dfs-client quota /docs/full 1 && away dfs-client put text /docs/full/ &&
    away dfs-client put text /docs/down/new && round && lacks /docs/full/text && before=$(inode /docs/down/new) &&
    away dfs-client put card /docs/down/new && round && test "$(inode /docs/down/new)" = "$before" &&
    away dfs-client rm -r /docs/full && renews round down/new "rm /docs/down/new" "put text /docs/down/new"
'

# Replaces the primary's metadata with the backup.
restore_primary () {
    dfs-cluster kill away b1 KILL && rm -rf away/data/b1 && dfs-cluster label --new away b1 &&
    dfs-broker --config away/cluster.cfg --node b1 --restore backup && dfs-cluster start away b1 && wait_until 60 away has /docs
}

test_expect_success 'the mirror stops if its primary is restored from an older backup' '
    away dfs-client put text /docs/changed && away dfs-client admin backup create backup && away dfs-client put text /docs/newer &&
    away dfs-client put card /docs/changed && round && restore_primary && round && has /docs/newer && dfs-client cat /docs/changed | cmp - card &&
    { dfs-client mirror list >out || :; } && grep "2 of .* gone back.*promote --lost" out
'

test_expect_success 'it follows that primary after a confirmation' '
    dfs-client mirror confirm-deletes /docs && round && lacks /docs/newer && dfs-client mirror check /docs
'

is_past () { # SECOND
    test "$(date +%s)" -gt "$1"
}
# The second form puts back the disk that the first has saved, like the snapshot of a virtual machine.
# A version has its time only to the second.
disk () { # save | roll_back
    dfs-cluster stop away b1 && if test $1 = save; then rm -rf saved && cp -a away/data/b1 saved; else
        rm -r away/data/b1 && cp -a saved away/data/b1 && wait_until 60 is_past "$(date +%s)"
    fi && dfs-cluster start away b1 && wait_until 60 away has /docs
}
# Writes in the primary until it has assigned the mirror's version again.
overtake () {
    dfs-client mirror list --json >list.json && version=$(json 0.version list.json) &&
    until away has --at "$version" / 2>/dev/null; do away dfs-client put text /tick || return 1; done
}
is_stopped () {
    round && { dfs-client mirror list >out || :; } && grep "gone back" out
}

test_expect_success 'the mirror stays stopped when a primary that was rolled back reaches its version again' '
    disk save && away dfs-client mkdir /docs/only && for i in 1 2 3 4 5 6 7 8 9; do away dfs-client put text /docs/only/$i || return 1; done &&
    round && disk roll_back && is_stopped && overtake && is_stopped && has /docs/only/9 &&
    dfs-client mirror confirm-deletes /docs && round && lacks /docs/only && away dfs-client rm /docs/changed && round && lacks /docs/changed
'

test_expect_success 'it also stops if it has not seen the rollback' '
    disk save && away dfs-client put text /docs/before && round && disk roll_back &&
    away dfs-client put text /docs/after && overtake && is_stopped && has /docs/before &&
    dfs-client mirror confirm-deletes /docs && round && lacks /docs/before
'

test_expect_success 'a failback keeps the files of both sides if the primary returns from an older disk' '
    dfs-client remote invite --admin away >card && away dfs-client remote add card &&
    disk save && for i in 1 2 3 4 5 6 7 8 9; do away dfs-client put text /docs/before$i || return 1; done && round &&
    dfs-client mirror promote --lost /docs && disk roll_back && away dfs-client put card /docs/later && overtake &&
    away dfs-client mirror create home:/docs /docs && has /docs/before9 && lacks /docs/later &&
    dfs-client cat "/docs/$(dfs-client ls /docs | grep -o "^unplaced-[0-9]*")/later" | cmp - card # it may come from the private /docs/older
'

test_expect_success 'the clusters stop cleanly' '
    cluster_down home && away cluster_down away
'

test_done
