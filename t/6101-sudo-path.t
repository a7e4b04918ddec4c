#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster finds an installation from source although the PATH of sudo lacks /usr/local/bin"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without NAMESPACES,OTHER_USER,ip

# The host is a mount namespace that seems to have systemd and the user dfs. Its sudo only resets PATH.
cat >host <<'EOF'
ip link set lo up
ip address add 192.0.2.1/32 dev lo
mount -t tmpfs none /var/lib
mount -t tmpfs none /run
mkdir -p /run/systemd/system /run/local/bin
cp "$(command -v dfs-cluster)" "$(command -v dfs-broker)" "$(command -v dfs-worker)" /run/local/bin
mount --bind /run/local /usr/local
{ cat /etc/passwd; echo dfs:x:64999:64999::/:/bin/false; } >/run/passwd
mount --bind /run/passwd /etc/passwd
cd /usr/local/bin
printf '%s\n' '#!/bin/sh' 'shift; echo "$1" >>/run/sudo.log; PATH=/usr/bin:/bin exec "$@"' >sudo
printf '%s\n' '#!/bin/sh' 'for last; do :; done; exec sh -c "$last"' >ssh
chmod +x sudo ssh
cd /run
setpriv --reuid 65534 --regid 65534 --clear-groups env PATH=/usr/local/bin:/usr/bin:/bin HOME=/run sh -c '
    dfs-cluster init office --hosts 192.0.2.1 && dfs-cluster check office && cat sudo.log'
EOF

test_expect_success 'check runs the programs of the host through sudo' '
    unshare -mn sh -e host >out && grep -x env out
'

test_done
