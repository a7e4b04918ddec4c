#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Packages: made by one command, used on a bare machine, upgraded while nodes run"
. "${srcdir:-.}/t/lib/cluster.sh"
unset RES_OPTIONS

# It takes minutes, and installs what packaging needs.
if test "$(id -u)" -ne 0; then
    skip_all="only as root"
    test_done
fi
suite=$(. /etc/os-release && echo "$VERSION_CODENAME")

test_expect_success 'etc/package makes them' '
    { env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL DEB_BUILD_OPTIONS=noautodbgsym \
        "$srcdir/etc/package" >log 2>&1 || { tail -n 80 log; false; }; } && cp -r "$srcdir/build/packages" . &&
    for p in dfs-server dfs-client dfs-mount dfs-gateway libdfs0 libdfs-dev python3-dfs; do
        ls packages/${p}_*.deb || return 1
    done
'

test_expect_success 'lintian has nothing to say' '
    lintian --fail-on error,warning --suppress-tags initial-upload-closes-no-bugs packages/*.deb
'

# The same packages under a higher version.
test_expect_success 'a later version, to upgrade to' '
    mkdir later && for p in packages/*.deb; do
        rm -rf parts && dpkg-deb -R "$p" parts &&
        sed -i "s/^Version: .*/&+later/; s/(= \([^)]*\))/(= \1+later)/g" parts/DEBIAN/control &&
        dpkg-deb --root-owner-group -Znone -b parts later >/dev/null || return 1
    done
'

cat >job <<'EOF'
set -ex
cd /host
apt-get -qq update
apt-get -qq -y install --no-install-recommends ./packages/*.deb >/dev/null
getent passwd dfs
dfs-cluster init --workers 2 --gateways 1 --base-port 0 /var/lib/dfs/c
dfs-cluster start /var/lib/dfs/c
eval "$(dfs-cluster env /var/lib/dfs/c)"
cp -r /usr/lib/python3 tree
dfs-client put -r tree /tree
python3 -c 'import dfs; dfs.open ("/a", "w").close (); print (dfs.open ("/a").read (), dfs.version ())'
port=$(awk '$1 == "ports" { print $3 }' /var/lib/dfs/c/run/g1.ready)
python3 -c 'import sys, urllib.request as u; u.urlopen (f"http://127.0.0.1:{sys.argv[1]}/health")' "$port"

: an upgrade ends no node and starts none
pidof dfs-broker dfs-worker dfs-gateway >before
apt-get -qq -y install --no-install-recommends ./later/*.deb >/dev/null
pidof dfs-broker dfs-worker dfs-gateway >after
cmp before after
dfs-cluster restart --rolling /var/lib/dfs/c
dfs-client get -r /tree back
diff -r tree back
dfs-cluster stop /var/lib/dfs/c

: what belongs to the operator outlives the packages
mkdir -p /etc/dfs
cp /var/lib/dfs/c/cluster.cfg /etc/dfs
apt-get -qq -y purge 'dfs-*' 'libdfs*' python3-dfs >/dev/null
test ! -e /usr/bin/dfs-broker
test -e /etc/dfs/cluster.cfg
test -e /var/lib/dfs/c/data/b1/dfs-mark
getent passwd dfs
EOF
test_expect_success 'on a bare machine: the main job, an upgrade while it runs, and a purge' '
    "$srcdir/t/lib/debian" '"$suite"' sh /host/job
'

test_done
