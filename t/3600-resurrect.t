#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="All brokers' disks are lost under load: the workers' disks bring the cluster back"
. "${srcdir:-.}/t/lib/cluster.sh"
C=$PWD/c/cluster.cfg

# What the workers know by now.
kept () { dfs-cluster resurrect --look "${1-c}" | awk '$2 == "names" && $3 > n { n = $3 } END { print n + 0 }'; }
keep_up_to () { test "$(kept "${2-c}")" -ge "$1"; }
all_keep () { test "$(dfs-cluster resurrect --look c | awk '$2 == "names" && $3 > 0' | wc -l)" -eq 3; }
set_aside () { ls e/data/w?/names.$v | head -n 1 | grep .; }
at_work () { test "$(cat led/* | wc -l)" -gt 100; }
version () { dfs-client stat --json "$1" | perl -ne 'print $1 if /"version": *(\d+)/'; }

test_expect_success 'names lie on the workers, too, soon after they are acknowledged' '
    cluster_up c --brokers 3 --workers 3 --chunk-size 64KiB && wait_until 30 health_is ok && mkdir led tree &&
    random_file tree/a 300000 1 && random_file tree/b 10 2 && dfs-client put -q -r tree / && v=$(version /tree/b) &&
    wait_until 60 keep_up_to "$v" && wait_until 60 all_keep && dfs-client rm /tree/b
'

test_expect_success 'while brokers are there, it takes nothing from them' '
    dfs-cluster resurrect c >out && cat out && grep "newest metadata backup: .* files, on worker w[123] (workers with a backup: 3)" out && grep "no recovery is needed" out &&
    test_expect_code 4 dfs-cluster resurrect --go c 2>err && cat err && grep "still has its metadata" err && wait_until 30 health_is ok
'

test_expect_success 'all brokers are lost, with their disks, at work' '
    { "$builddir/t/lib/ledger" run "$C" led 3 100000 >load 2>load.err & load_pid=$!; } && wait_until 60 at_work &&
    mkdir before && cp -r led before/ && dfs-client put -q tree/b /marker && v=$(version /marker) && begun=$(date +%s) &&
    wait_until 60 keep_up_to "$v" && echo "kept after $(($(date +%s) - begun)) s" &&
    for b in b1 b2 b3; do dfs-cluster kill c $b KILL || return 1; done && kill -KILL $load_pid && rm -rf c/data/b1 c/data/b2 c/data/b3 &&
    test_must_fail dfs-cluster start c 2>err && cat err && grep "dfs-cluster recover" err
'

# The helper that restores a broker outlives a killed resurrect. Here the first helper pauses just before its
# broker reads the backup, while a second helper has received only the start of it.
test_expect_success 'a second resurrect does not truncate the backup that the first one is restoring' '
    mkdir paused o2 && cp "$builddir/client/dfs-cluster" paused/ && cp -R c/cluster.cfg c/keys o2 && mkdir o2/run &&
    printf "#!/bin/sh\n: >arrived; read -r _ <proceed; exec \"%s\" \"\$@\"\n" "$builddir/broker/dfs-broker" >paused/dfs-broker &&
    chmod +x paused/dfs-broker && mkfifo proceed input && index=$(kept) &&
    cp c/data/$(dfs-cluster resurrect --look c | awk "\$3 == $index { print \$1; exit }")/names backup &&
    { paused/dfs-cluster resurrect --write $index --here o2 b1 <backup >first 2>&1 & first=$!; } && wait_until 30 test -e arrived &&
    { dfs-cluster resurrect --write $index --here o2 b1 <input & second=$!; } && exec 8>input && head -c 70000 backup >&8 &&
    echo >proceed && { wait $first; code=$?; exec 8>&-; cat first; test $code -eq 0; } && ! wait $second &&
    dfs-broker --config o2/cluster.cfg --node b1 --dump >dump && grep -q marker dump && test "$(ls o2/run | xargs)" = "b1.disks b1.marks"
'

# One that was killed when it had just ended has left nothing to do.
resurrected () { dfs-cluster resurrect --go c 2>err || grep "still has its metadata" err; }
test_expect_success 'the command brings it back, also when it is killed at any point' '
    whole= && for t in 0.2 0.5 1 2 4; do ! timeout -s KILL $t dfs-cluster resurrect --go c || { whole=t; break; }; done &&
    { test "$whole" || wait_until 240 resurrected; } && wait_until 60 health_is ok &&
    dfs-client admin brokers >out && cat out && test $(grep -c "^b[123] " out) -eq 3
'

test_expect_success 'every file that was acknowledged is there, by content' '
    rm -f before/led/stop && "$builddir/t/lib/ledger" check "$C" before/led && dfs-client get -q /tree/a back && cmp tree/a back &&
    dfs-client get -q /marker back && cmp tree/b back && all_verified && dfs-client status >out && grep "restored from a backup" out
'

test_expect_success 'one broker less is no matter again; nothing is wrong in any namespace' '
    dfs-cluster kill c b1 KILL && dfs-client put -q tree/b /after && dfs-cluster start c b1 && wait_until 60 health_is ok && cluster_down c &&
    for b in b1 b2 b3; do dfs-broker --config "$C" --node $b --fsck || return 1; done
'

test_expect_success 'with everything stopped, and on a machine that has the config and the keys alone, too' '
    rm -rf c/run c/data/b1 c/data/b2 c/data/b3 && wait_until 240 dfs-cluster resurrect --go c &&
    dfs-client get -q /tree/a back && cmp tree/a back && cluster_down c
'

test_expect_success 'brokers that were rolled back do not damage the backup on the workers' '
    cluster_up e --workers 2 && dfs-cluster stop e && cp -a e/data/b1 early && dfs-cluster start e &&
    for i in $(seq 20); do dfs-client mkdir /$i || return 1; done &&
    dfs-client put -q tree/a /a && v=$(version /a) && dfs-cluster restart e w1 w2 && wait_until 60 keep_up_to "$v" e &&
    dfs-cluster stop e && rm -r e/data/b1 && mv early e/data/b1 && dfs-cluster start e &&
    wait_until 60 set_aside && for i in $(seq 40); do dfs-client mkdir /new$i || return 1; done &&
    dfs-cluster stop e && rm -r e/data/b1 && dfs-cluster mark --new e b1 &&
    dfs-broker --config e/cluster.cfg --node b1 --restore "$(set_aside)" && dfs-cluster start e &&
    dfs-client cat /a | cmp - tree/a && cluster_down e
'

test_expect_success 'a cluster whose workers have no names says so' '
    dfs-cluster init o --base-port 0 --workers 1 && test_expect_code 3 dfs-cluster resurrect o 2>err && cat err && grep "no reachable worker has a metadata backup" err
'

test_done
