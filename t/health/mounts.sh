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
# Neither a restart of five seconds nor the idle time after it may raise the condition.
quiet_restart () {
    umount mnt && ! wait_at_most 5 server_is_down && mount_at mnt && ! wait_at_most 35 server_is_down
}
server_is_down () {
    dfs-client status --json >now.json
    grep FILE_SERVER_DOWN now.json
}
