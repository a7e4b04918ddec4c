#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Backups survive a renamed host and a downgrade, and a restore copes with what they lack"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/restic.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq

new_cluster () { # [init options]
    cluster_down c && rm -rf c schedules && small_cluster c "$@"
}
on_host () { # NAME COMMAND…
    unshare -u sh -c 'hostname "$0" && exec "$@"' "$@"
}
extract () { rm -rf old && dfs-client backup extract --password-file password "$@" old; }
# chain N: prints a relative path of N bytes, which is not a multiple of 200.
chain () { printf "%0$1d" 0 | sed 's,\(.\{199\}\).,\1/,g'; }

test_expect_success 'a renamed host keeps its schedule, and a run mentions the backups of others' '
    small_cluster c --encrypt && echo text >file && dfs-client mkdir -p /docs /scratch/a/b && dfs-client put file /docs/ &&
    dfs-client mkdir --encrypt end-to-end /vault && dfs-client put file /vault/ && dfs-client key add --s3 --dir /scratch/a/b scanner &&
    cheap_repository repo && for host in one two; do
        on_host $host dfs-client backup schedule --time none --password-file password --keep none --exclude /scratch repo &&
        on_host $host dfs-client backup run || return 1
    done &&
    dfs-client backup run >out && grep "deleting the expired" out && ! grep "other schedules" out && states_are "complete complete" &&
    dfs-client status | grep "backup: 1 scheduled" && cp -r repo copy && dfs-client backup unschedule one:nightly &&
    test ! -e schedules/nightly.json && schedule copy && dfs-client backup run >out && grep "other schedules or clusters (2)" out
'

test_expect_success 'an unreadable newest backup does not give way to an older one, whatever restic says' '
    mkdir silent && cat >silent/restic <<-EOF && chmod +x silent/restic &&
	#!/bin/sh
	exec "$(command -v restic)" "\$@" 2>/dev/null
	EOF
    cp -r repo cut && truncate -s 0 cut/snapshots/"$(json 1.id list.json)"* &&
    (PATH=$PWD/silent:$PATH && fails_with "may be unreadable" extract cut && extract --id "$(json 0.id list.json)" cut && extract repo)
'

test_expect_success 'a key returns although its directory is in an excluded one' '
    new_cluster --encrypt && restore repo && dfs-client key list | grep "scanner .* /scratch/a/b"
'

test_expect_success 'without the settings, an encrypted root names its remedy, and a vault gets no managed key' '
    cp -r repo damaged && for name in settings vaults; do
        python3 -B "$srcdir/t/settings/partial.py" damage dfs/settings/$name.json all || return 1
    done &&
    new_cluster --master-key && fails_with "init --encrypt" restore --partial --id "$(json 0.id list.json)" damaged &&
    new_cluster --encrypt && fails_with "/vault: not restored" restore --partial --id "$(json 0.id list.json)" damaged &&
    dfs-client cat /docs/file | cmp - file && test_expect_code 3 dfs-client stat /vault/file
'

test_expect_success OLD 'a backup that release 5 has made after a downgrade is neither passed over nor deleted' '
    new_cluster && dfs-client put file /file && cheap_repository mixed && schedule --keep none mixed && dfs-client backup run &&
    release 5 dfs-client backup run && fails_with "0.5.0 may be the newest" extract mixed &&
    dfs-client backup run && states_are "complete complete complete" && ! grep date_rank list.json && extract mixed
'

test_expect_success OLD 'a backup of release 5 with paths of 4,097 bytes restores the other files' '
    deep=/top/$(chain 4089) && dfs-client mkdir -p $deep/d && dfs-client put file $deep/f && dfs-client share --private $deep/d &&
    dfs-client mv /top /topp && dfs-client backup unschedule && cheap_repository long && release 5 schedule long &&
    test_must_fail release 5 dfs-client backup run && states_are incomplete && new_cluster &&
    fails_with "has finished without" restore --partial --id "$(json 0.id list.json)" long && grep "/d: not imported" err &&
    dfs-client cat /file | cmp - file
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
