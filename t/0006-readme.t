#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The README's commands, typed as they stand, do what it says"
. "${srcdir:-.}/t/lib/cluster.sh"

# The commands of the README, from top to bottom. t/6030 checks their output on this machine.
sed -n -e '/^\.\/quickstart/p' -e 's/^\$ //p' "$srcdir/README.md" >typed

test_expect_success 'the README has the commands to set up dfs and to use it' '
    test $(grep -c "^\./quickstart" typed) -eq 3 && test $(grep -c "^dfs-" typed) -ge 6
'

cat >fresh <<'EOF'
set -ex
cp -r /host ~/source
cd ~/source
grep "^\./quickstart" typed >setup
grep -v "^\./quickstart" typed >hand
export MAKEFLAGS="TESTS=t/1000-files.t check_PROGRAMS="
. ./setup
unshare --net sh -exc "ip link set lo up; . ./hand"
diff -r doc restored
man -w dfs-client dfs-client-admin
test -s /usr/local/share/doc/dfs/start/tutorial.md
EOF
for suite in bookworm trixie; do
    test_expect_success LONG,NAMESPACES,GIT "all of it, on a fresh machine with Debian's $suite" '
        git clone -q "$srcdir" '$suite' && cp typed fresh '$suite'/ &&
        (cd '$suite' && "$srcdir/t/lib/debian" '$suite' bash /host/fresh)
    '
done

test_done
