#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="End-to-end encrypted directories: only machines with the token read and write them"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

MARKER=plaintext-marker-0123456789

test_expect_success 'mkdir --encrypt end-to-end prints a token, and stores a private key file' '
    cluster_up c --brokers 3 --workers 2 --replicas 2 --chunk-size 1MiB &&
    dfs-client mkdir --encrypt end-to-end /vault >token 2>said && grep -q "no administrator can recover" said &&
    test "$(wc -l <token)" = 1 && grep -q "^dfsvault1_" token && cmp token c/keys/vault-* &&
    test "$(stat -c %a c/keys/vault-*)" = 600 &&
    dfs-client vault export /vault >exported && test_cmp token exported &&
    dfs-client vault list --json >out && test "$(json 0.path out)" = /vault
'

test_expect_success 'files of every size around a segment, a slice and a chunk come back' '
    mkdir sizes &&
    for size in 0 1 4096 4097 65519 65520 65521 131040 262079 262080 262081 262144 1048319 1048320 1048321 1048576 3000000; do
        random_file sizes/$size $size $size || return 1
    done &&
    dfs-client put -r sizes /vault/sizes && dfs-client get -r /vault/sizes back && diff -r sizes back &&
    dfs-client status --json >out && test "$(json bytes_inline out)" = $((1 + 4096 + 2 * 16)) &&
    dfs-client stat --json /vault/sizes/3000000 >out && test "$(json size out)" = 3000000 &&
    test "$(json chunk_size out)" = 1048576
'

test_expect_success 'so do pipes, sparse files, appends and other chunk sizes' '
    for size in 1 1048320 1048576 3000000; do
        cat sizes/$size | dfs-client put - /vault/piped && reads_as /vault/piped sizes/$size || return 1
    done &&
    truncate -s 5M sparse && echo end >>sparse && dfs-client put sparse /vault/ && reads_as /vault/sparse sparse &&
    dfs-client append sizes/65521 /vault/piped && cat sizes/3000000 sizes/65521 >both && reads_as /vault/piped both &&
    random_file large 9000000 large &&
    for size in 100000 2MiB 64MiB; do
        dfs-client put --chunk-size $size large /vault/large && reads_as /vault/large large || return 1
    done
'

test_expect_success 'a range read returns exactly its bytes' '
    for range in 0:1 65519:2 65520:65520 1048300:100 2999999:1 500000:2000000; do
        tail -c +$((${range%:*} + 1)) sizes/3000000 | head -c ${range#*:} >part &&
        reads_as /vault/sizes/3000000 part --range ${range%:*}-$((${range%:*} + ${range#*:} - 1)) || return 1
    done
'

test_expect_success 'equal content is stored once within a vault, but not across keys' '
    dfs-client put sizes/3000000 /vault/again && chunk_ids /vault/again >first &&
    chunk_ids /vault/sizes/3000000 >second && test -s first && test_cmp first second &&
    dfs-client put sizes/3000000 /plain && chunk_ids /plain >second && test -z "$(comm -12 first second)"
'

test_expect_success 'only --compress lets a vault compress, and ranges still work' '
    { seq 400000 && cat sizes/262144 && seq 100000; } >text && dfs-client put text /vault/text &&
    dfs-client mkdir --encrypt end-to-end --compress /packed >/dev/null &&
    dfs-client status --json >before && dfs-client put text /packed/text && dfs-client status --json >after &&
    test $(($(json bytes_unique after) - $(json bytes_unique before))) -lt $(($(wc -c <text) / 2)) &&
    reads_as /packed/text text && tail -c +262001 text | head -c 2500000 >part &&
    reads_as /packed/text part --range 262000-2761999 &&
    dfs-client put --chunk-size 64MiB text /packed/text && reads_as /packed/text part --range 262000-2761999 &&
    dfs-client status --json >before && seq 7 400000 | dfs-client put - /vault/text2 && dfs-client status --json >after &&
    test $(($(json bytes_unique after) - $(json bytes_unique before))) -gt 2600000
'

test_expect_success 'no server has the content or the key' '
    echo "$MARKER" >small && yes "$MARKER" | head -c 300000 >marked &&
    dfs-client put small marked /vault/ && dfs-client put small marked /packed/ &&
    files_lack "$MARKER" c/data c/logs && files_lack "$(cat token)" c/data c/logs
'

test_expect_success 'a machine without the key lists names, but neither reads nor writes' '
    machine_add anna --write / && on anna dfs-client ls /vault >out && grep -q small out &&
    fails_with 5 "vault import" on anna dfs-client get /vault/small stolen && test ! -e stolen &&
    fails_with 5 "vault import" on anna dfs-client cat /vault/marked &&
    fails_with 5 "vault import" on anna dfs-client put marked /vault/new &&
    fails_with 5 "vault import" on anna sh -c "cat marked | dfs-client put - /vault/new" &&
    test_expect_code 3 dfs-client stat /vault/new && files_lack "$MARKER" c/data
'

test_expect_success 'verify and repair need no key' '
    on anna dfs-client verify /vault/marked
'

test_expect_success 'a mistyped token, or the token of another vault, is refused' '
    fails_with 2 "incomplete or mistyped" on anna dfs-client vault import "$(cut -c 1-60 token)" &&
    fails_with 5 "not the key of this directory" on anna dfs-client vault import "$(cat token)" /packed &&
    on anna dfs-client vault list --json >out && test "$(tr -d " \n" <out)" = "[]"
'

test_expect_success 'a token works as editors and mail programs save it' '
    { printf "\357\273\277\"" && fold -w 30 token | sed "s/$/\r/" && printf "\"\r\n"; } >saved &&
    on anna dfs-client vault import - <saved && iconv -t UTF-16 token | on anna dfs-client vault import - &&
    test "$(find anna -name "vault-*" | wc -l)" = 1 &&
    on anna dfs-client cat /vault/marked >got && cmp marked got &&
    on anna dfs-client put sizes/65521 /vault/hers && reads_as /vault/hers sizes/65521
'

test_expect_success 'history, snapshots and restore work inside a vault' '
    dfs-client snapshot create before && dfs-client put sizes/1 /vault/marked &&
    reads_as /vault/marked marked --at before && dfs-client rm -r /vault &&
    dfs-client restore --at before /vault && reads_as /vault/marked marked && reads_as /vault/small small
'

test_expect_success 'a directory must be new or empty to get a key, and a vault contains no other key' '
    dfs-client mkdir -p /full/sub /empty && fails_with 4 "new or empty" dfs-client mkdir --encrypt end-to-end /full &&
    dfs-client mkdir --encrypt end-to-end /empty >/dev/null &&
    fails_with 4 "already has" dfs-client mkdir --encrypt end-to-end /empty &&
    fails_with 1 "another key" dfs-client mkdir --encrypt end-to-end /vault/inner &&
    fails_with 2 "neither" dfs-client mkdir --encrypt end2end /typo &&
    fails_with 3 "no such" dfs-client mkdir --encrypt end-to-end /a/b/c &&
    test "$(find c/keys -name "vault-*" | wc -l)" = 3
'

test_expect_success 'a key file that cannot be written or read stops the command' '
    file=$(find anna -name "vault-*") && chmod 644 "$file" &&
    fails_with 5 "chmod 600" on anna dfs-client put small /vault/new && chmod 600 "$file" &&
    cp "$file" good && echo broken >"$file" && fails_with 5 "is damaged" on anna dfs-client cat /vault/small &&
    cp good "$file"
'

test_expect_success 'the keys follow a rename, and other machines are told what to do' '
    dfs-client mv /vault /safe && reads_as /safe/small small && dfs-client mkdir /vault &&
    dfs-client put sizes/1 /vault/plain && fails_with 5 "vault move" on anna dfs-client put small /vault/leak &&
    fails_with 5 "vault move" on anna dfs-client cat /vault/plain && files_lack "$MARKER" c/data &&
    on anna dfs-client vault move /vault /safe && on anna dfs-client cat /vault/plain /safe/small >out
'

test_expect_success 'after rekey, an old token reads old data only, and cannot write' '
    dfs-client rekey /safe >token2 && ! cmp token token2 && dfs-client put sizes/4097 /safe/later &&
    on anna dfs-client cat /safe/marked >got && cmp marked got &&
    fails_with 5 "outdated" on anna dfs-client cat /safe/later &&
    fails_with 5 "outdated" on anna dfs-client put small /safe/stale &&
    on anna dfs-client vault import "$(cat token)" /safe 2>err && grep "warning: .* is at generation 2" err &&
    fails_with 4 "add --force" on anna dfs-client vault forget /safe &&
    fails_with 2 "no key of its own" dfs-client rekey /safe/sizes
'

test_expect_success 'the newest token alone opens all generations' '
    machine_add ben --write / && on ben dfs-client vault import "$(cat token2)" &&
    on ben dfs-client cat /safe/marked /safe/later >got && cat marked sizes/4097 | cmp - got &&
    fails_with 5 "permission" on ben dfs-client rekey /safe && test "$(find ben -name "vault-*" | wc -l)" = 1
'

test_expect_success 'rekey --rewrite leaves no file under an old key, and changes no version' '
    dfs-client stat --json /safe/marked >before && dfs-client rekey --rewrite --json /safe >out &&
    test "$(json generation out)" = 3 && test "$(json rewritten out)" -gt 20 &&
    dfs-client stat --json /safe/marked >after && test "$(json version before)" = "$(json version after)" &&
    rm -r back && dfs-client get -r /safe/sizes back && diff -r sizes back &&
    reads_as /safe/large large && reads_as /safe/sparse sparse &&
    for file in small marked later large sparse; do
        fails_with 5 "outdated" on ben dfs-client cat /safe/$file >got || return 1
    done &&
    dfs-client rekey --resume --json /safe >out && test "$(json rewritten out) $(json generation out)" = "0 3" &&
    dfs-client rekey --resume /safe >out && dfs-client vault export /safe | test_cmp out -
'

test_expect_success 'a key survives a client that dies before it has confirmed the key' '
    dfs-client mkdir --encrypt end-to-end /crashed >token3 && file=$(grep -lFf token3 c/keys/vault-*) &&
    mv "$file" "$file.pending" && dfs-client put small /crashed/ && reads_as /crashed/small small &&
    dfs-client vault export /crashed >out && test_cmp token3 out && test -e "$file" && test ! -e "$file.pending"
'

test_expect_success 'vault forget needs --force while the vault exists' '
    fails_with 4 "add --force" dfs-client vault forget /crashed && dfs-client vault forget --force /crashed &&
    fails_with 5 "does not have its key" dfs-client cat /crashed/small &&
    fails_with 3 "no key" dfs-client vault forget /crashed
'

test_expect_success OLD 'old clients work outside a vault, and are refused inside it' '
    old_clients_read /plain sizes/3000000 &&
    for n in 1 2; do
        release $n dfs-client put sizes/4097 /old$n && reads_as /old$n sizes/4097 &&
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client cat /safe/marked &&
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client put marked /safe/old &&
        fails_with 1 "upgrade it to dfs 0.3.0" release $n dfs-client put small /safe/ || return 1
    done && files_lack "$MARKER" c/data
'

test_expect_success 'shred refuses while a history lock or a locked snapshot applies' '
    dfs-client mkdir -p --encrypt end-to-end /tenants/a >/dev/null && dfs-client put small marked /tenants/a/ &&
    dfs-client admin policy create --replicas 2 --history 1d --lock 1d locked &&
    dfs-client admin policy assign locked /tenants/a/small &&
    fails_with 5 "policy locked has a history lock" dfs-client admin encryption shred --force /tenants/a &&
    reads_as /tenants/a/marked marked
'

test_expect_success 'shred destroys the key, the tree and its history, also under an earlier path' '
    dfs-client snapshot create last && dfs-client mv /packed /doomed &&
    fails_with 2 "add --force" dfs-client admin encryption shred /doomed &&
    fails_with 5 "" on ben dfs-client admin encryption shred --force /doomed &&
    fails_with 2 "not encrypted" dfs-client admin encryption shred --force /full &&
    dfs-client admin encryption shred --force /doomed && test_expect_code 3 dfs-client ls /doomed &&
    test_must_fail dfs-client cat --at last /packed/marked >got && test ! -s got &&
    test_must_fail dfs-client restore --at last /packed &&
    dfs-client admin audit >out && grep "admin encryption shred /doomed" out && grep "rekey /safe" out
'

test_expect_success 'a deleted directory can be shredded' '
    dfs-client rm -r /crashed && dfs-client admin encryption shred --force /crashed &&
    test_must_fail dfs-client restore /crashed
'

test_expect_success 'a locked snapshot protects a key' '
    dfs-client snapshot create --lock 1h kept &&
    fails_with 5 "snapshot kept is locked" dfs-client admin encryption shred --force /safe
'

test_expect_success 'everything is readable after a restart' '
    dfs-cluster stop "$PWD/c" && dfs-cluster start "$PWD/c" && reads_as /safe/marked marked && cluster_down c
'

test_expect_success 'after a restore from an older backup, rekey makes a vault writable again' '
    cluster_up d --workers 1 --replicas 1 && dfs-client admin user add carl --here --write / &&
    dfs-client mkdir --encrypt end-to-end /back >token && dfs-client put small /back/ && dfs-client admin backup old.bak &&
    dfs-client rekey /back >token && dfs-client rekey /back >token && dfs-client vault import --user carl - <token &&
    dfs-cluster stop -q d && rm -r d/data/b1 && dfs-cluster mark --new d b1 && dfs-broker --node b1 --restore old.bak &&
    dfs-cluster start d && reads_as /back/small small && fails_with 5 "run .dfs-client rekey" dfs-client put marked /back/ &&
    fails_with 4 "add --force" dfs-client vault forget /back &&
    dfs-client rekey --json /back >out && test "$(json generation out)" = 4 && dfs-client put marked /back/ &&
    fails_with 5 "outdated" dfs-client put --user carl small /back/stale &&
    dfs-client vault import --user carl "$(json token out)" && dfs-client put --user carl small /back/new &&
    reads_as /back/small small --user carl && reads_as /back/marked marked --user carl && reads_as /back/new small &&
    cluster_down d
'

test_done
