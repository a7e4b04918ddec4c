#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A small GET needs one request to the leader, and stays correct with every stored form and fault"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/two_clusters.sh"

reads_back () { # KEY FILE
    s3_curl -o back "$s3/$1" && cmp "$2" back
}
requests () { # KIND
    cat c/logs/b*.log | grep " request .*kind=$1 " | wc -l
}
# On a busy machine, the data may come so late that the gateway sends a Fetch after all.
reads_without_fetch () { # KEY FILE
    opens=$(requests open) && fetches=$(requests fetch) && reads_back "$@" &&
        test "$(requests open)" -eq $((opens + 1)) && test "$(requests fetch)" -eq "$fetches"
}

test_expect_success 'a cluster has a plain and an encrypted bucket' '
    cluster_make c --brokers 3 --workers 2 --replicas 2 --gateways 1 --master-key && no_scrub && patient &&
    printf "log\n    level = debug\n" >>c/cluster.cfg && dfs-cluster start c &&
    dfs-client mkdir /plain && dfs-client mkdir --encrypt managed /secret && s3_restricted_key all &&
    random_file random 16384 1 && seq 5000 >text && echo tiny >inline
'

test_expect_success 'random, compressed, inline and encrypted objects arrive without a Fetch' '
    for key in plain/random plain/text plain/inline secret/random secret/text secret/inline; do
        s3_curl -T "${key#*/}" "$s3/$key" && reads_back $key "${key#*/}" &&
        wait_until 60 reads_without_fetch $key "${key#*/}" || return 1
    done
'

test_expect_success 'sizes around the limit and ranges are correct' '
    for size in 65520 65536 65537; do
        for bucket in plain secret; do
            random_file file $size $size && s3_curl -T file "$s3/$bucket/file" && reads_back $bucket/file file &&
            s3_curl -r 1000- -o back "$s3/$bucket/file" && tail -c +1001 file | cmp - back || return 1
        done
    done
'

test_expect_success 'concurrent requests each get their own data and ETag' '
    mkdir many out && for i in $(seq 48); do random_file many/$i $((i * 1500)) $i || return 1; done &&
    s3_curl -Z -T "many/[1-48]" "$s3/secret/many/" && (cd many && md5sum -- *) | sort >expected &&
    s3_curl -Z --parallel-immediate -o "out/#1" -w "%header{etag}  %{url}\n" "$s3/secret/many/[1-48]" >etags &&
    diff -r many out && sed "s/\"//g; s,http.*/,," etags | sort | test_cmp expected -
'

test_expect_success 'a GET returns the restored content, and a snapshot keeps the old content' '
    random_file newer 16384 2 && dfs-client snapshot create before &&
    for key in plain/random secret/random; do
        s3_curl -T newer "$s3/$key" && reads_back $key newer && dfs-client cat --at before /$key | cmp - random &&
        dfs-client restore --at before /$key && reads_back $key random &&
        s3_curl -X DELETE "$s3/$key" && test "$(s3_status "$s3/$key")" = 404 && dfs-client restore /$key &&
        reads_back $key random && wait_until 60 reads_without_fetch $key random || return 1
    done
'

test_expect_success 'a PUT that exceeds a quota leaves the old object readable' '
    dfs-client mkdir /tight && dfs-client quota /tight 16KiB && s3_curl -T random "$s3/tight/file" &&
    ! s3_curl -T text "$s3/tight/file" >error && grep -i quota error && reads_back tight/file random &&
    wait_until 60 reads_without_fetch tight/file random
'

test_expect_success 'a GET follows the updates of a mirror' '
    (cluster_make away --workers 1 --replicas 1 --base-port $away_port) && dfs-cluster start away &&
    away dfs-client put -p random /source/file && away dfs-client admin cluster card >card &&
    dfs-client admin cluster add card && dfs-client admin tree follow away:/source /mirror &&
    { dfs-link --config "$PWD/c/cluster.cfg" --node l1 2>link.log & } && link=$! &&
    wait_until 60 reads_without_fetch mirror/file random && away dfs-client put newer /source/file &&
    wait_until 60 reads_without_fetch mirror/file newer && kill $link && wait $link && away cluster_down away
'

test_expect_success 'a new object is readable through a follower and through a new leader' '
    for broker in b1 b2 b3; do
        for i in 1 2 3 4; do random_file new$i 9000 "${broker#b}$i" || return 1; done &&
        s3_curl -T "new[1-4]" "$s3/plain/$broker/" && wait_until 60 leads_when_asked $broker &&
        reads_back plain/$broker/new4 new4 && wait_until 60 dfs-client stat --stale /plain/$broker/new4 &&
        dfs-client get --stale /plain/$broker/new4 stale.$broker && cmp new4 stale.$broker || return 1
    done
'

test_expect_success 'reads continue while either follower or either worker hangs' '
    nodes=$(who_follows) && for node in $nodes w1 w2; do
        dfs-cluster kill "$PWD/c" $node STOP && reads_back plain/random random && reads_back secret/text text
        result=$? && dfs-cluster kill "$PWD/c" $node CONT && test $result -eq 0 || return 1
    done
'

test_expect_success 'a user with a rate limit is charged through a Fetch, and a lost permission applies at once' '
    dfs-client admin user add anna --here --read /plain && s3_key annas --user=anna --read --dir=/plain &&
    wait_until 60 reads_without_fetch plain/random random && dfs-client admin limit anna --read 1MiB &&
    fetches=$(requests fetch) && reads_back plain/random random &&
    wait_until 60 eval "test \$(requests fetch) -gt $fetches" && dfs-client admin limit remove anna &&
    reads_back plain/random random && dfs-client unshare /plain anna && test "$(s3_status "$s3/plain/random")" = 403
'

test_expect_success 'the cluster stops cleanly' '
    cluster_down c
'

test_done
