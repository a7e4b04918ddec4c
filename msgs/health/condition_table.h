/* SPDX-License-Identifier: MPL-2.0 */
/* Declares every health condition. A file defines the macro X and then includes this
 * table. Each row has these columns:
 *
 * - The code. Programs depend on it, so it never changes.
 * - The severity: WARNING, CRITICAL, or UNKNOWN for a check that could not be made.
 *   OK marks advice, which only libdfs may add (doc/design/operations.md).
 * - The effect (enum condition_effect).
 * - The seconds for which the fault must last before the brokers list it.
 * - The meaning.
 * - The remedy. NAME stands for the first affected object, and DIR for the cluster
 *   directory. Commands are in single quotes. */

/* --- brokers --- */

X (CLUSTER_UNREACHABLE, CRITICAL, BLOCKS, 0, "No broker responds.",
   "Start the brokers with 'dfs-cluster start DIR'. If they run, check the network.")
X (NO_QUORUM, CRITICAL, BLOCKS, 0,
   "The brokers have no leader with a majority, so the cluster accepts no changes.",
   "Start the missing brokers with 'dfs-cluster start DIR', and check that they can "
   "reach each other. If most of them are lost, run 'dfs-cluster recover DIR'.")
X (LEADER_UNREACHABLE, UNKNOWN, BLOCKS, 0,
   "The status comes from a follower, which does not check the chunks.",
   "Check the network and the firewall between this machine and broker NAME.")
X (BROKER_DOWN, WARNING, BLOCKS, 0, "A broker does not respond to the other brokers.",
   "Start the broker with 'dfs-cluster start DIR NAME', or replace its host.")
X (BROKER_NOT_VOTER, WARNING, BLOCKS, 0,
   "A broker has no vote, because it is new or has lost its data.",
   "Add it with 'dfs-client admin broker replace NAME'.")
X (BROKER_STALLED, WARNING, BLOCKS, 0,
   "A broker is reachable, but does not keep up with the metadata log.",
   "Check the log file, the disk and the network of broker NAME.")
X (BROKER_DISK_FAULT, WARNING, BLOCKS, 0,
   "The journal or metadata disk of a broker is full or does not respond.",
   "Free space on the disk of broker NAME, or replace the disk if the kernel log "
   "shows errors.")
X (BROKER_DISK_LOW, WARNING, NONE, 0,
   "The journal or metadata disk of a broker is nearly full.",
   "Free space on the disk of broker NAME, or enlarge it. A broker with a full disk "
   "cannot store changes.")
X (BROKER_DISK_UNRELIABLE, WARNING, DEGRADES, 0,
   "A broker has found damage in its files three times, less than a week apart.",
   "Check the disk and the memory of the host. Then run 'dfs-cluster stop DIR NAME', "
   "mount an empty disk, and run 'dfs-cluster replace --apply DIR NAME'. To keep the "
   "disk, delete the file last-damage in the data directory.")
X (METADATA_DAMAGED, WARNING, BLOCKS, 0,
   "The metadata of a broker is corrupt, or differs from that of the other brokers.",
   "Wait while broker NAME fetches a copy. If it makes no progress, check its log and "
   "its free space, and start all brokers. If no broker has intact metadata, run "
   "'dfs-cluster recover DIR'.")
X (METADATA_EXCEEDS_CACHE, WARNING, NONE, 0,
   "The metadata of a broker is on a rotating disk and does not fit into the page "
   "cache, so requests wait for disk seeks.",
   "Move the data directory of broker NAME to an SSD, add memory to its host, or raise "
   "MemoryMax of its unit.")
X (CLOCK_WRONG, WARNING, DEGRADES, 0,
   "The clock of a broker has just jumped, or differs from those of the other brokers "
   "or from the time of the metadata log.",
   "Correct the clock on the host of broker NAME, and run NTP there. If all clocks are "
   "right and the format level is below 5, run 'dfs-client admin upgrade'.")

/* --- workers and chunks --- */

X (WORKER_DEAD, WARNING, NONE, 0,
   "A worker is dead. Repair replaces its replicas, unless it is expected back.",
   "Start the worker with 'dfs-cluster start DIR NAME', or replace or remove it.")
X (WORKER_NOT_READY, WARNING, BLOCKS, 0,
   "A worker sends no heartbeats, has not joined yet or refuses all chunks, but does "
   "not count as dead.",
   "Start the worker with 'dfs-cluster start DIR NAME'. If it runs, check its host and "
   "its log, and restart it.")
X (TOO_FEW_WORKERS, WARNING, BLOCKS, 0,
   "Fewer workers are up than the default policy has replicas.",
   "Start the missing workers with 'dfs-cluster start DIR', or add workers.")
X (WRITES_REFUSED, CRITICAL, BLOCKS, 0,
   "The cluster refuses writes, because too few workers accept chunks or the leader "
   "cannot store metadata.",
   "Start any missing workers with 'dfs-cluster start DIR', and resolve the "
   "conditions about disks.")
X (POLICY_EXCEEDS_WORKERS, WARNING, DEGRADES, 0,
   "Some paths refuse writes, because their policy needs more workers than exist.",
   "Add workers, or run 'dfs-client admin policy set NAME --replicas COUNT'.")
X (CHUNKS_UNAVAILABLE, CRITICAL, BLOCKS, 0,
   "Some files are unreadable, because no live worker has their chunks.",
   "Start any missing workers with 'dfs-cluster start DIR', and keep their disks. "
   "List the affected files with 'dfs-client analyze'.")
X (CHUNKS_UNDER_REPLICATED, WARNING, BLOCKS, 0, "Chunks lack a replica or a shard.",
   "Wait for repair, or start any missing workers with 'dfs-cluster start DIR'. Stop "
   "no other node meanwhile.")
X (CHUNKS_UNCHECKED, UNKNOWN, BLOCKS, 0,
   "The leader does not know yet whether every chunk has its replicas.",
   "Start any missing workers with 'dfs-cluster start DIR', and wait for the check to"
   " end.")
X (LOCATIONS_REBUILDING, CRITICAL, BLOCKS, 0,
   "Reads fail, because the leader is still learning which workers have the chunks.",
   "Keep the workers and the leader running until the workers have reported their "
   "chunks.")
X (REPAIR_BLOCKED, WARNING, NONE, 3,
   "No worker can take the replicas that repair or a drain has to create.",
   "Start any missing workers with 'dfs-cluster start DIR', add workers, or free "
   "space. To give up space for writes, raise repair/max-fill-percent in cluster.cfg.")
X (REPAIR_PAUSED, WARNING, NONE, 0,
   "Repair is paused, because many workers became unreachable at once.",
   "Check the network. If the workers will not return, run 'dfs-client admin repair "
   "resume'.")
X (CARRIED_CHUNKS_STUCK, WARNING, DEGRADES, 5,
   "Small chunks stay on the brokers, because too few workers store them.",
   "Start any missing workers with 'dfs-cluster start DIR', add workers, or free "
   "space.")
X (REPLICAS_NOT_SPREAD, WARNING, DEGRADES, 0,
   "The replicas of some chunks share a host or another failure domain.",
   "Start any missing workers with 'dfs-cluster start DIR', and provide free space in"
   " every failure domain. Repair then moves the replicas.")
X (WORKERS_ON_ONE_HOST, WARNING, NONE, 0,
   "The cluster has several hosts, but all replicas are on one.",
   "Add or undrain a worker on another host.")
X (STRIPES_WEAK, WARNING, BLOCKS, 0,
   "Erasure-coded chunks would survive fewer failures than their policy requires.",
   "Start any missing workers with 'dfs-cluster start DIR', and keep a fifth of their"
   " space free. Otherwise add workers.")
X (CONVERSION_BLOCKED, WARNING, NONE, 0,
   "Chunks stay replicated, although their policy asks for erasure coding or a "
   "bucket.",
   "Start or add the workers that the policy needs, free space, or change the policy.")
X (NO_SPACE_FOR_REPAIR, WARNING, NONE, 0,
   "If one host or another failure domain failed, repair could not replace its "
   "replicas "
   "below the fill limit of the other workers.",
   "Delete data and the snapshots that keep it, or add disks or workers. The largest "
   "failure domain does not count, so spread new space over several of them.")

/* --- maintenance --- */

X (METADATA_BACKUP_OLD, WARNING, NONE, 5,
   "The metadata backup on one worker, or on all of them, is out of date.",
   "Check the logs and the free space of the workers.")
X (BACKUP_FAILED, WARNING, NONE, 0, "The last run of a scheduled backup has failed.",
   "Resolve the error, and run 'dfs-client backup run' on the backup machine.")
X (BACKUP_OVERDUE, WARNING, NONE, 0, "A scheduled backup has not succeeded in time.",
   "Check the machine that runs the backup, and the log of its service. If the backup "
   "is no longer needed, run 'dfs-client backup unschedule NAME'.")
X (DIRECTORY_SYNC_FAILED, WARNING, NONE, 0,
   "The last synchronization with Active Directory or LDAP has failed, or has skipped "
   "an account.",
   "Resolve the error, and run 'dfs-client admin directory run' on the host NAME.")
X (DIRECTORY_SYNC_OVERDUE, WARNING, NONE, 0,
   "The synchronization with Active Directory or LDAP has not succeeded in time, so "
   "people who were disabled there may still have access.",
   "Check the host NAME, and the log of its service dfs-directory. If it should no "
   "longer synchronize, run 'dfs-client admin directory remove NAME'.")
X (ALARM_FAILED, WARNING, NONE, 0,
   "The alarm command has failed, so changes of the health are not delivered.",
   "Read the output of the command in the log of broker NAME, and fix the mail server "
   "or alarm/command in cluster.cfg. The broker repeats the command until it succeeds.")
X (JOB_STUCK, WARNING, DEGRADES, 10,
   "A background job, such as a restore or the removal of a tree, makes no progress.",
   "Continue or end any suspended restore command, and resolve the conditions about "
   "brokers. If the job stays stuck, report a bug.")
X (RECLAIM_PAUSED, WARNING, NONE, 0,
   "Reclaim is paused, so deleted files free no space.",
   "Check that no files are missing, and then run 'dfs-client admin reclaim resume'.")
X (HISTORY_LOCK_SHORTENING, WARNING, NONE, 0,
   "An administrator has requested a shorter history lock.",
   "If the change is not intended, set the old lock again with 'dfs-client admin "
   "policy set NAME --lock TIME'.")

/* --- disks, buckets and keys --- */

X (DISK_FULL, WARNING, BLOCKS, 0, "A disk of a worker is full.",
   "Delete data and the snapshots that keep it, add workers, or raise the capacity of "
   "worker NAME.")
X (DISK_READ_ONLY, WARNING, BLOCKS, 0, "A disk of a worker refuses writes.",
   "Check the kernel log, and repair or replace the file system. Then run 'dfs-cluster "
   "restart DIR NAME'.")
X (DISK_STALLED, WARNING, BLOCKS, 10,
   "A disk of a worker does not complete its writes.",
   "Check the kernel log on the host of worker NAME, and replace the disk if it is "
   "faulty.")
X (DISK_FAILING, WARNING, BLOCKS, 0,
   "A disk of a worker has failed, or has lost files.",
   "Check the kernel log. The worker uses the disk again when the cause is "
   "fixed. Otherwise wait for repair, stop the worker, mount an empty "
   "disk, and run 'dfs-cluster replace DIR NAME'.")
X (DISK_MISSING, WARNING, BLOCKS, 0,
   "A data directory of a worker is not mounted, or was deleted.",
   "Mount the disk, and the worker uses it again. If its data is gone, wait for "
   "repair, and run 'dfs-cluster stop DIR NAME' and 'dfs-cluster replace DIR NAME'.")
X (DISK_INDEX_DAMAGED, WARNING, DEGRADES, 0,
   "The chunk index of a disk is damaged, or was deleted.",
   "Wait while the worker rebuilds the index. If it does not, check the kernel log, "
   "and run 'dfs-cluster restart DIR NAME'.")
X (INDEX_DIRECTORY_FAULT, WARNING, NONE, 0,
   "The index directory of a worker is full, or the worker could not move an index to "
   "its configured place.",
   "Mount the directory that the key index names, make it writable, and free space in "
   "it. Then run 'dfs-cluster restart DIR NAME'.")
X (DAMAGE_FOUND, WARNING, NONE, 0,
   "A disk has had damage or errors three times, most recently in the last 7 days.",
   "Check the kernel log, and run 'dfs-client admin worker scrub NAME'. A scrub that "
   "finds no "
   "more damage ends this warning. Replace the disk if the damage recurs.")
X (SCRUB_OVERDUE, WARNING, NONE, 10,
   "No scrub of a disk or bucket has been completed for 60 days.",
   "Run 'dfs-client admin worker scrub NAME', and raise scrub/rate in cluster.cfg.")
X (BUCKET_UNREADABLE, CRITICAL, DEGRADES, 3,
   "A bucket does not serve chunks that have no replica on a disk.",
   "Fix the reported cause at the provider, or in the bucket settings of worker NAME. "
   "The worker then recovers by itself.")
X (BUCKET_FAILING, WARNING, DEGRADES, 3,
   "Requests to a bucket fail, but no file depends on them.",
   "Fix the reported cause at the provider, or in the bucket settings of worker NAME. "
   "The worker then recovers by itself.")
X (BUCKET_NOT_OWNER, WARNING, DEGRADES, 0,
   "A worker does not own its objects in the bucket, so it only reads them.",
   "In a copy of a cluster, do nothing. In the real cluster, run 'dfs-cluster replace "
   "--take-over --apply DIR NAME'.")
X (RESTART_WOULD_FAIL, WARNING, BLOCKS, 0, "A node runs, but could not start again.",
   "Restore the file or its permissions before node NAME stops.")
X (RESTART_UNCHECKED, UNKNOWN, BLOCKS, 3,
   "A node hangs while it reads the files that its next start needs.",
   "Check the file systems that hold the configuration, the keys and the data of node "
   "NAME.")
X (NODE_UNCHECKED, UNKNOWN, NONE, 10,
   "A node runs an earlier release, which does not check its files and peers.",
   "Install the current release on the host of node NAME, and run 'dfs-cluster restart "
   "DIR NAME'.")
X (FORMAT_LEVEL_OLD, OK, NONE, 0,
   "All brokers and workers support a higher format level, whose features and "
   "protections the cluster does not use yet.",
   "When you no longer need to downgrade, read the upgrade page of the manual, and run "
   "'dfs-client admin upgrade'.")
X (MASTER_KEY_IN_MEMORY, WARNING, BLOCKS, 4,
   "A broker has the master key only in memory, and would lose it in a restart.",
   "Restore the key file or the key command of broker NAME. If the key is lost, run "
   "'dfs-client admin encryption recover --recovery-key FILE'.")
X (MASTER_KEY_MISSING, WARNING, BLOCKS, 0, "A broker lacks the master key.",
   "Restore the key file or the key command of broker NAME. The broker then loads the "
   "key by itself.")
X (MASTER_KEY_UNAVAILABLE, CRITICAL, DEGRADES, 0,
   "No broker has the master key, so files with managed keys are unreadable.",
   "Restore the key file or the key command. If the key is lost, run 'dfs-client admin "
   "encryption recover --recovery-key FILE'.")
X (KEY_ROTATION_UNFINISHED, WARNING, NONE, 10,
   "A rotation of the master key was interrupted.",
   "Keep the old keys, and repeat the interrupted command, such as 'dfs-client admin "
   "encryption rotate'.")

/* --- the network --- */

X (BROKER_LACKS_WORKERS, WARNING, BLOCKS, 12,
   "A follower is not connected to all workers, or is still receiving their lists of "
   "chunks. It could not serve all replicas as the leader.",
   "Check the firewall of broker NAME, and the logs and cluster.cfg of the workers. If "
   "the broker is new, wait.")
X (NETWORK_UNREACHABLE, WARNING, BLOCKS, 8,
   "Running nodes cannot connect to each other. The objects are one host, or the two "
   "ends of a path.",
   "Check the firewall, the routes, the name resolution and the switch port of NAME "
   "and "
   "of the other host. Both need the same cluster.cfg.")
X (PORT_CLOSED, WARNING, DEGRADES, 8,
   "A node runs and its host responds, but one of its ports is closed to other nodes.",
   "Open the port or the range in the firewall of node NAME, for clients and workers.")
X (NETWORK_MTU, WARNING, BLOCKS, 6,
   "Small packets arrive, but full-size packets are lost. The objects are one host, or "
   "the two ends of a path.",
   "Set the same MTU on NAME, on its switch port and on the other hosts. Allow the "
   "ICMP "
   "messages for path MTU discovery.")
X (NETWORK_SLOW, WARNING, NONE, 8,
   "The link of a host carries less than 150 Mbit/s, while other hosts at its site "
   "reach "
   "at least 300 Mbit/s.",
   "Check the cable, the switch port and the speed that ethtool shows on NAME.")
X (WORKER_DUPLICATE, WARNING, BLOCKS, 0,
   "Two processes use the name and key of one worker, for example on a cloned machine.",
   "Stop the process that does not run on the host of worker NAME, and disable its "
   "service.")

/* --- mounts, gateways and mirrors --- */

X (MOUNT_LOST_CHANGES, WARNING, NONE, 0,
   "A mount with close=replicated refuses all work, because the brokers cannot confirm "
   "its last unsynced changes after a failure.",
   "Unmount the file system and mount it again. Then check the files that the log of "
   "the mount lists as change_unconfirmed.")
X (FILE_SERVER_DOWN, WARNING, NONE, 15,
   "The mount of a file server is down, or cannot reach the leader.",
   "Start the host and its mount, or switch to the standby server. If the server is no "
   "longer needed, run 'dfs-client admin file-server remove NAME'.")
X (ADDRESS_FAULT, CRITICAL, NONE, 15,
   "The public address or the address of a file server has no working host, or "
   "several.",
   "Check the units dfs-address@* or dfs-file-server on the hosts. If several hosts "
   "have the address, allow VRRP between them.")
X (GATEWAY_DOWN, WARNING, NONE, 15,
   "A gateway is down, or cannot reach the leader or enough workers.",
   "Start the gateway with 'dfs-cluster start DIR NAME'. If it runs, check its log, "
   "and run 'dfs-client doctor' on its host.")
X (CERTIFICATE_EXPIRING, WARNING, NONE, 0,
   "The TLS certificate of a gateway is in the last tenth of its lifetime, and expires "
   "within 14 days.",
   "Install a new certificate with 'dfs-cluster gateway renew DIR NAME'.")
X (CERTIFICATE_INVALID, WARNING, NONE, 0,
   "Clients reject the TLS certificate of a gateway, because it has expired or is not "
   "valid yet.",
   "Check the gateway's clock, and install a new certificate with 'dfs-cluster gateway "
   "renew DIR NAME'.")
X (CERTIFICATE_MISMATCH, WARNING, NONE, 0,
   "The TLS certificate of a gateway lacks a name under which clients reach it.",
   "Install a certificate for that name with 'dfs-cluster gateway renew DIR NAME'. If "
   "clients use another name, set 'web-url' and 's3-url' in cluster.cfg.")
X (EVENTS_STALLED, WARNING, NONE, 0,
   "Events wait for a webhook, and none was delivered for 20 seconds.",
   "Check the receiver. The gateways log the cause as webhook_failed. If cluster.cfg "
   "no "
   "longer has the webhook, run 'dfs-client admin webhook remove NAME'.")
X (EVENTS_DROPPED, WARNING, NONE, 0,
   "The event queue of a webhook has overflowed, and has lost its oldest events.",
   "Start the receiver, or raise its queue-limit in cluster.cfg. Then let "
   "the application list its buckets to find the changes that it has missed.")
X (MIRROR_DAEMON_DOWN, WARNING, NONE, 15,
   "A dfs-link is down, or cannot reach the leader.",
   "Start the daemon with 'dfs-cluster start DIR NAME'. If it runs, check its log.")
X (MIRROR_UNATTENDED, WARNING, DEGRADES, 15,
   "A mirror is not updated, because no dfs-link runs.",
   "List a daemon in the links section of cluster.cfg, and run 'dfs-cluster start "
   "DIR'.")
X (MIRROR_STUCK, WARNING, DEGRADES, 10, "A mirror or a takeover makes no progress.",
   "Resolve the error that 'dfs-client mirror list' or the log of dfs-link shows. The "
   "daemon "
   "then continues.")
X (MIRROR_OLD_PRIMARY, WARNING, DEGRADES, 0,
   "Another cluster has taken over a directory, and the changes here are not merged "
   "yet.",
   "Merge the changes and mirror the new primary with 'dfs-client mirror create "
   "CLUSTER:PATH NAME'.")
X (MIRROR_UNCHECKED, UNKNOWN, NONE, 15,
   "The brokers cannot check a mirror, because an earlier release has written its "
   "record.",
   "Upgrade all nodes, including each dfs-link, and run 'dfs-client admin upgrade'.")
