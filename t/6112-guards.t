#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Each command that takes a host, a disk or an address passes its guards"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/releases.sh"

# The columns are a row of the table in change.c, the guards that refuse, and a command that changes nothing.
# HOST is the host of b1, or for the guard "chunks" one with only a worker.
cat >table <<\END
host            | lock current                                      | host add --dry-run --this-host NAME DIR HOST
host add        | lock current leader versions                      | host add --dry-run DIR HOST
host replace    | lock current leader versions quorum chunks        | host replace --dry-run DIR HOST HOST
host remove     | lock current leader versions quorum voters chunks | host remove --dry-run DIR HOST
broker add      | lock current leader versions                      | broker add --port 1 DIR b1
broker remove   | lock current leader versions quorum voters        | broker remove --dry-run DIR b1
worker add      | lock current                                      | worker add DIR w1
worker remove   | lock current leader                               | worker remove --dry-run DIR w1
disk remove     | lock current                                      | disk remove DIR w1 /nowhere
replace         | lock current leader chunks                        | replace --host HOST DIR w2
label           | lock                                              | label DIR w1
apply           | lock                                              | apply --dry-run --force DIR
gateway add     | lock current                                      | gateway add --dry-run --plain --host HOST DIR g1
gateway renew   | lock                                              | gateway renew --dry-run --certificate none --key none DIR g1
gateway remove  | lock current                                      | gateway remove --dry-run DIR g1
address set     | lock current                                      | address set --dry-run DIR 127.0.0.9
address remove  | lock current                                      | address remove --dry-run DIR
rotate-hmac     | lock current leader                               | rotate-hmac DIR
destroy         | lock current                                      | destroy DIR
destroy --force | lock                                              | destroy --force DIR
destroy --here  |                                                   | destroy --here DIR
END

# column GUARD MESSAGE DIR HOST NAME [PREFIX…]: exactly the commands with this guard fail with the message.
column () {
    local row guards command words expected actual status=0
    while IFS="|" read -r row guards command; do
        read -ra words <<<"${command//HOST/$4}" && words=("${words[@]/#NAME/$5}") && expected=passed actual=passed
        test "$5" != none || [[ $command != *NAME* ]] || continue
        [[ -n ${DFS_LONG-} || $1 != @(voters|chunks) || $row = *re@(move|place) ]] || continue
        [[ $guards != *" $1 "* ]] || expected=refused
        "${@:6}" dfs-cluster "${words[@]/#DIR/$3}" >out 2>&1 </dev/null || ! grep -q "$2" out || actual=refused
        test $actual = $expected || { echo "$row: $actual by the guard $1" && cat out && status=1; }
    done <table
    return $status
}
site_column () { column "$1" "$2" "$S" 10.88.0.1 10.88.0.4 on 4 "${@:3}"; }
while_locked () {
    python3 -SIc "import fcntl, subprocess, sys
lock = open(sys.argv[1], \"a\")
fcntl.lockf(lock, fcntl.LOCK_EX)
sys.exit(subprocess.call(sys.argv[2:]))" h4/run/dfs-cluster.lock "$srcdir/t/lib/hostenter" "${@:2}"
}

test_expect_success 'the table has every row of the product' '
    sed -n "s/^    {\"\([^\"]*\)\",.*/\1/p" "$srcdir/client/cluster/membership/change.c" >expected &&
    sed "s/ *|.*//" table >actual && test_cmp expected actual
'

test_expect_success HOSTS 'a cluster has three hosts, and its first broker is needed' '
    site_client 4 600 && site_up 6 && on 4 dfs-cluster init "$S" --hosts 10.88.0.1,10.88.0.2,10.88.0.3 && patient h4/cluster.cfg &&
    on 4 dfs-cluster apply "$S" && on 4 dfs-cluster gateway add --plain --host 10.88.0.1 "$S" &&
    on 4 dfs-cluster stop "$S" b3 &&
    wait_until 120 eval "client status --json >status.json; test \"\$(json brokers.b3.role status.json)\" = down" &&
    site_column quorum "the quorum needs this broker"
'

test_expect_success HOSTS 'destroy --here refuses a member' '
    test_expect_code 1 on 2 dfs-cluster destroy --here --confirm site "$S" 2>err && grep "still a member" err &&
    on 4 dfs-cluster start "$S" && test -e h2/data/b2/dfs-mark
'

test_expect_success HOSTS 'fewer than three brokers would remain' '
    wait_until 120 eval "client status --json >status.json; test \"\$(json brokers.b3.role status.json)\" != down" &&
    site_column voters "would have only 2 replicas"
'

test_expect_success HOSTS 'chunks are unavailable' '
    on 4 dfs-cluster worker add --host 10.88.0.6 "$S" w6 && on 4 dfs-cluster stop "$S" w1 &&
    head -c 300000 /dev/urandom >file && client put file /file && on 4 dfs-cluster stop "$S" w2 w3 w6 &&
    wait_until 120 eval "client status --json >status.json; test \"\$(json chunks_lost status.json)\" -gt 0" &&
    column chunks "the old disk may hold them" "$S" 10.88.0.6 10.88.0.4 on 4 && on 4 dfs-cluster start "$S" &&
    wait_until 120 eval "client status --json >status.json; test \"\$(json chunks_lost status.json)\" = 0"
'

test_expect_success HOSTS 'another command holds the lock' '
    column lock "is locked by" "$S" 10.88.0.1 10.88.0.4 while_locked on 4
'

test_expect_success HOSTS 'destroy --here clears a replaced host whose old nodes run' '
    cp -a h4 outdated && on 4 dfs-cluster host replace --stolen "$S" 10.88.0.3 10.88.0.5 &&
    on 3 dfs-cluster destroy --here --confirm site "$S" && test ! -e h3/keys && client ls /
'

test_expect_success HOSTS 'the directory is outdated' '
    mv h4 current && mv outdated h4 && site_column current "copy the newer files" && mv h4 outdated && mv current h4
'

# Without a key, the connection fails at once instead of after its timeout.
test_expect_success HOSTS 'no leader responds' '
    on 4 dfs-cluster stop "$S" && user=${DFS_LONG:+admin} &&
    site_column leader "needs a running cluster" env DFS_USER="${user:-keyless}" &&
    test_expect_code 1 on 2 dfs-cluster destroy --here --confirm site "$S" 2>err && grep "no broker confirms" err &&
    on 2 dfs-cluster destroy --here --force --confirm site "$S" && test ! -e h2/keys
'

test_expect_success OLD 'the nodes are too old to change the brokers' '
    release 2 dfs-cluster init "$PWD/old" --base-port 0 && release 2 dfs-cluster start "$PWD/old" &&
    column versions "runs an older version" "$PWD/old" 127.0.0.1 none && cluster_down old
'

test_done
