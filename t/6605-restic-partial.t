#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A restore brings back each field that the table promises, and all that is intact in a damaged backup"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/restic.sh"
fuse_prereq

helper () { python3 -B "$srcdir/t/settings/partial.py" "$@"; }
events () { timeout 300 "$builddir/t/lib/events" "$@"; }
describe () { # FILE
    mount_at mnt && helper describe "$srcdir/client/lib/tree/property_table.h" >"$1"
    described=$? && umount mnt && return $described
}
# new_cluster [PATH BLOBS]: replaces the cluster, and copies the repository to ./damaged, where it damages these blobs.
new_cluster () {
    cluster_down c && rm -rf c schedules damaged && cp -r repo damaged && small_cluster c --master-key &&
        if test $# -gt 0; then helper damage "$@"; fi
}
has_permissions () { dfs-client -q admin settings export 2>/dev/null | grep -A1 '"name": "anna"' | grep '"permission"'; }
# restore_partly: only --partial finishes the restore, which then gives the users their permissions.
restore_partly () {
    test_must_fail restore damaged && ! has_permissions &&
        fails_with "has finished without" restore --partial damaged && has_permissions
}

test_expect_success 'an office with a list of several blobs is backed up' '
    small_cluster c --master-key && dfs-client admin user add --here ben && dfs-client admin user add --here anna &&
    dfs-client admin id set anna 1001:2000 && dfs-client mkdir /office /bucket &&
    dfs-client share --private --enforce-modes --write /office anna ben && dfs-client chmod 777 /office &&
    echo text >file && dfs-client put --user ben file /office/ben && dfs-client put --user anna file /office/anna &&
    dfs-client admin policy create other --replicas 1 --min-replicas 1 && dfs-client admin policy assign other /office/ben &&
    dfs-client mkdir --encrypt managed /office/managed && dfs-client mkdir --encrypt end-to-end /office/vault &&
    dfs-client bucket set --object-lock /bucket && for dir in /office/managed /office/vault /bucket; do dfs-client put file $dir/ || return 1; done &&
    dfs-client version lock --retention governance --for 40d /bucket/file && events register app 0 && events rule /bucket app &&
    mkdir mnt && mount_at mnt && helper fill && umount mnt && describe expected &&
    cheap_repository repo && schedule repo && dfs-client backup run
'

test_expect_success 'a cluster without the webhook gets every field, and its users get access' '
    new_cluster && fails_with "without the settings named above" restore damaged && grep "not imported: /bucket: .*no webhook app" err &&
    dfs-client share --who /office | grep anna && describe actual && test_cmp expected actual
'

for blobs in middle ${DFS_LONG:+first last all}; do
    test_expect_success "without blobs of the manifest ($blobs), all content returns, and the named entries are closed" '
        new_cluster dfs/lists/manifest.jsonl $blobs && restore_partly && describe actual && helper compare $blobs
    '
done

test_expect_success 'without the list of entries, only its settings are missing' '
    new_cluster dfs/lists/entries.jsonl all && restore_partly && grep "entries.jsonl: not imported" err &&
    describe actual && helper compare entries
'

test_expect_success 'without the directory of both lists, all content returns' '
    new_cluster dfs/lists all && restore_partly && describe actual && helper compare all entries
'

test_expect_success 'without the tokens, only the content of the vault is missing' '
    new_cluster dfs/settings/vaults.json all && restore_partly && grep "/office/vault/file: not restored" err &&
    test $(grep -c "not restored" err) = 1 && dfs-client cat /office/managed/file | cmp - file &&
    test_expect_code 3 dfs-client stat /office/vault/file
'

test_expect_success 'without the settings, the files return closed, and no encrypted one as plaintext' '
    new_cluster dfs/settings/settings.json all && test_must_fail restore damaged &&
    fails_with "has finished without" restore --partial damaged && grep "settings.json: not imported" err && ! has_permissions &&
    dfs-client cat /office/anna | cmp - file && dfs-client cat /bucket/file | cmp - file &&
    for dir in /office/managed /office/vault; do
        grep "$dir: not restored" err && test_expect_code 3 dfs-client stat $dir || return 1
    done
'

test_expect_success 'a file without a group does not get that of the administrator' '
    new_cluster && dfs-client admin id set admin 1000:3000 && dfs-client admin user add --here ben &&
    dfs-client mkdir /office && dfs-client share --write /office ben && dfs-client put --user ben file /office/ben &&
    cheap_repository mapped && schedule mapped && dfs-client backup run &&
    new_cluster && restore mapped && mount_at mnt && { stat -c %g mnt/office/ben >group; umount mnt; } && grep -x 65534 group
'

test_expect_success 'the cluster stops cleanly' 'cluster_down c'

test_done
