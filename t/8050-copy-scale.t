#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Ten times the files take each copying command at most 11 times the requests, and at most 256 MiB"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/sweep/lib.sh"

files=3000
test -z "${DFS_LONG-}" || files=1000000
files=${SCALE_FILES:-$files}
commands=${SCALE_COMMANDS:-put get sync-up sync-down cp mv mv-bucket cp-remote mirror failback}
sizes="$((files / 10)) $files"

# local_tree N: creates the tree N. One directory has half of its N files, and the others have 50 each. A file with data takes
# a block of the disk, so only every tenth one has any.
local_tree () {
    test -d "$1" || perl -e '
        my $n = shift;
        mkdir $n and mkdir "$n/wide" or die $!;
        for my $i (0 .. $n - 1) {
            my $dir = $i % 2 ? "$n/wide" : sprintf "$n/directory-%05d", $i / 100;
            $i % 100 or mkdir $dir or die $!;
            open my $file, ">", sprintf "$dir/document-%07d.txt", $i or die $!;
            print $file $i if $i % 20 < 2;
            close $file or die $!;
        }' "$1"
}
stored_tree () {
    dfs-client stat "/$1" >/dev/null 2>&1 || { local_tree "$1" && dfs-client put -qr "$1" /; }
}
# spare_tree N: creates /copy-N for a move, unless cp has left it.
spare_tree () {
    dfs-client stat "/copy-$1" >/dev/null 2>&1 || { stored_tree "$1" && dfs-client cp -qr "/$1" "/copy-$1"; }
}
# holds N PATH: the directory in the cluster has N files.
holds () {
    dfs-client du --json "$2" >du.json && test "$(json 0.files du.json)" = "$1"
}
downloaded () {
    test "$(find got -type f | wc -l)" = "$1" && rm -r got
}
# measure COMMAND…: appends its requests to the brokers, the listings among them, its peak memory in MiB and its seconds to the file "results".
measure () {
    injected env PYTHONPATH="$srcdir/t/sweep" python3 -BS "$srcdir/t/copies/measure.py" "$@" >>results
}

# copy COMMAND N: measures one command, and checks that it has copied N files.
copy () (
    case $1 in
    put) local_tree "$2" && measure dfs-client put -qr "$2" / && holds "$2" "/$2" ;;
    get) stored_tree "$2" && measure dfs-client get -qr "/$2" got && downloaded "$2" ;;
    sync-up) local_tree "$2" && measure dfs-client sync -qa "$2/" ":/sync-$2" && holds "$2" "/sync-$2" ;;
    sync-down) stored_tree "$2" && measure dfs-client sync -qa ":/$2/" got && downloaded "$2" ;;
    cp) stored_tree "$2" && measure dfs-client cp -qr "/$2" "/copy-$2" && holds "$2" "/copy-$2" ;;
    mv | mv-bucket) spare_tree "$2" && measure dfs-client mv "/copy-$2" "/$1/$2" && holds "$2" "/$1/$2" ;;
    cp-remote)
        stored_tree "$2" && DFS_CONFIG=$PWD/annex/cluster.cfg && measure dfs-client cp -qr "office:/$2" "/$2" && holds "$2" "/$2"
        ;;
    mirror)
        stored_tree "$2" && DFS_CONFIG=$PWD/annex/cluster.cfg && dfs-client mirror create "office:/$2" "/mirror-$2" &&
            echo | measure "$builddir/t/sweep/mirror_steps" "$DFS_CONFIG" "/mirror-$2" && holds "$2" "/mirror-$2"
        ;;
    failback) # of the tree that "mirror" has left
        dfs-client --config annex/cluster.cfg mirror promote --lost "/mirror-$2" && dfs-client mv "/$2/directory-00000" "/$2/renamed" &&
            echo new | dfs-client put - "/$2/wide/new" && measure dfs-client mirror create "annex:/mirror-$2" "/$2" &&
            DFS_CONFIG=$PWD/annex/cluster.cfg && holds $(($2 + 1)) "/mirror-$2"
        ;;
    *) echo "$1: unknown command" && false ;;
    esac
)

test_expect_success 'two clusters start' '
    cluster_up annex --workers 1 --replicas 1 && cluster_up office --workers 1 --replicas 1 --master-key &&
    dfs-client remote invite --admin annex >invitation && dfs-client --config annex/cluster.cfg remote add invitation &&
    dfs-client --config annex/cluster.cfg remote invite --admin office >invitation && dfs-client remote add invitation &&
    dfs-client mkdir --encrypt managed /mv && dfs-client mkdir /mv-bucket && dfs-client bucket set --versioning enabled /mv-bucket
'

# One request lists thousands of files, so repeated listings would hardly show in the total.
# The total depends on timing, because downloads send their lookups in batches.
for command in $commands; do
    : >results
    test_expect_success "$command is linear and bounded" '
        for n in $sizes; do
            printf "%s " $n >>results && copy $command $n || return 1
        done &&
        { read -r _ few few_listings _ && read -r _ many many_listings memory _; } <results &&
        test $few -gt 0 && test $many -le $((11 * few + $(slack $((files / 10))))) &&
        test $many_listings -le $((11 * few_listings)) &&
        { test -n "$sweep_sanitizer" || test $memory -le 256; }
    '
    awk -v name="$command" '{ printf "# %-9s %8d files %8d requests %6d listings %4d MiB %7.1f s\n", name, $1, $2, $3, $4, $5 }' results
done

test_expect_success 'the clusters stop cleanly' 'cluster_down annex && cluster_down office'

test_done
