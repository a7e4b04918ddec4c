# SPDX-License-Identifier: MPL-2.0
# Installs dfs on test hosts: the Debian packages, the build tree if DFS_HOSTS_BUILD is set, or an earlier release.
# shellcheck shell=bash

software_prepare () {
    if test -n "${DFS_HOSTS_BUILD-}"; then
        stage_build /run/shared/build && { test -z "${DFS_TEST_PROGRAMS-}" || stage_programs /run/shared/build; }
    elif mkdir /run/shared/packages && cp "$builddir/t/debian/$DFS_HOSTS_SUITE/packages"/*.deb /run/shared/packages; then
        test_set_prereq PACKAGES
    else
        error "there are no packages for $DFS_HOSTS_SUITE: run make hosts-packages, or set DFS_HOSTS_BUILD=1"
    fi
}

# Copies the files that hosts need to the paths of the packages, which is much faster than make install.
stage_build () { # DIRECTORY
    local file
    grep -qx 'prefix = /usr' "$builddir/Makefile" && grep -qx 'sysconfdir = /etc' "$builddir/Makefile" ||
        error "DFS_HOSTS_BUILD needs a build with --prefix=/usr --sysconfdir=/etc"
    mkdir -p "$1"/usr/{bin,sbin,lib/systemd/system,lib/sysusers.d,share/dfs} "$1/etc/logrotate.d" || return
    for file in broker/dfs-broker worker/dfs-worker client/dfs-{client,cluster,gateway,link,mount}; do
        objcopy --strip-debug "$builddir/$file" "$1/usr/bin/${file#*/}" || return
    done
    for file in "$srcdir"/etc/systemd/dfs*; do
        sed 's|@bindir@|/usr/bin|g; s|@sysconfdir@|/etc|g; s|@pkgdatadir@|/usr/share/dfs|g' "$file" >"$1/usr/lib/systemd/system/$(basename "$file" .in)" || return
    done
    ln -s ../bin/dfs-mount "$1/usr/sbin/mount.dfs" && ln -s mount.dfs "$1/usr/sbin/mount.fuse.dfs" &&
        cp "$(libraft)" "$1/usr/lib" &&
        cp "$srcdir/etc/systemd/sysusers.conf" "$1/usr/lib/sysusers.d/dfs.conf" &&
        cp "$srcdir"/etc/{alarm,mount}/* "$1/usr/share/dfs" && cp "$srcdir/etc/logrotate/dfs" "$1/etc/logrotate.d"
}
# Replaces the staged programs, units and scripts with those of an installation for /usr/local.
stage_programs () { # DIRECTORY
    cp -R "$DFS_TEST_PROGRAMS"/{bin,lib} "$1/usr" && mkdir -p "$1/usr/local/etc" &&
        cp -R "$DFS_TEST_PROGRAMS"/{bin,share} "$1/usr/local"
}
libraft () {
    echo "$(pkg-config --variable=libdir raft)/libraft.so.0"
}

# host_install HOST: installs or upgrades dfs.
host_install () {
    if test -n "${DFS_HOSTS_BUILD-}"; then
        root_on "$1" 'cp -dR --remove-destination /shared/build/* / && systemd-sysusers && systemctl daemon-reload && sync -f /'
    else
        root_on "$1" 'dpkg -i /shared/packages/dfs-*.deb >/dev/null && sync -f /'
    fi
}

# host_install_release N HOST: installs release N at the paths of its packages, so host_install replaces it.
host_install_release () {
    root_on "$2" 'cat >/usr/lib/libraft.so.0' <"$(libraft)" &&
        xz -dc "$srcdir/t/data/release-$1-root.tar.xz" | root_on "$2" 'tar -x --no-same-owner --strip-components=2 -C /usr &&
            sed -i "s|/usr/local/etc|/etc|g; s|/usr/local|/usr|g" /usr/lib/systemd/system/dfs-* &&
            systemd-sysusers && systemctl daemon-reload && sync -f /'
}
host_install_release_3 () {
    host_install_release 3 "$1"
}

# mount_script HOST SCRIPT ARGUMENT…: runs a maintainer script of dfs-mount, unless dpkg does that.
mount_script () {
    test_have_prereq PACKAGES || root_on "$1" sh -c "$(<"$srcdir/etc/debian/dfs-mount.$2")" "${@:2}"
}
