#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A takeover keeps group permissions and access keys, and gives nobody further access"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/two_clusters.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

unset AWS_CA_BUNDLE
# Once the second file has arrived, the round of the first one has ended.
settle () {
    for _ in 1 2; do
        marks=$((marks + 1)) && away dfs-client put -q file /docs/mark$marks && wait_until 60 dfs-client stat /docs/mark$marks >/dev/null || return
    done
}
chosen_key () { # NAME OPTION…
    echo "secret of $1" | away dfs-client key add -q --s3 --id "$1" "$@" >/dev/null
}
gets () ( # KEY STATUS PATH [CURL-OPTION…]
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY="secret of $1" && expected=$2 url=$s3$3 && shift 3 && test "$(s3_status "$@" "$url")" = "$expected"
)
readers () { # PATH: prints the users other than administrators
    dfs-client share --who "$1" >holders && awk '$1 ~ /^(anna|ben|carl)(@away)?$/ { print $1 }' holders | sort | xargs
}
forgot () { # KEY
    rm -rf records && dfs-client get -q -r /.dfs/settings records && files_lack "$1" records
}
exports () {
    away dfs-client admin audit >audit && awk '/exported the secret/ { print $NF }' audit | sort | xargs
}

test_expect_success 'both clusters have a user anna and a group staff' '
    cluster_up away --workers 1 --replicas 1 --base-port $away_port && echo text >file &&
    mkdir -p tree/docs/hr tree/docs/old tree/docs/open tree/docs2 && tee tree/docs/hr/f tree/docs/open/f tree/docs/f tree/docs2/f <file &&
    dfs-client put -r tree/docs tree/docs2 / && dfs-client share --private /docs/hr &&
    dfs-client admin user add anna --here && dfs-client admin user add ben --here && dfs-client admin user add carl --here --write / &&
    dfs-client admin group add staff anna ben && dfs-client share /docs/hr staff --write && dfs-client share /docs/open staff &&
    dfs-client admin group add temps anna && dfs-client share /docs/old temps --write &&
    dfs-client key add --s3 --json app --owner anna --dir /docs/hr >key && chosen_key wide && chosen_key other --dir /docs2 &&
    chosen_key carls --owner carl && chosen_key revoked --dir /docs && chosen_key prefix --grant get:/docs//open/ && dfs-client key add script &&
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::docs/op*\"}}" >policy &&
    chosen_key ruled --policy policy &&
    cluster_up home --workers 1 --replicas 1 --gateways 1 && s3=http://127.0.0.1:$(gateway_port home g1 s3) &&
    dfs-client admin user add anna --here && dfs-client admin group add staff anna && dfs-client put -r tree/docs2 /
'

test_expect_success 'without an invitation as administrator, the mirror gets no secret, and says so' '
    away dfs-client remote invite reader >card && dfs-client remote add card && dfs-client mirror create away:/docs && link_up && settle &&
    test_expect_code 5 dfs-client mirror check /docs 2>err && grep "in a takeover: access keys not copied.*--admin" err && test -z "$(exports)" &&
    end_job $link && dfs-client remote remove away
'

test_expect_success 'a check names what a takeover would omit, and changes nothing' '
    away dfs-client put -p file /docs/modes/f && away dfs-client chmod 600 /docs/modes/f && away dfs-client share --enforce-modes /docs/modes &&
    away dfs-client share /docs/modes everyone &&
    away dfs-client remote invite --admin home >card && dfs-client remote add card && link_up && settle &&
    dfs-client mirror check /docs 2>err && cat err && grep "member ben of group staff@away not copied" err && grep "key script not copied" err &&
    dfs-client admin user list >users && ! grep @away users && gets wide 403 /docs/f
'

test_expect_success 'the mirror requests only the secrets for its tree, once, and stores them encrypted' '
    test "$(exports)" = "app carls prefix revoked ruled wide" && dfs-client get -r /.dfs/settings records && grep -rq "$(json id key)" records &&
    files_lack "secret of wide" records && files_lack "$(json secret key)" records home/data/b1 home/logs
'

test_expect_success 'after the loss of the primary, only the current members of its group have access' '
    dfs-client remote add --users away && away dfs-client admin group remove staff ben &&
    away dfs-client admin group remove temps anna && away dfs-client admin group add temps ben && settle &&
    away dfs-client mv /docs /stuck && away dfs-client key remove revoked && wait_until 60 forgot revoked &&
    end_job $link && away dfs-client mv /stuck /docs && cluster_down away &&
    dfs-client mirror promote --lost /docs >out 2>err && cat out err && grep "5 access keys" out && grep "key script not copied" err &&
    grep "everyone had read.*means other users" err && test_expect_code 5 dfs-client --user anna ls /docs/modes &&
    test "$(readers /docs/hr)" = anna@away && test "$(readers /docs/old)" = carl@away && test_expect_code 5 dfs-client --user anna cat /docs/hr/f
'

test_expect_success rclone 'an S3 client reads and writes with its unchanged key' '
    printf "[d]\ntype = s3\nprovider = Other\nno_check_bucket = true\nendpoint = %s\naccess_key_id = %s\nsecret_access_key = %s\n" \
        "$s3" "$(json id key)" "$(json secret key)" >rclone.conf &&
    rclone --config rclone.conf copyto d:docs/hr/f got && cmp file got && rclone --config rclone.conf copyto file d:docs/hr/new &&
    dfs-client cat /docs/hr/new | cmp - file
'

test_expect_success 'each key reaches only its part of the mirrored tree' '
    wait_until 60 gets wide 200 /docs/hr/f && gets wide 403 /docs2/f && gets other 403 /docs2/f && gets revoked 403 /docs/f &&
    gets ruled 200 /docs/open/f && gets ruled 403 /docs/f &&
    gets wide 200 /docs/modes/f && gets carls 403 /docs/modes/f &&
    gets carls 200 /docs/by-carl -T file && gets carls 403 /docs/hr/f && gets prefix 200 /docs/open/f && gets prefix 403 /docs/f
'

test_expect_success 'a repeated takeover undoes no revocation, and a failback names it' '
    dfs-client key remove prefix@away && test_expect_code 4 dfs-client mirror promote --lost /docs && wait_until 60 gets prefix 403 /docs/open/f &&
    dfs-cluster start away && link_up && dfs-client remote invite --admin away >card && away dfs-client remote add card &&
    away dfs-client mirror create home:/docs /docs && back_up && wait_until 60 away dfs-client mirror check /docs &&
    dfs-client mkdir /outside && dfs-client share /outside staff@away &&
    away dfs-client mirror promote /docs 2>err && cat err && grep "key prefix of this cluster is disabled" err && ! grep -e "key wide" -e staff err
'

test_expect_success 'the demotion withdraws the permissions and keys of the takeover, and no permission outside the tree' '
    settle && wait_until 60 gets wide 403 /docs/f && test -z "$(readers /docs/hr)" && test "$(readers /outside)" = anna@away
'

test_expect_success 'a planned takeover has the latest state' '
    away dfs-client key remove wide && away dfs-client admin group add staff ben && away dfs-client admin group remove staff anna && settle &&
    wait_until 60 gets wide 403 /docs/f && test -z "$(readers /docs/hr)" && test -z "$(readers /outside)" &&
    away dfs-client share / carl && away dfs-client unshare /docs/open staff && chosen_key late --dir /docs && dfs-client mirror promote /docs &&
    test "$(readers /docs/hr)" = ben@away && gets late 200 /docs/late -T file && gets wide 403 /docs/f &&
    test "$(readers /docs/open)" = carl@away && gets carls 200 /docs/f && gets carls 403 /docs/by-carl -T file
'

test_expect_success 'a key that reaches two trees loses only the demoted one' '
    away dfs-client put -p file /docs3/f && dfs-client mirror create away:/docs3 && wait_until 60 dfs-client mirror check /docs3 &&
    dfs-client mirror promote /docs3 && wait_until 60 gets carls 200 /docs3/f && away dfs-client mirror promote /docs3 &&
    wait_until 60 gets carls 403 /docs3/f && gets carls 200 /docs/f && test "$(readers /docs/hr)" = ben@away && dfs-client mirror remove /docs3
'

# Prints a policy that reads the buckets one and two, except for the objects PATTERN.
policy_without () { # PATTERN
    printf '{"Statement":[{"Effect":"Allow","Action":"s3:GetObject","Resource":["arn:aws:s3:::one/*","arn:aws:s3:::two/*"]},
        {"Effect":"Deny","Action":"s3:GetObject","Resource":"arn:aws:s3:::%s"}]}' "$1"
}
is_disabled () { # KEY
    grep "key_disabled.*key=$1" away/logs/l1.log
}

test_expect_success 'a policy for two trees holds in each one alone, and its change reaches the old primary' '
    for path in one/f one/secret two/f two/secret; do away dfs-client put -p file /$path || return 1; done &&
    policy_without "*/secret" >policy && chosen_key both --policy policy &&
    for top in /one /two; do dfs-client mirror create away:$top && wait_until 60 dfs-client mirror check $top || return 1; done &&
    dfs-client mirror promote /two && wait_until 60 gets both 200 /two/f && gets both 403 /two/secret && gets both 403 /one/f &&
    dfs-client mirror promote /one && wait_until 60 gets both 200 /one/f && test "$(dfs-client key list | grep -c ^both@away)" = 1 &&
    away dfs-client mirror promote /two && wait_until 60 gets both 403 /two/f && gets both 200 /one/f && gets both 403 /one/secret &&
    ! is_disabled both && policy_without "one/f" >policy && dfs-client key set both@away --policy policy && wait_until 60 is_disabled both &&
    dfs-client mirror remove /one && dfs-client mirror remove /two
'

test_expect_success 'removing the other cluster removes its groups and keys, but not from a live primary' '
    end_job $link && end_job $back && dfs-client remote remove --dry-run away >out && ! grep revoke out &&
    dfs-client remote remove away 2>err && grep "users, groups and keys stay" err && test "$(readers /docs/hr)" = ben@away && gets late 200 /docs/f &&
    dfs-client mirror remove /docs && dfs-client remote remove away && wait_until 60 gets late 403 /docs/f &&
    dfs-client share /docs/hr >out && ! grep staff out && cluster_down away
'

test_expect_success OLD 'a primary of release 4 is mirrored, and its groups and keys are named' '
    mv away former && release 4 cluster_up away --workers 1 --replicas 1 --base-port $away_port &&
    away dfs-client put -p file /old/f && away dfs-client admin user add anna --here && away dfs-client admin group add staff anna &&
    away dfs-client share /old anna staff && chosen_key early && away dfs-client remote invite --admin home >card &&
    dfs-client remote add card && dfs-client remote add --users away &&
    dfs-client mirror create away:/old && link_up && wait_until 60 dfs-client mirror check /old && end_job $link &&
    dfs-client mirror promote --lost /old 2>err && cat err && grep "access keys not copied" err && grep "staff had read" err &&
    test "$(readers /old)" = anna@away && cluster_down away
'

test_expect_success 'the cluster stops cleanly' 'cluster_down home'

test_done
