# SPDX-License-Identifier: MPL-2.0
# The fixtures for the conditions of mounts.
. "$srcdir/t/lib/early.sh"
fuse_prereq

replicated_mount () {
    configure --brokers 3 --workers 2 && early_start && mkdir mnt && mount_at mnt close=replicated
}
