#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The benchmark that people run first: on ports of its own, and no figures of steps that failed"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'it runs beside whatever runs here already' '
    TMPDIR=$SHARNESS_TEST_DIRECTORY "$srcdir/t/bench/run" "$builddir" 1 3 1 >out 2>err && cat out err && test ! -s err &&
    test "$(grep -c "^dfs .* curve " out)" -eq 10 && test "$(grep -c "^dfs .* none " out)" -eq 8
'

test_expect_success 'a step that takes less than one clock tick has no figure' '
    eval "$(sed -n "/^row ()/,/^}/p; /^ratio ()/,/^}/p" "$srcdir/t/bench/run")" &&
    echo 0.0000 0.00 >instant && echo 1.0 0.50 >fast && echo 2.0 1.00 >slow &&
    { row put none 1000 1 instant && row repair none 0 1 fast && ratio get fast instant && ratio get instant fast; } >out &&
    test "$(grep -c "too short to measure" out)" -eq 4 &&
    ratio get fast slow | grep " 2.00 times the speed, 0.50 times the CPU"
'

test_expect_success 'a step that fails ends it, and is named with its reason' '
    mkdir -p stub/client && printf "#!/bin/sh\nexit 0\n" >stub/client/dfs-cluster &&
    printf "#!/bin/sh\necho no room >&2\nexit 1\n" >stub/client/dfs-client && chmod +x stub/client/* &&
    test_expect_code 1 env TMPDIR="$SHARNESS_TEST_DIRECTORY" "$srcdir/t/bench/run" stub 1 3 1 >out 2>err && cat err &&
    grep -x "no room" err && grep "^run: failed: dfs-client put " err && test "$(grep -c "^dfs" out)" -eq 0
'

test_expect_success LONG 'the benchmark of rate limits prints all of its ratios' '
    TMPDIR=$SHARNESS_TEST_DIRECTORY "$srcdir/t/bench/limits" "$builddir" 0.3 2 >out 2>err && cat out err && test ! -s err &&
    test "$(grep -c " ratio [0-9.]*  goal " out)" -eq 15
'

test_expect_success LONG 'the benchmark of encryption prints all of its ratios' '
    TMPDIR=$SHARNESS_TEST_DIRECTORY "$srcdir/t/bench/encryption" "$builddir" 2 1 >out 2>err && cat out err && test ! -s err &&
    test "$(grep -cE " [0-9]+[.][0-9]{2}  .* (MB/s|us)$" out)" -eq 9
'

test_expect_success 'the benchmark of growth prints a row for each batch, and its ratios' '
    TMPDIR=$SHARNESS_TEST_DIRECTORY "$srcdir/t/bench/growth.py" "$builddir" 20 2 >out && cat out &&
    test "$(grep -cE "^ +[24]0( +[0-9.]+){6}$" out)" -eq 2 && grep "^last batch / first batch: put [0-9]" out
'

test_expect_success openssl 'a comparison has a column for each release, and a value for each round' '
    TMPDIR=$SHARNESS_TEST_DIRECTORY python3 -B "$srcdir/t/bench/compare.py" "$builddir" put 100x2 --percent 1 --rounds 2 \
        --earlier "$builddir" >out && cat out &&
    test "$(grep -cE "^[|] 1 MB, [^|]*([|] [0-9.,]+ ){2}[|]$" out)" -eq 3 &&
    test "$(grep -oE "[[][0-9.]+, [0-9.]+]" out | wc -l)" -eq 6
'

test_done
