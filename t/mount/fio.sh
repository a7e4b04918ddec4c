# SPDX-License-Identifier: MPL-2.0
# fio_stores MOUNT PREFIX OPTION…: fio overwrites the start of a file whose path in the cluster begins with PREFIX, and
# then pauses with the file open. The cluster must have the first block when the mount receives the second one.
fio_runs=0
fio_stores () {
    fio_mount=$1 fio_path=$2-$((fio_runs += 1)) && shift 2 && head -c 65536 /dev/zero | dfs-client put - "$fio_path" &&
        fio_before=$(fio_written) || return
    fio --name=sync --thread --filename="$fio_mount/${fio_path##*/}" --rw=write --bs=4k --size=64k --buffer_pattern=0x78 \
        --thinktime=20s --thinktime_blocks=2 "$@" >fio.out 2>&1 &
    fio_job=$!
    wait_until 60 eval 'test "$(fio_written)" -ge $((fio_before + 8192))' &&
        test "$(dfs-client cat "$fio_path" | head -c 4096 | tr -cd x | wc -c)" = 4096
    fio_status=$?
    kill -KILL $fio_job
    wait $fio_job
    return $fio_status
}
fio_written () {
    awk '/^dfs_mount_written_bytes_total/ { printf "%d\n", $2 }' "$fio_mount/.dfs-stats"
}
