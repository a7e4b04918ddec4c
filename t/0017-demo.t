#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The demo fits on a screen, verifies its steps, and leaves a working login link"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

test_expect_success 'the demo ends with a healthy cluster, whose login link works' '
    TMPDIR=$PWD "$srcdir/etc/demo" "$builddir" --keep >out && ln -s dfs-demo-*/demo c && cat out &&
    test "$(wc -l <out)" -le 24 && grep "cluster demo: ok" out && open_link "$(grep -o "http.*#login=.*" out)" &&
    cluster_down c && rm -r c dfs-demo-*
'

test_expect_success 'a wrong download stops the demo, which removes its cluster' '
    mkdir -p faulty/client && ln -s "$builddir/broker" "$builddir/worker" faulty && cat >faulty/client/dfs-client <<-EOF &&
	#!/bin/sh
	"$builddir/client/dfs-client" "\$@" && { test "\$1" != download || echo >>back/large; }
	EOF
    chmod +x faulty/client/dfs-client && test_expect_code 1 env TMPDIR="$PWD" "$srcdir/etc/demo" faulty --keep 2>err &&
    grep "has failed: diff" err && test -z "$(find . -name "dfs-demo-*")"
'

test_done
