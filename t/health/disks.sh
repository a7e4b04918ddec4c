# SPDX-License-Identifier: MPL-2.0
# The fixtures and faults of the rows about disks, buckets, scrubs, keys and restarts.

. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/keys.sh"
case ${needs-} in *OLD*) . "$srcdir/t/lib/releases.sh" ;; esac

# Each worker has a replica of /file.
replicated () {
    cluster --replicas 3 "$@"
}

# File permissions apply to the nodes, even if root runs the test.
unprivileged () {
    configure --replicas 3 "$@" && as_mortal dfs-cluster start "$PWD/c" b1 w1 && launch
}

# Gives w1 a second disk, which is an ext4 file system on ./disk.
second_disk () {
    truncate -s 64M disk.img && mounts_loop "$PWD/disk.img" "$PWD/disk" -e remount-ro && configure &&
        sed -i "s|^ *data = data/w1\$|&, ../disk/w1|" c/cluster.cfg &&
        mkdir disk/w1 && dfs-worker --node w1 --format "$PWD/c/../disk/w1" && launch
}

with_index_directory () {
    mkdir ssd && configure --replicas 3 &&
        sed -i "s|^\( *\)data = data/w1\$|&\n\1index = $PWD/ssd/w1|" c/cluster.cfg && launch
}

fill_disk () {
    test_must_fail dd if=/dev/zero of=disk/filler bs=1M
}

repair_disk () {
    dfs-cluster stop c w1 && umount disk && { fsck.ext4 -y disk.img || test $? -eq 1; } && mount -o loop disk.img disk
}

with_bad_disk () {
    export BADDISK=data/w1/ BADDISK_SAYS="$PWD/fault" && preload baddisk launch
}

replicated_on_bad_disk () {
    configure --replicas 3 && with_bad_disk
}

# The worker does not reopen a disk on which it cannot create a file.
refuse_writes () {
    echo "grow EIO" >fault
}

hang_write () {
    echo "sync hang" >fault && random_file other 300000 2 && { dfs-client put --timeout 3 other /other || :; }
}

# Stands for 70 days without a scrub.
age_scrub () {
    touch -d "70 days ago" c/data/w1/last-scrub && dfs-cluster restart c w1
}

# The disk has had two incidents before.
find_damage () {
    truncate -s 2 c/data/w1/last-damage && touch -d yesterday c/data/w1/last-damage && flip_bits w1 && dfs-client admin scrub w1 &&
        wait_until 30 grep "disk_incident .*count=3" c/logs/w1.log && dfs-cluster restart c w1
}

# bucket REPLICAS: /file has moved to the bucket of the worker "cold".
bucket () {
    s3_start && configure --replicas "$1" && sed -i "s/history = .*/history = 1s\n    upload-timeout = 3s\n    reclaim-grace = 3s/" c/cluster.cfg &&
        launch && add_bucket cold && dfs-client admin policy set default --bucket-after 0 && wait_until 60 stored 1 $(($1 - 2))
}

replace_bucket_directory () {
    dfs-cluster stop c cold && rm -r c/data/cold && dfs-cluster replace --go --force c cold
}

# The cluster stays at format level 3, so that a worker of release 3 can join it.
release_3_cluster () {
    export DFS_CONFIG="$PWD/c/cluster.cfg" && release 3 configure &&
        cp c/cluster.cfg new.cfg && sed "/^alarm/,\$d" new.cfg | tee c/old.cfg >c/cluster.cfg &&
        release 3 launch && dfs-cluster stop c && cp new.cfg c/cluster.cfg && launch
}

one_old_worker () {
    export DFS_CONFIG="$PWD/c/cluster.cfg" && release 4 cluster && dfs-cluster stop c &&
        dfs-cluster start c b1 && release 4 dfs-cluster start c w1 && launch
}

start_old_worker () {
    dfs-cluster stop c w1 && { "$(release_prefix 3)/bin/dfs-worker" --config "$PWD/c/old.cfg" --node w1 2>>c/logs/w1.log & }
}

key_command () {
    configure --encrypt && mv c/keys/master-key secret && cluster_key master-key-command "cat ../secret" && launch
}

# Of three brokers, only those in ./holders get the key. The command is a child of its broker.
key_holders () {
    configure --encrypt --brokers 3 && mv c/keys/master-key secret && printf "b1\nb2\nb3\n" >holders &&
        cluster_key master-key-command "grep -qzxFf ../holders /proc/\$PPID/cmdline \&\& cat ../secret" && launch
}

# Sets $follower.
pick_follower () {
    follower=$(who_follows | head -n 1) && test -n "$follower"
}

# hang_label NODE: a read of the node's disk label blocks until release_label.
hang_label () {
    label=c/data/$1/dfs-mark && cp -p "$label" label && mkfifo pipe && exec 8<>pipe && mv pipe "$label"
}

release_label () {
    mv label "$label" && exec 8>&-
}
