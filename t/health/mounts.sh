# SPDX-License-Identifier: MPL-2.0
# The fixtures for the conditions of mounts.
. "$srcdir/t/lib/early.sh"
fuse_prereq

replicated_mount () {
    configure --brokers 3 --workers 2 && early_start && mkdir mnt && mount_at mnt close=replicated
}

file_server () {
    cluster && mount_key && mkdir mnt && mount_at mnt && server=$(uname -n):$(pwd -P)/mnt &&
        wait_until 60 dfs-client admin file-server add "$server"
}
# Imitates the script of a file server whose services run (+) or are down (-).
announce () {
    test -n "${link_dir-}" || { mount -t tmpfs none /run && link_dir=/run/dfs-file-server/dir$(pwd -P)/mnt; }
    mkdir -p "$link_dir" && ln -sfn -- "${1}192.0.2.20" "$link_dir/role"
}
# Neither a restart of five seconds nor the idle time after it may raise the condition.
quiet_restart () {
    umount mnt && ! wait_at_most 5 server_is_down && mount_at mnt && ! wait_at_most 35 server_is_down
}
server_is_down () {
    dfs-client status --json >now.json
    grep FILE_SERVER_DOWN now.json
}
