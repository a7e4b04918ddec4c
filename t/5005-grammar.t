#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The current spellings of commands and options, units, and the notation :/PATH"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'a cluster with a file' '
    cluster_up c --workers 2 && random_file f 5000 1 && dfs-client mkdir /docs && dfs-client put f /docs/f
'

test_expect_success 'commands read :/PATH as a path in the cluster' '
    dfs-client mkdir -p :/a/b && dfs-client put f :/a/b/ && dfs-client cp :/a/b/f :/a/g && dfs-client mv :/a/g :/a/h &&
    dfs-client get :/a/h h && cmp f h && dfs-client find :/a >out && printf "%s\n" /a/b /a/b/f /a/h >expected &&
    sed "s,/$,," out | sort | test_cmp expected - &&
    dfs-client rm :/a/h && dfs-client restore --to :/a/i :/a/h && dfs-client cat /a/i | cmp f - &&
    dfs-client ls :/ >out && printf "%s\n" a/ docs/ >expected && test_cmp expected out
'

test_expect_success 'so do options' '
    dfs-client key add --dir :/a program && dfs-client key list >out && grep " /a " out &&
    dfs-client admin user add --here --read :/docs anna && dfs-client --user anna cat :/docs/f | cmp f -
'

test_expect_success 'a name with a colon keeps its meaning' '
    dfs-client put f :x && dfs-client stat /:x &&
    dfs-client mkdir -p /:/docs && dfs-client rm -r :/docs && dfs-client stat /docs/f &&
    test_expect_code 3 dfs-client stat /:/docs && dfs-client rmdir /:
'

test_expect_success 'commands accept the URLs of the Python module, and refuse other URLs' '
    dfs-client mkdir -p dfs:///u/v && dfs-client put f dfs:///u/v/ && dfs-client cp dfs:///u/v/f dfs://u/g &&
    dfs-client mv dfs:///u/g dfs:///u/h && dfs-client sync dfs:///u/ synced && cmp f synced/h &&
    dfs-client sync synced/ dfs:///u/w && dfs-client find dfs:///u/w >out && grep -x /u/w/v/f out &&
    test_expect_code 2 dfs-client mkdir -p s3://bucket/a 2>err && grep "this is a URL" err &&
    dfs-client ls / >out && ! grep : out | grep -vx :x &&
    dfs-client mkdir -p /dfs:/u && dfs-client rm -r dfs:///u && dfs-client stat /u/h && dfs-client rmdir /dfs:
'

test_expect_success 'the name of a remote cluster dfs never stands for this cluster' '
    known=${DFS_CONFIG%/*}/clusters/dfs && mkdir -p "$known" && cp "$DFS_CONFIG" "$known/" &&
    test_expect_code 2 dfs-client rm -r dfs:///u && rm -r "$known" && dfs-client stat dfs:///u/h
'

test_expect_success 'durations and sizes accept units' '
    dfs-client get --timeout 1m --fsync --range 1K-2K /docs/f part && tail -c +1025 f | head -c 1025 | cmp - part &&
    dfs-client monitor --interval 100ms --count 2 >out && dfs-cluster restart --wait 5m c w2 &&
    test_expect_code 2 dfs-cluster stop --wait soon c 2>err && grep "is not a duration" err
'

test_expect_success 'rm --purge erases the history' '
    dfs-client rm --purge /a/i && test_must_fail dfs-client restore /a/i
'

test_expect_success 'a backup is created, extended and checked' '
    dfs-client admin backup create meta && dfs-client mkdir /later && size=$(wc -c <meta) &&
    dfs-client admin backup create --append meta && test "$(wc -c <meta)" -gt "$size" && dfs-client admin backup check meta
'

# The unreadable part is longer than a block, so it cannot be an interrupted write.
test_expect_success 'a damaged backup is neither truncated nor extended' '
    cp meta damaged && truncate -s +3M damaged && cp damaged before &&
    test_expect_code 7 dfs-client admin backup create --append damaged 2>err && grep "damaged at byte" err && cmp before damaged
'

test_expect_success 'the backup of another cluster is not extended' '
    dfs-cluster init other --base-port 0 --workers 1 && test_when_finished "dfs-cluster stop other" && dfs-cluster start other b1 &&
    dfs-client --config other/cluster.cfg admin backup create foreign && cp foreign before &&
    test_must_fail dfs-client admin backup create --append foreign 2>err && cat err && grep "another cluster" err && cmp before foreign
'

test_expect_success 'the keys without a machine name are revoked' '
    test_expect_code 2 dfs-client admin user revoke anna && dfs-client --user anna ls /docs &&
    dfs-client admin user revoke --key-files anna && wait_until 30 test_must_fail dfs-client --user anna ls /docs
'

test_expect_success 'a worker is added, drained and removed' '
    dfs-cluster worker add c w3 && dfs-client admin worker drain w3 && wait_until 120 status_says "w3 is drained" &&
    dfs-cluster worker remove c w3 && test_must_fail grep w3 c/cluster.cfg &&
    test_expect_code 2 dfs-cluster worker add --force c w4 2>err && grep "applies only to .worker remove" err &&
    dfs-cluster label --dry-run c >new && dfs-cluster mark --dry-run c >old && test_cmp new old
'

test_expect_success 'an abbreviation keeps its meaning when a newer option begins in the same way' '
    dfs-cluster add-worker --d "$PWD/disk4" c w4 && test -e disk4/dfs-mark &&
    dfs-cluster remove-worker --h >out && grep "^Usage: dfs-cluster worker remove" out &&
    dfs-client ls --d /docs >short && dfs-client ls --directory /docs >long && test_cmp long short &&
    dfs-broker --ch --re file --usage && { ! command -v dfs-mount || dfs-mount --u anna --version; }
'

test_expect_success 'remote unspread ends only a spread' '
    dfs-client remote spread /docs c && dfs-client mirror list >out && grep "^/docs  *spread" out &&
    dfs-client remote unspread /docs && dfs-client mirror list >out && test_must_be_empty out &&
    test_expect_code 3 dfs-client remote unspread /docs 2>err && grep "not a spread directory" err
'

test_expect_success 'dfs-cluster suggests a command' '
    test_expect_code 2 dfs-cluster wokrer add c w4 2>err && grep "did you mean .worker.?" err &&
    test_expect_code 2 dfs-cluster broker ad c b2 2>err && grep "did you mean .broker add.?" err
'

test_done
