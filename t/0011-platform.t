#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs follows the conventions of the platform for listening sockets, pipes, headers and exit"
. "${srcdir:-.}/t/lib/cluster.sh"

library=$builddir/client/.libs/libdfs.so.0 headers=$srcdir/client/lib
test -z "${DFS_TEST_PROGRAMS-}" || library=$DFS_TEST_PROGRAMS/lib/libdfs.so.0 headers=$DFS_TEST_PROGRAMS/include

# listens_on_loopback NAME NODE…: each node has listening TCP or UDP sockets, and all of them are on 127.0.0.1.
listens_on_loopback () {
    name=$1 && shift && ss -Hlntup >sockets &&
        for node; do
            grep "pid=$(cluster_pid "$name" "$node")," sockets >own && ! awk '{ print $5 }' own | grep -v "127[.]0[.]0[.]1" || return 1
        done
}

test_expect_success 'a new local cluster listens only on loopback, including a worker that is added later' '
    cluster_up c --brokers 3 --workers 1 --gateways 1 --encrypt && dfs-cluster add-worker c w2 --host localhost &&
    random_file f 3000000 f && dfs-client put --replicas 2 f /f && dfs-client cat /f >out && cmp f out &&
    listens_on_loopback c b1 b2 b3 w1 w2 g1
'

test_expect_success 'a cluster for several hosts is not bound to loopback' '
    dfs-cluster init several --host 192.0.2.1 && grep "host = 192.0.2.1" several/cluster.cfg && ! grep bind several/cluster.cfg
'

# A piped configuration has no directory, so it needs absolute paths and fixed ports.
piped_config () {
    printf '\357\273\277' && seq -f "# This comment makes the file larger than the buffer of a pipe: %g" 2000 &&
        sed "s|^    keys = keys|    keys = $PWD/c/keys|" c/cluster.cfg |
        awk '/^    [bg][0-9]$/ { ready = "c/run/" $1 ".ready"; while ((getline line <ready) > 0) if (split (line, w) && w[1] == "ports") port = w[2] }
            port && /port = / { sub (/0/, port); port = 0 } { print }'
}
test_expect_success 'a configuration can come from a pipe, also for a command that reads it twice' '
    piped_config | dfs-client --config /dev/stdin cat /f >out && cmp f out &&
    piped_config | dfs-client --config /dev/stdin login >out && grep "#login=" out &&
    piped_config | DFS_CONFIG=/dev/stdin dfs-client login >out && grep "#login=" out &&
    sed s/one-host/piped/ "$srcdir/etc/examples/one-host.cfg" | dfs-cluster init piped --from /dev/stdin && grep "^workers" piped/cluster.cfg
'

test_expect_success 'an empty or endless pipe is refused with its cause' '
    true | test_must_fail dfs-client --config /dev/stdin ls / 2>err && grep "/dev/stdin.*pipe" err &&
    yes | test_must_fail dfs-client --config /dev/stdin ls / 2>err && grep "larger than" err
'

for order in before after; do
    test_expect_success "transfers continue during the exit of a program that used OpenSSL $order it loaded libdfs" '
        random_file $order 3000000 $order &&
        ASAN_OPTIONS=detect_leaks=0 "$builddir/t/lib/exit_busy" "$library" $order $order /$order $order.copy && cmp $order $order.copy
    '
done

test_expect_success 'each public header compiles alone in strict ISO C' '
    for header in "$srcdir/common/dfs_error.h" "$headers"/dfs*.h; do
        for standard in c99 c11 c2x; do
            echo "#include <${header##*/}>" |
                ${CC:-gcc} -std=$standard -Wall -Wextra -Wpedantic -Werror -I"$headers" -I"$srcdir/common" -fsyntax-only -x c - || return 1
        done
    done
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
