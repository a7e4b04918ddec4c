# SPDX-License-Identifier: MPL-2.0
# Fixtures and faults for the rows about brokers.

lead () { # BROKER
    wait_until 60 health_is ok && wait_until 60 leads_when_asked "$1"
}
three_brokers () { # [INIT OPTION…]
    cluster --brokers 3 --workers 2 "$@" && lead b1
}

start_on_new_disk () { # BROKER
    dfs-cluster stop c "$1" && rm -r "c/data/$1" && dfs-cluster mark --new c "$1" && dfs-cluster start c "$1"
}
damage_metadata () { # BROKER
    dfs-cluster stop c "$1" && echo damaged >"c/data/$1/namespace/data.mdb" && dfs-cluster start c "$1" &&
        wait_until 60 test ! -e "c/data/$1/namespace.damaged"
}
# The directory state.part keeps the broker from fetching a copy.
alter_metadata () { # BROKER
    mkdir "c/data/$1/state.part" &&
        dfs-cluster stop c "$1" && "$builddir/t/lib/alter" "c/data/$1" kept && dfs-cluster start c "$1" && dfs-client mkdir /new
}

# bad_disk_at DIRECTORY: starts three brokers. disk_fault then affects this directory of c/data.
bad_disk_at () {
    configure --brokers 3 --workers 2 && BADDISK=/data/$1/ BADDISK_SAYS=$PWD/fault preload baddisk launch && lead b1
}
disk_fault () {
    echo "$*" >fault && dfs-client mkdir /new
}

# small_disk DIRECTORY: starts three brokers, with this directory of c/data on the file system ./disk.
small_disk () {
    configure --brokers 3 --workers 2 && truncate -s 2G disk.img && mounts_loop "$PWD/disk.img" "$PWD/disk" &&
        mkdir -p "c/data/$1" && mv "c/data/$1" disk/data && ln -s "$PWD/disk/data" "c/data/$1" && launch && lead b1
}
# Leaves 150 MiB, with which the broker still works.
fill_disk () {
    fallocate -l $(($(stat -f -c "%a * %S" disk) - 150 * 1048576)) disk/filler && dfs-client mkdir /new
}

# own_clock BROKER [INIT OPTION…]: starts a cluster in which clock_ahead sets the clock of that broker.
own_clock () {
    cluster "${@:2}" && with_clock dfs-cluster restart c "$1"
}
with_clock () { # COMMAND…
    OTHERCLOCK_FILE=$PWD/clock preload otherclock "$@"
}
clock_ahead () { # SECONDS
    truncate -s "$1" clock
}

# rotating_disk BROKER: starts three brokers. This one has a rotating disk, and its own cgroup.
rotating_disk () {
    kernel_says "/sys/dev/block/$(stat -c %Hd:%Ld .)/queue/rotational" 1 && kernel_says /proc/self/cgroup 0::/system.slice/dfs &&
        cluster --brokers 3 --workers 2 && OTHERHOST=$PWD/kernel preload otherhost dfs-cluster restart c "$1" && lead b1
}
kernel_says () { # FILE TEXT
    mkdir -p "kernel${1%/*}" && echo "$2" >"kernel$1"
}
