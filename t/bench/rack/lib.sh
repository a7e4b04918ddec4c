# shellcheck shell=bash
# SPDX-License-Identifier: MPL-2.0
# A rack on one machine: hosts are network namespaces with shaped links on a private switch, and disks are disk.c.
# Links and disks are then the limit, as on real servers. Host N has the address 10.88.0.N, and nothing leaves the switch.
# The scripts need root and `make t/bench/rack/disk`. They run the programs in $builddir, which is ./build by default.
# DFS_BUILD=DIR takes dfs from another build directory, such as that of an earlier release.
# KEEP_LOGS=DIR keeps the logs. Links add no delay, and drop aggregated packets rather than single frames.
BUILD=$(cd "${builddir:-build}" && pwd) || exit 1
DFS_BUILD=$(cd "${DFS_BUILD:-$BUILD}" && pwd) || exit 1
PATH=$DFS_BUILD/client:$DFS_BUILD/broker:$DFS_BUILD/worker:$PATH
R=$(mktemp -d "${TMPDIR:-/tmp}/rack.XXXXXX") NS=rack$$
declare -A LOOP PID
HOSTS=()

on () { nsenter --net="/run/netns/$NS-$1" "${@:2}"; }
spawn () { # NAME HOST COMMAND…
    nsenter --net="/run/netns/$NS-$2" "${@:3}" >>"$R/$1.log" 2>&1 </dev/null &
    PID[$1]=$!
}
# Stops all the processes before it kills any, so that none of them reacts to the death of another.
# A broker would declare a worker dead, and each of the two processes of a mount would replace the other.
halt () { # NAME…
    local name pids=()
    for name; do pids+=("${PID[$name]}"); done
    mapfile -t -O $# pids < <(IFS=,; pgrep -x -P "${pids[*]}" dfs-mount 2>/dev/null)
    { kill -STOP "${pids[@]}"; kill -9 "${pids[@]}"; } 2>/dev/null
    for name; do wait "${PID[$name]}"; unset "PID[$name]"; done 2>/dev/null
}
die () { echo "failed: $*" >&2; exit 1; }
seconds () { local t=$EPOCHREALTIME; "$@" >&2 || echo "failed: $*" >&2; calc "$EPOCHREALTIME - $t"; }
calc () { awk "BEGIN { printf \"%.2f\n\", $1 }"; }
random_file () { openssl enc -aes-128-ctr -K "$(openssl rand -hex 16)" -iv "$(openssl rand -hex 16)" </dev/zero 2>/dev/null | head -c "$2" >"$1"; }

host () { # N RATE
    HOSTS+=("$1")
    ip netns add "$NS-$1"
    on switch ip link add "p$1" type veth peer name eth0 netns "$NS-$1"
    on switch ip link set "p$1" master br0 up
    on "$1" sh -c "ip addr add 10.88.0.$1/24 dev eth0; ip link set eth0 up; ip link set lo up"
    shape add "$1" "$2"
}
shape () { # add|change N RATE
    on switch tc qdisc "$1" dev "p$2" root tbf rate "$3" burst 128k latency 10ms
    on "$2" tc qdisc "$1" dev eth0 root tbf rate "$3" burst 128k latency 10ms
}

disk () { # NAME hdd|fast: mounts an ext4 file system on $R/NAME
    mkdir "$R/$1" && touch "$R/$1.disk" && nice -n -15 "$BUILD/t/bench/rack/disk" "$2" 16 "$R/$1.disk" || exit 1
    LOOP[$1]=$(losetup --show -f --direct-io=on -b 4096 "$R/$1.disk")
    [ "$2" != hdd ] || echo 1 >"/sys/block/${LOOP[$1]#/dev/}/queue/rotational"
    mkfs.ext4 -q -N 100000 -E nodiscard,assume_storage_prezeroed=1 "${LOOP[$1]}" && mount -o noatime "${LOOP[$1]}" "$R/$1" || exit 1
}
power () { # on|off NAME…
    local names=("${@:2}")
    (cd "$R" && setfattr -n user.power -v "$1" "${names[@]/%/.disk}")
}
forget () { sync -f "$@"; find "$@" -type f -print0 | /usr/bin/python3 -c '
import os, sys
for path in filter(os.path.exists, sys.stdin.read().split("\0")):
    with open(path) as f: os.posix_fadvise(f.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)'; }

# Creates a cluster with default settings. Broker N and worker N run on host N, with their data below $R/mN and $R/dN.
dfs_create () { # BROKERS WORKERS [options of init]
    local i
    {
        printf 'cluster\n    name = rack\n    id = %032d\n    keys = keys\nbrokers\n' 0
        for i in $(seq "$1"); do printf '    b%s\n        host = 127.0.0.1\n        port = %s\n        data = %s\n' "$i" $((9000 + 5 * i)) "$R/m$i/b$i"; done
        echo workers
        for i in $(seq "$2"); do printf '    w%s\n        host = 127.0.0.1\n        port = %s\n        data = %s\n        location = h%s\n' "$i" $((9100 + i)) "$R/d$i/w$i" "$i"; done
    } >"$R/layout.cfg"
    dfs-cluster init "$R/c" --from "$R/layout.cfg" "${@:3}" >/dev/null || exit 1
    perl -0pi -e 's/^(    [bw](\d+)\n\s+host = )\S+/${1}10.88.0.$2/mg' "$R/c/cluster.cfg"
    export DFS_CONFIG=$R/c/cluster.cfg
}
dfs_start () { # NODE…
    local node
    for node; do spawn "$node" "${node:1}" "dfs-$([ "${node::1}" = b ] && echo broker || echo worker)" --node "$node"; done
}
dfs_wait () { # HOST [SECONDS]
    local end=$((SECONDS + ${2:-120}))
    until on "$1" dfs-client status --check >/dev/null 2>&1; do [ $SECONDS -lt $end ] || return 1; sleep 0.3; done
}

# Starts MooseFS from Debian with two replicas. The master runs on host 1, and the data directories are those of dfs.
moosefs_start () { # WORKERS [1 to enable syncs]
    local common=$'WORKING_USER = root\nWORKING_GROUP = root\nDISABLE_OOM_KILLER = 0\nNICE_LEVEL = 0' sync=${2:-0} i
    mkdir "$R/m1/master" && printf 'MFSM NEW' >"$R/m1/master/metadata.mfs" && echo '* / rw,alldirs,admin,maproot=0:0' >"$R/exports"
    printf '%s\n' "$common" "DATA_PATH = $R/m1/master" "EXPORTS_FILENAME = $R/exports" "CHANGELOG_SAVE_MODE = $((2 * sync))" >"$R/master.cfg"
    spawn master 1 mfsmaster -f -c "$R/master.cfg" start; sleep 2
    for i in $(seq "$1"); do
        mkdir "$R/d$i/w$i" "$R/m$i/state" && echo "$R/d$i/w$i" >"$R/disks$i"
        printf '%s\n' "$common" "DATA_PATH = $R/m$i/state" "HDD_CONF_FILENAME = $R/disks$i" "MASTER_HOST = 10.88.0.1" \
            "HDD_FSYNC_BEFORE_CLOSE = $sync" >"$R/w$i.cfg"
        spawn "w$i" "$i" mfschunkserver -f -c "$R/w$i.cfg" start
    done
    sleep 10
}

# Mounts the running system on $R/NAME. NAME starts with "mnt", and also names the process.
rack_mount () { # NAME HOST [options of dfs-mount]
    mkdir -p "$R/$1"
    if [ -n "${PID[master]:-}" ]; then spawn "$1" "$2" mfsmount "$R/$1" -f -H 10.88.0.1 -o mfsnice=0
    else spawn "$1" "$2" dfs-mount -f ${3:+-o "$3"} "$R/$1"; fi
    timeout 60 sh -c 'until mountpoint -q "$0"; do sleep 0.1; done' "$R/$1" || die "mount: $(tail -n 3 "$R/$1.log")"
}
rack_unmount () { # NAME
    umount "$R/$1" || die "umount $1"
    wait "${PID[$1]}"
    unset "PID[$1]"
}

rack_down () {
    local name
    cd /
    for name in "$R"/mnt*; do umount -l "$name"; done 2>/dev/null
    halt "${!PID[@]}"
    for name in "${!LOOP[@]}"; do umount -l "$R/$name"; losetup -d "${LOOP[$name]}"; umount -l "$R/$name.disk"; done
    for name in switch "${HOSTS[@]}"; do ip netns del "$NS-$name"; done
    [ -z "${KEEP_LOGS:-}" ] || { mkdir -p "$KEEP_LOGS"; cp "$R"/*.log "$KEEP_LOGS"; }
    rm -rf --one-file-system "$R"
}
trap rack_down EXIT
trap 'exit 1' INT TERM
ip netns add "$NS-switch" && on switch ip link add br0 up type bridge || exit 1
