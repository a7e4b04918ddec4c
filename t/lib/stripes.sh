# SPDX-License-Identifier: MPL-2.0
# Helpers for tests of compression and erasure coding. Source this file after cluster.sh. The
# functions read the workers' volumes, so they do not depend on the brokers' view of the chunks.
# They use the cluster that DFS_CONFIG names.

# text_file PATH BYTES SEED: hexadecimal digits, which shrink to about half their size.
text_file () {
    random_file "$1.raw" $(($2 / 2 + 1)) "$3" &&
        perl -e 'local $/; print substr unpack ("H*", <STDIN>), 0, $ARGV[0]' "$2" <"$1.raw" >"$1"
}

# range_of FILE OFFSET LENGTH
range_of () {
    tail -c +$(($2 + 1)) "$1" | head -c "$3"
}

# copies_on WORKER: prints "WORKER DIGEST PART BYTES" for each live replica (part 0) and shard.
copies_on () {
    dfs-worker --config "$DFS_CONFIG" --node "$1" --dump >dump.txt && perl -ne '
        BEGIN { $worker = shift }
        $disk = $1 if /^disk (\S+)/;
        my ($type, $bytes, $digest, $part) = /^  (\w+) .*? length=(\d+).* chunk=(\w+)(?:\.(\d+))?/ or next;
        my ($place, $key) = (/ place=(\S+)/ ? $1 : "", "$disk $digest " . ($part // 0));
        if ($type =~ /^(chunk|seal|back)$/) { $live{$key} = [$place, $bytes] }
        elsif ($type ne "renewed" && $live{$key} && $live{$key}[0] =~ /^($place|)$/) { delete $live{$key} }
        END { print "$worker ", s/^\S+ //r, " $live{$_}[1]\n" for sort keys %live }' "$1" <dump.txt
}

# copies_of PATH: writes the file "copies" with such lines for the chunks of PATH on the workers that
# are up, and the file "digests" with the IDs of these chunks.
copies_of () (
    { set +x; } 4>/dev/null
    dfs-client explain --json "$1" | grep -oE "[0-9a-f]{64}" | sort -u >digests && test -s digests || exit 1
    dfs-client status --json >status.json
    for worker in $(json workers status.json state name | sed -n "s/^up //p"); do
        copies_on "$worker" || exit 1
    done >copies.all
    grep -Ff digests copies.all >copies
)

# is_coded PATH [SHARDS]: no chunk of PATH that is large enough for a code has a replica, and one at
# least has shards. With SHARDS, each coded chunk has exactly so many, and they are distinct.
is_coded () {
    copies_of "$1" && awk -v want="${2-0}" '
        $3 == 0 && $4 >= 1048576 { bad = 1 }
        $3 > 0 { shards[$2]++; found = 1; if (seen[$2, $3]++ && want) bad = 1 }
        END { for (chunk in shards) if (want && shards[chunk] != want) bad = 1; exit bad || !found }' copies
}

# is_replicated PATH [REPLICAS]: the chunks of PATH have no shards, and each has a replica. With
# REPLICAS, each has exactly so many.
is_replicated () {
    copies_of "$1" && awk -v want="${2-0}" -v chunks="$(wc -l <digests)" '
        $3 > 0 { bad = 1 }
        !replicas[$2]++ { chunks-- }
        END { for (chunk in replicas) if (want && replicas[chunk] != want) bad = 1; exit bad || chunks }' copies
}

# add_setting SECTION LINE…: adds lines to a section of the configuration, before the cluster starts.
add_setting () {
    setting_section=$1
    shift
    grep -qx "$setting_section" "$DFS_CONFIG" || printf "\n%s\n" "$setting_section" >>"$DFS_CONFIG"
    for setting_line; do
        sed -i "s/^$setting_section\$/&\n    $setting_line/" "$DFS_CONFIG" || return 1
    done
}

# short_grace: surplus copies are dropped after a second, and their space is freed after another.
short_grace () {
    add_setting policy "upload-timeout = 1s" "reclaim-grace = 1s"
}

# set_capacity SIZE WORKER…: applies from the next start of each worker.
set_capacity () {
    capacity_size=$1
    shift
    for capacity_worker; do
        sed -i "s,^\( *data = data/$capacity_worker\)\$,\1\n        capacity = $capacity_size," "$DFS_CONFIG" || return 1
    done
}
