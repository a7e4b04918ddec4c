#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="df, status, explain, verify, analyze, the metrics and the web interface report stored forms, savings and shards"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

# The workers w1 to w5 have an SSD for replicas and an HDD for shards. Rack a holds w1 to w3, and rack b the others.
# The file /coded/f has two chunks of 3 MiB, so each worker has two shards of 1 MiB under the code 3+2.
MiB=1048576
plain=$((2 * MiB)) small=300000 cold=$((3 * MiB / 2))

# has FILE PATH=VALUE…: the JSON file has these values.
has () (
    file=$1
    shift
    for pair; do
        actual=$(json "${pair%%=*}" "$file")
        test "$actual" = "${pair#*=}" || { echo "$file: expected $pair, but found $actual" >&2; exit 1; }
    done
)
# reports "COMMAND" PATH=VALUE…: the JSON output of the dfs-client command has these values. It is kept in out.json.
reports () {
    reports_command=$1
    shift
    dfs-client $reports_command --json >out.json && has out.json "$@"
}
# lines FILE PATTERN…: each extended regular expression matches a line of FILE.
lines () (
    file=$1
    shift
    for pattern; do
        grep -qE -e "$pattern" "$file" || { echo "$file: no line matches $pattern" >&2; cat "$file" >&2; exit 1; }
    done
)
metrics_have () {
    curl -sf -H "Authorization: Bearer $(cat token)" "$web/metrics" >metrics &&
        for sample; do grep -qxF "$sample" metrics || { echo "missing: $sample" >&2; return 1; }; done
}
# old_client N COMMAND…: runs the client of release N, with a configuration that has only keys that it knows.
old_client () {
    old_n=$1
    shift
    release "$old_n" dfs-client "$@" --config c/old.cfg
}

test_expect_success 'an empty cluster reports no savings' '
    { "$builddir/t/lib/s3_serve" s3 & } && server=$! && wait_until 30 test -s s3/port &&
    cluster_make c --workers 5 --replicas 2 --chunk-size 3MiB --inline-max 0 --gateways 1 &&
    sed -i -e "s|local/\(w[123]\)|a/\1|" -e "s|local/\(w[45]\)|b/\1|" c/cluster.cfg &&
    sed "/^gateways/,/^[a-z]/{/^gateways/d;/^ /d;}; /compress/d" c/cluster.cfg >c/old.cfg && patient && no_scrub &&
    sed -i "s|data = \(data/w.\)\$|&, \1b\n        class = ssd, hdd|" c/cluster.cfg &&
    for w in w1 w2 w3 w4 w5; do dfs-worker --node $w --format "$PWD/c/data/${w}b" || return; done &&
    dfs-cluster start "$PWD/c" && web=http://127.0.0.1:$(gateway_port c g1 web) && login &&
    dfs-client login --metrics >token &&
    reports df storage.count=0 storage.bytes_saved=0 && dfs-client df >out && test_must_fail grep TIER out
'

test_expect_success 'df counts plain and compressed replicas' '
    random_file plain $plain 1 && random_file small $small 2 &&
    yes "a line that compresses well" | head -c $((3 * MiB)) >text && dfs-client put plain small text / &&
    reports "explain /text" 0.replicas.0.compressed=true 0.replicas.0.bucket=false 0.survives=1 &&
    packed=$(json 0.replicas.0.bytes_stored out.json) && test "$packed" -lt 100000 &&
    wait_until 30 reports df storage.count=6 storage.tiers.hdd.count=0 \
        storage.tiers.ssd.forms.plain.bytes_stored=$((2 * (plain + small))) storage.forms.plain.bytes_saved=0 \
        storage.forms.compressed.bytes_data=$((6 * MiB)) storage.forms.compressed.bytes_stored=$((2 * packed)) \
        storage.bytes_saved=$((6 * MiB - 2 * packed)) &&
    dfs-client explain /text >out && lines out "replica, compressed +$packed +1$" "survives the loss of any 1 worker$"
'

test_expect_success 'df and status count shards, their savings and the finished conversions' '
    dfs-client admin policy create coded --replicas 2 --code 3+2 --code-after 0 --lower-tolerance accept && dfs-client mkdir /coded &&
    dfs-client admin policy assign coded /coded && random_file f $((6 * MiB)) 3 && dfs-client put f /coded/f &&
    stored=$((10 * MiB + 2 * (plain + small + packed))) &&
    for command in df status; do
        wait_until 60 reports $command storage.count=16 storage.tiers.hdd.forms.coded.count=10 \
            storage.forms.coded.bytes_data=$((6 * MiB)) storage.forms.coded.bytes_stored=$((10 * MiB)) \
            storage.forms.coded.bytes_saved=$((2 * MiB)) storage.bytes_stored=$stored \
            storage.coding.done=2 storage.coding.bytes_done=$((6 * MiB)) storage.coding.active=0 \
            storage.stripes_degraded=0 workers.w3.shards=2 workers.w3.bytes_by_tier.hdd=$((2 * MiB)) \
            bytes_logical=$((9 * MiB + plain + small)) &&
        dfs-client $command >out && cat out &&
        lines out "^HDD +erasure-coded +10 +6.00 MiB +10.0 MiB +2.00 MiB \(17%\)$" \
            "^storage: 11.3 MiB logical, 14.6 MiB stored, 8.00 MiB \(35%\) saved compared with 2 plain replicas$" \
            "^erasure coding: 0 chunks queued, 0 active, 2 done \(6.00 MiB\), 0 blocked$" || return
    done
'

test_expect_success 'explain lists each shard, and verify finds complete stripes' '
    reports "explain /coded/f" 1.code=3+2 1.survives=2 1.rule=met 1.lost=false && test -z "$(json 1.replicas out.json worker)" &&
    json 1.shards out.json index parity bytes_stored | sort >actual &&
    printf "%s $MiB\n" "0 false" "1 false" "2 false" "3 true" "4 true" >expected && test_cmp expected actual &&
    test "$(json 1.shards out.json worker | sort | tr -d "\n")" = w1w2w3w4w5 &&
    dfs-client explain /coded/f >out && cat out &&
    lines out "data shard 0 of 3\+2 +$MiB +2$" "parity shard 4 of 3\+2 +$MiB +2$" "^code 3\+2 .*: met$" "any 2 workers$" &&
    reports verify replicas=6 shards=10 stripes.complete=2 stripes.degraded=0 missing=0 &&
    dfs-client verify >out && lines out "^stripes as found: 2 complete, 0 degraded, 0 unreadable$" "6 replicas, 10 shards: 0 corrupt"
'

# The text is larger than 1 MiB, but its stored form is not.
test_expect_success 'analyze separates replicas from shards, and finds the chunks that are too small to be coded' '
    reports analyze stored.chunks=6 stored.shards=10 chunk_forms.replicated=3 chunk_forms.coded=2 \
        chunk_forms.too_small.chunks=2 chunk_forms.too_small.bytes=$((3 * MiB + small)) chunk_forms.estimated=false &&
    dfs-client analyze >out && cat out &&
    lines out " 2.00 replicas per replicated chunk" "^too small for erasure coding .*: 3.29 MiB in 2 chunks$"
'

# Each replicated chunk has one replica in each rack.
test_expect_success 'a prediction counts shards for workers, disks and failure domains' '
    reports "analyze --fail w2:2" unreadable_chunks=0 degraded_chunks=2 exposed_chunks=0 repair_replicas=0 \
        repair_shards=2 repair_bytes=$((2 * MiB)) workers_left=5 unplaceable_chunks=0 &&
    reports "analyze --fail w4:1 --fail w5:1" degraded_chunks=3 repair_replicas=3 repair_shards=0 \
        repair_bytes=$((plain + small + packed)) &&
    reports "analyze --fail w4 --fail w5" unreadable_chunks=0 degraded_chunks=5 exposed_chunks=5 repair_shards=4 &&
    grep -v bytes_free out.json >expected && reports "analyze --fail b" workers_left=3 &&
    grep -v bytes_free out.json >actual && test_cmp expected actual &&
    reports "analyze --fail a" unreadable_chunks=2 unreadable_bytes=$((6 * MiB)) degraded_chunks=3 repair_shards=0 &&
    reports "analyze --fail a --fail b" unreadable_chunks=5 degraded_chunks=0 workers_left=0 &&
    dfs-client analyze --fail a >out && cat out &&
    lines out "^if a fails:$" "^  2 chunks \(6.00 MiB\) would become unreadable$" "rewrite 3 replicas and 0 shards"
'

test_expect_success 'a prediction refuses unknown names' '
    for name in w9 w1:3 w1:0 w1: a/w ""; do
        test_expect_code 3 dfs-client analyze --fail "$name" 2>err && lines err "no such worker|no usable disk" || return
    done && test_expect_code 2 dfs-client analyze --fail w1 /coded
'

test_expect_success 'the gateway reports the same figures' '
    wait_until 30 metrics_have "dfs_storage_objects{tier=\"hdd\",form=\"coded\"} 10" \
        "dfs_storage_data_bytes{tier=\"hdd\",form=\"coded\"} $((6 * MiB))" \
        "dfs_storage_stored_bytes{tier=\"ssd\",form=\"compressed\"} $((2 * packed))" \
        "dfs_storage_saved_bytes{tier=\"hdd\",form=\"coded\"} $((2 * MiB))" \
        "dfs_converted_chunks_total{to=\"coded\"} 2" "dfs_converted_chunks_total{to=\"bucket\"} 0" "dfs_stripes_degraded 0" &&
    api GET status -f >out.json && has out.json status.storage.bytes_stored=$stored &&
    api GET "what-if?worker=w1,w2,w3" -f >out.json && has out.json unreadable_chunks=2 others=2 &&
    test "$(api GET "what-if?worker=w9" -o out -w "%{http_code}")" = 404
'

test_expect_success OLD 'clients of earlier releases see a healthy stripe as intact' '
    for n in $releases; do
        old_client $n explain --json /coded/f >out.json && has out.json 0.lost=false 0.rule=met &&
        old_client $n verify --json >out.json && has out.json replicas=$((n < 3 ? 16 : 6)) missing=0 corrupt=0 &&
        old_client $n analyze --json >out.json && has out.json chunks_lost=0 &&
        old_client $n status --json >out.json && has out.json health=ok &&
        old_client $n explain /coded/f >out && test_must_fail grep LOST out &&
        old_client $n analyze && old_client $n status && old_client $n df || return
    done
'

test_expect_success 'a bucket worker shows the data in its bucket' '
    dfs-client admin policy create cold --replicas 2 --bucket-after 0 && dfs-client mkdir /cold &&
    dfs-client admin policy assign cold /cold && random_file g $cold 4 &&
    dfs-cluster add-worker --bucket "http://127.0.0.1:$(cat s3/port)/cold/dfs" --bucket-credentials ../s3/credentials "$PWD/c" w6 &&
    wait_until 30 worker_is w6 up && dfs-client put g /cold/g &&
    wait_until 60 reports status storage.count=17 storage.to_bucket.done=1 storage.tiers.bucket.bytes_stored=$cold \
        storage.tiers.bucket.bytes_saved=$cold workers.w6.bucket=true workers.w6.bytes_by_tier.bucket=$cold \
        workers.w6.bytes_used=0 workers.w1.bucket=false &&
    dfs-client status >out && cat out && lines out "^w6 .* 1.50 MiB +- +\(bucket\)" "^moves to a bucket: .* 1 done" &&
    dfs-client df >out && cat out && lines out "^w6 +up +\(bucket\) +1.50 MiB" "^bucket +plain +1 +1.50 MiB" &&
    reports "explain /cold/g" 0.replicas.0.bucket=true 0.rule=met &&
    dfs-client explain /cold/g >out && cat out && lines out " w6 .* in a bucket +$cold " "counts as 2 replicas$" &&
    reports "analyze --fail w6" unreadable_chunks=1 workers_left=5 && reports analyze chunk_forms.bucket=1
'

test_expect_success BROWSER 'the web interface shows the savings, and predicts the loss of a rack' '
    node "$srcdir/t/web/storage.mjs" "$(login_link admin)"
'

test_expect_success 'verify names a damaged shard, and waits until it is rebuilt' '
    dfs-cluster stop "$PWD/c" w2 && flip_bits w2b && dfs-cluster start "$PWD/c" w2 && wait_until 30 health_is ok &&
    test_expect_code 7 dfs-client verify --timeout 60 /coded/f >out 2>err && cat err out &&
    lines err "shard [0-4] of 3\+2 on worker w2: data is damaged$" "stripe is degraded: 4 of 5 shards are intact, and a read needs 3$" &&
    lines out "5 of 5 shards intact, repaired$" && wait_until 60 reports "verify /coded" stripes.complete=2
'

test_expect_success 'a code that does not fit is reported as blocked' '
    dfs-client admin policy create wide --replicas 2 --code 8+1 --code-after 0 && dfs-client admin policy assign wide /plain &&
    wait_until 60 reports status storage.coding.blocked=1 storage.coding.no_domains=1 &&
    wait_until 30 metrics_have "dfs_conversion_blocked_chunks{to=\"coded\",reason=\"no_domains\"} 1"
'

# The stripes survive another loss, so repair waits for the worker.
test_expect_success 'a dead worker leaves degraded stripes' '
    wait_until 60 reports "explain /coded/f" 0.survives=2 1.survives=2 && dfs-cluster kill "$PWD/c" w1 KILL &&
    wait_until 60 reports status storage.stripes_degraded=2 && wait_until 30 metrics_have "dfs_stripes_degraded 2" &&
    dfs-client status >out && lines out "^erasure coding: 2 degraded stripes lack a shard$" &&
    reports "explain /coded/f" 0.survives=1 0.rule=short 0.lost=false &&
    test_expect_code 6 dfs-client verify --json /coded >out.json && has out.json stripes.degraded=2 unreachable=2 missing=0 &&
    reports "analyze --fail w2:2 --fail w3:2" unreadable_chunks=2
'

test_expect_success OLD 'clients of earlier releases see a degraded stripe as readable' '
    for n in $releases; do
        old_client $n explain --json /coded/f >out.json && has out.json 0.lost=false &&
        test_expect_code 6 old_client $n verify --json /coded >out.json && has out.json unreachable=2 missing=0 || return
    done
'

# Both workers stop first. Otherwise repair can rebuild a shard between their deaths.
test_expect_success 'two shards of a 3+2 stripe do not count as replicas' '
    kill -STOP "$(cluster_pid c w2)" "$(cluster_pid c w3)" &&
    kill -KILL "$(cluster_pid c w2)" "$(cluster_pid c w3)" && wait_until 60 worker_is w2 dead && wait_until 60 worker_is w3 dead &&
    reports "explain /coded/f" 0.lost=true 1.lost=true && dfs-client explain /coded/f >out && lines out LOST "unreadable$" &&
    test_expect_code 6 dfs-client verify --json /coded >out.json && has out.json stripes.unreadable=2
'

test_expect_success OLD 'clients of earlier releases see that stripe as lost' '
    for n in $releases; do
        old_client $n explain --json /coded/f >out.json && has out.json 0.lost=true || return
    done
'

test_expect_success 'it stops cleanly' '
    cluster_down c && kill "$server" && wait "$server"
'

# The SSD is too small for any chunk, so it stays full.
test_expect_success 'a full SSD does not degrade the cluster while the HDD accepts data' '
    cluster_make d --workers 1 --inline-max 0 && patient &&
    sed -i "s|data = data/w1\$|&, data/w1b\n        capacity = 1MiB, 1GiB\n        class = ssd, hdd|" d/cluster.cfg &&
    dfs-worker --node w1 --format "$PWD/d/data/w1b" && dfs-cluster start "$PWD/d" && dfs-client put plain /plain &&
    wait_until 30 reports status storage.tiers.hdd.count=1 && has out.json health=ok workers.w1.condition=ok
'

# A page of the census has 1024 chunks.
test_expect_success 'a census counts each chunk once across pages, and extrapolates from a sample' '
    mkdir many && seq 2499 | (cd many && split -l 1 -a 3) && dfs-client put -r many / &&
    reports "analyze --fail w1" unreadable_chunks=2500 unreadable_bytes=$((plain + $(seq 2499 | wc -c))) &&
    "$builddir/t/lib/storage" 1000 >out.json && has out.json sample=1024 && estimate=$(json replicated out.json) &&
    test "$estimate" -gt 2300 && test "$estimate" -lt 2700 && cluster_down d
'

test_done
