#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Acknowledged files and the brokers' counters survive the loss of power on all hosts"
. "${srcdir:-.}/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"

fuse_prereq
mounts_prereq

test_expect_success LONG,FUSE,MOUNTS 'ten power cuts lose nothing' '
    "$srcdir/t/bench/rack/power-cuts" 10 | tee out &&
    grep -q "acknowledged files survived 10 power cuts" out
'

test_done
