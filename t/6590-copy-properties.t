#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every copy and move keeps or reports each property, and opens nothing (the table is t/copies/table.py)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"
. "$srcdir/t/sweep/lib.sh"
skip_all_without FUSE,OTHER_USER,ACL,ARCHIVE,FSSPEC
fuse_prereq
umask 022

PATH=$PWD/programs:$builddir/t/sweep:$PATH
seeds=17
test -z "${DFS_LONG-}" || seeds=2000
test -z "${COPY_SEED-}" || seeds=1

search () {
    injected env LD_PRELOAD="$sweep_sanitizer $SHARNESS_TEST_DIRECTORY/inject.so" PYTHONPATH="$srcdir/client/python:$srcdir/t/access:$srcdir/t/sweep" \
        python3 -B "$srcdir/t/copies/search.py" "$@"
}
# office NAME [init options]: starts a cluster with the users of t/copies/stores.py.
office () {
    injected cluster_up "$@" --workers 1 --replicas 1 --master-key &&
        for user in anna=1001:2000 ben=1002:2002 carl=1003:2000 dora=1004:2004; do
            dfs-client admin user add "${user%=*}" --here --write / && dfs-client admin id set "${user%=*}" "${user#*=}" || return 1
        done && dfs-client admin user add erik --here &&
        dfs-client admin policy create long --replicas 1 --history 99d && dfs-client mkdir /long && dfs-client admin policy assign long /long
}
# planted SCRIPT ARGUMENT…: the search fails with a dfs-client that runs the shell SCRIPT, in which $real is the true program.
# The commands that build the trees begin with --user, and still work.
planted () (
    mkdir -p planted && printf '#!/bin/sh\nreal="%s"\ntest "$1" != --user || exec "$real" "$@"\n%s\n' \
        "$PWD/programs/dfs-client" "$1" >planted/dfs-client &&
        chmod +x planted/dfs-client && PATH=$PWD/planted:$PATH && shift && ! search "$@" >found
)

# Other users may be unable to reach the build directory.
test_expect_success 'two clusters have users, and one has mounts and a gateway' '
    mkdir programs disk mnt-anna mnt-admin && chmod 755 . && cp "$(command -v dfs-client)" programs && cp "$builddir/t/sweep/inject.so" .. &&
    office away && dfs-client remote invite --admin home >invitation && office home --gateways 1 && dfs-client remote add invitation &&
    dfs-client remote invite away >invitation && dfs-client --config away/cluster.cfg remote add invitation &&
    injected mount_at mnt-admin cache=0s && injected mount_at mnt-anna user=anna,cache=0s &&
    WEB_PORT=$(gateway_port home g1 web) && export WEB_PORT && commands=$(search list)
'

test_expect_success 'each row of the table of properties has a probe' '
    search rows "$srcdir/client/lib/tree/property_table.h"
'

test -z "${COPY_SEED-}" || commands=
for command in ${COPY_COMMANDS-${commands-}}; do
    test_expect_success "$command: each property across each boundary" 'search table $command "${COPY_CASE-}"'
done

test_expect_success 'random trees, existing destinations and interruptions' '
    search seeds ${COPY_SEED:-1} ${COPY_SEEDS:-$seeds}
'

test_expect_success 'a command that refuses everything, or does nothing, is found' '
    planted "echo d00 is private >&2; exit 5" table cp user:none:none && grep "missing: d00/open" found &&
    planted "echo d00 is private >&2; exit 5" table mv admin:none:none && grep "refused without a reason" found &&
    planted "exit 0" table get admin:none:none && grep "missing: d00/open" found
'

test_expect_success 'a download that widens the modes is found' '
    planted "\"\$real\" \"\$@\"; chmod -R go+rX \"\$4\"" table get admin:none:none && grep "exposed: ben .*private" found
'

test_expect_success OLD 'the faults of release 4 are found' '
    ! release 4 search table cp user:none:none >found && grep "exposed: ben .*private" found && grep "lost: dir-xattr" found
'

test_expect_success 'both clusters stop cleanly, and the metadata is consistent' '
    umount mnt-anna mnt-admin && cluster_down home && cluster_down away && dfs-broker --config home/cluster.cfg --node b1 --fsck
'

test_done
