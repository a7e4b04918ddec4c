#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A client that returns after its session has expired learns the truth about its last change"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/faults/lib.sh"

test_expect_success 'after 25 hours, a committed change is neither reported as lost nor applied again' '
    echo 25h kept | all_cases_pass 1 sleepers
'

test_expect_success 'after 11 minutes, a lost early reply is reported, and a call in flight is repeated' '
    echo 11m lost | all_cases_pass 1 sleepers
'

test_expect_success OLD 'a mount also reports a loss to its programs if the brokers are of release 5' '
    mkdir bin && ln -s "$builddir/client/dfs-mount" bin &&
    echo no lost | release 5 eval "PATH=\$PWD/bin:\$PATH && all_cases_pass 1 sleepers"
'

test_expect_success LONG 'the same holds for the other length of each absence' '
    printf "%s\n" "11m kept" "25h lost" | all_cases_pass 1 sleepers
'

test_done
