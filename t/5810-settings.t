#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Settings reach another cluster, and a file that cannot be applied changes nothing"
. "${srcdir:-.}/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

fuse_prereq
unset DFS_TEST_ENCRYPT # some cases need plaintext, and a cluster without a master key
golden=$srcdir/t/data/settings-1.json
settings () {
    dfs-client admin settings "$@"
}
# holds FILE EXPRESSION: evaluates Python with the JSON of FILE as s, its directories as d, and the golden file as g.
holds () {
    python3 -c 'import json, sys
s, g = (json.load(open(name)) for name in sys.argv[1:3])
d = {row["path"]: row for row in s["directories"]}
assert eval("(" + sys.argv[3] + ")"), s' "$1" "$golden" "$2"
}
# refused SED MESSAGE: the import rejects this edit of the golden file.
refused () {
    sed "$1" "$golden" >bad.json && test_must_fail dfs-client admin settings import bad.json 2>err
    refused_status=$?
    cat err && test $refused_status = 0 && grep -qF -e "$2" err
}
public_cluster () {
    cluster_make "$@" --workers 1 --replicas 1 --gateways 1 && sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" "$DFS_CONFIG" &&
        patient && dfs-cluster start "$PWD/$1"
}
publish () { # PREFIX
    printf '{"Statement": [{"Effect": "Allow", "Principal": "*", "Action": "s3:GetObject", "Resource": "arn:aws:s3:::site/%s/*"}]}' "$1" >policy &&
        test "$(s3_status -T policy "$s3/site?policy=")" = 204
}
logs_in () {
    web=http://127.0.0.1:$(gateway_port "$cluster_name" g1 web) && api_is 204 POST login/password -d '{"name": "anna", "password": "correct horse"}'
}
anonymous () {
    test "$(curl -s -o /dev/null -w '%{http_code}' "http://127.0.0.1:$(gateway_port "$cluster_name" g1 s3)$2")" = "$1"
}

test_expect_success 'encryption needs a master key' '
    public_cluster a && echo text >file && dfs-client mkdir /plain && dfs-client put file /plain/ &&
    mkdir links && ln -s plain links/soft && dfs-client put -r links/. / && settings export start.json &&
    refused "" "/office/hr: it must be encrypted, but the cluster has no master key" && dfs-client admin encryption init
'
while IFS='|' read -r edit message <&8; do
    export edit message
    test_expect_success "refused: $message" 'refused "$edit" "$message"'
done 8<<'EOF'
s/"private"/"privat"/|.directories[2]: unknown key 'privat'
s/"private": true/"private": "yes"/|.directories[2].private: expected true or false
s/"private": true/&, "private": false/|duplicate object key
s/"write"/"all"/|.permissions[0].permission: expected one of: read, add, write, manage
s/1001/4294967296/|.users[0].uid: expected an integer
s/{"name": "ben"}/{}/|.users[1].name: this key is missing
s/"boss"/"ben"/|'ben' appears twice
s/"boss"/"b;s"/|user b;s: invalid name
s/"boss"/"staff"/|another kind of account
s/"boss", "admin": true/"admin"/|user admin: it exists with another role
s/"name": "ben"/&, "uid": 1001/|ben has the same UID
s/"author": "anna"/"author": "zoe"/|/site: 'zoe' is not among the users
s/"policy": "cold"/"policy": "warm"/|'warm' is not among the policies
s/1, "min_replicas": 1/2, "min_replicas": 2/|it needs 2 workers
s/"abort_days": 1/"abort_days": 0/|/site: lifecycle rule 2
s,/site,/soft/site,|/soft: it is a symlink
s,/site,/locked/site,|cannot be nested
s,/site,/.dfs/site,|reserved
s,/site,/site/,|write the path as '/site'
s,/site,/si\\\\te,|a backslash must
s,/office/hr,/plain,|/plain: it must be encrypted, but has plaintext
s/"managed"/"vault", "vault_record": "00"/|vault_record is damaged
s/"dfs_settings": 1/"dfs_settings": 2/|newer version
10,$d|invalid JSON in line 10
EOF
test_expect_success 'neither the refusals nor a dry run have changed anything' '
    truncate -s 65M large && test_must_fail dfs-client admin settings import large 2>err && grep "larger than" err &&
    settings import --dry-run "$golden" >out && grep "^/office/hr: would make it private" out &&
    settings export >now.json && test_cmp start.json now.json && test_must_fail dfs-client stat /office
'
test_expect_success 'each key of format 1 returns in the export, from input with a BOM and CRLF' '
    { printf "\357\273\277" && sed "s/\$/\r/" "$golden"; } | settings import - && settings export now.json &&
    holds now.json "s[\"links\"] == g[\"links\"] and all(row in s[k] for k in g if type(g[k]) is list for row in g[k])" &&
    settings import "$golden" >out && grep "changed 0 settings" out
'
test_expect_success 'an ordinary user can neither export nor import, and a failure keeps the old file' '
    dfs-client admin user add --here cleo && cp now.json kept.json &&
    test_expect_code 5 dfs-client --user cleo admin settings export kept.json && test_cmp now.json kept.json &&
    test_expect_code 5 dfs-client --user cleo admin settings import now.json &&
    test_must_fail dfs-client admin settings export >/dev/full
'
test_expect_success 'an export that cannot be synced keeps the old file' '
    echo old >unsynced.json && test_must_fail on_bad_disk /unsynced.json "flush EIO" dfs-client admin settings export unsynced.json 2>err &&
    grep "cannot write the export: Input/output error" err && test "$(cat unsynced.json)" = old
'

test_expect_success 'listed directories and groups lose other access, and the administrator stays enabled' '
    dfs-client share /office/hr cleo && dfs-client admin group add staff cleo &&
    sed s/boss/admin/ "$golden" | settings import - 2>err && grep "stays enabled" err &&
    test_expect_code 5 dfs-client --user cleo ls /office && settings export now.json &&
    holds now.json "d[\"/office/hr\"] in g[\"directories\"]"
'
test_expect_success 'the export of a snapshot has its paths, and fails once a directory was opened' '
    dfs-client mkdir /pay && dfs-client share --private /pay ben && dfs-client snapshot create night &&
    dfs-client mv /pay /moved && dfs-client mkdir /pay && settings export --at night now.json &&
    holds now.json "d[\"/pay\"][\"private\"] and d[\"/pay\"][\"permissions\"] and \"/moved\" not in d" &&
    dfs-client unshare --private /moved && test_expect_code 4 dfs-client admin settings export --at night &&
    dfs-client snapshot create later && dfs-client rm -r /moved /pay &&
    test_expect_code 4 dfs-client admin settings export --at later
'
test_expect_success 'secrets need their option and a protected destination' '
    s3_key app --owner anna --manage && dfs-client admin limit set app --ops 5000 &&
    settings export now.json && holds now.json "\"credentials\" not in s" &&
    chmod 644 now.json && test_expect_code 2 dfs-client admin settings export --secrets >now.json && test ! -s now.json &&
    settings export --secrets now.json && test "$(stat -c %a now.json)" = 600 && holds now.json "s[\"credentials\"][\"keys\"]"
'
test_expect_success 'a key does not pass to the directory that had its path in the snapshot' '
    dfs-client mkdir /one /two && dfs-client key add --dir /one reader && dfs-client snapshot create keys &&
    settings export --secrets --at keys now.json && dfs-client rmdir /two && dfs-client mv /one /two &&
    test_expect_code 4 dfs-client admin settings export --secrets --at keys now.json
'
test_expect_success 'logins, links, uploads and a repeated bucket policy do not disturb an export, but a new policy does' '
    s3=http://127.0.0.1:$(gateway_port a g1 s3) web=http://127.0.0.1:$(gateway_port a g1 web) &&
    dfs-client admin links --allow everyone && dfs-client share --manage /site cleo &&
    publish open && dfs-client snapshot create busy && publish open && s3_curl -T file -H "x-amz-acl: public-read" "$s3/site/up" &&
    invitation=$(dfs-client admin user invite anna --web) &&
    api_is 204 POST login/accept -d "{\"secret\": \"${invitation#*#invitation=}\", \"password\": \"correct horse\"}" && logs_in &&
    login cleo && api_is 200 POST "link?path=/site/up&for=1h" && dfs-client key remove "$(json key out)" &&
    s3_curl -X DELETE "$s3/site/up" && settings export --secrets --entries now.entries --at busy now.json &&
    publish free && test_expect_code 4 dfs-client admin settings export --at busy
'
test_expect_success 'the cluster gets a vault, a lock, public ACLs and a removed user' '
    dfs-client mkdir --encrypt end-to-end /vault && dfs-client vault export /vault >token &&
    dfs-client put file /locked/ && dfs-client version lock --legal-hold on /locked/file &&
    dfs-client mkdir /site/d && dfs-client put file /site/d/ && dfs-client put file /site/ && dfs-client chown ben /site/file &&
    s3=http://127.0.0.1:$(gateway_port a g1 s3) && s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/site?acl=" &&
    s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/site/d/file?acl=" && anonymous 200 /site/d/file &&
    dfs-client admin id set cleo 1003:100 && dfs-client admin user remove cleo &&
    settings export --secrets --entries a.entries a.json && cluster_down a
'
test_expect_success 'the first stage protects directories, but grants and limits nothing' '
    public_cluster b --master-key && sed \$d a.entries >cut.entries &&
    test_must_fail dfs-client admin settings import --entries cut.entries a.json 2>err && grep "but the export wrote" err &&
    settings import --stage before a.json && settings export now.json && grep removed-uid-1003 now.json &&
    holds now.json "d[\"/office/hr\"][\"private\"]" && test_expect_code 1 grep -E "\"(permissions|quota|bucket|lock_ns)\"" now.json
'
test_expect_success 'the vault accepts no plaintext, and its old token works' '
    test_must_fail dfs-client put file /vault/ && dfs-client vault import - <token && dfs-client put file /vault/ &&
    dfs-client rm /vault/file
'
test_expect_success 'the second stage completes the settings' '
    dfs-client mkdir /plain /site/d /two && dfs-client put -r links/. / &&
    for dir in plain locked site site/d; do dfs-client put file /$dir/ || return 1; done &&
    settings import --stage after --entries a.entries a.json && settings export --secrets --entries b.entries b.json &&
    test_cmp a.entries b.entries && sed "/\"credentials\"/,\$d" a.json >expected && sed "/\"credentials\"/,\$d" b.json >found &&
    test_cmp expected found && anonymous 200 /site/d/file && anonymous 200 /site && anonymous 403 /site/file &&
    test_must_fail dfs-client version remove /locked/file null && dfs-client cat /locked/file &&
    settings import --entries a.entries a.json
'
test_expect_success 'the password works, and a missing entry or an unusable ACL gives status 1' '
    logs_in && sed s,/plain/file,/plain/gone, a.entries >bad.entries &&
    test_expect_code 1 settings import --entries bad.entries a.json 2>err && grep "missing entries (1)" err &&
    sed "s/$key_id/other/" a.entries >bad.entries &&
    test_expect_code 1 settings import --entries bad.entries a.json 2>err && grep "access key is missing" err &&
    sed s,/locked/file,/plain/file, a.entries >bad.entries &&
    test_expect_code 2 settings import --dry-run --entries bad.entries a.json 2>err && grep "a lock needs a bucket" err
'
test_expect_success 'a repeated import does not bring back a revoked machine' '
    dfs-client admin user add --here dora && settings export --secrets now.json &&
    dfs-client admin user revoke dora "$(json credentials.users.-1.machines.0.label now.json)" &&
    test_expect_code 1 settings import now.json 2>err && grep "a machine of dora" err && settings export --secrets now.json &&
    holds now.json "not s[\"credentials\"][\"users\"][-1][\"machines\"]" && settings import now.json
'
test_expect_success 'nor a machine that reset-admin-key has revoked' '
    token=$(dfs-client admin user invite admin) && mkdir laptop && laptop () { env -u DFS_CONFIG HOME="$PWD/laptop" dfs-client "$@"; } &&
    laptop join "${token##* }" && settings export --secrets now.json && dfs-cluster reset-admin-key "${DFS_CONFIG%/*}" &&
    test_expect_code 1 settings import now.json 2>err && grep "a machine of admin" err && test_expect_code 5 laptop ls /
'
test_expect_success 'nor a password that was reset, after its invitation is revoked' '
    dfs-client admin user invite --web anna && dfs-client admin user uninvite anna &&
    test_expect_code 1 settings import now.json 2>err && grep "the password of anna" err && ! logs_in
'
test_expect_success 'a policy that needs more workers stops no import if it is unused or replaced' '
    sed "s/\"a-variant\", \"replicas\": 2, \"min_replicas\": 1/\"big\", \"replicas\": 2, \"min_replicas\": 2/" "$golden" >big.json &&
    settings import big.json && dfs-client admin policy create --replicas 1 small &&
    sed "s/\"big\"/\"small\"/; s/\"policy\": \"cold\"/\"policy\": \"small\"/; s,/office/hr,/small," big.json | settings import - &&
    dfs-client put file /small/
'
test_expect_success FUSE 'the second stage needs no proof that a bucket has no hard links' '
    mkdir m && mount_at m && ln m/plain/file m/plain/twin && umount m &&
    echo "{\"dfs_settings\": 1, \"directories\": [{\"path\": \"/plain\", \"bucket\": {\"versioning\": \"enabled\"}}]}" >now.json &&
    test_must_fail dfs-client admin settings import now.json && settings import --stage after now.json
'
cat >released.json <<EOF
{"dfs_settings": 1, "users": [{"name": "edda"}], "credentials": {
  "users": [{"name": "edda", "machines": [{"label": "laptop", "public_key": "$(printf %064x 171)"}], "password":
    {"salt": "$(printf %032x 205)", "passes": 3, "memory_kib": 65536, "verifier": "$(printf %064x 239)"}}],
  "keys": [{"name": "odd", "owner": "edda", "id": "odd", "secret": "no escape: \\\\x41\\\\", "machines": [],
    "disabled": true, "expires_ns": 0, "created_on": "$(printf %064x 171)",
    "grants": [{"permission": "read", "dir": "/plain", "prefix": "a\\\\\\\\b/"}]}]}}
EOF
test_expect_success 'credentials keep their released JSON, in which a secret has no escapes' '
    settings import released.json && settings export --secrets now.json && holds now.json "all(
        s[\"credentials\"][k][-1:] == v for k, v in json.load(open(\"released.json\"))[\"credentials\"].items())"
'
test_expect_success 'credentials that fill several pages return in the export' '
    python3 -c "import json
grants = [dict(permission=\"read\", dir=\"/plain\", prefix=str(n) * 200 + \"/\") for n in range(10)]
keys = [dict(name=f\"many{n}\", owner=\"ben\", id=f\"many{n}\", secret=f\"long secret {n}\", grants=grants) for n in range(80)]
print(json.dumps(dict(dfs_settings=1, credentials=dict(users=[], keys=keys))))" | settings import - &&
    settings export --secrets now.json && test "$(grep -c "long secret" now.json)" = 80
'
test_expect_success 'the cluster stops cleanly' 'cluster_down b'

test_done
