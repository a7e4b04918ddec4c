#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="quickstart checks the machine first, and needs root and apt only to install packages"
. "${srcdir:-.}/t/lib/cluster.sh"

# The scripts run on a simulated machine, whose package manager and build tools only record their calls.
machine=$SHARNESS_TEST_DIRECTORY/machine
calls=$machine/calls

stand_in () { # PROGRAM SCRIPT
    rm -f "$machine/bin/$1" && printf '#!/bin/bash\n%s\n' "$2" >"$machine/bin/$1" && chmod +x "$machine/bin/$1"
}

# Creates a machine with all required dependencies, without apt, and with an ordinary user.
new_machine () {
    local program
    rm -rf "$machine" && mkdir -p "$machine"/{bin,pc,source/{etc,scripts}} && : >"$calls" &&
        cp "$srcdir"/{quickstart,configure.ac} "$machine/source" &&
        cp "$srcdir"/scripts/{dependencies,steps.sh,debian-mirror} "$machine/source/scripts" &&
        ln -s $(type -P awk chmod cmp cut df dirname env grep head mkdir mktemp nice nproc pkg-config rm sed sort tail tr uname) \
            "$machine/bin" || return
    for program in make cc autoreconf automake protoc-c perl demo raft-backport; do
        stand_in $program "echo $program \"\$@\" >>$calls" || return
    done
    for program in $(sed -nE 's/^DFS_LIBRARY\([^ ]* \[([^] ]*).*/\1/p' "$srcdir/configure.ac"); do
        library "$program" 99 || return
    done
    stand_in id "echo 1000" &&
        stand_in configure "echo configure \"\$@\" >>$calls; : >Makefile; echo echo \"\$@\" >config.status; chmod +x config.status" &&
        (cd "$machine" && mv bin/configure source && mv bin/demo source/etc && mv bin/raft-backport source/scripts)
}

library () { # MODULE VERSION
    printf 'Name: %s\nDescription:\nVersion: %s\n' "$1" "$2" >"$machine/pc/$1.pc"
}

# Adds an apt that has installed none of the optional packages, and offers only an old raft.
add_apt () { # ORIGIN
    stand_in apt-get "echo apt-get \"\$@\" >>$calls; echo $1 $1 http://mirror.invalid" && stand_in dpkg-query : &&
        stand_in dpkg 'printf "%s\n" "$4" "$2" | sort -C -V' &&
        stand_in apt-cache 'for p in "${@:2}"; do
            case $p in libraft-dev) v=1:0.15.0-1 ;; fuse3) v="(none)" ;; *) v=99 ;; esac
            printf "%s:\n  Installed: (none)\n  Candidate: %s\n" $p $v
        done'
}

quickstart () {
    PATH=$machine/bin PKG_CONFIG_LIBDIR=$machine/pc PKG_CONFIG_PATH='' "$BASH" "$machine"/source*/quickstart "$@" >out 2>&1
    set -- $?
    cat out
    return "$1"
}

test_expect_success 'the demo needs neither root nor dpkg, and builds no manual' '
    new_machine && quickstart && grep -x "configure --enable-quick-build" $calls && grep ^demo $calls && ! grep html $calls
'

test_expect_success 'build replaces a quick build with an optimized one, which the demo keeps' '
    quickstart && quickstart build && quickstart && quickstart build --enable-werror && quickstart build &&
    printf "configure%s\n" " --enable-quick-build" "" " --enable-werror" >expected && grep ^configure $calls | test_cmp expected -
'

test_expect_success 'optional packages do not stop a user who may not use sudo' '
    add_apt Debian && stand_in sudo "exit 1" && quickstart && grep "optional.*root.*fuse3" out && ! grep apt-get $calls
'

test_expect_success 'install needs root only for a directory that the user cannot write, and says so first' '
    quickstart install --prefix=$machine/home/dfs && grep "^make .* install" $calls && : >$calls &&
    test_expect_code 1 quickstart install --prefix=/proc/sys/dfs && grep "needs root or sudo" out && test_must_be_empty $calls
'

test_expect_success 'without apt, missing libraries are named with their versions, and configure decides' '
    new_machine && library libcurl 7.81 && rm $machine/pc/raft.pc && quickstart && grep ^configure $calls &&
    grep "libcurl >= 7.87" out && grep "raft >= 0.22.1" out && ! grep libzmq out && test_expect_code 1 quickstart deps
'

test_expect_success 'nothing is installed if a library is too old in apt' '
    : >$calls && add_apt Ubuntu && stand_in sudo "\"\$@\"" && test_expect_code 1 quickstart &&
    grep "raft >= 0.22.1" out && ! grep libcurl out && ! grep -E "install|configure|backport" $calls
'

test_expect_success 'on Debian, the missing packages are installed, raft is built, and configure runs again' '
    add_apt Debian && quickstart && grep -x raft-backport $calls && grep ^configure $calls &&
    grep " install .*recommends libcurl4-openssl-dev libfuse3-dev libjs-dygraphs libpam0g-dev libunistring-dev liburing-dev libzxcvbn-dev$" $calls
'

test_expect_success 'a full disk and a space in the path are reported before anything else happens' '
    : >$calls && stand_in df "echo; echo disk 9 9 2048" && test_expect_code 1 quickstart && grep "has 2 MiB of free space" out &&
    mv $machine/source "$machine/source code" && test_expect_code 1 quickstart check && grep "contains a space" out &&
    test_must_be_empty $calls
'

test_expect_success 'a broken apt does not stop the demo if only optional packages are missing' '
    new_machine && add_apt Debian && stand_in id "echo 0" && stand_in apt-get "exit 100" &&
    TMPDIR=$machine quickstart --keep --with-dygraphs=/js && grep "^demo .* --keep" $calls &&
    grep -x "configure --enable-quick-build --with-dygraphs=/js" $calls
'

test_expect_success 'a missing program stops the build' '
    new_machine && rm $machine/bin/protoc-c && test_expect_code 1 quickstart && grep "protoc-c .*protobuf-c-compiler" out &&
    test_must_be_empty $calls
'

test_expect_success 'a long step shows its progress, and a failed step its output' '
    new_machine && mkfifo $machine/go && stand_in make "test \$1 != -n || { printf \"echo \\\"  CC %s\n\" a b; exit; }
        echo \"  CC a\"; read <$machine/go; echo broken; exit 1" &&
    { TMPDIR=$machine quickstart & } && wait_until 30 grep "1 of 2 files" out && echo >$machine/go &&
    ! wait $! && grep -x broken out && ! grep ^demo $calls
'

test_expect_success 'the manual lists each library with the version that configure requires' '
    sed -nE "s/^DFS_LIBRARY\([^ ]* \[([^]]*).*/\`\1\`/p" "$srcdir/configure.ac" | sort >expected && test -s expected &&
    grep -oFf expected "$srcdir/doc/start/install.md" | sort | test_cmp expected -
'

# Prints the objects of dfs-broker that make would compile after a change of the file.
compiled_after () {
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -n -o config.h -C "$builddir" -W "$1" V=1 broker/dfs-broker | sed -n 's/.* -c -o \([^ ]*\).*/\1/p'
}

test_expect_success 'a change of a header, a message or the flags compiles what depends on it' '
    header=$(sed -n "s,\(/core/core.h\):$,\1,p" "$builddir/broker/core/core.d" | head -n 1) &&
    compiled_after "$header" >objects && grep -x broker/core/core.o objects &&
    ! grep -e ^common/ -e namespace/apply.o objects &&
    compiled_after msgs/record.pb-c.h | grep -x broker/namespace/apply.o &&
    compiled_after compiler-flags | grep -x common/buf.o
'

test_done
