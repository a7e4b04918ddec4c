#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="An upload from a pipe cannot send a chunk again, and still survives a new leader"
. "${srcdir:-.}/t/lib/cluster.sh"

CHUNKS=40

replicas () {
    dfs-client status --json >status.json
    json workers status.json chunks | awk '{ n += $1 } END { print n + 0 }'
}
has_replicas () {
    test "$(replicas)" -ge "$1"
}
# begin_upload USER NAME: returns when the workers have stored the first part of the stream.
begin_upload () {
    wait_until 60 health_is ok && random_file "$2" $((CHUNKS * 65536 + 1)) "$2" && before=$(replicas) && mkfifo "$2.pipe" &&
        { dfs-client put --user "$1" --timeout 300 - "/home/$2" <"$2.pipe" & } && uploader=$! && exec 7>"$2.pipe" && cat "$2" >&7 &&
        wait_until 60 has_replicas $((before + CHUNKS))
}
finish_upload () { # NAME
    exec 7>&- && wait $uploader && dfs-client cat "/home/$1" | cmp - "$1"
}

test_expect_success 'anna may read everything, and ben must prove that he has his chunks' '
    cluster_up c --brokers 3 --workers 3 --chunk-size 64KiB && dfs-client mkdir /home &&
    dfs-client admin user add anna --here --write / && dfs-client admin user add ben --here --write /home
'

test_expect_success 'the proofs survive a handover' '
    wait_until 60 leads_when_asked b1 && begin_upload ben handover && wait_until 60 leads_when_asked b2 && finish_upload handover
'

for user in anna ben; do
    test_expect_success "the upload of $user survives the loss of the leader and then of a worker" '
        begin_upload $user $user && victim=$(who_leads) && dfs-cluster kill c $victim KILL && who_leads && dfs-cluster kill c w1 KILL &&
        wait_until 60 worker_is w1 dead && finish_upload $user && dfs-cluster start c
    '
done

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
