#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The brokers queue one event for each change of a key, through every interface"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/gateway.sh"
fuse_prereq

events () { timeout 300 "$builddir/t/lib/events" "$@"; }
as_mia () { (export DFS_USER=mia && "$@"); }
write () { printf %s "$2" | dfs-client --user mia put -q - "$1"; }
# queued LINE...: these are the next events. The kinds are 1 for a put, and 16 for a deletion.
queued () {
    events take app $# >got && if test $# -gt 0; then printf "%s\n" "$@"; fi | diff - got
}
refused () { # WORDS COMMAND...
    words=$1 && shift && ! "$@" 2>err && cat err && grep -q "$words" err
}
is_shown () {
    write /shop/hidden a && write /shop/shown a && test "$(grep -c shown stream)" -ge 2
}
has_condition () {
    dfs-client status --json >status.json && grep -q "$1" status.json
}

test_expect_success 'a manager sets rules, but only for targets that exist' '
    cluster_up away --brokers 3 --gateways 1 --workers 1 --replicas 1 --base-port $away_port &&
    dfs-client admin user add -q mia --here && dfs-client mkdir -p /data/b/private /data/plain /full &&
    dfs-client share -q / mia --write && events register app 0 && refused EPERM as_mia events rule /data/b app &&
    dfs-client share -q /data mia --manage && refused "no webhook other" as_mia events rule /data/b other &&
    refused "name of a target" events register "a b" 0 && as_mia events rule /data/b app &&
    dfs-client bucket show /data/b >out && grep "webhook  *app: put, post, copy, multipart, delete, marker" out &&
    dfs-client bucket show --json /data/b >out && test "$(json notifications.0.target out)" = app &&
    dfs-client admin audit >out && grep "/data/b, 1 notification rule$" out &&
    refused EPERM as_mia events register mine 0 && refused EPERM as_mia events take app 0 &&
    test_expect_code 5 as_mia dfs-client admin webhook list
'

test_expect_success 'put, mv, rm -r and restore produce events, except in a private directory' '
    dfs-client share -q /data/b/private --private && echo | dfs-client put -q - /data/b/private/secret &&
    as_mia dfs-client mkdir /data/b/d && write /data/b/d/f abc && as_mia dfs-client mv /data/b/d /data/b/e &&
    as_mia dfs-client rm -r /data/b/e && as_mia dfs-client restore /data/b/e &&
    queued "1 /data/b/d/f 3 mia" "16 /data/b/d/f 0 mia" "1 /data/b/e/f 3 mia" "16 /data/b/e/f 0 mia" "1 /data/b/e/f 3 mia"
'

test_expect_success 'only a manager can mark a change as a copy, and never a rename' '
    as_mia events copy /data/b/x /data/b/y && queued "16 /data/b/x 0 mia" "1 /data/b/y 1 mia" &&
    dfs-client mkdir /written && events rule /written app && as_mia events copy /written/x /written/y &&
    queued "1 /written/x 1 mia" "16 /written/x 0 mia" "1 /written/y 1 mia" "16 /written/y 0 mia"
'

test_expect_success FUSE 'a file of a mount has one event, when it is closed' '
    mkdir mnt && mount_at mnt user=mia &&
    { printf ab >&8 && sync mnt/data/b/m && printf cd >&8 && sync mnt/data/b/m && queued; } 8>mnt/data/b/m &&
    queued "1 /data/b/m 4 mia" && truncate -s 1 mnt/data/b/m && queued "1 /data/b/m 1 mia" &&
    : >mnt/data/b/empty && queued "1 /data/b/empty 0 mia" && chmod 600 mnt/data/b/m && touch mnt/data/b/m &&
    echo new >mnt/data/b/m && queued "1 /data/b/m 4 mia" && umount mnt && queued
'

test_expect_success 'a watch needs no rule, and reports the removal of a tree as a gap' '
    { as_mia events watch /data/plain 2 >seen & } && watcher=$! && wait_until 60 grep ready seen &&
    dfs-client mkdir /data/plain/d && write /data/plain/d/f a && wait_until 60 grep d/f seen &&
    dfs-client rm -r /data/plain/d && write /data/plain/g ab && wait $watcher &&
    printf "%s\n" ready "1 /data/plain/d/f 1 mia" lost "1 /data/plain/g 2 mia" | diff - seen
'

cat >policy.json <<EOF
{"Version": "2012-10-17", "Statement": [
  {"Effect": "Allow", "Action": "s3:ListenBucketNotification", "Resource": "arn:aws:s3:::shop"},
  {"Effect": "Allow", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::shop/*"},
  {"Effect": "Allow", "Action": "s3:ListBucket", "Resource": "arn:aws:s3:::shop",
   "Condition": {"StringLike": {"s3:prefix": "sh*"}}}]}
EOF

test_expect_success 'a watch omits the keys that a policy does not let its access key list' '
    dfs-client mkdir /shop && s3_key narrow --owner mia --policy policy.json &&
    { s3_curl -N "$s3/shop?events=s3%3AObjectCreated%3APut" >stream & } && watcher=$! && wait_until 60 is_shown &&
    as_mia dfs-client key remove narrow && wait $watcher && files_lack hidden stream
'

test_expect_success 'a queue has one reader, who continues under a new leader' '
    { events take app 2 >taken & } && reader=$! && write /data/b/1 a && wait_until 60 test -s taken &&
    wait_until 60 refused EINUSE events take app 0 && refused delivering dfs-client admin webhook remove app &&
    leader=$(dfs-client status | awk "\$2 == \"leader\" { print \$1 }") && dfs-cluster kill away $leader &&
    write /data/b/2 a && wait $reader && printf "1 /data/b/%s 1 mia\n" 1 2 | diff - taken && dfs-cluster start away && queued
'

test_expect_success 'a full queue drops its oldest events, and the rest outlives the bucket' '
    events register small 2 && events rule /full small && write /full/1 a && write /full/2 a && dfs-client rm -r /full &&
    wait_until 60 has_condition EVENTS_DROPPED && dfs-client admin webhook >out && grep "^ *2  *2  *2  small" out &&
    events take small 2 >out && test "$(grep -c "^16 /full/[12] " out)" = 2 &&
    wait_until 60 dfs-client admin webhook remove small && dfs-client admin webhook list --json >out && ! grep small out
'

test_expect_success 'the events of a deleted bucket have its last name' '
    dfs-client mkdir /first && events rule /first app && dfs-client mv /first /data/last && write /data/last/f a &&
    dfs-client rm -r /data/last && queued "1 /data/last/f 1 mia" "16 /data/last/f 0 admin"
'

test_expect_success 'an export of the settings brings the rules back' '
    dfs-client admin settings export saved.json && events rule /data/b "" && write /data/b/silent a &&
    dfs-client admin settings import saved.json && write /data/b/3 a && queued "1 /data/b/3 1 mia"
'

test_expect_success 'a mirror gets no rules, and queues events only once it is no mirror' '
    dfs-client remote invite --admin home >home.invitation &&
    cluster_up home --workers 1 --replicas 1 && dfs-client remote add home.invitation && events register app 0 &&
    dfs-client mkdir /own && events rule /own app && dfs-client mirror create away:/data/plain /own &&
    dfs-client mirror create away:/data/b /data && link_up && wait_until 120 dfs-client cat /data/3 &&
    away dfs-client rm /data/b/3 && wait_until 120 test_must_fail dfs-client stat /data/3 &&
    wait_until 120 dfs-client mirror check /data && dfs-client bucket show /data >out && ! grep webhook out &&
    wait_until 120 dfs-client cat /own/g && queued && kill $link && wait $link &&
    dfs-client mirror remove /own && dfs-client rm /own/g && queued "16 /own/g 0 admin"
'

test_expect_success 'the metadata is consistent' '
    cluster_down home && cluster_down away && dfs-broker --config away/cluster.cfg --node b1 --fsck
'

test_done
