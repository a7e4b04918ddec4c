#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A mount reads and writes vaults and managed directories, and protects the path of a vault"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
fuse_prereq

MARKER=plaintext-marker-0123456789

# mount_logged DIR [COMMAND…]: mounts through the command, and writes the log to DIR.log.
mount_logged () {
    logged_dir=$1 && shift && mkdir "$logged_dir" &&
        { "$@" dfs-mount -f -o cache=0s "$PWD/$logged_dir" 2>"$logged_dir.log" & } &&
        wait_until 30 mountpoint -q "$logged_dir"
}
# both COMMAND…: runs the command on the local file ./model and on the file $file, which replace {}.
both () {
    for both_file in model "$file"; do
        echo "$both_file" | xargs -I{} "$@" || return
    done
}
# syscall NAME FROM TO: calls rename(2) or link(2), and prints the name of its error.
syscall () {
    perl -MErrno -e "$1"'($ARGV[0], $ARGV[1]) or print grep { $!{$_} } keys %!' "$2" "$3"
}
has_few_chunks () {
    dfs-client stat --json "$1" >stat.json && test "$(json chunks stat.json)" -le 2
}

test_expect_success FUSE 'two mounts show a vault and a managed directory' '
    cluster_up c --brokers 1 --workers 2 --replicas 1 --chunk-size 1MiB --master-key &&
    dfs-client mkdir --encrypt end-to-end /vault >token && dfs-client mkdir --encrypt managed /managed &&
    mount_key && dfs-client --user machine vault import "$(cat token)" &&
    mount_logged a env DFS_USER=machine && mkdir b && mount_at b cache=0s,merge=1s &&
    random_file big 3000000 1 && random_file patch 200000 2 && mkdir a/plain
'

for dir in vault managed; do
    file=a/$dir/file

    test_expect_success FUSE "$dir: files, ranges and writes in place are the same on the other mount" '
        cp big model && cp big $file && cmp big b/$dir/file && reads_as /$dir/file big &&
        for offset in 0 65519 1048300 2999990; do
            dd if=b/$dir/file of=got iflag=skip_bytes,direct skip=$offset bs=70000 count=1 status=none &&
            tail -c +$((offset + 1)) model | head -c 70000 | cmp - got &&
            both dd if=patch of={} oflag=seek_bytes seek=$offset bs=70001 conv=notrunc,fsync status=none &&
            both dd if=patch of={} oflag=seek_bytes seek=$((offset + 7)) bs=9 count=1 conv=notrunc status=none &&
            cmp model b/$dir/file || return 1
        done
    '

    test_expect_success FUSE "$dir: appends, truncation and holes work" '
        both dd if=patch of={} oflag=append conv=notrunc bs=64k status=none && both truncate -s 1100000 {} &&
        both truncate -s 9000000 {} && both dd if=patch of={} oflag=append conv=notrunc bs=100 count=1 status=none &&
        both fallocate -p -o 1000 -l 70000 {} && cmp model b/$dir/file && reads_as /$dir/file model &&
        test $(($(stat -c %b b/$dir/file) * 512)) -lt 1100000
    '

    test_expect_success FUSE "$dir: a copy shares chunks under one key, and copies data across keys" '
        cp big a/$dir/source && cp a/$dir/source a/$dir/copy && cmp big b/$dir/copy &&
        chunk_ids /$dir/source >first && chunk_ids /$dir/copy >second && test -s first && test_cmp first second &&
        cp $file a/$dir/sparse && cmp model b/$dir/sparse &&
        cp a/$dir/source a/plain/out && cmp big b/plain/out && cp a/plain/out a/$dir/in && cmp big b/$dir/in
    '

    test_expect_success FUSE "$dir: rename and link fail across keys with EXDEV, so mv copies" '
        test "$(syscall rename a/plain/out a/$dir/moved)" = EXDEV && test "$(syscall link a/$dir/in a/plain/link)" = EXDEV &&
        ln a/$dir/in a/$dir/link && mv a/plain/out a/$dir/moved && cmp big b/$dir/moved && ! test -e b/plain/out &&
        mkdir a/$dir/tree && echo text >a/$dir/tree/f && ln -s f a/$dir/tree/l &&
        test_must_fail mv a/$dir/tree a/plain/$dir && test ! -e a/plain/$dir && cp -a a/$dir/tree a/plain/$dir && rm -r a/$dir/tree &&
        test "$(cat b/plain/$dir/l)" = text
    '

    test_expect_success FUSE "$dir: small extents are merged, and an unlinked file stays writable" '
        for i in $(seq 40); do echo "$MARKER $i" | tee -a lines.$dir >>b/$dir/log || return 1; done &&
        wait_until 30 has_few_chunks /$dir/log && cmp lines.$dir a/$dir/log &&
        exec 8<>a/$dir/copy && rm a/$dir/copy && dd if=patch bs=1M conv=fsync status=none >&8 &&
        cmp -n 200000 patch /proc/self/fd/8 && exec 8>&-
    '

    test_expect_success FUSE "$dir: .at shows old and deleted files" '
        dfs-client snapshot create $dir && echo new >$file && rm a/$dir/source &&
        cmp model b/$dir/.at/$dir/file && cmp big b/.at/$dir/$dir/source &&
        cp b/$dir/.at/$dir/source a/$dir/source && cmp big b/$dir/source
    '
done

test_expect_success FUSE 'no server has the content' '
    yes "$MARKER" | head -c 300000 | tee a/vault/marked >a/managed/marked && files_lack "$MARKER" c/data c/logs
'

test_expect_success FUSE 'without the key, open fails with ENOKEY, leaves nothing, and the log has the remedy' '
    machine_add bob --write /vault && dfs-client share /managed bob --write &&
    mount_logged m on bob && ls m/vault >names && grep -x marked names && cmp big m/managed/source &&
    fails_with 1 "Required key not available" cat m/vault/marked &&
    fails_with 1 "Required key not available" cp big m/vault/new && ! test -e a/vault/new &&
    fails_with 1 "Required key not available" cp big m/vault/marked && test -s a/vault/marked &&
    grep "no_key path=.*/vault/marked.* err=.*vault import" m.log && test "$(wc -l <m.log)" -le 2
'

test_expect_success FUSE 'vault import takes effect in a running mount' '
    on bob dfs-client vault import "$(cat token)" && cmp big m/vault/source && echo bob >m/vault/new &&
    test "$(cat a/vault/new)" = bob
'

test_expect_success FUSE 'rekey takes effect in open files, and an outdated key cannot write' '
    exec 8>a/vault/open 9>m/managed/open && cat big >&8 && echo before >&8 && echo before >&9 &&
    dfs-client rekey /vault >token && dfs-client rekey /managed && dfs-client --user machine vault import "$(cat token)" &&
    echo after >&8 && echo after >&9 && exec 8>&- 9>&- &&
    printf "before\nafter\n" | tee lines | cat big - | cmp - b/vault/open && cmp lines b/managed/open &&
    echo new generation >a/vault/rekeyed && cmp big m/vault/source &&
    fails_with 1 "Required key not available" cat m/vault/rekeyed &&
    fails_with 1 "Required key not available" cp big m/vault/new && test "$(cat a/vault/new)" = bob &&
    on bob dfs-client vault import "$(cat token)" && cmp a/vault/rekeyed m/vault/rekeyed && cp big m/vault/new
'

test_expect_success FUSE 'the key follows a vault that is renamed on the mount' '
    mkdir a/home && mv a/vault a/home/ && mv a/home a/users && cmp big a/users/vault/new &&
    dfs-client --user machine vault list --json >out && test "$(json 0.path out)" = /users/vault &&
    mkdir a/vault a/vault/sub && echo plain >a/vault/sub/file && dfs-client snapshot create replaced
'

# For the machine of bob, /vault is still a vault, but the brokers now report a plain directory there.
test_expect_success FUSE 'plaintext at the path of a vault is neither read nor written' '
    dfs-client share /vault bob --write &&
    fails_with 1 "Required key not available" cat m/vault/sub/file &&
    fails_with 1 "Required key not available" cp big m/vault/sub/file &&
    fails_with 1 "Required key not available" cp big m/vault/sub/new &&
    fails_with 1 "Required key not available" cat m/vault/.at/replaced/sub/file &&
    test "$(ls a/vault/sub)" = file && test "$(cat a/vault/sub/file)" = plain && grep "vault forget" m.log &&
    mkdir sub && on bob dfs-mount /vault/sub "$PWD/sub" && fails_with 1 "Required key not available" cat sub/file &&
    on bob dfs-client vault move /vault /users/vault && test "$(cat m/vault/sub/file sub/file | uniq)" = plain
'

test_expect_success FUSE 'the mounts and the cluster stop cleanly' '
    umount a b m sub && cluster_down c
'

test_done
