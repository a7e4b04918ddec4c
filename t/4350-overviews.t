#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Overviews of quotas, permissions, policies and snapshots show each user only the permitted part"
. "${srcdir:-.}/t/lib/cluster.sh"

rows_are () { # EXPECTED ARRAY KEYS…
    expected=$1 && array=$2 && shift 2 && test "$(json "$array" out "$@" | xargs)" = "$expected"
}

test_expect_success 'a cluster has users, a group, permissions and quotas' '
    cluster_up c --workers 2 --replicas 2 && dfs-client mkdir -p /team/hr /team/docs /hidden/deep &&
    dfs-client admin user add anna --here --write /team/docs && dfs-client admin user add ben --here --read /hidden &&
    dfs-client admin group add staff anna && dfs-client share /team staff && dfs-client share --private /team/hr &&
    dfs-client quota /team/docs 1.5K && dfs-client quota /hidden/deep 3GB && dfs-client quota --owner ben 1M
'

test_expect_success 'quota --all' '
    dfs-client quota --all --json >out && rows_are "/hidden/deep 3000000000 /team/docs 1536 ben 1048576" "" path quota_bytes &&
    dfs-client quota --all --json --user anna >out && rows_are /team/docs "" path
'

test_expect_success 'share --all and --reach' '
    dfs-client share --all --json >out && rows_are "/hidden ben /team staff /team/docs anna" shares path who &&
    dfs-client share --all /team | grep "^/team/hr is private" &&
    dfs-client share --all --json --user ben >out && rows_are /hidden shares path && ! grep team out &&
    dfs-client share --reach anna --json >out && rows_are "/team read /team/docs write /team/hr nothing" "" path right &&
    dfs-client share --reach admin --json >out && rows_are "/ manage" "" path right && test_must_fail dfs-client share --reach nobody
'

test_expect_success 'a command that takes access away names the shares that remain' '
    dfs-client mkdir -p /old/a/b /old/c && dfs-client share --write /old anna ben && dfs-client share /old/a/b staff &&
    dfs-client unshare --dry-run /old anna 2>err && grep "remain for anna (1): staff has read permission on /old/a/b" err &&
    dfs-client unshare /old anna ben 2>err && grep "remain for anna" err && ! grep ben err &&
    dfs-client share --private /old/a 2>err && grep "staff has read permission on /old/a/b" err &&
    dfs-client share --private --write /old/c staff 2>err && test_must_be_empty err &&
    dfs-client share /old/c anna 2>err && grep "anna still has write permission" err
'

test_expect_success 'a mistyped name does not open a private directory' '
    test_expect_code 3 dfs-client unshare --private /old/c nobody && dfs-client share /old/c | grep "is private" &&
    dfs-client unshare --private /old/c staff anna && dfs-client share /old/c >out && ! grep -e private -e staff out
'

test_expect_success 'unshare admits that a manager cannot check a private subdirectory' '
    dfs-client share --manage /old ben && dfs-client --user ben unshare /old anna 2>err &&
    grep "not all were checked" err && ! grep -e staff -e /old/ err && dfs-client rm -r /old
'

test_expect_success 'an administrator sees the shares of deleted directories' '
    echo secret >f && dfs-client mkdir -p /past/gone/sub && dfs-client put f /past/gone/ && dfs-client put f /past/gone/sub/ &&
    dfs-client share /past/gone ben && dfs-client share /past/gone/sub staff && dfs-client snapshot create first &&
    dfs-client rm -r /past/gone && dfs-client mkdir /past/gone && dfs-client put f /past/gone/ && dfs-client share /past/gone ben &&
    dfs-client snapshot create second && dfs-client rm -r /past/gone &&
    dfs-client --user ben cat --at first /past/gone/f && dfs-client --user ben cat --at second /past/gone/f &&
    dfs-client share --reach anna /past >out && grep "^read  */past/gone/sub (deleted)" out && test $(wc -l <out) = 2 &&
    dfs-client share --all /past | grep "^ben  *read  */past/gone (deleted)" &&
    dfs-client share --all --json /past >out && rows_are "/past/gone ben /past/gone/sub staff /past/gone ben" deleted_shares path who &&
    dfs-client share --all --user ben >out && ! grep deleted out
'

test_expect_success 'only an administrator revokes them, also if the path exists again' '
    test_must_fail dfs-client --user ben unshare /past/gone ben && test_expect_code 3 dfs-client unshare /past/typo ben &&
    dfs-client unshare --dry-run /past/gone ben >out && test $(grep -c "on a deleted directory" out) = 2 &&
    dfs-client --user ben cat --at first /past/gone/f && dfs-client unshare /past/gone ben anna 2>err &&
    grep "history to anna (1): staff has read permission on /past/gone/sub" err && ! grep ben err &&
    test_expect_code 5 dfs-client --user ben cat --at first /past/gone/f &&
    test_expect_code 5 dfs-client --user ben cat --at second /past/gone/f &&
    dfs-client admin audit | tail -n 1 | grep "unshare /past/gone ben" &&
    dfs-client mkdir -p /past/gone/sub && dfs-client --user anna cat --at first /past/gone/sub/f &&
    dfs-client unshare /past/gone/sub staff && test_expect_code 5 dfs-client --user anna cat --at first /past/gone/sub/f &&
    dfs-client snapshot remove first && dfs-client snapshot remove second
'

test_expect_success 'a directory that was renamed and deleted has its last name' '
    dfs-client mkdir -p /past/a/z && dfs-client put f /past/a/z/ && dfs-client share /past/a/z ben &&
    dfs-client mv /past/a/z /past/a/y && dfs-client mv /past/a /past/b && dfs-client snapshot create first &&
    dfs-client rm -r /past/b && dfs-client mkdir -p /past/b/y && dfs-client --user ben cat --at first /past/b/y/f &&
    dfs-client unshare /past/b/y ben && test_expect_code 5 dfs-client --user ben cat --at first /past/b/y/f &&
    dfs-client snapshot remove first
'

test_expect_success 'unshare also finds a deleted directory through symbolic links' '
    mkdir links && ln -s ../past/./b links/relative && ln -s /past/relative/y links/absolute && dfs-client sync -a links/ :/past/ &&
    dfs-client share /past/absolute ben && dfs-client rmdir /past/b/y && dfs-client mkdir /past/b/y &&
    dfs-client share --all /past/relative | grep "/past/b/y (deleted)" && dfs-client unshare /past/absolute ben &&
    dfs-client share --all /past >out && ! grep /past/b/y out
'

test_expect_success 'a share whose directory cannot be named is reported, and can be revoked' '
    deep=/past$(printf "/d%.0s" $(seq 64)) && dfs-client mkdir -p $deep && dfs-client share $deep ben && dfs-client rmdir $deep &&
    dfs-client unshare /past ben 2>err && unknown=$(grep -o "/(unknown-[0-9]*)[/d]*" err) && dfs-client unshare "$unknown" ben &&
    dfs-client share --all >out && ! grep unknown out
'

test_expect_success 'the list of deleted shares has several pages' '
    dfs-client mkdir $(seq -f /past/%g 17) && for i in $(seq 17); do dfs-client share /past/$i ben || return 1; done &&
    dfs-client rm -r /past && test $(dfs-client share --reach ben | grep -c "/past/.* (deleted)") = 17
'

test_expect_success 'whoami' '
    dfs-client whoami | grep "role  *administrator" && dfs-client whoami --json --user anna >out &&
    test "$(json name out) $(json role out) $(json groups.0 out)" = "anna user staff"
'

test_expect_success 'stat shows the policy of a directory, and schedules can be yearly' '
    dfs-client admin policy create gold --replicas 2 --history 1w --keep yearly=5 && dfs-client admin policy assign -r gold /team &&
    dfs-client stat /team | grep "policy  *gold" && dfs-client stat --user anna /team | grep "policy  *ID 2" &&
    dfs-client admin policy list | grep "7d00h.*yearly=5"
'

test_expect_success 'snapshot show finds the trees, also when the history around them has expired' '
    echo four >f && dfs-client put f /team/ && dfs-client put --replicas 1 f /team/docs/ && dfs-client put f /hidden/ &&
    dfs-client snapshot create all && dfs-client snapshot create --tree /team part && dfs-client rm -r /hidden /team/f &&
    dfs-client snapshot show --json all >out && rows_are "/ 3 15" "" path files bytes &&
    dfs-client snapshot show --json part >out && rows_are "/team 2 10" "" path files bytes &&
    dfs-client snapshot remove all && dfs-client admin policy set default --history 1s &&
    wait_until 60 eval "! dfs-client ls --at part /" &&
    dfs-client snapshot show --json part >out && rows_are "/team 2 10" "" path files bytes &&
    test_expect_code 3 dfs-client snapshot show all && cluster_down c
'

test_done
