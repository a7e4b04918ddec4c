#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Backups and restores report each fault, survive kill -9, and keep the last good backup"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/restic.sh"
fuse_prereq

client=$(command -v dfs-client)
# run_fails PATTERN [WRAPPER…]: a run fails with this message, which reaches the health.
run_fails () {
    pattern=$1 && shift && fails_with "$pattern" "$@" "$client" backup run && wait_until 60 status_says "$pattern"
}
has_recovered () { status_says "last success" && ! grep BACKUP_FAILED status; }
is_gone () { ! kill -0 "$1" 2>/dev/null; }
has_lock () { test -n "$(ls disk/repo/locks)"; }
is_storing () { pgrep -P "$1" -f "restic backup" && has_lock; }
kill_command () { # PID
    children=$(pgrep -P "$1") && end_job "$1" KILL && for child in $children; do wait_until 60 is_gone "$child" || return 1; done
}

test_expect_success 'mistakes in a schedule are named' '
    small_cluster c && dfs-client admin user add --here anna && mkdir tree disk && echo small >tree/a &&
    random_file tree/large 2000000 1 && dfs-client put -r tree /tree && dfs-client share /tree anna &&
    mount -t tmpfs -o size=64m none disk && cheap_repository disk/repo && echo wrong >wrong && echo >empty &&
    fails_with "no such schedule" dfs-client backup run && fails_with "wrong password" schedule --password-file wrong disk/repo &&
    fails_with "is empty" schedule --password-file empty disk/repo && fails_with "dsik: No such" schedule dsik/repo &&
    fails_with --time schedule --time 25:00 disk/repo && fails_with --keep schedule --keep dayly=3 disk/repo &&
    fails_with --include schedule --include missing disk/repo && fails_with "name of a schedule" schedule --name ../x disk/repo &&
    fails_with --keep schedule --keep "" disk/repo && fails_with "all files" schedule --exclude / disk/repo &&
    fails_with "/tre: cannot exclude it: no such" schedule --exclude /tree --exclude /tre disk/repo &&
    ln -s tree alias && dfs-client put -r alias / && fails_with symlink schedule --exclude /alias/a disk/repo &&
    fails_with "working directory" schedule --include / disk/repo &&
    fails_with --env-file schedule "s3:$s3/bucket" && test ! -e schedules/nightly.json &&
    mkdir unplugged && echo "none $(pwd -P | sed "s/ /\\\\040/g")/unplugged tmpfs noauto" >fstab && mount --bind fstab /etc/fstab &&
    fails_with "no disk is mounted" schedule unplugged/repo && umount /etc/fstab && rmdir unplugged &&
    echo local >local && schedule --keep none --include local disk/repo && fails_with "another repository" schedule disk/other
'

test_expect_success 'a second run is refused, and a killed one leaves no process, mount or secret' '
    kill -STOP $(cluster_pid c w1) && { dfs-client backup run & } && job=$! && wait_until 60 is_storing $job &&
    fails_with "already running" dfs-client backup run && kill_command $job && kill -CONT $(cluster_pid c w1) &&
    ! grep "$DFS_BACKUP_DIR" /proc/mounts && test -z "$(ls -A schedules/nightly/dfs/settings)" &&
    dfs-client backup run && states_are complete && ! has_lock && dfs-client snapshot list >list && ! grep backup- list
'

test_expect_success 'a stopped run and a killed restic reach the health' '
    mkdir killing && cat >killing/restic <<-EOF && chmod +x killing/restic &&
	#!/bin/sh
	test \$1 != backup || eval "kill \$TARGET"
	exec "$(command -v restic)" "\$@"
	EOF
    run_fails "restic was killed" env PATH="$PWD/killing:$PATH" TARGET="-KILL \$\$" &&
    ! PATH=$PWD/killing:$PATH TARGET="\$PPID \$\$" dfs-client backup run && wait_until 60 status_says interrupted &&
    dfs-client snapshot list >list && ! grep backup- list
'

test_expect_success 'a missing disk, a missing restic and a full disk reach the health, and do not count as damage' '
    mount -t tmpfs none disk && run_fails "its disk is mounted" && ! grep "new repository" err && test ! -e disk/repo && umount disk &&
    run_fails "restic: it is not installed" env PATH=/nonexistent && ! grep "new repository" err &&
    random_file new 3000000 2 && dfs-client put new /new && mount -o remount,size=3m disk && run_fails "no space left" &&
    ! cat /dev/zero >disk/filler && run_fails "no space left" && ! grep "new repository" err && rm disk/filler &&
    mount -o remount,size=64m disk && states_are complete
'

test_expect_success 'damaged and missing files fail the run, and displace no backup' '
    flip_bits w1 && run_fails "could not be read" && run_fails "could not be read" && grep "/new: not included" err &&
    dfs-client rm /new && rm local && run_fails "incomplete: .*local" && : >local && states_are "complete incomplete incomplete incomplete" &&
    dfs-client rm -r /tree && dfs-client backup run && states_are "complete incomplete incomplete incomplete empty" &&
    wait_until 60 has_recovered && incomplete=$(json 1.id list.json)
'

test_expect_success 'the old schedule does not back up a new cluster' '
    cluster_down c && rm -r c && small_cluster c && run_fails "earlier cluster" && schedule --keep none disk/repo
'

test_expect_success 'a killed restore has given no access, and continues' '
    kill -STOP $(cluster_pid c w1) && { dfs-client backup restore --password-file password disk/repo & } && job=$! &&
    wait_until 60 dfs-client stat /tree/a &&
    { DFS_BACKUP_DIR=$PWD/elsewhere dfs-client backup restore --password-file password disk/repo 2>second & } && second=$! &&
    wait_until 60 grep "waiting for another restore" second && end_job $second KILL && kill_command $job && kill -CONT $(cluster_pid c w1) &&
    dfs-client share --who /tree >who && ! grep anna who && dfs-client stat --json /tree/a >before &&
    run_fails unfinished && fails_with "empty cluster" restore --id $incomplete disk/repo &&
    restore disk/repo && dfs-client get -r /tree copy && diff -r tree copy && dfs-client share --who /tree | grep anna &&
    dfs-client stat --json /tree/a >after && test $(json version before) = $(json version after)
'

test_expect_success 'the new cluster keeps the backups of the old one' '
    dfs-client backup run && dfs-client backup run && states_are "complete incomplete incomplete incomplete empty complete complete" &&
    dfs-client backup unschedule && files_lack "correct horse" schedules &&
    fails_with "no such backup" dfs-client backup unschedule "$(uname -n):nightly"
'

# The stopped worker blocks only the first restore: a later one finds the chunk already stored.
test_expect_success 'an incomplete backup is restored only on request' '
    small_cluster s --gateways 1 && fails_with "several clusters" restore disk/repo &&
    fails_with "no backup 1234" restore --id 1234 disk/repo && kill -STOP $(cluster_pid s w1) &&
    { dfs-client backup restore --id $incomplete --partial --password-file password disk/repo 2>ended & } && job=$! &&
    wait_until 60 dfs-client stat /tree/a && kill -KILL $(pgrep -P $job) && kill -CONT $(cluster_pid s w1) &&
    ! wait $job && grep "restic has ended early" ended && ! grep "not restored" ended &&
    fails_with --partial restore disk/repo &&
    fails_with "finished without 1 " restore --partial disk/repo && grep "/new: not restored" err &&
    dfs-client cat /tree/large | cmp - tree/large && dfs-client share --who /tree | grep anna
'

test_expect_success 'a backup goes to a new bucket, and returns from it' '
    s3_key backup && DFS_CONFIG=$PWD/c/cluster.cfg &&
    printf "# key\r\nexport AWS_ACCESS_KEY_ID=%s # ours\r\nAWS_SECRET_ACCESS_KEY = \"%s\" # x\r\nA=\"b #c\"\nD=e#f\n" \
        "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" >bucket.env &&
    AWS_ACCESS_KEY_ID=none AWS_SECRET_ACCESS_KEY=none && schedule --name cloud --env-file bucket.env "s3:$s3/backups" &&
    test "$(json environment.A schedules/cloud.json) $(json environment.D schedules/cloud.json)" = "b #c e#f" &&
    dfs-client backup run cloud && cluster_down c && small_cluster d && restore --env-file bucket.env "s3:$s3/backups" &&
    dfs-client cat /tree/large | cmp - tree/large && cluster_down s
'

# The listing of /proc/self/fd contains its own descriptor, which restic closes before it examines the names.
test_expect_success 'a local file that vanishes during a backup does not spoil it' '
    mkdir vanishing && cat >vanishing/restic <<-EOF && chmod +x vanishing/restic &&
	#!/bin/sh
	test \$1 != backup || set -- "\$@" /proc/\$\$/fd
	exec "$(command -v restic)" "\$@"
	EOF
    cheap_repository other && schedule other && PATH=$PWD/vanishing:$PATH dfs-client backup run && states_are complete
'

test_expect_success 'the steps of the manual erase a file from the repository' '
    in_other () { restic -r other -p password --no-cache "$@"; } &&
    echo erase-me | dfs-client put - /secret && blob=$(echo erase-me | sha256sum | cut -c 1-64) && dfs-client backup run &&
    dfs-client rm --purge /secret && dfs-client backup run && in_other cat blob $blob && in_other find --json /dfs/files/secret >found &&
    in_other forget "$(json 0.snapshot found)" && in_other prune --max-unused 0 && test_must_fail in_other cat blob $blob
'

test_expect_success 'incomplete backups expire while a file stays unreadable, unless they have that file' '
    mkdir denying && cat >denying/restic <<-EOF && chmod +x denying/restic &&
	#!/bin/sh
	exec setpriv --bounding-set=-dac_override,-dac_read_search "$(command -v restic)" "\$@"
	EOF
    mkdir etc gone && echo 1 >"etc/[a]" && schedule --keep none --include etc --include gone other && rmdir gone &&
    fails_with "incomplete: .*gone" dfs-client backup run && dfs-client backup list >list && first=$(grep incomplete list | cut -c 1-8) &&
    chmod 0 "etc/[a]" && for night in 1 2 3; do fails_with "a.: not included" env PATH="$PWD/denying:$PATH" "$client" backup run || return 1; done &&
    states_are "complete complete incomplete incomplete incomplete" && test "$(json 2.id list.json)" = "$first"
'

test_expect_success 'an unreadable local file whose name is not UTF-8 has not vanished' '
    mkdir gone && mv "etc/[a]" "etc/$(printf "caf\351")" && run_fails "could not be read" env PATH="$PWD/denying:$PATH" &&
    states_are "complete complete incomplete incomplete incomplete incomplete"
'

test_expect_success 'a file that vanishes does not excuse one that is unreadable' '
    sed -i "s|^exec |&setpriv --bounding-set=-dac_override,-dac_read_search |" vanishing/restic &&
    run_fails "could not be read" env PATH="$PWD/vanishing:$PATH"
'

test_expect_success 'the cluster stops cleanly' 'cluster_down d && umount disk'

test_done
