#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A backup and its password bring back the files, the people and their protection"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/restic.sh"
. "$srcdir/t/sweep/lib.sh"
skip_all_without setfacl,getfattr
command -v fincore >/dev/null && test_set_prereq FINCORE
fuse_prereq

odd=$(printf 'a\377\n\\x41 *')
# describe CLUSTER: prints everything that must be equal after a restore.
describe () {
    mount_at mnt && (
        cd mnt && find office bucket managed vault -print0 | sort -z >../names &&
            xargs -0 stat -c "%N %f %u %g %h %t:%T %y" <../names && stat -c %x office/setid &&
            xargs -0 getfattr -h -d -m - . <../names && find office bucket managed vault -type f -exec cksum {} + | sort
    ) && umount mnt && dfs-client cat /.dfs-stats /reserved/.at/file &&
        for path in /office/diary /office/ben /office/link /managed/file /vault/file; do
            dfs-client stat "$path" | grep -i "owner\|policy" && dfs-client share --who "$path" >people && sort people || return 1
        done &&
        s3=http://127.0.0.1:$(gateway_port "$1" g1 s3) && s3_curl "$s3/bucket/a/key?tagging=" &&
        s3_curl -I "$s3/bucket/a/key" | grep -i "^etag\|^content-type\|^x-amz-meta"
}
# requests COMMAND…: prints the number of its requests to the brokers, without repeated ones.
requests () {
    injected env PYTHONPATH="$srcdir/t/sweep" python3 -BS "$srcdir/t/copies/measure.py" "$@" >measured && cut -d " " -f 1 measured
}

test_expect_success 'an office has files of every kind' '
    small_cluster old --gateways 1 --master-key && dfs-client admin user add --here ben && dfs-client admin user add --here anna &&
    dfs-client admin id set anna 1001:2000 && dfs-client mkdir -p /office /bucket /reserved/.at &&
    dfs-client share --private --enforce-modes --write /office anna ben && dfs-client chmod 777 /office &&
    echo secret-of-ben >file && chmod 600 file && dfs-client put --user ben file /office/ben &&
    dfs-client admin policy create other --replicas 1 --min-replicas 1 && dfs-client admin policy assign other /office/ben &&
    dfs-client put file /.dfs-stats && dfs-client put file /reserved/.at/ && random_file large 3000000 1 &&
    mkdir mnt && mount_at mnt && (
        cd mnt/office && install -o 1001 -g 2000 -m 600 ../../large diary && ln diary link &&
        echo 1 >"$odd" && ln "$odd" second && ln -s "$odd" symlink && chown -h 1001 symlink && mkfifo fifo &&
        mknod device c 1 3 && install -o 7 -g 8 -m 6755 /dev/null setid && touch -a -d 2001-01-01 setid &&
        touch -d 1960-01-01 ancient && install -d -g 2000 -m 2770 team && echo 2 >team/before &&
        setfacl -d -m u:1001:rwx team && echo 3 >team/after && setfattr -n user.binary -v 0x00ff5c00 diary .. &&
        setfattr -n security.NTACL -v x team && setfattr -n user.empty ancient
    ) && umount mnt &&
    dfs-client mkdir --encrypt managed /managed && dfs-client mkdir --encrypt end-to-end /vault "/locked[1]" &&
    echo only-encrypted >file && for dir in /managed /vault "/locked[1]"; do dfs-client put file "$dir/" || return 1; done &&
    dfs-client vault forget --force "/locked[1]" && s3_key app && dfs-client bucket set --versioning enabled /bucket &&
    s3_curl -T large -H "Content-Type: a/b" -H "x-amz-meta-color: red" -H "x-amz-tagging: k=v" "$s3/bucket/a/key" &&
    mkdir many && (cd many && seq 300 | split -l 1 && mkdir links && ln -sr x* links) && dfs-client put -r many /many
'

test_expect_success 'a backup is scheduled with a password file from Windows, and names what it omits' '
    printf "\357\273\277correct horse\r\n" >windows && mkdir samba && echo hashes >samba/passdb && cheap_repository repo &&
    schedule --password-file windows --include samba --exclude "/locked[1]" repo/ && dfs-client backup run 2>err && cat err &&
    grep "/locked.1.: not included" err && grep "/vault: .* the token" err && grep -i history err && states_are complete &&
    dfs-client snapshot list >snapshots && ! grep backup- snapshots && test "$(stat -c %a schedules)" = 700 &&
    files_lack "$AWS_SECRET_ACCESS_KEY" schedules repo
'

test_expect_success 'a night without changes needs no worker, and no request for each file' '
    dfs-cluster stop old w1 && used=$(requests dfs-client backup run) && dfs-cluster start old w1 &&
    echo "$used requests" && test $used -gt 10 && test $used -lt 300
'

test_expect_success 'new content with the old size and time is backed up, and old backups expire' '
    mount_at mnt && touch -r mnt/office/second time && echo 9 1<>mnt/office/second && touch -r time mnt/office/second &&
    umount mnt && schedule --keep none --include samba --exclude "/locked[1]" repo && dfs-client backup run &&
    states_are "complete complete" &&
    test "$(restic -r repo -p password --no-cache dump latest /dfs/files/office/second)" = 9
'

test_expect_success FINCORE 'the mount forgets its files during a large backup' '
    mkdir counting && cat >counting/restic <<-EOF && chmod +x counting/restic &&
	#!/bin/bash
	. "$srcdir/t/lib/wait.sh"
	is_cached () { test \$(fincore -no PAGES dfs/files/bucket/a/key) -gt 0; }
	is_forgotten () { ! is_cached || ! echo "{\"message_type\": \"status\", \"files_done\": \$((SECONDS + 1))00000}" >&9; }
	if test \$1 = backup; then
	    cat dfs/files/bucket/a/key >/dev/null && is_cached && wait_until 60 is_forgotten 9>&1 || exit 1
	fi
	exec "$(command -v restic)" "\$@"
	EOF
    PATH=$PWD/counting:$PATH dfs-client backup run
'

test_expect_success 'changes during a backup do not reach it' '
    describe old >expected && mkdir wrapper && cat >wrapper/restic <<-EOF && chmod +x wrapper/restic &&
	#!/bin/sh -e
	if test \$1 = backup; then
	    dfs-client mv /many /moved
	    dfs-client rm -r /managed /vault/file /office/team
	    echo later | dfs-client put - /office/diary
	    set -- "\$@" --force
	fi
	exec "$(command -v restic)" "\$@"
	EOF
    PATH=$PWD/wrapper:$PATH dfs-client backup run && dfs-client stat /moved
'

test_expect_success 'a restore refuses a cluster with files, and only an administrator can schedule' '
    fails_with "needs an empty cluster" restore repo && fails_with "only administrators" schedule --user anna repo
'

test_expect_success 'the configuration and the local files are available without a cluster' '
    cluster_down old && mv old/cluster.cfg old.cfg && rm -r old schedules &&
    dfs-client backup extract --password-file password repo out && test "$(stat -c %a out)" = 700 &&
    cmp old.cfg out/dfs/settings/cluster.cfg && cmp samba/passdb "out$(pwd -P)/samba/passdb" && test ! -e out/dfs/files &&
    test ! -e out/dfs/settings/vaults.json && chmod 755 samba && fails_with "other users" dfs-client backup extract --password-file password repo samba
'

test_expect_success 'without a master key, no file is restored' '
    small_cluster new --gateways 1 && fails_with "master key" restore repo && test_expect_code 3 dfs-client stat /managed/file
'

test_expect_success 'with one, everything returns from a read-only disk' '
    dfs-client admin encryption init && mount --bind -o ro repo repo && restore repo 2>err && umount repo &&
    grep "/locked.1.: not in the backup" err &&
    describe new >actual && cat actual && test_cmp expected actual && dfs-client get -r /many copy && diff -r many copy &&
    files_contain secret-of-ben new/data && files_lack only-encrypted new/data &&
    test_expect_code 5 dfs-client put file "/locked[1]/"
'

test_expect_success 'a finished restore does not run again' '
    dfs-client rm /office/ben && fails_with "has finished" restore repo && test_expect_code 3 dfs-client stat /office/ben &&
    cluster_down new
'

test_done
