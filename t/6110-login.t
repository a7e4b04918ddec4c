#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster works with any login shell and account, and destroy clears the hosts"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"
skip_all_without HOSTS,OTHER_USER

# The login shell is $LOGIN, and it prints a banner. $INSTEAD replaces the command. The caller is
# killed when it sends a request that matches $FATAL.
cat >ssh <<'EOF'
#!/bin/bash
echo 'Welcome {"code": 0}'
test "$2" != "${DOWN-}" || { echo no route >&2; exit 255; }
if test -n "${FATAL-}" && grep -q "$FATAL" /dev/stdin; then kill -KILL $PPID; exit; fi
exec "$srcdir/t/lib/hostenter" "${2##*.}" "${LOGIN:-sh}" -c "${INSTEAD:-$3}"
EOF
chmod +x ssh
export srcdir
admin () {
    on 3 dfs-cluster "$@" "$S"
}
admin_fails () { # TEXT ARGUMENT…
    test_must_fail admin "${@:2}" 2>err && cat err && grep -q "$1" err
}
destroy_fails () { # TEXT OPTION…
    admin_fails "$1" destroy --confirm site "${@:2}"
}

test_expect_success 'root deploys into the directory of another account, and the nodes run as that account' '
    mkdir bin && cp $(command -v dfs-cluster dfs-broker dfs-worker) bin && PATH=$PWD/bin:$PATH &&
    site_client 3 120 && site_up 3 && DFS_SSH="\"$PWD/ssh\"" && chown 65534:65534 h1 &&
    admin init --hosts 10.88.0.1,10.88.0.2 --service-directory none && patient h3/cluster.cfg &&
    admin deploy && admin apply && random_file file 300000 1 && client put file /file &&
    test -z "$(find h1 ! -uid 65534)" && test -z "$(find h2 ! -uid 0)"
'

test_expect_success 'the links and programs of that account do not get the permissions of root' '
    mkdir roots && echo precious >roots/file && touch -d 2020-01-01 roots/file && ln -sf "$PWD/roots/file" h1/keys/worker-w2 &&
    mkdir h1/bin && ln -s /bin/false h1/bin/env && ln -s /bin/false h1/bin/setpriv &&
    admin_fails "Permission denied" deploy --force && test "$(cat roots/*)" = precious &&
    rm -r h1/keys/worker-w2 h1/bin && admin deploy
'

test_expect_success 'nodes that root has run in such a directory stay with root' '
    chown 65534 h2 && on 3 dfs-cluster restart "$S" w2 && admin deploy && test -z "$(find h2/keys ! -uid 0)"
'

test_expect_success 'root on the host itself keeps the owner too' '
    on 1 dfs-cluster stop --here "$S" w1 && on 1 dfs-cluster start --here "$S" w1 && test -z "$(find h1 ! -uid 65534)" &&
    grep "^Uid:.65534" /proc/$(cluster_pid h1 w1)/status
'

for shell in fish zsh tcsh; do
    test_expect_success $shell "the login shell may be $shell" '
        LOGIN=$shell admin apply && LOGIN=$shell admin destroy >out && grep "10.88.0.2: would delete the data in .*/w2" out
    '
done

test_expect_success 'an unreachable host, a missing or old dfs and an incomplete reply are told apart' '
    DOWN=10.88.0.2 destroy_fails "10.88.0.2: ssh failed.*no route" &&
    INSTEAD="exec no-dfs-cluster" destroy_fails "dfs is missing" &&
    INSTEAD="dfs-cluster no-such-command" destroy_fails "dfs is too old" &&
    INSTEAD=true destroy_fails "no reply" &&
    printf "\0\0%s" "{\"code\": 0, \"error\": \"\", \"reply\": {\"deletes\": [], \"keeps\": [], \"obstacles\": []}}" >reply &&
    INSTEAD="cat reply" destroy_fails "invalid message.*running" && client cat /file | cmp - file
'

test_expect_success 'a copy with the same ID, as from a recovery drill, cannot destroy the original' '
    sed -i.saved "s/port = 9000/port = 9100/" h3/cluster.cfg && destroy_fails "another copy" --force &&
    mv h3/cluster.cfg.saved h3/cluster.cfg && client cat /file | cmp - file
'

test_expect_success '--here spares the administration directory of other hosts' '
    destroy_fails "nodes that would remain" --here && test -e h3/keys/user-admin_secret
'

test_expect_success 'destroy continues after kill -9, and names the host that it could not clear' '
    FATAL=\"delete\" test_expect_code 137 admin destroy --confirm site && test ! -e h1/run/b1.ready &&
    odd=h1/data/w1/$(printf "caf\351 ü") && touch "$odd" &&
    DOWN=10.88.0.2 destroy_fails "parts of the cluster remain" --force >out && grep "kept .*/w1/caf.*e9 ü" out &&
    test "$(find h1 -type f)" = "$odd" && test -e h2/data/w2/dfs-mark &&
    admin destroy --confirm site && test -z "$(ls -A h2)" && grep "error: ssh failed" h3/destroy.log
'

test_expect_success 'the hosts accept a new cluster, which the old directory cannot destroy' '
    rm "$odd" && mv h3 old && mkdir h3 && admin init --hosts 10.88.0.1,10.88.0.2 --service-directory none && admin deploy &&
    find h1 h2 | sort >before && mv h3 new && mv old h3 && admin destroy --confirm site >out &&
    grep "kept .*cluster.cfg, which belongs to another" out && find h1 h2 | sort | cmp - before
'

test_done
