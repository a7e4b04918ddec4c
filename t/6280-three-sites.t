#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Three sites look like one tree, also while one of them is away"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

# Host I is site sI, with files of its own in $S.
S=$PWD/site DFS_CONFIG=$PWD/site/cluster.cfg
export DFS_CONFIG
at () { # SITE COMMAND…
    site=$1 && shift && on "$site" timeout 600 dfs-client "$@"
}
knows () { # SITE OTHER
    at "$2" admin cluster card >card && at "$1" admin cluster add card
}
follows () { # SITE PATH…: they are there, whole
    site=$1 && shift && at "$site" trees --json >trees && test "$(json 0.here trees)" = follower && test "$(json 1.here trees)" = follower &&
        for path in "$@"; do at "$site" stat "$path" || return 1; done
}
# What follows is to be waited for: other sites have a moment to answer, and copies are looked for in those that do.
sites_say () { # SITE LINE…: with lines that begin so
    at "$1" clusters --timeout 15 >out && shift && for line in "$@"; do grep "^$line" out || return 1; done
}
reads () { # FILE WORDS SITE PATH [SECONDS]: it is that, and told so; no words: nothing is told
    file=$1 words=$2 && shift 2 && at "$1" cat "$2" ${3+--timeout "$3"} >out 2>err && cmp out "$file" &&
        if test -n "$words"; then grep "$words" err; else test ! -s err; fi
}
finds_hello () { # OPERAND…
    at 1 find --config "$DFS_CONFIG" "$@" >out && echo /docs/hello | cmp - out
}
gets_docs () { # SITE
    rm -rf got && at "$1" get -r /docs/ got && diff -r docs got && at "$1" ls /docs >out && grep -x hello out
}

test_expect_success HOSTS 'three sites; the first one knows the others, and the third one follows both' '
    hosts_up 3 && hosts_site 3 && wait_until 10 host_reaches 1 3 && for i in 1 2 3; do
        on $i dfs-cluster init "$S" --name s$i --host 10.88.0.$i --workers 1 --replicas 1 && patient h$i/cluster.cfg && on $i dfs-cluster start "$S" || return 1
    done && knows 1 2 && knows 1 3 && knows 3 1 && knows 3 2 &&
    mkdir -p docs/deep plant && random_file docs/deep/big 5000000 1 && echo hello >docs/hello && echo plan >plant/plan && at 1 put -r docs / && at 2 put -r plant / &&
    at 3 admin tree follow s1:/docs && at 3 admin tree follow s2:/plant /copies/plant && printf "links\n    l1\n        host = 10.88.0.3\n" >>h3/cluster.cfg &&
    on 3 dfs-cluster start "$S" l1 && wait_until 60 follows 3 /docs/deep/big /copies/plant/plan
'

test_expect_success HOSTS 'all is one tree from the first one' '
    at 1 admin tree mount s2:/plant /plant && at 1 cat /plant/plan | cmp - plant/plan &&
    wait_until 30 sites_say 1 "s1 (local) *ok" "s2 *ok" "s3 *ok" && cat out && for i in 2 3; do at $i mkdir /projects && at $i share /projects clusters --write || return 1; done &&
    at 1 admin tree spread /projects s2 s3 && at 1 put -r docs /projects/ && at 1 where /projects/docs/hello >out && cat out && grep -q "s[23]:/projects/docs/hello$" out &&
    at 1 get -r /projects/docs spread && diff -r docs spread
'

test_expect_success HOSTS 'while the second one is away, the first one reads the copy of the third one' '
    host_cut 2 && wait_until 30 reads plant/plan "^cluster s2 is unreachable; reading from its mirror s3:/copies/plant, as of 20" 1 /plant/plan 15 && cat err &&
    test_must_fail at 1 --timeout 15 put docs/hello /plant/ && wait_until 30 sites_say 1 "s2 *unreachable" && cat out && host_heal 2
'

test_expect_success HOSTS 'while the servers of the first one are away, its people read that, too' '
    on 1 dfs-cluster stop "$S" && wait_until 30 reads docs/hello "^cluster s1 is unreachable (.*); reading from its mirror s3:/docs, as of 20" 1 /docs/hello && cat err &&
    wait_until 30 finds_hello hello /docs && wait_until 30 finds_hello /docs hello &&
    wait_until 30 eval "at 1 find /docs | grep -x /docs/hello" &&
    wait_until 30 gets_docs 1 && test_expect_code 6 at 1 cat /projects/docs/hello 2>err && cat err &&
    test_expect_code 6 at 1 put docs/hello /docs/new 2>err && on 1 dfs-cluster start "$S" && wait_until 30 reads docs/hello "" 1 /docs/hello
'

test_expect_success HOSTS 'they stop' '
    for i in 1 2 3; do on $i dfs-cluster stop "$S" && cluster_clean h$i || return 1; done
'

test_done
