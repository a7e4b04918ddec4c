#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A policy moves replicated, compressed and coded chunks to a bucket and back, and reclaim deletes the objects"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/releases.sh"

all="/now/plain /now/text /later/words /coded/striped"

# policy_dir NAME OPTION…: creates a policy with two replicas, and the directory /NAME under it.
policy_dir () {
    dfs-client admin policy create "$@" --replicas 2 && dfs-client mkdir "/$1" && dfs-client admin policy assign -r "$1" "/$1"
}
# object_of FILE: prints the name of the object of a file that is one chunk.
object_of () {
    find s3/objects -name "*$(sha256sum <"$1" | cut -c 1-64)-*.v1" | sed "s/.*+//" | grep .
}
is_compressed () {
    test "$(object_of "$1" | cut -d - -f 4)" = 1
}
reads_in_parallel () {
    reads_back "$1" && grep OVERLAP s3/requests
}
# survives PATH: prints how many workers may fail according to explain.
survives () {
    dfs-client explain --json "$1" >out && json 0.survives out
}
only_on_disks () {
    dfs-client analyze --json --fail w1 --fail w2 --fail w3 >out && json unreadable_chunks out
}
backup_has () { # INDEX
    dfs-cluster resurrect --look c >backups && awk "\$2 == \"names\" && \$3 >= $1" backups | grep .
}

test_expect_success 'the option is checked, listed, and kept when another one changes' '
    s3_start && cold_cluster --workers 3 && policy_dir now --bucket-after 2d &&
    dfs-client admin policy set now --compress on && dfs-client admin policy list --json >policies &&
    test "$(json now.bucket_after_seconds policies)" = 172800 && test_must_fail json default.bucket_after_seconds policies &&
    dfs-client admin policy list >list && grep "compressed, bucket after 2d" list &&
    test_expect_code 2 dfs-client admin policy set now --bucket-after soon
'

test_expect_success 'without a bucket worker, chunks keep their replicas, and status says why' '
    policy_dir later --compress off && text_file words 3000000 4 && dfs-client put -q words /later/ &&
    policy_dir coded --code 2+1 --code-after 0 && random_file striped 3000000 5 && dfs-client put -q striped /coded/ &&
    random_file plain 5500000 1 && dfs-client put -q plain /now/ && dfs-client admin policy set now --bucket-after 0 &&
    wait_until 30 status_says "cannot move 2 chunks to a bucket" && wait_until 30 stored 0 9
'

test_expect_success 'with one, plain and compressed chunks move, and small chunks stay' '
    add_bucket cold && wait_until 30 worker_is cold up && text_file text 3000000 2 && random_file small 900000 3 &&
    dfs-client put -q text small /now/ &&
    wait_until 60 stored 3 7 && objects_are 3 && is_compressed text && wait_until 30 status_is health ok
'

test_expect_success 'the bucket worker and the trim have each read every object back' '
    for object in s3/objects/*.v1; do
        test "$(grep -c "^GET .*/${object##*+} *$" s3/requests)" -ge 2 || return
    done
'

test_expect_success 'after a delay, a stripe moves too, and a plain replica is compressed on the way' '
    dfs-client admin policy set later --compress on --bucket-after 2s && dfs-client admin policy set coded --bucket-after 2s &&
    wait_until 60 stored 5 2 && objects_are 5 && is_compressed words && object_of striped
'

test_expect_success 'whole files and ranges come from the bucket, and verify reads every object' '
    reads_back $all && : >s3/requests && all_verified && test "$(json replicas v.json)" = 7 &&
    test "$(grep -c "^GET .*[.]v1" s3/requests)" -ge 5 && status_is health ok && status_is chunks_under_replicated 0
'

test_expect_success 'a reader gets several objects at a time from a distant bucket' '
    random_file long 14000000 6 && dfs-client put -q long /now/ &&
    wait_until 60 stored 9 2 && echo distant >s3/mode && wait_until 60 reads_in_parallel /now/long && rm s3/mode &&
    dfs-client rm /now/long && wait_until 60 stored 5 2
'

test_expect_success OLD 'clients of earlier releases read them' '
    grep -v "^ *bucket" c/cluster.cfg >c/old.cfg &&
    for path in $all; do old_clients_read "$path" "${path##*/}" --config c/old.cfg || return; done
'

test_expect_success 'after the loss of all brokers, the files still come from the bucket' '
    dfs-client mkdir /marker && dfs-client stat --json /marker >marker && wait_until 60 backup_has "$(json version marker)" &&
    dfs-cluster kill c b1 KILL && rm -r c/data/b1 && wait_until 120 dfs-cluster resurrect --go c &&
    wait_until 60 grep "not the owner: the metadata was restored" c/logs/cold.log && reads_back $all &&
    take_over cold && wait_until 60 status_is health ok && all_verified && wait_until 30 stored 5 2 && dfs-client admin reclaim resume
'

test_expect_success 'a chunk returns when a file under another policy refers to it' '
    dfs-client cp -q --inherit-policy /now/text /text && wait_until 60 stored 4 4 && wait_until 30 objects_are 4 && reads_back /text /now/text
'

test_expect_success 'a third replica is kept on a disk, and without the option the chunks return in their earlier form' '
    dfs-client admin policy set later --replicas 3 && dfs-client admin policy set coded --bucket-after off &&
    wait_until 60 stored 3 8 && wait_until 30 objects_are 3 && reads_back $all && all_verified /later
'

test_expect_success 'explain and analyze do not rely on a failing bucket' '
    test "$(survives /later/words)" = 1 && chunks=$(only_on_disks) && echo deny >s3/mode &&
    test_must_fail dfs-client verify /later && wait_until 30 status_says "^cold .* read-only" &&
    test "$(survives /later/words)" = 0 && test "$(only_on_disks)" = $((chunks + 1)) &&
    rm s3/mode && wait_until 60 status_is health ok
'

test_expect_success 'an upload under a policy without a bucket does not depend on an object' '
    echo throttle >s3/mode && dfs-client put -q plain /plain && reads_back /plain && rm s3/mode && dfs-client rm /plain
'

test_expect_success 'the objects of deleted files are deleted' '
    dfs-client rm /now/plain /later/words && wait_until 60 objects_are 0 && wait_until 30 stored 0 7 &&
    reads_back /now/text /coded/striped && cluster_down c && s3_stop
'

test_done
