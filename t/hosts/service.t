#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="SMB, S3 and a browser keep working through a killed mount, power cuts and an upgrade"
. "${srcdir:-.}/t/hosts/lib.sh"
. "$srcdir/t/hosts/lib/file-server.sh"
skip_all_without BROWSER

export HOSTS_SYSTEM_CALLS=open_by_handle_at # for nfs-ganesha
address=10.77.0.200 clients="smb s3 web"
declare -A folder=([smb]=/office/files/smb [s3]=/scans [web]=/uploads)

# Each client lists its acknowledged files in CLIENT.sums, and its failures in CLIENT.errors.
put_smb () { ws smbclient //files/office -t 120 -U anna%smb-anna -c "put /shared/smb smb/$1"; }
# Like the AWS SDKs, this client repeats a request after a broken connection or a server error.
put_s3 () {
    ws curl -fsS --cacert tls.pem --connect-timeout 5 -m 30 --retry 8 --retry-all-errors -T /shared/s3 -u "$(json id key):$(json secret key)" \
        --aws-sigv4 aws:amz:us-east-1:s3 -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" "https://$address:442/scans/$1"
}
keep_writing () { # CLIENT
    local n=0
    until test -e stop; do
        head -c $((++n % 2 ? 1000 : 200000)) /dev/urandom >"shared/$1"
        if "put_$1" $n >"$1.out" 2>&1; then
            sha256sum <"shared/$1" | sed "s/-/$n/"
        else
            echo "file $n: $(<"$1.out")" >>"$1.errors"
        fi
        sleep 1
    done >>"$1.sums"
}
has_written () { test -s web.errors || test "$(wc -l <"$1.sums")" -ge "$2"; }
# Each client stores more files, and all its acknowledged files are intact.
all_work () {
    local client
    for client in $clients; do
        wait_until 60 has_written "$client" $(($(wc -l <"$client.sums") + 2)) && is_intact "$client" || return
    done
}
is_intact () {
    cp "$1.sums" shared/sums && ws "rm -rf copy && dfs-client get -q -r ${folder[$1]} copy && cd copy && sha256sum --quiet --strict -c /shared/sums"
}
no_errors () { test_must_be_empty smb.errors && test_must_be_empty s3.errors && test_must_be_empty web.errors; }
# in_mid_upload COMMAND…: runs the command between two slices of a large upload of the browser.
in_mid_upload () { touch hold && wait_until 30 test -e held && "$@" && rm hold held; }

# One SMB connection has a file open from open_document until close_document. The timeout of smbclient
# includes the time in which it waits for its input.
open_document () { # NAME
    head -c 20M /dev/urandom >document && rm -f resume || return
    { head -c 18M document && wait_until 900 test -e resume >&2 && tail -c 2M document; } |
        ws smbclient //files/office -t 900 -U anna%smb-anna -c "put - $1" &
    saver=$!
    wait_until 30 root_on files test -s "/srv/office/files/$1"
}
close_document () { touch resume && wait $saver; }
document_is_intact () { dfs-client cat "/office/files/$1" | cmp - document; }

has_address () { on "$1" ip -4 address show to $address | grep .; }
# The loop runs on the host, because entering it can take seconds on a busy machine.
cut_power () { # HOST SUCCESSOR
    on "$2" "timeout 300 sh -c 'until ip -4 address show to $address | grep -q .; do sleep 0.2; done' && date +%s%3N" >moved &
    local watcher=$! start
    has_address "$1" && start=$(date +%s%3N) && host_power_cut "$1" && wait $watcher &&
        echo "the address has moved after $(($(<moved) - start)) ms" && test $(($(<moved) - start)) -le 10000
}
services () { root_on files systemctl show -P InvocationID smbd nfs-ganesha; }
runs_installed_programs () { root_on "$1" '! ls -l /proc/[0-9]*/exe 2>/dev/null | grep "/dfs-.*(deleted)"'; }

test_expect_success 'an office has a file server, and two gateways with one address' '
    office_up && hosts_up files && first_file_server_up &&
    ws openssl req -x509 -newkey rsa:2048 -nodes -days 365 -subj /CN=office -keyout tls.key -out tls.pem \
        -addext subjectAltName=IP:$address,DNS:store1,DNS:store2 &&
    for host in store1 store2; do
        ws dfs-cluster gateway add --host $host --port 442 --certificate tls.pem --key tls.key office || return 1
    done && ws dfs-cluster address set office $address
'

test_expect_success 'three clients write' '
    ws smbclient //files/office -U anna%smb-anna -c "mkdir smb" && dfs-client mkdir /scans /uploads &&
    dfs-client admin user add carl --here --write /uploads && dfs-client share --write /scans carl &&
    dfs-client key add --s3 --json --owner carl scanner >key && test "$(json endpoint key)" = https://$address:442 &&
    link=$(dfs-client login --user carl) && test "${link%%#*}" = https://$address/ && touch {smb,s3,web}.{sums,errors} &&
    { keep_writing smb & } && writers=$! && { keep_writing s3 & } && writers+=" $!" &&
    { node "$srcdir/t/web/uploader.mjs" "$link" uploads >web.sums 2>web.errors & } && writers+=" $!" &&
    all_work && no_errors && nfs_saves files
'

# A save that the kill interrupts may fail, but must not succeed without its data.
test_expect_success 'killed mounts serve SMB and NFS again, without a restart of the services' '
    services >before && open_document killed && root_on files "kill -KILL \$(pgrep -P \$(pgrep -d , -x dfs-supervisor))" &&
    time wait_until 10 smb_saves files && time wait_until 10 nfs_saves files && { ! close_document || document_is_intact killed; } &&
    all_work && services >after && test_cmp before after && : >smb.errors && no_errors
'

test_expect_success 'they also return if their supervisors are killed with them' '
    open_document abandoned && kill_mount files /srv/office && kill_mount files /srv/nfs &&
    time wait_until 10 smb_saves files && time wait_until 10 nfs_saves files && { ! close_document || document_is_intact abandoned; } &&
    all_work && : >smb.errors && no_errors
'

for turn in first second; do
    test_expect_success "the host of the $turn gateway loses power, and no client gets an error" '
        if has_address store1; then victim=store1 other=store2; else victim=store2 other=store1; fi &&
        test $victim != "${previous-}" && previous=$victim &&
        in_mid_upload cut_power $victim $other && all_work && no_errors && host_boot $victim && wait_until 60 healthy
    '
done

test_expect_success 'an upgrade replaces every program, and an open SMB file stays valid' '
    services >before && open_document upgraded && each host_install workstation store1 store2 store3 files &&
    mount_script files postinst configure 0.5.0 && ! runs_installed_programs store1 && ws dfs-cluster upgrade office &&
    each runs_installed_programs store1 store2 store3 files && close_document && document_is_intact upgraded &&
    all_work && no_errors && nfs_saves files && services >after && test_cmp before after
'

test_expect_success 'every acknowledged file is intact' '
    touch stop && rm -f hold && wait $writers && no_errors && is_intact smb && is_intact s3 && is_intact web && wc -l *.sums
'

test_done
