#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The test hosts have the properties on which the other tests rely"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/pages.sh"

test_expect_success 'only the account "me" has ssh and sudo, and there is no route out' '
    hosts_up workstation store1 && test "$(ws ssh store1 sudo id -un)" = root &&
    test_expect_code 255 ws ssh -o BatchMode=yes root@store1 true && test_must_fail other_on store1 sudo -n true &&
    test -z "$(ws ip route show default)" && root_on store1 systemctl is-system-running --wait
'

test_expect_success 'a power cut loses unsynced data, and a rollback returns to the snapshot' '
    on store1 "echo 1 >file" && host_snapshot store1 && on store1 "echo 2 >file && sync file && echo 3 >>file" &&
    host_power_cut store1 && host_boot store1 && test "$(on store1 cat file)" = 2 &&
    host_rollback store1 && test "$(on store1 cat file)" = 1
'

test_expect_success 'an added disk and a new address survive a reboot' '
    old=$(host_address store1) && host_add_disk store1 /mnt/disk && root_on store1 touch /mnt/disk/file &&
    host_new_address store1 && test "$(ws ssh store1 hostname -I | xargs)" = "$(host_address store1)" &&
    test "$(host_address store1)" != "$old" && host_reboot store1 &&
    wait_until 10 ws ssh store1 "mountpoint /mnt/disk && ls /mnt/disk/file"
'

test_expect_success 'a host and each name server can become unreachable' '
    host_disconnect store1 && test_expect_code 255 ws ssh -o ConnectTimeout=1 store1 true &&
    host_connect store1 && ws ssh store1 true &&
    lookup="RES_OPTIONS=\"timeout:1 attempts:1\" getent ahostsv4 store1." &&
    dns_silence 1 && wait_until 10 ws "$lookup" && dns_silence 2 && test_must_fail ws "$lookup" &&
    dns_restore 1 && dns_restore 2 && ws getent hosts store1
'

test_expect_success 'the check of the writer notices a changed file' '
    ws "dfs-cluster init local --workers 1 --replicas 1 && dfs-cluster start local" && use_cluster /home/me/local &&
    writer_start && writer_check && writer_no_errors && read -r _ name <shared/writer/acknowledged &&
    echo changed | dfs-client put - "/written/$name" && test_must_fail writer_check
'

cat >page.md <<'PAGE'
<!-- test: false -->
<!-- hosts: hosts_up_bare store1 -->
<!-- on: store1 -->
<!-- input: sudo tee /etc/example -->
```ini
text
```
<!-- hosts: host_reboot store1 -->
```console
$ cat /etc/example /etc/hostname
text
store1
$ false
```
PAGE
test_expect_success 'a page continues after a reboot, and fails at a wrong command' '
    test_must_fail run_page page.md >out && test "$(grep FAULT out)" = "FAULT page.md:13: the exit status is 1, not 0"
'

test_done
