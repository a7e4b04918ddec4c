#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A copy takes over, and the old home comes back without losing anything"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"

tree_is () { # STATE
    dfs-client trees --json >trees.json && test "$(json 0.here trees.json)" = "$1"
}
away_is () { # STATE
    away dfs-client trees --json >trees.json && test "$(json 0.here trees.json)" = "$1"
}
away_health () { # HEALTH
    away dfs-client status >out && grep "^cluster away: $1" out
}
# To be waited for: the other cluster has a moment to answer.
trees_say () { # LINE: one that begins so
    dfs-client trees >out && grep "^$1" out
}

test_expect_success 'two clusters that know each other; one follows' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && cluster_up home --workers 1 --replicas 1 &&
    mkdir -p docs/a && for f in same mine theirs both gone1 gone2 back stays; do echo "$f 1" >docs/a/$f.txt || return 1; done &&
    away dfs-client put -r docs / && away dfs-client admin cluster card --admin >card && dfs-client admin cluster add card &&
    dfs-client admin cluster card --admin >card && away dfs-client admin cluster add card &&
    dfs-client admin tree follow away:/docs && link_up && wait_until 30 tree_is follower && wait_until 30 same_names /docs
'

test_expect_success 'a takeover that is broken off leaves the home what it was' '
    refuses () { ! away dfs-client put card /docs/probe 2>err && grep -q "read-only mirror of home:/docs" err; } && random_file slow 9000000 S &&
    dfs-client admin tree follow away:/docs --bandwidth 64KiB && away dfs-client put slow /docs/ && { dfs-client admin tree take /docs & takes=$!; } &&
    wait_until 30 refuses && kill -TERM $takes && test_expect_code 143 wait $takes && away dfs-client put card /docs/probe &&
    dfs-client admin tree follow away:/docs --bandwidth 0 && wait_until 60 same_names /docs
'

test_expect_success 'in order: the old home follows, and what is written there comes here' '
    echo "late" >late && away dfs-client put late /docs/ && dfs-client admin tree take /docs >out && cat out && tree_is home &&
    dfs-client stat /docs/late && dfs-client put late /docs/here && away dfs-client put late /docs/there &&
    dfs-client cat /docs/there | cmp - late && test_expect_code 4 dfs-client admin tree take /docs
'

test_expect_success 'with a dfs-link there it gets what is new here' '
    away dfs-client admin tree follow home:/docs && back_up &&
    wait_until 60 same_names /docs && wait_until 30 away_is follower &&
    wait_until 30 trees_say "/docs *primary *away:/docs *[0-9][0-9]:"
'

test_expect_success 'the same command brings it back' '
    away dfs-client admin tree take /docs && away_is home && echo again >again && away dfs-client put again /docs/ &&
    wait_until 60 same_names /docs && wait_until 30 tree_is follower && kill $back && wait $back
'

# Each side does what the other one does not see.
test_expect_success 'when the home is lost, the copy takes over as it is' '
    kill $link && wait $link && cluster_down away && dfs-client admin tree take /docs --lost >out && cat out && grep -q "as of 20" out && tree_is home &&
    put () { printf "%s\n" "$2" >x && dfs-client put x "/docs/a/$1.txt"; } &&
    put theirs "theirs 2" && put both "both there" && put back "back 1" && dfs-client rm /docs/a/gone2.txt /docs/a/back.txt && put stays "stays 2" &&
    dfs-cluster start "$PWD/away" &&
    put () { printf "%s\n" "$2" >x && away dfs-client put x "/docs/a/$1.txt"; } &&
    put mine "mine 2" && put both "both here" && put back "back 2" && away dfs-client rm /docs/a/gone1.txt /docs/a/stays.txt && put new "new" &&
    wait_until 30 trees_say "/docs: cluster away is not mirroring this directory, and accepts changes of its own.* dfs-client mirror create home:/docs /docs$"
'

# Its own dfs-link must not take it for a copy: what changed there would be gone.
test_expect_success 'the old home hears that it is none any more, takes no changes, and says what to do' '
    back_up && link_up && wait_until 60 away_is late && test_expect_code 1 away dfs-client put late /docs/refused 2>err && cat err && grep -q "read-only mirror of home:/docs: make the change on the primary" err &&
    away dfs-client trees >out && cat out && grep -q "^/docs: cluster home became the primary.*: dfs-client mirror create home:/docs /docs$" out &&
    wait_until 30 away_health degraded && grep "^warning MIRROR_OLD_PRIMARY .*home:/docs became the primary" out &&
    wait_until 30 trees_say "/docs: cluster away is not mirroring this directory, and accepts no changes" && test_expect_code 4 away dfs-client admin tree take /docs --lost 2>err && cat err &&
    away dfs-client cat /docs/a/mine.txt | grep -x "mine 2"
'

test_expect_success 'it comes back: nothing that somebody made is gone, and both sides are equal' '
    away dfs-client admin tree follow home:/docs >out && cat out && grep -q "sent 4 locally changed files .* with 1 conflict (" out &&
    wait_until 60 same_names /docs && wait_until 30 away_is follower && wait_until 30 away_health ok &&
    dfs-client get -r /docs/a got && (cd got && grep . *) >found && cat found &&
    cat >wanted <<-END &&
	back.txt:back 2
	both (from away, DATE).txt:both here
	both.txt:both there
	mine.txt:mine 2
	new.txt:new
	same.txt:same 1
	stays.txt:stays 2
	theirs.txt:theirs 2
	END
    sed "s/away, [-0-9. ]*)/away, DATE)/" found | diff wanted - && dfs-client conflicts >out && cat out && grep -q "/docs/a/both (from away" out
'

# The other cluster changes them: here all is as at its home.
test_expect_success 'a conflict ends as somebody says, and nothing else is taken for one' '
    two=$(cat out) && one=/docs/a/both.txt && dfs-client put late "/docs/a/letter (from anna).txt" &&
    test_expect_code 2 dfs-client conflicts keep "$two" 2>err && cat err && test_expect_code 2 dfs-client conflicts keep "$two" thsi 2>err && cat err && grep -q "the last operand must be .this." err &&
    for which in this that both; do test_expect_code 2 dfs-client conflicts keep "/docs/a/letter (from anna).txt" $which 2>err && cat err && grep -q "not a conflict file" err || return 1; done &&
    for which in this that both; do test_expect_code 3 dfs-client conflicts keep "${two}x" $which || return 1; done &&
    dfs-client cp "$two" /spare && dfs-client cp "$one" /other &&
    dfs-client conflicts keep "$two" both && dfs-client cat "/docs/a/both 2.txt" | grep -x "both here" && dfs-client cat "$one" | grep -x "both there" && test -z "$(dfs-client conflicts)" &&
    dfs-client cp /spare "$two" && dfs-client mv "$one" /kept && test_expect_code 3 dfs-client conflicts keep "$two" that 2>err && cat err && grep -q "no longer exists" err &&
    dfs-client mv /kept "$one" && dfs-client conflicts keep "$two" that && dfs-client cat "$one" | grep -x "both there" &&
    dfs-client cp /spare "$two" && dfs-client conflicts keep "$two" this && dfs-client cat "$one" | grep -x "both here" && test -z "$(dfs-client conflicts)" &&
    mkdir whole && cp late whole/ && dfs-client put -r whole /docs/ && dfs-client mv /docs/whole "/docs/both (from away, 2026-12-24 14.05)" && dfs-client put late /docs/both &&
    dfs-client conflicts keep "/docs/both (from away, 2026-12-24 14.05)" this && dfs-client cat /docs/both/late | cmp - late && wait_until 60 same_names /docs
'

# The old home is held in the middle of it, when a large file is under way, which no worker sends: it has yet to remove
# what went there. Directories are made just before files are copied, so /docs/aa marks that point. A file could not mark it:
# the stalled copy may hold all the memory of the client.
test_expect_success 'what is written, moved and made at the new home while the old one comes back stays as well' '
    dfs-client mkdir /docs/into /docs/under && for f in into/f under/f moved onto over; do echo "$f" >x && dfs-client put x /docs/$f || return 1; done && wait_until 60 same_names /docs &&
    end_job $back && away dfs-client admin tree take /docs --lost && dfs-client rm -r /docs/into /docs/under /docs/onto &&
    random_file large 100000000 L && dfs-client put large /docs/a/same.txt && dfs-client mkdir /docs/aa &&
    worker=$(cluster_pid home w1) && kill -STOP $worker && { dfs-client admin tree follow away:/docs >out 2>&1 & follows=$!; } &&
    { wait_until 30 away dfs-client stat /docs/aa; there=$?; kill -STOP $follows; kill -CONT $worker; test $there -eq 0; } &&
    away dfs-client put card /docs/a/same.txt && away dfs-client mv /docs/moved /docs/into/ && away dfs-client mkdir /docs/under/new && away dfs-client mv /docs/over /docs/onto &&
    kill -CONT $follows && wait $follows && cat out &&
    away dfs-client cat /docs/a/same.txt | cmp - card && away dfs-client conflicts >out && cat out && grep -q "/docs/a/same (from home" out && away dfs-client cat "$(cat out)" | cmp - large &&
    away dfs-client cat /docs/into/moved | grep -x moved && away dfs-client cat /docs/onto | grep -x over && away dfs-client stat /docs/under/new &&
    test_expect_code 3 away dfs-client stat /docs/into/f && test_expect_code 3 away dfs-client stat /docs/under/f && back_up && wait_until 60 same_names /docs
'

test_expect_success 'a takeover that broke off can be taken back at the old home' '
    test_expect_code 3 away dfs-client admin tree forget /dosc && away dfs-client mkdir /plain && away dfs-client admin tree forget /plain | grep "ordinary directory"
'

test_expect_success 'it ends cleanly' '
    kill $back $link && wait $back && wait $link && cluster_down home && cluster_down away
'

test_done
