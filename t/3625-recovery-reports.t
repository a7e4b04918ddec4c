#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Recovery trusts only complete reports, from current and from released hosts"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

# The commands for a host find their programs in bin/. There, dfs-cluster logs its arguments. With $RELEASE,
# it is that of a release, and the sed script $TEXT edits its output. $OUT and $ERRORS edit the streams of
# the current dfs-broker, and $STATUS replaces its exit status. A release finds damage in the step $DAMAGED.
mkdir bin host && cp "$(command -v dfs-cluster)" host/ || error "cannot copy dfs-cluster"
cat >bin/dfs-cluster <<EOF
#!/bin/sh
echo "\$*" >>"$PWD/calls"
test -n "\$RELEASE" || exec "$PWD/host/dfs-cluster" "\$@"
case " \$* " in *" --\$DAMAGED "*) cat >/dev/null; exit 7 ;; esac
"$(release_prefix '$RELEASE')/bin/dfs-cluster" "\$@" >"$PWD/text.\$\$"; status=\$?
sed "\$TEXT" "$PWD/text.\$\$"
exit \$status
EOF
cat >bin/dfs-broker <<EOF
#!/bin/sh
"$(command -v dfs-broker)" "\$@" >"$PWD/broker.out" 2>"$PWD/broker.err"; status=\$?
sed "\$OUT" "$PWD/broker.out"; sed "\$ERRORS" "$PWD/broker.err" >&2
exit \${STATUS:-\$status}
EOF
chmod +x bin/* && cp bin/dfs-broker host/
plan () { # VARIABLE=VALUE…
    : >calls && env PATH="$PWD/bin:$PATH" "$@" "$(command -v dfs-cluster)" recover c
}
backup_has () {
    dfs-cluster restart c w1 && wait_until 60 grep -q "$1" c/data/w1/names
}

test_expect_success 'a current host answers through the exchange' '
    cluster_up c --workers 1 && dfs-client mkdir /first && backup_has first && dfs-client mkdir /second && backup_has second &&
    dfs-cluster stop c && plan >out && grep "b1: metadata up to version" out && grep "newest metadata backup" out &&
    grep "^exchange recover" calls && ! grep resurrect calls
'

for script in 's/ version=[0-9]*//' 's/ term=/ term=x/' 's/ incarnation=[0-9]*/&9999999999999999999999/' 'p'; do
    test_expect_success "a broker whose report is altered by $script does not count as checked" '
        fails_with 1 "cannot check whether broker b1" plan OUT="$script"
    '
done

test_expect_success 'a backup is valid only with a complete report' '
    rm -r c/data/b1 && dfs-client admin backup check c/data/w1/names &&
    for script in "s/ files=[0-9]*//" "s/time_ns=/time_ns=-/" d; do
        fails_with 1 "report of dfs-broker is incomplete" \
            env PATH="$PWD/bin:$PATH" OUT="$script" dfs-client admin backup check c/data/w1/names || return 1
    done &&
    plan && fails_with 1 "cannot use this backup" plan OUT="s/ files=[0-9]*//"
'

test_expect_success 'the wording of an error does not decide whether a backup is given up' '
    fails_with 7 "name another source" \
        plan LD_PRELOAD="$builddir/t/lib/badentry.so" BADENTRY_UNDECODABLE=second ERRORS="s/.*/other words/" &&
    fails_with 3 "trying the next source" plan STATUS=7
'

test_expect_success 'that also holds for an encrypted backup, whose entries only the restore applies' '
    rm -r c && cluster_up c --workers 1 --encrypt && dfs-client admin backup create backup && dfs-client mkdir /poison &&
    dfs-client admin backup create --append backup && dfs-cluster stop c && rm -rf c/data/b1 c/data/w1/names* &&
    cp backup c/data/w1/names &&
    fails_with 7 "recovery is incomplete" env PATH="$PWD/bin:$PATH" LD_PRELOAD="$builddir/t/lib/badentry.so" \
        BADENTRY_UNDECODABLE=poison ERRORS="s/.*/other words/" "$(command -v dfs-cluster)" recover --apply c
'

for n in 4 5; do
    test_expect_success OLD "a host with release $n answers in text" '
        rm -rf c && release $n dfs-cluster init c --base-port 0 --workers 1 && release $n dfs-cluster start c &&
        release $n dfs-client mkdir /first && release $n backup_has first && release $n dfs-cluster stop c &&
        plan RELEASE=$n >out && grep "b1: metadata up to version" out && grep "newest metadata backup" out && grep resurrect calls
    '
    test_expect_success OLD "a missing number in that text is not 0" '
        fails_with 1 "cannot check whether broker b1" plan RELEASE=$n TEXT="s/ version=[0-9]*//" &&
        fails_with 1 "cannot check whether broker b1" plan RELEASE=$n TEXT="s/ log 0/ log/" &&
        rm -r c/data/b1 && plan RELEASE=$n && fails_with 3 "w1: the report .* incomplete" plan RELEASE=$n TEXT="s/ names .*/ names ?/"
    '
done

test_expect_success OLD 'if a backup is unusable on such a host, the command names the remedies' '
    fails_with 7 "w1: .*upgrade dfs there" plan RELEASE=5 DAMAGED=check &&
    fails_with 7 "b1: .*upgrade dfs there.*--from" \
        env PATH="$PWD/bin:$PATH" RELEASE=5 DAMAGED=write "$(command -v dfs-cluster)" recover --apply c &&
    dfs-cluster recover --apply c && dfs-client --config c/cluster.cfg stat /first
'

test_done
