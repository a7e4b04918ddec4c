#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Modes, owners, the transfer of a user's files, and keys that expire or arrive by invitation"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
fuse_prereq

field () { # KEY ARGUMENTS…
    field_key=$1 && shift && dfs-client stat --json "$@" >stat.json && json "$field_key" stat.json
}
usage_of () { # USER
    dfs-client quota --json --owner "$1" >quota.json && json 0.bytes quota.json
}
s3_gives () { # STATUS
    test "$(s3_status "$s3/team/big")" = "$1"
}

test_expect_success 'chmod agrees with chmod(1)' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && mkdir -p m/d && touch m/d/f outside &&
    ln -s ../outside m/link && dfs-client put -r m outside / && before=$(field mode /outside) && umask 022 &&
    for mode in 750 u=rwX,go= a-x,a+X g=u-w +w g+s,+t 755 u+s =rwx 00700 o=u,u-w 700; do
        chmod $mode m/d/f m/d && dfs-client chmod -R $mode /m &&
        test "$(field mode /m/d) $(field mode /m/d/f)" = "$(stat -c %04a m/d m/d/f | xargs)" || return 1
    done && test "$(field mode /outside)" = "$before" && changed=$(field ctime /m/d/f) && dfs-client chmod -R 700 /m &&
    test "$(field ctime /m/d/f)" = "$changed" &&
    for mode in 888 17777 u u+z u+r, ""; do test_expect_code 2 dfs-client chmod "$mode" /m || return 1; done
'

test_expect_success 'chown moves the usage, and only administrators can run it' '
    dfs-client mkdir --encrypt managed /team && dfs-client admin user add anna --here --write /team &&
    random_file big 100000 1 && dfs-client put --user anna big /team/ && dfs-client put --user anna -p big /team/sub/ &&
    dfs-client put big /team/other && dfs-client key add --user anna --dir /team job && s3_key s3job --user=anna --dir=/team &&
    dfs-client admin user add ben --here && dfs-client snapshot create before &&
    test_expect_code 5 dfs-client chown --user anna ben /team/big && test_expect_code 3 dfs-client chown bne /team/big &&
    test_expect_code 3 dfs-client chown job /team/big && test_must_fail dfs-client chmod --user ben 777 /team/big &&
    dfs-client chown -R ben /team/sub && test "$(usage_of anna) $(usage_of ben)" = "100000 100000" &&
    test "$(field owner /team/sub/big) $(field owner --at before /team/sub/big)" = "ben anna" &&
    dfs-client rm /team/sub/big && dfs-client quota --owner ben 1K && test_expect_code 5 dfs-client restore --at before /team/sub &&
    dfs-client quota --owner ben none && dfs-client restore --at before /team/sub &&
    test "$(usage_of anna) $(usage_of ben)" = "100000 100000" && dfs-client chown -R anna /team/sub && test "$(usage_of anna) $(usage_of ben)" = "200000 0"
'

test_expect_success 'a restore keeps the new owner of a file that was also renamed or moved away' '
    dfs-client chown ben /team/sub/big && dfs-client quota --owner anna 1K && dfs-client quota --owner ben 150K &&
    dfs-client mv /team/sub/big /team/sub/renamed && dfs-client restore --at before /team/sub &&
    dfs-client mv /team/sub/big /team/moved && test_expect_code 5 dfs-client restore --at before /team/sub &&
    dfs-client quota --owner ben none && dfs-client restore --at before /team/sub &&
    test "$(usage_of anna) $(usage_of ben)" = "100000 200000" &&
    dfs-client quota --owner anna none && dfs-client rm /team/moved && dfs-client chown anna /team/sub/big
'

test_expect_success FUSE 'numeric IDs and modes appear in a mount' '
    dfs-client chown -R 1234:56 /m/d && dfs-client chown :78 /m/d/f && dfs-client chmod -R 755 /m && mkdir mnt && dfs-mount mnt &&
    test "$(stat -c %u:%g:%a mnt/m/d mnt/m/d/f | xargs)" = "1234:56:755 1234:78:755" && umount mnt
'

test_expect_success 'the files and keys of a leaving user pass to the successor' '
    test_expect_code 5 dfs-client admin user transfer --user anna anna ben && dfs-client admin user disable anna &&
    dfs-client admin user transfer --json anna ben >out && test "$(json entries out) $(json keys out) $(json permissions out)" = "3 2 1" &&
    dfs-client admin user remove anna && dfs-client admin user transfer --json anna ben >out && test "$(json entries out)" = 0 &&
    test "$(usage_of ben) $(field owner /team/other)" = "200000 admin" && dfs-client key list --user ben | grep "^job .* ben" &&
    rm c/keys/user-job* && dfs-client admin user invite --here job && dfs-client key renew --json s3job >key &&
    AWS_ACCESS_KEY_ID=$(json id key) AWS_SECRET_ACCESS_KEY=$(json secret key) &&
    dfs-client cat --user job /team/big | cmp - big && wait_until 60 s3_gives 200
'

test_expect_success 'keys expire through every interface, and their owner can extend them' '
    dfs-client key set --user ben --expires 3s job && dfs-client key set --user ben --expires 3s s3job &&
    wait_until 60 s3_gives 403 && test_expect_code 5 dfs-client ls --user job /team 2>err && grep expired err &&
    dfs-client key list | grep "^job .*expired" && dfs-client admin audit | grep "job reached its expiry" &&
    dfs-client key set --user ben --expires 2099-01-31 job && dfs-client key set --expires never s3job &&
    wait_until 60 dfs-client ls --user job /team && wait_until 60 s3_gives 200 && dfs-client key list | grep "2099-01-31 00:00" &&
    test_must_fail dfs-client key set --user job --expires never job && test_expect_code 5 dfs-client key set --user ben --owner admin job &&
    for when in 2001-01-01 2099-02-30 soon; do test_expect_code 2 dfs-client key add --expires $when bad || return 1; done
'

test_expect_success 'a backup machine joins with a restricted key, once' '
    join=$(dfs-client key add --user ben --dir /team --add --invite --expires 1y nightly) && test ! -e c/keys/user-nightly_secret &&
    $join --config backup/cluster.cfg && test_must_fail $join --config second/cluster.cfg && (
        DFS_CONFIG=$PWD/backup/cluster.cfg && dfs-client whoami | grep "key of ben" && dfs-client sync m :/team &&
        test_expect_code 5 dfs-client rm /team/big && test_must_fail dfs-client cat /outside
    )
'

test_expect_success 'the removal of the last member reports the end of the group' '
    dfs-client admin group add crew admin ben && dfs-client admin group remove crew admin 2>err && test_must_be_empty err &&
    dfs-client admin group remove crew ben 2>err && grep "deleted with its last member" err
'

reads () { # USER NAME
    dfs-client cat --user "$1" "/srv/$2" >/dev/null
}
test_expect_success 'a transfer and a new number follow the UIDs of files that are older than the mapping' '
    dfs-client admin user add --here --admin ida && for user in carl dora emil; do dfs-client admin user add --here $user || return 1; done &&
    dfs-client mkdir /srv && dfs-client share --enforce-modes /srv everyone && for file in own:1001 root:0 carl:1003 emil:1005; do
        echo text | dfs-client put --user ida - "/srv/${file%:*}" && dfs-client chown --user ida "${file#*:}:100" "/srv/${file%:*}" || return 1
    done && dfs-client chmod 600 /srv/own /srv/carl /srv/emil && dfs-client chmod 4700 /srv/root &&
    for user in ida:1001 carl:1003 dora:1004 emil:1005; do dfs-client admin id set "${user%:*}" "${user#*:}:100" || return 1; done &&
    dfs-client admin id set ida 5001:100 && dfs-client chown -R --from ida 5001: / && reads carl carl &&
    dfs-client admin user transfer ida dora 2>err && grep "stay with ida.*: 3" err &&
    reads dora own && reads carl carl && ! reads dora carl && ! reads dora root && test "$(field mode /srv/root)" = 4700 &&
    dfs-client admin id set emil 5005:100 && dfs-client chown -R --from emil 5005: / && reads emil emil &&
    dfs-client admin user remove carl && dfs-client admin user transfer carl dora && reads dora carl && ! reads dora emil
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
