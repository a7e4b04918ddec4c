# SPDX-License-Identifier: MPL-2.0
# Counts the requests of clients in the debug logs of the cluster in the directory c.

# logging_cluster_up OPTION…
logging_cluster_up () {
    cluster_make c "$@" && printf "log\n    level = debug\n" >>c/cluster.cfg && patient && dfs-cluster start c
}
# Prints the ID and the kind of each request. A request that was sent again appears once.
logged_requests () {
    sed -n "s/.* request .*req=\([0-9a-f]*\) kind=\([a-z_]*\).*/\1 \2/p" c/logs/b?.log | sort -u
}
# costs COUNT CHANGES REQUESTS COMMAND…: COMMAND handles COUNT items, and needs at most this many
# changes and requests for each. The limits allow for its start, and for caches that last a second.
costs () {
    costs_changes=$(($1 * $2 + 8)) costs_all=$(($1 * $3 + 16)) && shift 3 && logged_requests >requests.before &&
        costs_start=$(date +%s) && "$@" && costs_all=$((costs_all + 5 * ($(date +%s) - costs_start + 1))) &&
        logged_requests | comm -13 requests.before - | cut -d " " -f 2 | sort >requests && uniq -c requests &&
        test -s requests && test "$(grep -cx change requests)" -le $costs_changes && test "$(wc -l <requests)" -le $costs_all
}
