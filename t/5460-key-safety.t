#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Commands for directory keys destroy and expose only what they name"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

shred () {
    dfs-client admin encryption shred "$@"
}
anna () {
    dfs-client --user anna "$@"
}
ben () {
    dfs-client --user ben "$@"
}
users_add () {
    dfs-client admin user add anna --here --write / && dfs-client admin user add ben --here --write /
}
# encrypted KIND PATH: anna creates a directory with the file f, and saves any token.
encrypted () {
    anna mkdir -p --encrypt "$1" "$2" >token && anna put --json data "$2/f" >put.json && at=$(json 0.version put.json)
}
intact () {
    anna cat "$1/f" >got && cmp data got
}
pieces_read () {
    dfs-client status --json >status.json && json reads.pieces status.json
}
has_read_more () {
    test "$(pieces_read)" -gt "$1"
}
thaw_worker () {
    kill -CONT "$(cluster_pid c w1)"
}
case_failed () {
    thaw_worker
}
key_file () { # USER TOKEN-FILE
    grep -lFf "$2" c/keys/vault-"$1"-*
}

# shared_keys DIR: creates directories that share their keys in every way.
shared_keys () {
    encrypted managed "$1/acme" && dfs-client restore --at "$at" --to "$1/copy" "$1/acme" &&
        dfs-client restore --at "$at" --to "$1/deep/copy" "$1/acme" &&
        encrypted end-to-end "$1/trial" && anna mv "$1/trial" "$1/customer" &&
        encrypted managed "$1/scratch" && dfs-client restore --at empty --to "$1/scratch/drill" /
}
shared_keys_stay () { # DIR
    fails_with 4 "also encrypts $1/acme$" shred --force "$1/copy" &&
        fails_with 4 "also encrypts $1/copy$" shred --force "$1/acme" &&
        fails_with 4 "also encrypts $1/customer$" shred --force "$1/trial" &&
        fails_with 4 "also encrypts /$" shred --force "$1/scratch/drill" &&
        intact "$1/acme" && intact "$1/copy" && intact "$1/customer" && anna put data /
}
# rewrite_is_undone VAULT: ben encrypts anna's files again, and keeps the new token.
rewrite_is_undone () {
    encrypted end-to-end "$1" && anna put --json data "$1/gone" >put.json && at=$(json 0.version put.json) &&
        dfs-client share --manage "$1" ben && ben vault import - <token && ben rekey --rewrite "$1" >/dev/null &&
        ben rm "$1/gone" && fails_with 5 outdated anna cat "$1/f" &&
        anna restore --dry-run --json --at "$at" "$1" >plan && anna restore --json --at "$at" "$1" >out &&
        intact "$1" && anna cat "$1/gone" >got && cmp data got && test "$(json changed plan) $(json changed out)" = "1 1"
}

test_expect_success 'a cluster has an encrypted root and two ordinary users' '
    cluster_up c --encrypt --workers 1 --replicas 1 --chunk-size 1MiB >recovery && users_add &&
    random_file data 1100000 data && dfs-client snapshot create empty
'

test_expect_success 'shred refuses a shared key, and names every other directory' '
    shared_keys /a && shared_keys_stay /a &&
    fails_with 4 "also encrypts /a/copy$" shred /a/acme && grep "also encrypts /a/deep/copy$" err
'

test_expect_success OLD 'the brokers refuse it for an old client' '
    release 3 shared_keys_stay /a
'

test_expect_success 'deleted copies do not prevent a shred, until they are restored' '
    dfs-client rm -r /a/copy /a/deep && fails_with 4 "also encrypts /a/acme$" shred --force /a/copy &&
    dfs-client restore /a/deep && fails_with 4 "also encrypts /a/deep/copy$" shred --force /a/acme &&
    dfs-client rm -r /a/deep && shred --force /a/acme && test_expect_code 3 dfs-client stat /a/acme
'

test_expect_success 'shred shows what it would destroy, and which keys remain' '
    encrypted managed /outer && encrypted end-to-end /outer/inner &&
    test_expect_code 2 shred /outer >out && grep "would destroy the key of /outer, 2 files" out &&
    grep "^/outer/inner .* shred it first" out && intact /outer &&
    fails_with 5 "" anna admin encryption shred --force /outer && intact /outer &&
    shred --force --json /outer >out && test "$(json shredded out) $(json nested_keys.0 out)" = "true /outer/inner"
'

test_expect_success 'shred keeps the history of an earlier directory of that name, and --at selects a directory' '
    encrypted managed /o/a && dfs-client snapshot create earlier && dfs-client mv /o/a /o/bravo &&
    encrypted managed /o/a && dfs-client snapshot create later && fails_with 2 "names stay in the history" shred /o/a &&
    shred --force /o/a >out 2>err && grep "^destroyed the key of /o/a" out && grep "names stay in the history" err &&
    reads_as /o/a/f data --at earlier && test_expect_code 5 dfs-client cat --at later /o/a/f &&
    fails_with 4 "also encrypts /o/bravo$" shred --force --at earlier /o/a && intact /o/bravo && dfs-client rm -r /o/bravo &&
    shred --force --at earlier /o/a >out && grep "^shredded /o/a" out && ! dfs-client stat --at earlier /o/a
'

test_expect_success 'shred keeps the history of a deleted file of that name, but not that of its own directory' '
    dfs-client put data /o/file && dfs-client snapshot create file && dfs-client rm /o/file && encrypted managed /o/file &&
    shred --force /o/file && reads_as /o/file data --at file &&
    encrypted managed /o/back && dfs-client mv /o/back /o/away && dfs-client mv /o/away /o/back &&
    shred --force /o/back >out && grep "^shredded /o/back" out
'

test_expect_success 'shred --at finds a directory that only a snapshot retains' '
    dfs-client mkdir /brief && dfs-client admin policy create brief --replicas 1 --history 1s && dfs-client admin policy assign brief /brief &&
    encrypted managed /brief/a && dfs-client snapshot create brief && dfs-client chmod 750 /brief/a /brief &&
    anna put data /brief/a/g && dfs-client rm -r /brief/a && dfs-client chmod 755 /brief &&
    anna put -p data /brief/a/f && wait_until 60 test_must_fail dfs-client history /brief/a/g &&
    fails_with 2 "add --at" shred --force /brief/a && reads_as /brief/a/f data --at brief &&
    shred --force --at brief /brief/a && test_expect_code 5 dfs-client cat --at brief /brief/a/f && intact /brief/a
'

test_expect_success 'vault forget releases the path of a renamed vault, and keeps its key' '
    encrypted end-to-end /v && ben mv /v /renamed && fails_with 5 "vault forget" anna put data /v &&
    anna vault forget /v && intact /renamed && anna vault export /renamed >/dev/null && anna put data /v &&
    anna vault list >out && grep "^/v (released)" out && anna rm /v &&
    anna vault move /v /renamed && anna vault list >out && grep "^/renamed  " out &&
    fails_with 4 "still at this path" anna vault move /renamed /typo
'

test_expect_success 'vault forget refuses if it cannot check the vault' '
    dfs-client mkdir /closed && encrypted end-to-end /closed/v && dfs-client share --private /closed &&
    fails_with 5 "cannot check" anna vault forget /closed/v && key_file anna token
'

test_expect_success 'vault forget --force deletes only the key of the vault at the path' '
    encrypted end-to-end /w && ben mv /w /first && encrypted end-to-end /w &&
    anna vault forget --force --dry-run /w >out && grep "would delete" out && intact /w &&
    anna vault forget --force /w && intact /first && fails_with 5 "vault import -" anna cat /w/f
'

test_expect_success 'mv weakens the encryption only with --allow-plaintext' '
    encrypted end-to-end /m && anna mkdir /out && fails_with 5 "add --allow-plaintext" anna mv /m/f /out/ && intact /m &&
    anna ls /out >out && test ! -s out && anna mv --allow-plaintext /m/f /out/ && intact /out
'

test_expect_success 'restore undoes rekey --rewrite, and the history shows who ran it' '
    rewrite_is_undone /r && anna history /r/f >out && test "$(grep -c "ben .* re-encrypted" out)" = 1 &&
    anna cp -r /r /r2 >/dev/null && intact /r2
'

test_expect_success 'rekey --rewrite names an unreadable directory, and warns of one that has its own key' '
    encrypted managed /hr && encrypted managed /hr/own && anna put -p data /hr/closed/f && dfs-client share --manage /hr ben &&
    dfs-client share --private /hr/own && dfs-client share --private /hr/closed &&
    test_expect_code 5 ben rekey --rewrite /hr 2>err && grep "/hr/closed: omitted" err && ! grep "/hr/own: omitted" err &&
    dfs-client rekey --resume --json /hr >out 2>err && test "$(json rewritten out)" = 1 &&
    grep "/hr/own: warning: .* its own key" err && test "$(grep -c warning: err)" = 1
'

# The rewrite has its listing when it waits for the stopped worker.
test_expect_success 'rekey --rewrite finds a copy that is made behind its listing' '
    encrypted managed /busy && anna cp /busy/f /busy/z && pieces=$(pieces_read) &&
    kill -STOP "$(cluster_pid c w1)" && { dfs-client rekey --rewrite /busy & } && rewrite=$! &&
    wait_until 60 has_read_more "$pieces" && anna cp /busy/z /busy/b && thaw_worker && wait $rewrite &&
    dfs-client rekey --resume --json /busy >out && test "$(json rewritten out)" = 0
'

# The warnings of nested keys fill the pipe, so each pass waits between its listing and the file.
test_expect_success 'rekey --resume finds old content that has left a name which is in use again' '
    deep=/logs$(seq -f /%0250g 15 | tr -d "\n") && encrypted managed /logs && dfs-client rekey /logs &&
    nest () { seq -f "$deep/$1%g" 48 | xargs dfs-client mkdir -p --encrypt managed; } && nest first &&
    { dfs-client rekey --resume /logs 2>&1 && >succeeded; } | {
        read -r line && dfs-client cp /logs/f /logs/g && dfs-client put data /logs/f && nest second &&
        test_might_fail grep -q second && dfs-client mv /logs/g /logs/h && dfs-client put data /logs/g && cat >/dev/null
    } && test -e succeeded && dfs-client rekey --resume --json /logs >out 2>err && test "$(json rewritten out)" = 0
'

# The first write is larger than a pipe, so the upload has its key before the rekey.
test_expect_success 'a streamed upload into a managed directory survives a rekey' '
    encrypted managed /s && { cat data && dfs-client rekey /s && cat data; } | anna put - /s/stream &&
    anna cat /s/stream >got && cat data data | cmp - got
'

test_expect_success 'vault import finds the tokens in pasted text' '
    anna mkdir --encrypt end-to-end /p >both 2>&1 && anna vault export --json /p >as-json && anna vault export /p >token &&
    for format in "Token: %s." "\342\200\234%s\342\200\235" "%s\302\240" "Hi,\r\n> %s\r\nRegards\r\n"; do
        printf "$format" "$(cat token)" | ben vault import - || return 1
    done && ben vault import - <both && ben vault import - <as-json &&
    anna mkdir --encrypt end-to-end /p2 /p3 >two && ben vault import - <two >out && grep /p2 out && grep /p3 out &&
    cut -c 1-50 token | cat two - | fails_with 2 "incomplete or mistyped" ben vault import - &&
    fails_with 2 "incomplete or mistyped" ben vault import - </dev/null
'

test_expect_success 'a problem with one key file does not stop other reads' '
    encrypted managed /other && encrypted end-to-end /k && file=$(key_file anna token) &&
    echo "# the key of k" >>"$file" && intact /k &&
    chmod 644 "$file" && fails_with 5 "chmod 600" anna cat /k/f && intact /other && anna put data /other/ &&
    chmod 600 "$file" && echo broken >"$file" && intact /other && anna put data /p/ &&
    fails_with 5 "is damaged" anna put data /other/ && ! grep delete err && cat token >"$file" && intact /k
'

test_expect_success 'the newest token opens a cluster that has lost the newest generations' '
    encrypted end-to-end /back && dfs-client share --manage /back anna && dfs-client share --manage /back ben &&
    dfs-client admin backup old.bak && anna rekey /back >token && anna rekey /back >token &&
    dfs-cluster stop -q c && dfs-broker --node b1 --fsck && rm -r c/data/b1 && dfs-cluster mark --new c b1 &&
    dfs-broker --node b1 --restore old.bak && dfs-cluster start c &&
    ben vault import - <token && reads_as /back/f data --user ben &&
    ben rekey /back >token && ben put data /back/new
'

test_expect_success OLD 'an old client accepts such a token' '
    release 3 anna vault import - <token && release 3 reads_as /back/new data --user anna
'

test_expect_success 'the cluster stops' '
    cluster_down c
'

test_expect_success OLD 'the client gives the same protection with the brokers of release 3' '
    release 3 cluster_up o --encrypt --workers 1 --replicas 1 --chunk-size 1MiB >recovery &&
    DFS_CONFIG=$PWD/o/cluster.cfg && users_add && dfs-client snapshot create empty &&
    shared_keys /a && shared_keys_stay /a && rewrite_is_undone /r &&
    ! shred --force --at "$at" /r 2>err && grep "needs format level 6" err && shred --force /r
'

test_expect_success OLD 'a new leader protects old keys from old clients, before and after the upgrade' '
    dfs-cluster stop -q o && dfs-cluster start o && release 3 shared_keys_stay /a &&
    rewrite_is_undone /r3 && anna history /r3/f >out && grep re-encrypted out &&
    dfs-client admin upgrade && release 3 shared_keys_stay /a && shared_keys_stay /a &&
    release 3 shred --force /a/customer && cluster_down o
'

test_done
