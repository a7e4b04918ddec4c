#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="With the dependencies present, the demo and the tests need no privileges and no dpkg"
. "${srcdir:-.}/t/lib/cluster.sh"

# Runs the script on standard input in the clone, on a throwaway copy of this machine without a network.
on_copy () {
    { echo "cd /host && ip link set lo up" && cat; } >clone/script &&
        (cd clone && unshare --net "$srcdir/t/lib/debian" here bash -ex /host/script)
}

test_expect_success LONG,NAMESPACES,GIT 'as an ordinary user without sudo' '
    git clone -q "$srcdir" clone && on_copy <<-\EOF
	useradd -m newcomer
	chown -R newcomer .
	runuser -l newcomer -c "cd /host && ./quickstart && ./quickstart check &&
	    ./quickstart install --enable-quick-build --prefix=\$HOME/dfs && ~/dfs/bin/dfs-client --version"
	EOF
'

# These are the default capabilities of Docker. A process in a chroot cannot create a user namespace either.
test_expect_success LONG,NAMESPACES,GIT 'as root in a container without dpkg, FUSE, loop devices and namespaces' '
    on_copy <<-\EOF
	chown -R root .
	rm /usr/bin/{apt,dpkg}*
	mkdir /devices
	mount -t tmpfs -o mode=755 devices /devices
	cp -a /dev/{null,zero,full,random,urandom,tty,ptmx,fd,stdin,stdout,stderr} /devices
	mkdir -m 1777 /devices/{shm,pts}
	mount -t devpts devpts /devices/pts
	mount --move /devices /dev
	kept=$(printf ,+%s chown dac_override fowner fsetid kill setgid setuid setpcap net_bind_service net_raw sys_chroot mknod)
	setpriv --bounding-set=-all$kept sh -c "! unshare -n true && ! unshare -r true && ./quickstart && ./quickstart check"
	EOF
'

test_done
