#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Programs on several machines share files through their mounts (the cases are in t/mount)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"
fuse_prereq

test_expect_success FUSE,python3,curl 'a cluster with an S3 gateway has five mounts' '
    cluster_up c --workers 2 --replicas 2 --gateways 1 && s3_key all && export S3=$s3 && chmod 755 . &&
    mount_key && mkdir a b long behind merging && mount_at a cache=300ms && mount_at b cache=300ms && mount_at long cache=1h &&
    mount_at behind close=behind && mount_at merging merge=1s && ulimit -n 2048
'

# Each case starts Python, so skip any wrapper script and the site packages.
# sharing DESCRIPTION FILE CASE [ARGUMENT]
sharing () {
    test_expect_success FUSE,python3,curl "$1" "python3 -BS \"\$srcdir/t/mount/$2.py\" $3 ${4-}"
}
sharing 'a flock, fcntl or OFD lock hands over the data that it protects' locks lock_hands_over
sharing 'a downgrade hands it over too, also to a mapping' locks downgrade_hands_over
sharing 'no update is lost when programs contend for a lock, or release it by closing' locks lock_contention
sharing 'SQLite keeps every row of three writers' locks sqlite_writers
sharing 'it does so in WAL mode if they share one mount' locks sqlite_wal_writers
sharing 'with close=behind the next holder of a lock sees the files that were closed' locks lock_covers_closed_files
sharing 'the next holder of a lock sees the changes of other files and names' locks lock_orders_other_files
sharing 'so does the holder of a new lock file that has taken the name' locks new_lock_file_hands_over
sharing 'a relay of holders loses no update, however they share, replace and release the lock' locks lock_relay '$(mount_pid a) $(mount_pid long)'
sharing 'a waiter gets the lock on a lock file that was removed, and excludes others' locks wait_for_removed_file
sharing 'an unlock commits the other files of its process, and no others' locks unlock_commits_own_files
sharing 'the late release of a replaced file ends no new lock' locks relock_replaced_file
sharing 'refused changes under a lock do not overwrite those of the next holder' locks refused_under_lock
sharing 'an OFD lock ends with the last close of its description' locks ofd_locks_end
sharing 'two programs that upgrade a flock do not deadlock' locks both_upgrade
sharing 'hundreds of waiters for a lock cost no threads and delay nobody' locks many_waiters '$(mount_pid a)'
sharing 'a signal ends a wait for a lock, and a restarted wait is safe' locks signals_and_locks
sharing 'readers do not publish a half-written file' open_files readers_commit_nothing
sharing 'an open file keeps its content when put, S3 or restore replaces it' open_files replaced_while_open
sharing 'appends and in-place writes become visible in an open file' open_files changes_become_visible
sharing 'sendfile reaches the new end of a file after an open or a lock' open_files growth_reaches_sendfile
sharing 'concurrent opens all find the new end' open_files growth_reaches_all_openers
sharing 'a truncate does not extend the life of cached content' open_files truncate_does_not_renew_the_cache
sharing 'the first read after a truncate sees that the file has grown again' open_files growth_after_a_truncate
sharing 'setting the times of an open file does not hide a change' open_files utime_does_not_hide_a_change
sharing 'an open file stays readable when another machine removes it' open_files removed_while_open
sharing 'a merge changes no time, version, ETag or history' open_files merge_is_invisible '$(mount_pid merging)'
sharing 'an open that races with a rename gets the old or the new file' names open_races_with_rename
sharing 'an open finds the new file after a rotation on another machine' names open_finds_new_file
sharing 'an open follows renamed directories and symlinks' names open_follows_new_path
sharing 'two machines can rotate one file in turns' names rotation_in_turns
sharing 'a truncate does not cut a file that another machine has renamed' names truncate_finds_new_file
sharing 'an open checks the current mode' names open_checks_new_mode
sharing "O_CREAT does not open another user's file without permission" names create_races
sharing 'O_CREAT succeeds while other machines create and remove the name' names create_races_with_remove
sharing 'a listing skips and repeats no name while the directory changes' names listing_while_changing
sharing 'seekdir finds its place in a large directory that has changed' names seek_in_changed_listing
sharing 'fallocate sets the size, and keeps the bytes of other machines' attributes allocate
sharing 'du, lseek and tar see holes' attributes holes
sharing 'extended attributes are copied out of .at' attributes past_xattrs
sharing 'a directory below .at keeps its path' attributes past_directory_keeps_its_path
sharing 'df shows the quota of a directory' attributes df_shows_quota
sharing 'writes, truncations and chown clear the same set-ID bits as Linux does' attributes setid_rules
sharing 'a chmod that changes nothing neither overtakes a later one nor is dropped' attributes repeated_mode
sharing 'the attributes of a closed file show each later change on its mount' attributes stat_after_close
sharing 'set-user-ID bits and trusted attributes depend on capabilities' attributes capabilities_count
sharing 'a call beyond the largest file fails at once, and loses no other write' attributes largest_file
sharing 'times outside the stored range are clamped' attributes extreme_times
sharing 'a fatal signal ends a wait for the cluster, also after a caught one' attributes kill_ends_waits '$(sed -n "s/^pid //p" c/run/b?.ready)'

test_expect_success FUSE,python3,curl 'the cluster stops cleanly, and its metadata is consistent' '
    umount a b long behind merging && cluster_down c && dfs-broker --config "$DFS_CONFIG" --node b1 --fsck
'

test_done
