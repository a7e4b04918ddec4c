#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The tarball builds, passes make check and installs, with only the build dependencies"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without NAMESPACES,mmdebstrap

test_expect_success 'make dist writes the tarball' '
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -C "$builddir" dist &&
    cp "$builddir/$(sed -n "s/^PACKAGE_STRING = dfs /dfs-/p" "$builddir/Makefile").tar.gz" dfs.tar.gz
'

# The system is bare except for the documented dependencies. The tarball must not need Autotools or
# the tools for the manual, and the tests run as an ordinary user without a network. It has only Debian's compiler.
cat >job <<'EOF'
set -ex
useradd -m customer
cd ~customer
tar xf /host/dfs.tar.gz --strip-components 1
scripts/dependencies check
apt-get -qq -y purge autoconf automake >/dev/null
chown -R customer .
unshare --net sh -exc 'ip link set lo up; runuser -l customer -c "./configure --enable-older-compiler && make -j$(nproc) && make check"'
grep "^ok .* another broker takes over from a killed leader" t/1001-core.log
make install
ldconfig
runuser -l customer -c "dfs-cluster init c --base-port 0 && dfs-cluster start c && export DFS_CONFIG=c/cluster.cfg &&
    dfs-client put README.md / && dfs-client cat /README.md | cmp - README.md && dfs-cluster stop c"
EOF
test_expect_success './configure && make && make check && make install' '
    "$srcdir/t/lib/debian" "$(. /etc/os-release && echo "$VERSION_CODENAME")" bash /host/job
'

test_done
