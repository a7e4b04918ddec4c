#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The lock of a file server admits one holder; t/hosts/standby.t tests the real services"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without dfs-mount

# compete NAME PATH: starts a server that records its actions in the file "events".
compete () {
    printf '#!/bin/sh\necho %s $1 >>events\n' "$1" >"$1" && chmod +x "$1" &&
        { dfs-mount --lock-for "./$1" -o nofail,dfs-user=files "dfs:$2" unused 2>"$1.log" & }
}
has_renewed () { test "$(grep -c "$1 up" events)" -ge 3; }

test_expect_success 'the second server starts only after the first has stopped' '
    cluster_up c --workers 1 --replicas 1 && dfs-client mkdir /office && dfs-client key add files --mount --dir /office &&
    compete first /office && first=$! && wait_until 60 grep up events &&
    compete second /office/ && second=$! && wait_until 60 has_renewed first &&
    kill $first && wait $first && wait_until 60 grep second events &&
    test "$(uniq events | xargs)" = "first up first down second up"
'

test_expect_success 'a server stops if another file replaces the locked one' '
    echo | dfs-client put - /office/new && dfs-client mv /office/.file-server /office/old && dfs-client mv /office/new /office/.file-server &&
    wait_until 60 grep "second down" events && ! wait $second && grep /.file-server second.log
'

test_expect_success 'a server stops if its key is revoked' '
    compete third /office && third=$! && wait_until 60 grep "third up" events && dfs-client key remove files &&
    wait_until 60 grep "third down" events && ! wait $third && cluster_down c
'

test_done
