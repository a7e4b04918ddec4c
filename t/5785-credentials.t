#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Passwords and keys work in a new cluster, and only an administrator can carry them there"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

credentials=$builddir/t/session/credentials
password="correct horse ü"
odd=$(printf '/team/a\\x41\377')
signs () ( # ID SECRET STATUS [PATH]
    AWS_ACCESS_KEY_ID=$1 AWS_SECRET_ACCESS_KEY=$2 && test "$(s3_status "$s3${4:-/team/file}")" = "$3"
)
chosen_key () { # NAME OPTION…
    echo "secret of $1" | dfs-client key add -q --s3 --id "$1" "$@"
}
logs_in () { # STATUS PASSWORD
    api_is "$1" POST login/password -d "{\"name\": \"anna\", \"password\": \"$2\"}"
}
office_up () { # NAME
    cluster_up "$1" --workers 1 --replicas 1 --gateways 1 && web=http://127.0.0.1:$(gateway_port "$1" g1 web) &&
        s3=http://127.0.0.1:$(gateway_port "$1" g1 s3) && echo text >file && dfs-client put -p file /team/file &&
        dfs-client put -p file /team/in/file && dfs-client mkdir "$odd" /team/gone &&
        dfs-client admin user add -q ben --write /team >/dev/null
}
audited () { # TEXT: prints the version of the last such record
    dfs-client admin audit --json >audit.json && json "" audit.json version what | grep "$1" | awk 'END { print $1 }'
}

test_expect_success 'an export is audited, and names a key whose directory was replaced' '
    office_up old && dfs-client admin user add anna --here --write /team && invitation=$(dfs-client admin user invite anna --web) &&
    api_is 204 POST login/accept -d "{\"secret\": \"${invitation#*#invitation=}\", \"password\": \"$password\"}" &&
    chosen_key brief --dir /team --expires 3s && s3_key app --user anna --dir /team --read && chosen_key bens --owner ben --dir /team &&
    chosen_key narrow --grant get:/team//in/ --grant "write:$odd" && chosen_key gone --dir /team/gone &&
    echo "{\"Statement\":{\"Effect\":\"Allow\",\"Action\":\"s3:GetObject\",\"Resource\":\"arn:aws:s3:::team/i*\"}}" >policy &&
    chosen_key ruled --policy policy &&
    dfs-client key add script && dfs-client key add --mount server && dfs-client admin user disable ben &&
    dfs-client rmdir /team/gone && dfs-client mkdir /team/gone && wait_until 60 signs brief "secret of brief" 403 &&
    "$credentials" export >all.json 2>err && grep "key gone of admin: its directory" err && test "$(wc -l <err)" = 1 &&
    receipt=$(audited "exported all") && test "$("$credentials" "$receipt")" = 7
'

test_expect_success 'no user, key, mount, gateway or web session can export or import' '
    dfs-client admin user add door --here --gateway && (
        for user in anna script server door; do
            for request in export import "$receipt" 0; do
                test_expect_code 5 env DFS_USER=$user "$credentials" "$request" <all.json || exit
            done
        done &&
        for request in export import "$receipt"; do
            test_expect_code 5 "$credentials" "$request" g1 <all.json 2>err && grep "a gateway cannot" err || exit
        done
    )
'

test_expect_success 'an administrator gets no secret without an audit record of an own export' '
    dfs-client admin user add boss --here --admin && test_expect_code 5 env DFS_USER=boss "$credentials" "$receipt" &&
    test_expect_code 5 "$credentials" "$(audited "add boss")" && test "$("$credentials" 0)" = 0 && cluster_down old
'

test_expect_success 'a malformed file changes nothing' '
    office_up new && dfs-client admin user add anna --write /team && dfs-client admin user disable ben && (
        for damage in "s/\"prefix\"/\"prefx\"/" "s/\"salt\": \"/&z/" "s/secret of narrow/short/" "s/\"get\"/\"all\"/"; do
            sed "$damage" all.json >bad.json && test_expect_code 2 "$credentials" import <bad.json 2>err && grep "credentials\.[uk]" err || exit
        done
    ) && test -z "$(audited imported)"
'

test_expect_success 'after an import, the password and the keys work as before' '
    "$credentials" import <all.json 2>err && "$credentials" import <all.json 2>>err && test_must_be_empty err &&
    test -n "$(audited "imported the password of anna")" && logs_in 204 "$password" && ! logs_in 204 "another password" &&
    signs "$key_id" "$key_secret" 200 && test "$(s3_status -T file "$s3/team/new")" = 403 &&
    signs narrow "secret of narrow" 200 /team/in/file && signs narrow "secret of narrow" 403 &&
    signs ruled "secret of ruled" 200 /team/in/file && signs ruled "secret of ruled" 403 &&
    cp -p old/keys/user-anna* old/keys/user-server* new/keys/ && dfs-client --user anna stat /team/file && dfs-client --user server stat /team/file
'

test_expect_success 'an expired key, the key of a disabled user and the lost key of admin do not work' '
    signs brief "secret of brief" 403 && signs bens "secret of bens" 403 &&
    dfs-client admin user enable ben && wait_until 60 signs bens "secret of bens" 200 &&
    "$credentials" export >new.json && lost=$(json users.0.machines.0.public_key all.json) && ! grep "$lost" new.json
'

test_expect_success 'the metadata has the ID, but not the secret' '
    dfs-client admin backup create new.bak && files_contain "$key_id" new/data/b1 && files_lack "$key_secret" new/data/b1 new/logs new.bak
'

test_expect_success 'revoking a machine revokes its imported key, and a repeated import undoes no removal or reset' '
    dfs-client admin user revoke anna "$(json users.2.machines.0.label all.json)" && wait_until 60 signs "$key_id" "$key_secret" 403 &&
    dfs-client admin user invite anna --web && echo "another secret" | dfs-client key renew --id narrow narrow &&
    "$credentials" import <all.json 2>err && cat err && grep "key app of anna" err && grep "password of anna" err && grep "key narrow.*another secret" err &&
    signs "$key_id" "$key_secret" 403 && ! logs_in 204 "$password"
'

test_expect_success 'rotate-hmac ends an imported secret, and the key can be renewed' '
    dfs-cluster rotate-hmac --apply "$PWD/new" >out && grep "key renew bens" out && wait_until 60 signs bens "secret of bens" 403 &&
    "$credentials" export >new.json 2>err && grep "key bens of ben: it was not renewed" err && ! grep "secret of" new.json &&
    dfs-client key renew --json bens >key && wait_until 60 signs "$(json id key)" "$(json secret key)" 200 && cluster_down new
'

test_done
