#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The brokers decide, list, audit and revoke public ACLs and download links"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

# Anna writes /site, Ben reads it, and Mia manages it.
anna () { dfs-client --user anna "$@"; }
ben () { dfs-client --user ben "$@"; }
mia () { dfs-client --user mia "$@"; }
start () { # LAUNCHER…
    "$@" dfs-cluster start "$PWD/c" && web=http://127.0.0.1:$(gateway_port c g1 web) && s3=http://127.0.0.1:$(gateway_port c g1 s3)
}
publish () { # KEY
    s3_curl -H "x-amz-acl: public-read" -T f "$s3/site/$1"
}
bucket_acl () {
    s3_curl -X PUT -H "x-amz-acl: $1" "$s3/site?acl="
}
anyone () { # STATUS KEY [OPTION…]
    expected=$1 object=$2 && shift 2 && test "$(curl -s -o out -w "%{http_code}" "$@" "$s3/site/$object")" = "$expected"
}
save () { # NAME TEXT
    echo "$2" | anna put - "/site/$1"
}
move () {
    anna mv "/site/$1" "/site/$2"
}
new_link () { # NAME [LIFETIME]
    api POST "link?path=/site/$1&for=${2:-1h}" >out && grep -q token= out && url=$(json url out) && key=$(json key out)
}
serves () {
    test "$(curl -s "$web/$url")" = "$1"
}
is_dead () {
    curl -s "$web/$url" | grep "download link \(has expired\|no longer exists\)"
}

test_expect_success 'a cluster gets ACLs and a link, from an earlier release if it runs here' '
    if test_have_prereq OLD; then first="release ${DFS_TEST_RELEASE:-4}"; else first=new; fi &&
    $first dfs-cluster init "$PWD/c" --base-port 0 --workers 1 --replicas 1 --gateways 1 --master-key &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg &&
    export DFS_CONFIG=$PWD/c/cluster.cfg && patient && start $first && echo content >f && dfs-client mkdir /site &&
    for user in anna ben mia; do dfs-client admin user add $user --here --read /site || return 1; done &&
    dfs-client share --write /site anna && dfs-client share --manage /site mia && s3_key app --owner anna --dir /site &&
    publish old && publish hr/old && bucket_acl public-read-write && anna cp /site/old /site/old-copy && login ben && new_link old
'

test_expect_success 'they keep working before and after the upgrade, but not in a private directory' '
    dfs-cluster stop "$PWD/c" && start && wait_until 60 serves content && anyone 200 hr/old && anyone 200 "" &&
    mia share --private --write /site/hr anna && anyone 403 hr/old && anyone 403 hr/old -T f && anyone 200 early -T f &&
    ! curl -s "$s3/site" | grep hr/ && publish between && anyone 200 between && dfs-client admin upgrade && anyone 200 between &&
    serves content && anyone 200 old && anyone 403 old-copy && anyone 403 hr/old && anyone 403 hr/old -T f &&
    anyone 200 "" && grep early out && ! grep hr/ out && anyone 204 early -X DELETE &&
    anyone 200 posted -T f -H "x-amz-acl: public-read" && anyone 200 posted
'

test_expect_success 'the manager sees and revokes them' '
    mia share --all /site >out && cat out && grep "^$key .* ben " out && grep "ACL) *get *.site/old *anna" out &&
    grep "suspended.*hr/old" out && grep "list,put,delete */site " out &&
    test_expect_code 5 anna unshare /site $key && mia unshare /site $key && is_dead &&
    test_expect_code 5 ben unshare --anonymous /site/old &&
    mia unshare --anonymous -r --dry-run /site | grep hr/old && anyone 200 old &&
    mia unshare --anonymous -r /site && anyone 403 old && anyone 403 "" && mia share --all /site >out && ! grep ACL out
'

test_expect_success 'new ACLs are listed, and share audit records' '
    publish a && publish a/b && publish hr/new && anyone 200 a && anyone 200 a/b -I && anyone 403 hr/new &&
    ben share --json /site/a/b >out && test "$(json public_grants.0.by out)" = anna &&
    s3_curl "$s3/site/a?acl=" | grep AllUsers &&
    dfs-client admin audit >out && cat out && grep "app .*public-read set on /site//a" out && grep "mia .*ACL removed from /site" out
'

test_expect_success 'a multipart upload is public once it is complete' '
    id=$(s3_curl -X POST -H "x-amz-acl: public-read" "$s3/site/parts?uploads=" | sed -n "s/.*<UploadId>\([^<]*\).*/\1/p") &&
    s3_curl -T f "$s3/site/parts?partNumber=1&uploadId=$id" && dfs-client share --all >out && ! grep uploads out &&
    part="<Part><PartNumber>1</PartNumber><ETag>$(md5sum <f | cut -c1-32)</ETag></Part>" &&
    s3_curl -H "Content-Type: text/xml" -d "<CompleteMultipartUpload>$part</CompleteMultipartUpload>" "$s3/site/parts?uploadId=$id" >out &&
    anyone 200 parts
'

test_expect_success 'ACLs and links serve encrypted files' '
    dfs-client mkdir --encrypt managed /site/safe && publish safe/x && anyone 200 safe/x && cmp f out &&
    login ben && new_link safe/x && serves content
'

test_expect_success 'no copy, rename or restore revives an ACL' '
    publish x && anna cp /site/x /site/y && mia unshare --anonymous /site/x && anna cp /site/y /site/x && anyone 403 x &&
    publish x && move x y && move y x && anyone 403 x &&
    publish x && anna rm /site/x && anna restore /site/x && anyone 403 x &&
    publish d/x && move d e && anyone 403 e/x && mia share /site/e | grep suspended
'

test_expect_success 'enforced modes stop ACLs and links, but not their revocation' '
    publish office/pay && dfs-client share --enforce-modes /site/office && anyone 200 office/pay &&
    login ben && new_link office/pay && serves content && anna chmod 600 /site/office/pay && anyone 403 office/pay && is_dead &&
    mia unshare --anonymous /site/office/pay && anna chmod 644 /site/office/pay && anyone 403 office/pay && is_dead
'

test_expect_success 'a link names its file, and follows renames and saves' '
    save draft 1 && new_link draft && move draft doc && serves 1 && save draft other && serves 1 &&
    ben key list | grep "$key.*/site/doc" && dfs-client admin audit | grep "ben .*$key for /site/draft created" &&
    save sedX 2 && move sedX doc && serves 2 &&
    move doc doc~ && save doc 3 && serves 3 && anna rm /site/doc~ &&
    save "~WRD1.tmp" 4 && move doc "~WRL2.tmp" && move "~WRD1.tmp" doc && serves 4 &&
    save lu1.tmp 5 && anna rm /site/doc && move lu1.tmp doc && serves 5 &&
    s3_curl -T f "$s3/site/doc" && serves content && anna cp /site/draft /site/doc && serves other &&
    move doc e/doc && move e g && serves other && dfs-client snapshot create before &&
    move g/doc g/doc.locked && anna restore --at before /site/g && serves other
'

test_expect_success 'it serves no unrelated file, and nothing that its creator cannot read' '
    move g/doc hr/doc && is_dead &&
    save doc 1 && new_link doc && move draft doc && is_dead && save tmp 2 && move tmp doc && is_dead &&
    new_link doc && anna rm /site/doc && save tmp 3 && move tmp doc && is_dead &&
    new_link doc && move doc doc~ && mia put f /site/doc && serves 3
'

test_expect_success 'a link survives uploads in a versioned bucket' '
    dfs-client mkdir /kept && dfs-client share --write /kept anna && dfs-client bucket set --versioning enabled /kept &&
    echo 1 | anna put - /kept/doc && login anna && api POST "link?path=/kept/doc&for=1h" >out && url=$(json url out) &&
    echo 2 | anna put - /kept/doc && serves 2 && echo 3 | anna put - /kept/tmp && anna mv /kept/tmp /kept/doc && serves 3 &&
    (s3_key kept --owner anna --dir /kept && s3_curl -T f "$s3/kept/doc") && serves content && login ben
'

test_expect_success 'a link survives an object below its name' '
    save lifted 1 && new_link lifted && s3_curl -T f "$s3/site/lifted/below" && serves 1 &&
    s3_curl -X DELETE "$s3/site/lifted/below" && serves 1
'

test_expect_success 'an ACL stays within the grants of its key' '(
    s3_key part --owner anna --grant write:/site//in/box/ && publish in/box/x && anyone 200 in/box/x &&
    ! publish in/x && ! bucket_acl public-read && dfs-client key renew part && anyone 200 in/box/x &&
    dfs-client key remove part && anyone 403 in/box/x &&
    s3_key box --owner anna --upload --dir /site && ! publish dropped && anyone 403 dropped &&
    s3_key keeper --owner anna --grant add,change:/site && bucket_acl public-read-write && anyone 200 dropped -T f &&
    anyone 403 dropped -X DELETE && bucket_acl private
) >replies'

test_expect_success 'a new bucket and a copy take the ACL of their request' '(
    s3_key maker && s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/made" && unsigned 200 "$s3/made" &&
    s3_curl -X PUT -H "x-amz-acl: public-read" -H "x-amz-copy-source: /site/parts" "$s3/made/d/copy" && unsigned 200 "$s3/made/d/copy" &&
    s3_curl -X PUT -H "x-amz-copy-source: /site/parts" "$s3/made/d/copy" && unsigned 403 "$s3/made/d/copy" &&
    s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/made/d/copy?acl=" && unsigned 200 "$s3/made/d/copy" &&
    s3_curl -X PUT -H "x-amz-acl: public-read" "$s3/made/folder/"
) >replies'

test_expect_success 'the manager revokes both kinds in the web interface' '
    new_link parts && login mia && api GET "folder?path=/site" >out && grep "$key" out && grep "\"acl\"" out &&
    api DELETE "public?path=/site/parts&link=$key" -f && is_dead && anyone 200 parts &&
    api DELETE "public?path=/site/parts" -f && anyone 403 parts && dfs-client admin audit | grep "mia .*$key for /site/parts revoked"
'

test_expect_success 'the limits of an administrator also apply to existing links' '
    login ben && new_link doc 300d && test_expect_code 5 mia admin links --forbid &&
    dfs-client admin links --max-lifetime 1s && wait_until 60 is_dead && dfs-client admin links --max-lifetime 1d && is_dead &&
    test_must_fail ben key set --expires never $key && ! new_link doc 2d && grep "at most" out && new_link doc 1d &&
    dfs-client admin links --allow ben && serves content && dfs-client admin links --allow mia && is_dead &&
    ! new_link doc && grep "restricted download links to mia" out && dfs-client admin links --allow everyone && is_dead &&
    new_link doc && dfs-client admin links --forbid && is_dead && ! new_link doc && dfs-client admin audit | grep "links --forbid"
'

test_expect_success 'the add permission lets a user delete own new entries in the web interface' '
    anna mkdir /site/inbox && save inbox/other 1 && mia share --add /site/inbox ben && ben put -p f /site/inbox/own/f &&
    api_is 403 POST "remove?path=/site/inbox/other" && api_is 403 POST "remove?path=/site/inbox/own" &&
    api POST "remove?path=/site/inbox/own/f" -f && api POST "remove?path=/site/inbox/own" -f && test "$(ben ls /site/inbox)" = other
'

test_expect_success OLD 'an old gateway obeys the brokers too' '
    dfs-client admin links --allow everyone && new_link doc && bucket_acl public-read-write &&
    dfs-cluster stop "$PWD/c" g1 && start release 4 && wait_until 60 serves content &&
    anyone 200 a && anyone 403 hr/new && anyone 403 hr/new -T f && publish late && anyone 200 late && mia share /site/late | grep "get  */site/late"
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
