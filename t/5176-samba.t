#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Samba shares a mount with the example configuration"
if test -z "${NETWORK_READY-}" && unshare -n ip link set lo up 2>/dev/null; then
    exec env NETWORK_READY=1 unshare -n "${TEST_SHELL_PATH:-sh}" "$0" "$@"
fi
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/requests.sh"
. "$srcdir/t/lib/samba.sh"
fuse_prereq
samba_prereq
umask 022
share=/srv/office/files

# save_commands LOCAL NAME: the steps with which an office program replaces a document.
save_commands () {
    echo "put owner ~\$$2; put $1 ~new.tmp; rename $2 ~old.tmp; rename ~new.tmp $2; del ~old.tmp; del ~\$$2;"
}
# reads USER NAME LOCAL
reads () {
    rm -f got && smb "$1" "get $2 got" && cmp got "$3"
}
cacls () {
    cacls_user=$1 && shift && smbcacls //127.0.0.1/office -U "$cacls_user%secret" "$@"
}
broker_requests () {
    cat c/logs/b?.log | grep -c " request .*kind=${1-}"
}
case_failed () {
    tail -n 20 smbd.log mount.log
}

test_expect_success SAMBA,SMB 'an office starts a file server' '
    dfs-cluster init "$PWD/c" --base-port 7000 --brokers 3 --workers 3 --replicas 2 && export DFS_CONFIG=$PWD/c/cluster.cfg &&
    printf "log\n    level = debug\n" >>c/cluster.cfg && patient c/cluster.cfg && dfs-cluster start "$PWD/c" && office_up &&
    dfs-client share --enforce-modes /office && samba_mount &&
    install -d -g team -m 2775 $share && setfacl -d -m g::rwx,o::- $share && samba_add_users && samba_up &&
    echo lock >owner && for name in one two three; do head -c 300000 /dev/urandom >$name || return 1; done
'

test_expect_success SAMBA,SMB 'kills of the mount lose no acknowledged upload, and Samba needs no restart' '
    office_mount witness cache=0s && mkdir $share/kills && crash_search /srv/office $share/kills witness/files/kills --smb=kills &&
    rm -r $share/kills && umount witness && samba_kill && wait_until 60 umount /srv/office && samba_mount && samba_up
'

test_expect_success SAMBA,SMB 'two people save a document in turns, and the history names them' '
    smb anna "put one report.docx" && owner_is /office/files/report.docx anna && dfs-client snapshot create monday &&
    smb ben "$(save_commands two report.docx)" && owner_is /office/files/report.docx ben && reads anna REPORT.DOCX two &&
    smb anna "$(save_commands three report.docx)" && reads ben report.docx three && test "$(ls -A $share)" = report.docx &&
    dfs-client history /office/files/report.docx >out && grep -w anna out && grep -w ben out && ! grep -w server out
'

# The commands of one connection run well within the time for which the kernel caches the names.
test_expect_success SAMBA,SMB 'an open does not reach a file or a folder that another machine has moved away' '
    office_mount desk cache=0s && test_when_finished "rm -r desk/files/moves && umount desk" &&
    (umask 0 && mkdir desk/files/moves && cd desk/files/moves && mkdir folder &&
        for name in saved read replaced folder/read; do echo old >$name || exit; done) &&
    cat >elsewhere <<-\EOF &&
	cd desk/files/moves && umask 0
	case $1 in
	replaced) echo new >tmp && mv tmp replaced ;;
	folder) mv folder folder.old && mkdir folder ;;
	*) mv "$1" "$1.old" && echo new >"$1" ;;
	esac
	EOF
    printf "%s\n" "cd moves" "get saved got" "!sh elsewhere saved" "put one saved" \
        "get read got" "!sh elsewhere read" "get read got.read" \
        "get replaced got" "!sh elsewhere replaced" "get replaced got.replaced" \
        "get folder/read got" "!sh elsewhere folder" "put one folder/added" |
        smbclient //127.0.0.1/office -t 120 -U anna%secret &&
    cmp one desk/files/moves/saved && grep -x old desk/files/moves/saved.old && cmp one desk/files/moves/folder/added &&
    grep -x new got.read && grep -x new got.replaced
'

test_expect_success SAMBA,SMB 'a Windows ACL has the same effect in SMB and in dfs-client' '
    smb_refuses ACCESS_DENIED carl "get report.docx got" && denied carl cat /office/files/report.docx &&
    cacls anna report.docx --set-security-info=4 --add "ACL:FILES\\carl:ALLOWED/0/READ" &&
    reads carl report.docx three && carl cat /office/files/report.docx >got && cmp got three &&
    smb_refuses ACCESS_DENIED carl "put one report.docx" && denied carl put one /office/files/report.docx
'

test_expect_success SAMBA,SMB 'a download makes no change, although Samba tests for locks' '
    logged_requests | grep " change$" >changes && reads ben report.docx three &&
    logged_requests | grep " change$" | test_cmp changes -
'

test_expect_success SAMBA,SMB 'an upload can be saved through SMB by its author' '
    ben put one /office/files/upload && smb ben "put two upload" && ben cat /office/files/upload >got && cmp got two
'

test_expect_success SAMBA,SMB 'a folder with the files of a colleague is renamed in a versioned bucket' '
    smb anna "mkdir kept; mkdir kept/old" && dfs-client bucket set --versioning enabled /office/files/kept &&
    smb ben "mkdir kept/old/sub; put one kept/old/sub/f" && smb anna "rename kept/old kept/new; put two kept/new/sub/g" &&
    reads anna kept/new/sub/f one && test "$(ls $share/kept)" = new &&
    owner_is /office/files/kept/new/sub ben && owner_is /office/files/kept/new/sub/f ben
'

test_expect_success SAMBA,SMB 'a person restores a previous version' '
    smb ben "allinfo report.docx" && previous=$(grep ^@GMT- smb.out) && reads ben "$previous/report.docx" one &&
    smb_refuses ACCESS_DENIED carl "get $previous/report.docx denied" &&
    smb ben "put got report.docx" && reads anna report.docx one
'

test_expect_success SAMBA,SMB 'a save beyond a personal quota fails, and others can still save' '
    lower_quota --owner ben 1MiB && head -c 2000000 /dev/urandom >large &&
    smb ben "ls upload" && grep -w "102[0-4] blocks of size 1024" smb.out && smb anna "ls upload" && grep -E "[0-9]{5} blocks of size" smb.out &&
    smb_refuses DISK_FULL ben "put large bens" && smb anna "put large annas" && dfs-client quota --owner ben none
'

test_expect_success SAMBA,SMB 'a copied file takes three changes and five other requests' '
    mkdir batch && split -n 20 one batch/ && smb anna "mkdir batch" &&
    costs 20 3 8 smb anna "cd batch; lcd batch; prompt; mput *" && diff -r batch $share/batch
'

test_expect_success SAMBA,SMB 'with acl_xattr, Samba also stores Windows ACLs' '
    samba_kill && sed -i "s/^ *vfs objects.*/& acl_xattr/" /etc/samba/smb.conf && setfacl -d -m g:team:rwx $share && samba_up &&
    smb anna "mkdir many; put owner many/0" && getfattr -n security.NTACL $share/many/0 && reads ben many/0 owner
'

# Expired caches and elections add requests. The faults add one for each of the 500 files, or a listing for each new file.
test_expect_success SAMBA,SMB 'a listing of 500 files takes no request for each file' '
    mkdir many && for i in $(seq 499); do cp -a $share/many/0 many/$i || return 1; done && dfs-client sync -a many/ :/office/files/many &&
    getfattr -n security.NTACL $share/many/499 && getfattr -n user.DOSATTRIB $share/many/499 &&
    for round in cold warm; do
        before=$(broker_requests) && smb ben "ls many/*" && used=$(($(broker_requests) - before)) &&
        echo "$round: $used requests" && test "$(grep -cE "^  [0-9]+ " smb.out)" = 500 &&
        test $used -ge 1 && test $used -le $((20 + $(slack 380))) || return 1
    done
'

test_expect_success SAMBA,SMB 'a slow listing adds about one request for each second' '
    started=$(date +%s) && before=$(broker_requests) && python3 -c "
import os, time
os.chdir(\"$share/many\")
os.setuid(1002)
names, end = os.listdir(), time.monotonic() + 4
while time.monotonic() < end:
    for name in names:
        assert \"user.DOSATTRIB\" in os.listxattr(name)
    time.sleep(0.001)
" &&
    used=$(($(broker_requests) - before)) && seconds=$(($(date +%s) - started + 1)) &&
    echo "$used requests in $seconds s" && test $used -le $((8 + seconds * 8 / 7 + $(slack 380)))
'

test_expect_success SAMBA,SMB 'ten new files in a large folder fetch one listing' '
    names=1500 && if test -n "$DFS_LONG"; then names=10000; fi &&
    mkdir crowd && (cd crowd && seq $names | xargs touch) && smb anna "mkdir crowd" && anna sync crowd/ :/office/files/crowd &&
    started=$(date +%s) && before=$(broker_requests list) && smb anna "$(seq -s "" -f "put owner crowd/new%g;" 10)" &&
    used=$(($(broker_requests list) - before)) && pages=$((names / 4096 + 1)) && echo "$used pages" &&
    test $used -ge $pages && test $used -le $((pages * (1 + ($(date +%s) - started) / 10 + $(slack 5)))) &&
    reads anna crowd/NEW10 owner
'

test_expect_success SAMBA,SMB 'one connection keeps saving while the leader and a worker are killed' '
    victim=$(who_leads) && head -c 30000000 /dev/urandom >large &&
    { smb anna "put owner started; $(for name in two one two large; do save_commands $name report.docx; done | tr -d "\n")" & } &&
    client=$! && wait_until 60 test -e $share/started &&
    dfs-cluster kill c $victim KILL && dfs-cluster kill c w1 KILL && wait_job $client smb.out &&
    reads ben report.docx large && smb anna "$(save_commands three report.docx)"
'

test_expect_success SAMBA,SMB 'a standby serves the same files and Windows ACLs after a crash' '
    cacls anna report.docx --set-security-info=4 --add "ACL:FILES\\carl:ALLOWED/0/READ" && cacls anna report.docx >expected &&
    tar -C /var/lib/samba -cf accounts.tar . && samba_kill && kill_together $(pgrep -P $samba_mount_pid) $samba_mount_pid &&
    ! wait $samba_mount_pid && umount -l /srv/office &&
    find /var/lib/samba /var/cache/samba /run/samba -mindepth 1 -delete && tar -C /var/lib/samba -xf accounts.tar &&
    samba_mount && samba_up && cacls anna report.docx >actual && test_cmp expected actual &&
    reads carl report.docx three && smb ben "$(save_commands one report.docx)"
'

# torture SHARE: prints the cases that pass. Some cases need an interface with a known speed.
torture () {
    for group in read rw rename streams lock fileid sharemode ioctl setinfo acls delete-on-close-perms create timestamps; do
        smbtorture "//127.0.0.1/$1" -U anna%secret smb2.$group >"torture-$1-$group.log" 2>&1
        sed -n "s/^success: /$group./p" "torture-$1-$group.log"
    done | sort
}

test_expect_success SAMBA,SMB,LONG 'smbtorture passes as on a local disk, except for times after 2262' '
    dfs-cluster start c && wait_until 120 health_is ok && samba_kill &&
    truncate -s 2G disk.img && mounts_loop disk.img /srv/disk -b 4096 && mkdir -m 777 /srv/office/torture /srv/disk/torture &&
    printf "[%s]\npath = /srv/%s/torture\nread only = no\nvfs objects = acl_xattr streams_xattr\n" \
        dfs office ext4 disk >>/etc/samba/smb.conf &&
    printf "[global]\ninterfaces = \"127.0.0.1/8;speed=1000000000\"\n" >>/etc/samba/smb.conf && samba_up &&
    torture ext4 >ext4.passed && torture dfs >dfs.passed && wc -l ext4.passed dfs.passed &&
    comm -23 ext4.passed dfs.passed >missing && cat missing && ! grep -vE "^timestamps.time_t_[0-9]{11}" missing &&
    test "$(wc -l <dfs.passed)" -ge 146
'

test_done
