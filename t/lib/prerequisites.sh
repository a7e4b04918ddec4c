# SPDX-License-Identifier: MPL-2.0
# Probes each prerequisite when a case first needs it. cluster.sh sources this file.
#
# The probe of NAME is the function have_NAME, and t/lib/prerequisites has the reason why it can fail.
# A name in lower case stands for a program. A test can also call test_set_prereq itself.

# test_have_prereq A,B…: replaces the function of sharness. It leaves only the cause in $missing_prereq,
# which is LONG, or else the first missing name, or a prerequisite that the probe of that name lacks.
test_have_prereq () {
    case ,$1, in *,LONG,*) set -- "LONG,$1" ;; esac
    set -- "$1,"
    while test -n "$1"; do
        prereq_probe "${1%%,*}" || return 1
        set -- "${1#*,}"
    done
}
prereq_probe () {
    missing_prereq=
    case $satisfied_prereq in *" $1 "*) return 0 ;; esac
    case $1 in
    [a-z]*) command -v "$1" ;;
    *) command -v "have_$1" && "have_$1" ;;
    esac >/dev/null 2>&1 </dev/null && test_set_prereq "$1" && return 0
    : "${missing_prereq:=$1}"
    return 1
}

# skip_all_without A,B…: skips the whole file if a prerequisite is missing.
skip_all_without () {
    ! test_have_prereq "$1" || return 0
    skip_all=$(sed -n "s/^$missing_prereq  *//p" "$srcdir/t/lib/prerequisites")
    : "${skip_all:=the program $missing_prereq is not installed}"
    test_done
}

have_LONG () { test -n "${DFS_LONG-}"; }
have_IDLE () { test -n "${DFS_TEST_IDLE-}"; }

# --- privileges, the kernel and the file system ---

have_ROOT () { test "$(id -u)" -eq 0; }
have_OTHER_USER () {
    test_have_prereq ROOT && setpriv --reuid 65534 --regid 65534 --clear-groups env test -x "$PWD/."
}
have_NAMESPACES () { test_have_prereq ROOT && unshare -mn true; }
have_MOUNT () { test -x "$builddir/client/dfs-mount"; }
have_FUSE () { test_have_prereq MOUNT,NAMESPACES && true <>/dev/fuse; }
have_STRACE () { test_have_prereq strace && strace -o /dev/null true; }
have_MANY_FILES () { prlimit --nofile=4096 true; }
have_USER_XATTRS () {
    touch xattr.probe && setfattr -n user.probe xattr.probe
}
have_ACL () {
    test_have_prereq setfacl,setfattr && touch "$SHARNESS_TEST_DIRECTORY/acl" && setfacl -m u:1:r "$SHARNESS_TEST_DIRECTORY/acl"
}
have_ARCHIVE () {
    mknod probe c 1 3 && setfattr -n trusted.a probe && setfattr -n user.a .
}
have_LINE () {
    test_have_prereq HOSTS,tc && unshare -n tc qdisc add dev lo root tbf rate 1gbit burst 128k latency 10ms
}
have_SLOW_PORT () {
    test_have_prereq NAMESPACES,tc &&
        unshare -n sh -c "tc qdisc add dev lo root handle 1: htb && tc filter add dev lo parent 1: u32 match ip dport 1 0xffff flowid 1:1"
}
have_NFTABLES () {
    test_have_prereq HOSTS,nft && unshare -n nft "table ip t { }; table bridge t { chain f { type filter hook forward priority 0; }; }"
}

# --- tools ---

has_python_modules () { # NAME…
    /usr/bin/python3 -c 'import importlib.util, sys; sys.exit(not all(map(importlib.util.find_spec, sys.argv[1:])))' "$@"
}
have_FIO_URING () { test_have_prereq fio && fio --name=probe --filename=/dev/zero --size=4k --ioengine=io_uring; }
have_FSSPEC () { has_python_modules fsspec; }
have_SYSTEM_BOTO3 () { has_python_modules boto3; }
have_BOTO3 () { test -f "$srcdir/build-tools/python/installed"; }
have_CURRENT () { have_BOTO3; }
have_MC () { test -x "$srcdir/build-tools/minio/bin/mc"; }
have_OAUTH2 () { test -x "$srcdir/build-tools/oauth2/bin/oauth2-proxy"; }
have_MINIO () { command -v minio; }
have_MINIO_SDK () { grep -qs minio "$srcdir/build-tools/python/installed"; }
have_NODE () { node -e 'process.exit(parseInt(process.versions.node) >= 26 ? 0 : 1)'; }
have_AWS_SDK () { test_have_prereq NODE && test -d "$srcdir/build-tools/node_modules/@aws-sdk"; }
have_BROWSER () {
    test_have_prereq NODE,chromium && test -d "$srcdir/build-tools/node_modules/playwright-core" &&
        CHROMIUM=$(command -v chromium) && export CHROMIUM
}
have_GIT () {
    test_have_prereq git && test "$(git -C "$srcdir" rev-parse --show-toplevel)" = "$(cd "$srcdir" && pwd -P)"
}
