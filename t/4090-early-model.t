#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="spin finds no way to lose an early reply when one broker forgets its unsynced entries"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without spin

# search DEFINITION…: explores the states of the model, and writes the file `result`.
search () {
    cp "$srcdir/t/sim/raft/early_replies.pml" . && spin "$@" -a early_replies.pml &&
        cc -O1 -w -DSAFETY -DNOREDUCE -DMEMLIM=4000 -o pan pan.c && ./pan -m100000 -n | tee result
}
is_safe () {
    search "$@" && grep "errors: 0" result && ! grep "not completed\|too small" result
}
is_unsafe () {
    search "$@" && grep "assertion violated" result
}

test_expect_success 'three brokers are safe with three terms and one entry' 'is_safe -DENTRIES=1'
test_expect_success LONG 'three brokers are safe with three terms and two entries' 'is_safe'
test_expect_success LONG 'five brokers are safe with two terms and one entry' 'is_safe -DBROKERS=5 -DTERMS=2 -DENTRIES=1'
test_expect_success 'a plain quorum is unsafe' 'is_unsafe -DENTRIES=1 -DHOLDERS=QUORUM'
test_expect_success 'votes that ignore unsynced entries are unsafe' 'is_unsafe -DENTRIES=1 -DVOTING_LOG=disk'
test_expect_success 'two brokers that forget can lose the entry' 'is_unsafe -DENTRIES=1 -DTOLERATED=2'

test_done
