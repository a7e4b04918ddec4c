# SPDX-License-Identifier: MPL-2.0
# Every condition of msgs/health/condition_table.h has at least one row here, which row.t runs:
#
#   row CODE[.VARIANT] FIXTURE FAULT REMEDY [OPTION…]
#
# FIXTURE, FAULT and REMEDY are shell code. They use the functions of lib.sh, and those of the file
# that the preceding "subject" line names. The options are:
#
#   object=NAME      The condition must name this object.
#   needs=A,B        The row needs these prerequisites. With HOSTS, it has a private network namespace.
#   except=A,B       These interfaces cannot show the condition. A comment gives the reason.
#   unhealthy        Other conditions may be present before the fault and after the remedy.
#   manual           The commands in the printed remedy are meant for other causes than this fault.

# Brokers and their quorum.
subject brokers

# The alarm command needs a running broker. So does status, unless it has --check.
row CLUSTER_UNREACHABLE 'cluster && json_options=--check' 'dfs-cluster kill c b1' 'printed start' except=alarm,text
row NO_QUORUM 'three_brokers' 'dfs-cluster kill c b1 && dfs-cluster kill c b2' 'printed start'
# The leader runs the alarm command, and cannot know which clients fail to reach it.
# The followers lose their workers too, because a handover would otherwise end the fault.
row LEADER_UNREACHABLE 'three_brokers --base-port 9000' 'block_port 9006-9008 && block_port 9011-9013 && block_port 9000' \
    'unblock_port 9000 && unblock_port 9006-9008 && unblock_port 9011-9013' object=b1 needs=HOSTS except=alarm
row BROKER_DOWN 'three_brokers' 'dfs-cluster kill c b1' 'printed start' object=b1
row BROKER_NOT_VOTER 'three_brokers' 'start_on_new_disk b3' 'printed replace' object=b3
row BROKER_STALLED 'three_brokers --base-port 9000' 'block_port 9014 && dfs-client mkdir /new' 'unblock_port 9014' \
    object=b3 needs=HOSTS
row BROKER_DISK_FAULT 'bad_disk_at b1/namespace' 'disk_fault sync hang' 'rm fault' object=b1
row BROKER_DISK_FAULT.journal 'bad_disk_at b3/journal' 'disk_fault sync hang' 'rm fault' object=b3
row BROKER_DISK_LOW 'small_disk b3' 'fill_disk' 'rm disk/filler' object=b3 needs=MOUNTS
row BROKER_DISK_LOW.journal 'small_disk b1/journal' 'fill_disk' 'rm disk/filler' object=b1 needs=MOUNTS
# A failing command delivers nothing.
row ALARM_FAILED 'cluster' 'mv record-alarm away && dfs-cluster restart c b1' 'mv away record-alarm' object=b1 except=alarm
row METADATA_DAMAGED 'three_brokers' 'alter_metadata b3' 'rmdir c/data/b3/state.part' object=b3 manual
row BROKER_DISK_UNRELIABLE 'three_brokers && damage_metadata b3 && damage_metadata b3' 'damage_metadata b3' \
    'printed stop && mv c/data/b3 damaged && printed replace' object=b3
row BROKER_DISK_UNRELIABLE.kept 'three_brokers && damage_metadata b3 && damage_metadata b3' 'damage_metadata b3' \
    'rm c/data/b3/last-damage' object=b3 manual
row METADATA_EXCEEDS_CACHE 'rotating_disk b3' 'kernel_says /sys/fs/cgroup/system.slice/memory.max 65536' \
    'kernel_says /sys/fs/cgroup/system.slice/memory.max max' object=b3
row METADATA_EXCEEDS_CACHE.host 'rotating_disk b1' 'kernel_says /proc/meminfo "MemAvailable: 16 kB"' 'rm kernel/proc/meminfo' object=b1
row CLOCK_WRONG 'own_clock b3 --brokers 3 && lead b1' 'clock_ahead 3600' 'clock_ahead 0' object=b3 manual
row CLOCK_WRONG.jump 'own_clock b1 --brokers 3 && lead b1' 'clock_ahead 60' 'clock_ahead 0' object=b1 manual

# Workers, repair, conversions and retention.
subject workers

row WORKER_DEAD 'cluster' 'dfs-cluster kill c w1' 'printed start' object=w1
row WORKER_NOT_READY 'configure && silence 10m && launch' 'dfs-cluster kill c w1 STOP' 'dfs-cluster kill c w1 CONT' object=w1 manual
row TOO_FEW_WORKERS 'cluster --replicas 3' 'kill_workers w1' 'printed start'
row CHUNKS_UNAVAILABLE 'cluster' 'kill_workers $(holders)' 'printed analyze | grep /file && printed start && file_is_intact'
row CHUNKS_UNDER_REPLICATED 'cluster --workers 2' 'kill_workers w1' 'printed start'
row CHUNKS_UNDER_REPLICATED.shard 'cluster --workers 4 && use_code 2+2 && wait_until 20 is_coded /file 4' 'kill_workers w1' 'printed start'
row REPAIR_BLOCKED 'cluster --workers 2' 'kill_workers w1' 'printed start'
row REPAIR_BLOCKED.drain 'cluster --workers 2' 'dfs-client admin drain w1' 'dfs-cluster add-worker c w3' manual
row REPAIR_PAUSED 'cluster --workers 5 --replicas 3' 'kill_workers w1 w2' 'printed resume' unhealthy
row REPAIR_PAUSED.return 'cluster --workers 5 --replicas 3' 'kill_workers w1 w2' 'dfs-cluster start c' manual
row CARRIED_CHUNKS_STUCK 'cluster_with_carried_chunk' 'offload_without_worker' 'printed start && dfs-client cat /small | cmp - small'
row CONVERSION_BLOCKED 'cluster --workers 2' 'use_code 2+1' 'dfs-cluster add-worker c w3'
row RECLAIM_PAUSED 'cluster' 'dfs-client admin reclaim undo' 'printed resume'
row HISTORY_LOCK_SHORTENING 'cluster && set_policy --history 30d --lock 14d' 'set_policy --lock 1h' 'printed lock TIME=14d' object=default

# Placement, space, refused writes, the location table, jobs and the metadata backup.
subject core

row WRITES_REFUSED 'cluster --workers 2' 'dfs-cluster kill c w1 && put_fails /' 'printed start && put_works /'
row WRITES_REFUSED.policy 'cluster && three_replicas' 'dfs-cluster kill c w1 && put_fails /three' \
    'printed start && put_works /three'
row POLICY_EXCEEDS_WORKERS 'cluster --workers 2' 'three_replicas' \
    'printed set COUNT=2 && put_works /three' object=three
row CHUNKS_UNCHECKED 'configure && patient && launch' 'restart_broker_without w1' 'printed start'
row LOCATIONS_REBUILDING 'cluster --base-port 9000 --workers 1 --inline-max 0 && many_files 8000' \
    'dfs-cluster stop c b1 && rm -r c/data/b1/locations && slow_reports && dfs-cluster start c b1' \
    'tc qdisc del dev lo root' needs=HOSTS,SLOW_PORT
row REPLICAS_NOT_SPREAD 'on_hosts 10.88.0.1,10.88.0.1,10.88.0.2' 'dfs-cluster kill c w3' 'printed start' needs=HOSTS
row WORKERS_ON_ONE_HOST 'on_hosts 10.88.0.1,10.88.0.1,10.88.0.2' 'dfs-client admin drain w3' \
    'dfs-client admin undrain w3' object=10.88.0.1 needs=HOSTS
row STRIPES_WEAK 'coded_in_three_racks' 'dfs-cluster kill c w5 && dfs-cluster kill c w6' 'printed start'
row NO_SPACE_FOR_REPAIR 'small_workers' 'random_file large 145000000 2 && dfs-client put large /' \
    'dfs-cluster add-worker c w4 && dfs-cluster add-worker c w5'
row REPAIR_BLOCKED.fill 'small_workers' 'random_file large 145000000 2 && dfs-client put large / && dfs-cluster kill c w1' \
    'printed start' unhealthy
row METADATA_BACKUP_OLD 'backups_on_bad_disks' 'echo "grow ENOSPC" >says && many_files 100' 'rm says'
row BACKUP_FAILED 'cluster && report_backup SUCCEEDED 9999' 'report_backup FAILED 0 "the disk is full"' \
    'files_lack nas:secret seen/user.json seen/api.json seen/metrics.txt && report_backup SUCCEEDED 0' object=nas:secret manual
row BACKUP_OVERDUE 'cluster' 'report_backup SUCCEEDED 2' 'report_backup SUCCEEDED 9999' object=nas:secret manual
row BACKUP_OVERDUE.lost 'cluster' 'report_backup SCHEDULED 2' 'printed unschedule' object=nas:secret
row DIRECTORY_SYNC_FAILED 'cluster && report_sync SUCCEEDED 9999' 'report_sync FAILED 0 "user secret-name: it has no UID"' \
    'files_lack secret-name seen/user.json seen/api.json seen/metrics.txt && report_sync SUCCEEDED 0' object=files1 manual
row DIRECTORY_SYNC_OVERDUE 'cluster' 'report_sync SUCCEEDED 2' 'printed remove' object=files1
row JOB_STUCK 'changed_tree' 'suspend_restore' 'kill -CONT $restorer && wait $restorer'
row JOB_STUCK.killed 'changed_tree' 'suspend_restore' 'end_job $restorer KILL'

# Connections between nodes.
subject network

row BROKER_LACKS_WORKERS 'rack 1,2,3 1,2,3' 'firewall add 3 9001 to 10.88.0.2' \
    'only "BROKER_LACKS_WORKERS (b3)" && firewall del 3 9001 to 10.88.0.2' object=b3 needs=HOSTS
row NETWORK_UNREACHABLE 'rack 1 1,2,3' 'host_hush 2 3' \
    'only "NETWORK_UNREACHABLE (10.88.0.2, 10.88.0.3)" && host_hear 2 3' object=10.88.0.2 needs=HOSTS
row NETWORK_UNREACHABLE.followers 'rack 1,2,3 4,5' 'host_hush 2 3' \
    'only "NETWORK_UNREACHABLE (10.88.0.2, 10.88.0.3)" && host_hear 2 3' object=10.88.0.2 needs=HOSTS
row NETWORK_UNREACHABLE.host 'rack 1 2,3,4' 'host_hush 4 2 3' \
    'only "NETWORK_UNREACHABLE (10.88.0.4)" && host_hear 4 2 3' object=10.88.0.4 needs=HOSTS
row PORT_CLOSED 'rack 1 1,2,3' 'firewall add 2 9010' \
    'only "PORT_CLOSED (w2)" && firewall del 2 9010' object=w2 needs=HOSTS
row PORT_CLOSED.streams 'rack 1 1,2,3' 'firewall add 2 20000-20999' \
    'only "PORT_CLOSED (w2)" && firewall del 2 20000-20999' object=w2 needs=HOSTS
row PORT_CLOSED.local 'rack 1 1,1' 'host_run 1 sh -c "ip rule add pref 9 lookup local && ip rule del pref 0" && firewall add 1 9011' \
    'only "PORT_CLOSED (w2)" && firewall del 1 9011' object=w2 needs=HOSTS
row PORT_CLOSED.clients 'rack 1,2,3 1,2,3' 'firewall add 3 9000' \
    'only "PORT_CLOSED (b3)" && firewall del 3 9000' object=b3 needs=HOSTS
row NETWORK_MTU 'rack 1 1,2,3' 'port_mtu 2 1400' \
    'port_mtu 2 1500' object=10.88.0.2 needs=HOSTS
row NETWORK_SLOW 'rack 1,2,3 1,2,3' 'port_speed 2 100mbit' \
    'only "NETWORK_SLOW (10.88.0.2)" && port_speed 2 1gbit' object=10.88.0.2 needs=HOSTS
row NETWORK_SLOW.broker 'rack 1 2,3,4' 'port_speed 1 10mbit' \
    'only "NETWORK_SLOW (10.88.0.1)" && port_speed 1 1gbit' object=10.88.0.1 needs=HOSTS
row NETWORK_SLOW.saturated 'rack 1 1,2,3' 'port_speed 2 10mbit && saturate 2 5 2' \
    'stop_floods && port_speed 2 1gbit' object=10.88.0.2 needs=HOSTS
row WORKER_DUPLICATE 'rack 1 1,2,3' 'start_clone' \
    'grep "10.88.0.1.* and .*10.88.0.5" shown && stop_clone' object=w1 needs=HOSTS

# Disks, buckets, scrubs, keys and the files that a restart needs.
subject disks

row DISK_FULL 'second_disk' 'fill_disk' 'rm disk/filler' object=w1:2 needs=MOUNTS
row DISK_READ_ONLY 'second_disk' 'echo 1 >"/sys/fs/ext4/$(mounts_device disk)/trigger_fs_error"' \
    'repair_disk && printed restart' object=w1:2 needs=MOUNTS,EXT4ERR
row DISK_STALLED 'configure --replicas 3 && with_bad_disk' 'hang_write' 'rm fault' object=w1
row DISK_FAILING 'replicated_on_bad_disk' 'refuse_writes && rm c/data/w1/volumes/*.vol' 'rm fault' object=w1 manual
row DISK_MISSING 'replicated' 'delete_in_use c/data/w1' 'printed stop && printed replace "replace=replace --go"' object=w1
row DISK_MISSING.gradual 'replicated_on_bad_disk' \
    'refuse_writes && rm c/data/w1/volumes/*.vol && wait_until 30 status_says DISK_FAILING && delete_in_use c/data/w1 && rm fault' \
    'printed stop && printed replace "replace=replace --go"' object=w1
row DISK_MISSING.unmounted 'second_disk' 'umount -l disk' 'mount -o loop disk.img disk' object=w1:2 needs=MOUNTS manual
row DISK_INDEX_DAMAGED 'replicated_on_bad_disk' 'refuse_writes && rm -r c/data/w1/index' 'rm fault && printed restart' object=w1
row INDEX_DIRECTORY_FAULT 'with_index_directory' 'mv ssd unmounted && dfs-cluster restart c w1' \
    'mv unmounted ssd && printed restart' object=w1
row DAMAGE_FOUND 'replicated' 'find_damage' 'printed scrub' object=w1
row SCRUB_OVERDUE 'configure --replicas 3 && no_scrub && launch' 'age_scrub' 'printed scrub' object=w1

row BUCKET_UNREADABLE 'bucket 2' 'echo archived >s3/mode' 'rm s3/mode' object=cold
row BUCKET_UNREADABLE.hanging 'bucket 2' 'echo hang >s3/mode' 'rm s3/mode' object=cold
row BUCKET_FAILING 'bucket 3' 'echo archived >s3/mode' 'rm s3/mode' object=cold
row BUCKET_NOT_OWNER 'bucket 2' 'replace_bucket_directory' 'printed take-over' object=cold

row RESTART_WOULD_FAIL 'cluster' 'chmod 644 c/keys/worker-w1_secret' 'chmod 600 c/keys/worker-w1_secret' object=w1
row RESTART_WOULD_FAIL.permission 'unprivileged' 'chmod 400 c/data/w1/index/data.mdb' \
    'chmod 600 c/data/w1/index/data.mdb' object=w1
row RESTART_WOULD_FAIL.database 'cluster' 'mv c/data/b1/namespace/data.mdb .' 'mv data.mdb c/data/b1/namespace' object=b1
row RESTART_UNCHECKED 'cluster --brokers 3' 'pick_follower && hang_label $follower' 'release_label'
row NODE_UNCHECKED 'release_3_cluster' 'start_old_worker' 'end_job $! && printed restart' object=w1 needs=OLD
# Advice changes neither the result of --check nor the alarm.
row FORMAT_LEVEL_OLD 'one_old_worker' 'dfs-cluster restart c w1 && wait_until 30 shows json && all_is_well && release 4 all_is_well' \
    'printed upgrade' needs=OLD except=check,alarm

row MASTER_KEY_IN_MEMORY 'cluster --encrypt' 'dfs-client admin encryption new-key >c/keys/master-key' \
    'printed recover FILE=init.out' object=b1
row MASTER_KEY_IN_MEMORY.command 'key_command' 'mv secret away' 'mv away secret' object=b1 manual
row MASTER_KEY_MISSING 'key_holders' 'sed -i /b2/d holders && dfs-cluster restart c b2' 'echo b2 >>holders' object=b2
row MASTER_KEY_UNAVAILABLE 'cluster --encrypt' 'rm c/keys/master-key && dfs-cluster restart c b1' \
    'printed recover FILE=init.out'
row KEY_ROTATION_UNFINISHED 'cluster --encrypt' '! "$builddir/t/lib/rotate_crash" 2' 'printed rotate'

# Gateways, certificates and mirrors.
subject services

row EVENTS_STALLED 'webhook 0' 'dfs-client cp /file /events/a' 'printed remove' object=app
row EVENTS_DROPPED 'webhook 1' 'dfs-client cp /file /events/a && dfs-client rm /events/a' 'events take app 1' object=app
row GATEWAY_DOWN 'cluster --gateways 2' 'dfs-cluster kill c g2' 'printed start' object=g2
row GATEWAY_DOWN.hung 'shared_gateways --security none && observer=admin' \
    'dfs-cluster kill c g2 STOP' 'dfs-cluster kill c g2 CONT' object=g2 manual
row GATEWAY_DOWN.election 'shared_gateways --brokers 3 && leader_hangs' 'dfs-cluster kill c g2' 'printed start' object=g2
row GATEWAY_DOWN.old 'shared_gateways && restart_old g2 && never_lists GATEWAY_DOWN' 'dfs-cluster kill c g2' 'printed start' \
    object=g2 needs=OLD unhealthy
row GATEWAY_DOWN.user 'cluster --gateways 2' 'start_as_other_user' 'end_job $other && printed start' object=g2
row NODE_UNCHECKED.gateway 'cluster --gateways 2' 'restart_old g2' 'printed restart' object=g2 needs=OLD
row RESTART_WOULD_FAIL.gateway 'tls_gateway' 'mv c/keys/tls.key .' 'mv tls.key c/keys' object=g2 manual
row RESTART_WOULD_FAIL.link 'mirror' 'mv c/keys/user-link_secret .' 'mv user-link_secret c/keys' object=l1 manual
row CERTIFICATE_EXPIRING 'tls_gateway' 'certificate "-85 days" "+5 days"' 'printed_renewal' object=g2
row CERTIFICATE_MISMATCH 'tls_gateway' 'public_name' 'printed_renewal' object=g2
row CERTIFICATE_INVALID 'tls_gateway' \
    'certificate "-90 days" "-1 hour" && wait_until 10 grep certificate_expired c/logs/g2.log && renew_wrongly' 'printed_renewal' object=g2
row MIRROR_DAEMON_DOWN 'mirror' 'dfs-cluster kill c l1' 'printed start' object=l1
row MIRROR_UNATTENDED 'mirror' 'dfs-cluster stop c l1' 'path_is_restricted && printed start' object=/secret
row MIRROR_STUCK 'mirror' 'away dfs-client mv /secret /moved' \
    'path_is_restricted && ! grep "no progress" c/logs/l1.log && printed list && away dfs-client mv /moved /secret' object=/secret
row MIRROR_STUCK.outage 'mirror' 'dfs-cluster kill away b1 STOP' 'printed list && dfs-cluster kill away b1 CONT' object=/secret
row MIRROR_STUCK.round 'long_round' 'dfs-cluster kill away b1 STOP' \
    'printed list | grep "does not respond" && dfs-cluster kill away b1 CONT' object=/secret
row MIRROR_STUCK.deletions 'mirrored_bucket' 'empty_primary' \
    'printed list | grep "mirror confirm-deletes /secret" && dfs-client mirror confirm-deletes /secret' object=/secret
row MIRROR_OLD_PRIMARY 'primary' 'take_over' 'path_is_restricted && printed create CLUSTER=away PATH=/secret' object=/secret
row MIRROR_UNCHECKED 'mirror' 'restart_old l1' 'dfs-cluster stop c l1 && printed upgrade' needs=OLD unhealthy

# Mounts.
subject mounts

row MOUNT_LOST_CHANGES 'replicated_mount' 'lose_change mnt/lost' 'umount mnt && mount_at mnt && umount mnt' needs=FUSE
row ADDRESS_FAULT 'file_server && announce +' 'announce -' 'announce +' object=192.0.2.20 needs=FUSE manual
row FILE_SERVER_DOWN 'file_server && quiet_restart' 'umount mnt' 'mount_at mnt' needs=FUSE manual
row FILE_SERVER_DOWN.frozen 'file_server' 'kill -STOP $(mount_pid mnt)' 'kill -CONT $(mount_pid mnt)' needs=FUSE manual
row FILE_SERVER_DOWN.retired 'file_server' 'umount mnt' 'printed remove NAME=\"\$server\"' needs=FUSE
