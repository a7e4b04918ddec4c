#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Mirrors copy the settings, versions and locks of buckets, also across a takeover"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/keys.sh"
. "$srcdir/t/lib/releases.sh"

write () { # PATH TEXT
    echo "$2" | dfs-client put -q - "$1"
}
# id_of PATH N: prints the ID of the Nth newest version.
id_of () {
    dfs-client version list --json "$1" >ids.json && json "$(($2 - 1)).version_id" ids.json
}
# A directory is listed as a key without an ID, and each cluster has its own time of creation.
state () { # BUCKET
    dfs-client bucket show --json "$1" >bucket.json && cat bucket.json && names "$1" && {
        test "$(json versioning bucket.json)" = off ||
            { dfs-client version list --json "$1" >versions.json && sed '/\/", "version_id": ""/d' versions.json; }
    }
}
same () { # BUCKET…
    for same_bucket; do
        state "$same_bucket" >mine && away state "$same_bucket" >theirs && diff theirs mine || return 1
    done
}
# follows BUCKET…: the mirror catches up, and shows the same as its primary.
follows () {
    caught_up && wait_until 60 same "$@"
}
caught_up () {
    version=$(echo | away dfs-client put --json - /clock >put.json && json 0.version put.json) && wait_until 120 has_version
}
has_version () {
    dfs-client mirror list --json >mirrors.json && test "$(json 0.version mirrors.json)" -ge "$version"
}
mirror_says () {
    dfs-client mirror list >out && grep "$1" out
}
is_stuck () {
    dfs-client status --json >status.json && grep MIRROR_STUCK status.json
}
link_of_old () {
    dfs-link --config "$PWD/old/cluster.cfg" --node l1 2>>old/logs/l1.log &
    link=$!
}
stop_link () {
    kill "$link" && wait "$link"
}
url () { # KEY
    echo "$s3/objects/$1"
}

test_expect_success 'the first round copies settings, versions, markers and locks' '
    cluster_up away --workers 1 --replicas 1 --chunk-size 1MiB --master-key --gateways 1 --base-port $away_port >/dev/null &&
    dfs-client remote invite --admin home >home.invitation && dfs-client mkdir -p /data/docs/sub /data/safe /data/logs /data/plain &&
    write /data/docs/old before && dfs-client bucket set -q --versioning enabled /data/docs &&
    random_file large 2500000 L && dfs-client put -q large /data/docs/sub/ && write /data/docs/old after &&
    write /data/docs/gone 1 && write /data/docs/gone 2 && dfs-client rm /data/docs/gone &&
    dfs-client bucket set -q --object-lock --retention governance --for 30d /data/safe &&
    for n in 1 2 3; do write /data/safe/db $n || return 1; done &&
    dfs-client version lock -q --legal-hold on /data/safe/db "$(id_of /data/safe/db 2)" &&
    write /data/logs/a a && dfs-client bucket rule add -q --expire-after 7d /data/logs week && write /data/plain/a a &&
    dfs-client mkdir /data/brief && write /data/brief/a a && dfs-client bucket rule add -q --expire-after 1d /data/brief day &&
    cluster_make home --workers 1 --replicas 1 --chunk-size 1MiB --master-key --gateways 1 --base-port $((away_port + 15)) >/dev/null &&
    patient && lifecycle_day "$DFS_CONFIG" 1s && dfs-cluster -q start home &&
    dfs-client remote add home.invitation && dfs-client remote invite --admin away >away.invitation && away dfs-client remote add away.invitation &&
    dfs-client mirror create away:/data /data && link_up && follows /data/docs /data/safe /data/logs && same_names /data &&
    test "$(dfs-client version cat /data/docs/old null)" = before && dfs-client mirror check /data >out && grep "11 versions" out
'

test_expect_success 'cp copies only the current files' '
    dfs-client cp -r away:/data/docs /copy && test_must_fail dfs-client version list /copy &&
    test "$(dfs-client cat /copy/old)" = after && test_expect_code 3 dfs-client stat /copy/gone
'

test_expect_success 'later changes need no listing of a bucket, and known chunks are not fetched' '
    caught_up && : >home/logs/l1.log &&
    away dfs-client cp /data/docs/sub/large /data/docs/again && away dfs-client version remove /data/docs/old null &&
    away dfs-client version remove /data/docs/gone "$(id_of /data/docs/gone 1)" && away dfs-client mv /data/docs/old /data/docs/moved &&
    away dfs-client version lock -q --legal-hold off /data/safe/db "$(id_of /data/safe/db 2)" &&
    away dfs-client version lock -q --retention compliance --for 40d --bypass-governance /data/safe/db &&
    away dfs-client version remove --bypass-governance /data/safe/db "$(id_of /data/safe/db 3)" &&
    away dfs-client mv /data/logs/a /data/logs/b && away write /data/logs/c c && follows /data/docs /data/safe /data/logs &&
    test "$(dfs-client cat /data/docs/gone)" = 2 && reads_as /data/docs/again large && cat home/logs/l1.log &&
    ! grep "compared_all\|listed_buckets=[1-9]\|fetched=[0-9]\{4\}" home/logs/l1.log
'

test_expect_success 'changed settings, suspension and names that change their type follow' '
    away dfs-client bucket set -q --versioning suspended /data/docs && away write /data/docs/moved null1 && follows /data/docs &&
    away write /data/docs/moved null2 && away dfs-client rm /data/docs/again && follows /data/docs &&
    away dfs-client bucket set -q --versioning enabled /data/docs && away dfs-client bucket rule remove -q /data/logs week && stop_link &&
    away dfs-client rm -r /data/docs/sub /data/docs/moved && away write /data/docs/sub file && away dfs-client mkdir -p /data/docs/moved/empty &&
    mkdir links && ln -s moved links/gone && ln -s sub links/link && away dfs-client put -r links/. /data/docs && away dfs-client rm /data/docs/gone &&
    away write /data/docs/gone 3 && link_up &&
    follows /data/docs && same_names /data && away write /data/logs/d d && follows /data/logs && dfs-client mirror check /data
'

test_expect_success 'versions in a managed directory and in a vault stay encrypted' '
    away dfs-client mkdir --encrypt managed /data/managed && away dfs-client mkdir --encrypt end-to-end /data/vault >token &&
    for dir in managed vault; do
        away dfs-client bucket set -q --versioning enabled /data/$dir && away dfs-client put -q large /data/$dir/f &&
        away write /data/$dir/f secret-marker && away dfs-client rm /data/$dir/f && away write /data/$dir/g secret-marker || return 1
    done && follows /data/managed /data/vault && dfs-client vault import - /data/vault <token &&
    for dir in managed vault; do dfs-client version cat /data/$dir/f "$(id_of /data/$dir/f 3)" | cmp - large || return 1; done &&
    files_lack secret-marker home && dfs-client mirror check /data
'

test_expect_success 'a renamed bucket moves with its versions, and a removed one goes' '
    away dfs-client mv /data/docs /data/papers && away dfs-client rm -r --purge /data/managed && follows /data/papers && same_names /data
'

test_expect_success 'dfs-link resumes after kill -9, and many deletions of versions need a confirmation' '
    mkdir many && for n in $(seq 520); do echo $n >many/$n; done && stop_link &&
    away dfs-client mkdir /data/many && away dfs-client bucket set -q --versioning enabled /data/many &&
    for round in 1 2; do touch many/* && away dfs-client put -q -r many /data/ || return 1; done &&
    away dfs-client put -q large /data/many/z && random_file new 3000000 N && away dfs-client put -q new /data/many/z &&
    dfs-client mirror create --bandwidth 64KiB away:/data /data && link_up && wait_until 60 dfs-client stat /data/many/1 &&
    kill -KILL $link && test_expect_code 137 wait $link && ! same /data/many >/dev/null &&
    dfs-client mirror create --bandwidth 0 away:/data /data && link_up && follows /data/many && stop_link &&
    away dfs-client version remove -q --all /data/many && link_up && wait_until 60 mirror_says "1042 of 1042 entries" &&
    wait_until 120 is_stuck && mirror_says "1042 of 1042 entries" &&
    dfs-client stat /data/many/1 && dfs-client mirror confirm-deletes /data && follows /data/many
'

test_expect_success 'S3 keys, tags and a bucket policy reach the mirror; the policy waits for a takeover' '
    for cluster in away home; do
        sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" $cluster/cluster.cfg && dfs-cluster -q restart $cluster g1 || return 1
    done &&
    away dfs-client admin user add s3-user --here >/dev/null && away dfs-client share / s3-user --manage && away s3_key all --manage &&
    s3_curl -X PUT "$s3/objects" && away dfs-client bucket set -q --versioning enabled /objects && dfs-client mirror create away:/objects /objects &&
    s3_curl -d file -X PUT "$(url a)" && s3_curl -d x -X PUT "$(url b/c)" && wait_until 60 same /objects &&
    s3_curl -d below -X PUT "$(url a/b)" && s3_curl -d "" -X PUT "$(url a/)" && s3_curl -X DELETE "$(url b/c)" && s3_curl -d file -X PUT "$(url b)" &&
    s3_curl -d newer -X PUT "$(url a)" && wait_until 60 same /objects && old=$(id_of /objects/a 2) &&
    s3_curl -X PUT -d "<Tagging><TagSet><Tag><Key>k</Key><Value>kept</Value></Tag></TagSet></Tagging>" "$(url "a?tagging=&versionId=$old")" &&
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Principal\":\"*\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::objects/*\"}}" >policy &&
    s3_curl -T policy "$s3/objects?policy=" && s3_curl "$s3/objects?versions=" | sed "s,<Owner>[^O]*</Owner>,,g" >theirs.xml && s3_key all &&
    tagged () { s3_curl "$(url "a?tagging=&versionId=$old")" | grep kept; } && wait_until 60 tagged &&
    s3_curl "$s3/objects?versions=" | sed "s,<Owner>[^O]*</Owner>,,g" >mine.xml && test_cmp theirs.xml mine.xml && unsigned 403 "$(url a)" &&
    { dfs-client mirror promote /objects >out & } && back_up && wait_until 60 grep "now the primary" out && grep "bucket policy of /objects" out &&
    test "$(curl -sf "$(url a)")" = newer && dfs-client mirror remove /objects && away dfs-client mirror remove /objects && kill $back && wait $back
'

test_expect_success 'after a forced takeover, the merge unites the versions and keeps the stronger locks' '
    for file in mine theirs longer dropped; do away write /data/safe/$file 1 || return 1; done && follows /data/safe && stop_link &&
    dropped=$(id_of /data/safe/dropped 1) && dfs-client stat /data/brief/a && dfs-client mirror promote --lost /data &&
    away write /data/safe/both away && write /data/safe/both home && away dfs-client mkdir /data/safe/new && away write /data/safe/new/file away &&
    away dfs-client version lock -q --retention compliance --for 50d --bypass-governance /data/safe/mine &&
    dfs-client version lock -q --legal-hold on /data/safe/mine && dfs-client version lock -q --retention governance --for 60d /data/safe/theirs &&
    away dfs-client version lock -q --retention governance --for 70d /data/safe/longer &&
    dfs-client stat /data/safe/theirs >locks && away dfs-client stat /data/safe/longer >>locks && grep "governance until" locks >stronger &&
    away dfs-client version lock -q --retention none --bypass-governance /data/safe/dropped &&
    dfs-client version remove --bypass-governance /data/safe/dropped $dropped && away dfs-client rm /data/papers/gone &&
    away dfs-client mkdir /data/fresh && away dfs-client bucket set -q --object-lock /data/fresh && away write /data/fresh/f 1 && away write /data/fresh/f 2 &&
    away dfs-client mirror create home:/data /data >out && grep "with 0 conflicts" out &&
    test "$(dfs-client cat /data/safe/both)" = home && test "$(dfs-client version cat /data/safe/both "$(id_of /data/safe/both 2)")" = away &&
    dfs-client stat /data/safe/mine | grep "compliance until .*legal hold" && dfs-client stat /data/safe/new/file &&
    dfs-client stat /data/safe/theirs /data/safe/longer >locks && grep "governance until" locks | test_cmp stronger - &&
    test_must_fail dfs-client version cat /data/safe/dropped $dropped && test_must_fail dfs-client stat /data/papers/gone &&
    test_expect_code 5 dfs-client version remove --bypass-governance /data/safe/mine "$(id_of /data/safe/mine 1)" &&
    back_up && wait_until 60 same /data/safe /data/papers /data/fresh && test "$(dfs-client version cat /data/fresh/f "$(id_of /data/fresh/f 2)")" = 1
'

test_expect_success 'a lifecycle rule that rested in the mirror applies after the takeover' '
    expired () { ! dfs-client stat /data/brief/a && ! away dfs-client stat /data/brief/a; } && wait_until 120 expired
'

test_expect_success 'a planned takeover returns the buckets unchanged' '
    state /data/safe >before && link_up && away dfs-client mirror promote /data && away state /data/safe >after && test_cmp before after &&
    away write /data/safe/last 1 && follows /data/safe && dfs-client mirror check /data && kill $back && wait $back
'

test_expect_success 'a compliance lock binds dfs-link, which reports it, copies the rest and retries' '
    for file in brief long; do away write /data/fresh/$file 1 || return 1; done && follows /data/fresh && stop_link &&
    dfs-client --user link version lock -q --retention compliance --for 1d /data/fresh/long &&
    dfs-client --user link version lock -q --retention compliance --for 5s /data/fresh/brief &&
    away dfs-client version remove -q --all /data/fresh/brief && away dfs-client version remove -q --all /data/fresh/long &&
    link_up && wait_until 120 mirror_says "object lock keeps 1 version .*fresh/long" && test_must_fail dfs-client stat /data/fresh/brief &&
    wait_until 60 is_stuck &&
    away write /data/safe/later 1 && follows /data/safe && dfs-client stat /data/fresh/long &&
    test_must_fail dfs-client mirror check /data >out && grep "differs: /data/fresh/long, version" out && stop_link
'

# In the next two cases, "home" is the primary, because the days of its rules are short.
test_expect_success 'files and directories that a rule has expired need no confirmation' '
    mkdir days && (cd days && seq 1001 | xargs mkdir && seq -f %g/log 1001 | xargs touch) && dfs-client mkdir -p /aging/logs &&
    dfs-client put -q -r days/. /aging/logs && away dfs-client mirror create home:/aging /aging && back_up &&
    wait_until 120 same_names /aging >/dev/null && kill $back && wait $back && dfs-client bucket rule add -q --expire-after 1d /aging/logs all &&
    expired () { names /aging/logs >left && ! grep -q "^file" left; } && wait_until 120 expired &&
    dfs-client rm -rf $(seq -f /aging/logs/%g 1001) && back_up && wait_until 120 same /aging/logs >/dev/null &&
    kill $back && wait $back && away dfs-client mirror remove /aging
'

test_expect_success 'only the versions that no rule explains count as a mass deletion' '
    dfs-client mkdir -p /ruled/manual && dfs-client bucket set -q --versioning enabled /ruled &&
    mkdir manual && (cd manual && seq 1001 | xargs touch) && dfs-client put -q -r manual/. /ruled/manual &&
    for file in kept kept kept tagged brief brief; do write /ruled/$file 1 || return 1; done && dfs-client rm /ruled/brief &&
    s3_curl -X PUT -d "<Tagging><TagSet><Tag><Key>k</Key><Value>v</Value></Tag></TagSet></Tagging>" "$s3/ruled/tagged?tagging=" &&
    away dfs-client mirror create home:/ruled /ruled && back_up && wait_until 120 same /ruled >/dev/null && kill $back && wait $back &&
    dfs-client bucket rule add -q --noncurrent-after 1d --keep-noncurrent 1 --expire-markers /ruled all &&
    dfs-client bucket rule add -q --prefix brief --noncurrent-after 1d /ruled prefix &&
    dfs-client bucket rule add -q --tag k=v --expire-after 1d --noncurrent-after 1d /ruled tag &&
    dfs-client version remove -q --all /ruled/manual &&
    expired () { dfs-client version list --json /ruled >left && test "$(json "" left key | grep -vc /)" = 2; } && wait_until 120 expired &&
    dfs-client version remove /ruled/kept "$(id_of /ruled/kept 2)" && back_up && wait_until 60 away mirror_says " 1002 of 1003 entries" &&
    away dfs-client mirror confirm-deletes /ruled && wait_until 120 same /ruled >/dev/null && kill $back && wait $back
'

test_expect_success OLD 'the dfs-link of release 3 copies the current files, and its successor adds the versions' '
    dfs-client mirror remove /data && away dfs-client mkdir /notes && away dfs-client bucket set -q --versioning enabled /notes &&
    away write /notes/f 1 && away write /notes/f 2 && dfs-client mirror create away:/notes /notes &&
    cp home/cluster.cfg current.cfg && sed -i "/^objects/d; /lifecycle-day/d" home/cluster.cfg &&
    PATH=$(release_prefix 3)/bin:$PATH LD_LIBRARY_PATH=$(release_prefix 3)/lib link_up &&
    caught_up && test "$(dfs-client cat /notes/f)" = 2 &&
    fails_with 1 "dfs-link copies only the current files" dfs-client mirror check /notes &&
    stop_link && cp current.cfg home/cluster.cfg && link_up && follows /notes && stop_link
'

test_expect_success OLD 'a cluster at format level 3 gets the current files, and the versions after its upgrade' '
    away dfs-client remote invite old >old.invitation && release 3 cluster_up old --workers 1 --replicas 1 && release 3 dfs-cluster stop old &&
    export DFS_CONFIG=$PWD/old/cluster.cfg && dfs-cluster start old && dfs-client remote add old.invitation && dfs-client mirror create away:/data/papers /data/papers &&
    link_of_old && caught_up && same_names /data/papers &&
    fails_with 1 "only the current files of 1 bucket" dfs-client mirror check /data/papers &&
    dfs-client admin upgrade && follows /data/papers
'

test_expect_success OLD 'a mirror gets no new versions from a directory that it may not read, and keeps those that it has' '
    away dfs-client mkdir /data/papers/hr && away write /data/papers/hr/pay 1 && away write /data/papers/hr/pay 2 && follows /data/papers &&
    away dfs-client share /data/papers/hr --private && away write /data/papers/hr/pay 3 && away write /data/papers/open 1 && caught_up &&
    dfs-client stat /data/papers/open && stop_link && away write /data/papers/hr/pay 4 && link_of_old && caught_up &&
    dfs-client version list --json /data/papers/hr/pay >out.json && test "$(json "" out.json size | wc -l)" = 2 && stop_link && cluster_down old
'

test_expect_success 'the metadata of both clusters is consistent' '
    for cluster in away home; do cluster_down $cluster && dfs-broker --config $cluster/cluster.cfg --node b1 --fsck || return 1; done
'

test_done
