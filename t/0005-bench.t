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

# Prints the directory in which report.py keeps the outputs of the build in ./fake.
output_directory () { # VERSION PROCESSOR PERCENT
    PYTHONPATH=$srcdir/t/bench python3 -B -c 'import sys, pathlib, report, report_tables
setup = report_tables.Setup(sys.argv[1], sys.argv[2], True, True, "6.1", {})
print(report.output_directory(pathlib.Path("fake"), setup, int(sys.argv[3])))' "$@"
}
# Runs a shell command as a part of report.py, whose output is the file "part".
measure_part () {
    PYTHONPATH=$srcdir/t/bench python3 -B -c 'import sys, pathlib, report
sys.exit(not report.measure(["/bin/sh", "-c", sys.argv[1]], pathlib.Path("part"), {}))' "$1"
}

test_expect_success 'the report keeps the outputs of other versions, machines, sizes and builds apart' '
    mkdir -p fake/broker fake/worker fake/client/.libs &&
    (cd fake && touch broker/dfs-broker worker/dfs-worker client/dfs-client client/dfs-gateway client/dfs-mount client/.libs/libdfs.so.0) &&
    output_directory 1.0 one 100 >first && output_directory 1.0 one 100 | test_cmp first - &&
    { output_directory 1.1 one 100 && output_directory 1.0 two 100 && output_directory 1.0 one 2; } >others &&
    echo rebuilt >fake/client/.libs/libdfs.so.0 && output_directory 1.0 one 100 >>others &&
    test "$(sort -u first others | wc -l)" -eq 5
'

test_expect_success 'the report repeats a part only if it has failed or its command has changed' '
    for command in "exit 1" "echo failed: step"; do
        test_expect_code 1 measure_part "$command" && test ! -e part || return 1
    done &&
    measure_part "echo a >>runs" && measure_part "echo a >>runs" && measure_part "echo b >>runs" &&
    test "$(xargs <runs)" = "a b"
'

# Runs the lint check on a valid tree of version 1.2.3, after a sed script has edited one of its files.
lint_after () { # FILE SED-SCRIPT
    mkdir -p tree/doc/reference && echo "AC_INIT([dfs], [1.2.3], [])" >tree/configure.ac &&
    printf "%s\n" "## Performance" "<!-- begin generated: speed -->" "Results of dfs 1.2.3:" "| A | B |" "| --- | --- |" \
        "<!-- end generated -->" | tee tree/README.md >tree/doc/reference/performance.md &&
    printf "%s\n" "## Manual" "| Part | Content |" "|---|---|" >>tree/README.md &&
    sed -i "$2" "tree/$1" && (cd tree && python3 "$srcdir/t/lint/performance.py") >found
}

test_expect_success 'lint rejects results of another version, and results outside a generated block' '
    for page in README.md doc/reference/performance.md; do
        lint_after $page "" && test_must_be_empty found &&
        test_expect_code 1 lint_after $page "s/1.2.3/1.2.2/" && grep "^$page: the block speed names 1.2.2 instead of 1.2.3" found &&
        test_expect_code 1 lint_after $page "s/| B/| dfs 1.1.0/" && grep "^$page: .* names 1.1.0 and 1.2.3 " found &&
        test_expect_code 1 lint_after $page "/^Results/d" && grep "^$page: .* names no version" found &&
        test_expect_code 1 lint_after $page "/generated/d" && grep "^$page: has no generated results" found &&
        test_expect_code 1 lint_after $page "1a |---|---|" && grep "^$page: has a table of results outside" found || return 1
    done
'

test_expect_success 'lint allows 2,000 words on the performance page' '
    page=doc/reference/performance.md && lint_after $page "" && missing=$((2000 - $(wc -w <tree/$page))) &&
    lint_after $page "1a $(seq -s " " $missing)" &&
    test_expect_code 1 lint_after $page "1a $(seq -s " " 0 $missing)" && grep "has 2001 words" found
'

test_done
