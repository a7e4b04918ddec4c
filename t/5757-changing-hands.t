#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A key or a link gains no access from a new owner, or from the files that others move"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/office.sh"
. "$srcdir/t/lib/releases.sh"
fuse_prereq
umask 022

save () { # USER MODE PATH: the content is the path.
    echo "$3" >content && chmod "$2" content && dfs-client --user "$1" put content "$3"
}
new_link () { # USER KIND PATH
    login "$1" && api_is 200 POST "link?kind=$2&path=$3&for=1h" && url=$(json url out) && key=$(json key out)
}
visit () { # STATUS ROUTE PATH
    unsigned "$1" "$web/api/1/shared/$2?${url#link.html#}&path=$3"
}
shows () { # NAMES: the folder link lists exactly these.
    curl -sf "$web/api/1/shared/list?${url#link.html#}&path=/" >list &&
    test "$(python3 -c "import json; print(*(e['name'] for e in json.load(open('list'))['entries']))")" = "$1"
}
unreadable () {
    test_expect_code 5 "$@" 2>err && grep "read everything that moves" err
}
presign () { # PATH
    python3 -c 'import base64, hmac, sys, time, urllib.parse
id, key, path = sys.argv[1:]
end = int(time.time()) + 3600
mac = base64.b64encode(hmac.digest(key.encode(), f"GET\n\n\n{end}\n{path}".encode(), "sha1"))
print(f"{path}?AWSAccessKeyId={id}&Expires={end}&Signature={urllib.parse.quote_plus(mac)}")
' "$AWS_ACCESS_KEY_ID" "$AWS_SECRET_ACCESS_KEY" "$1"
}
role () { # ELEMENT
    sed -n "s|.*<$1>\(.*\)</$1>.*|\1|p" role
}
by_token () ( # PATH: prints the status.
    AWS_ACCESS_KEY_ID=$(role AccessKeyId) AWS_SECRET_ACCESS_KEY=$(role SecretAccessKey) &&
    s3_status -H "x-amz-security-token: $(role SessionToken)" "$s3$1"
)
refuses () { # PATH: tries the access key, its token and a presigned URL.
    test "$(s3_status "$s3$1")" = 403 && test "$(by_token "$1")" = 403 && unsigned 403 "$s3$(presign "$1")"
}
leaver () { # NAME: creates a user with the key NAME-script, which follows that user.
    dfs-client admin user add "$1" --here --write /team && dfs-client --user "$1" key add "$1-script" &&
    dfs-client --user "$1-script" cat /team/plan && test_expect_code 5 dfs-client --user "$1-script" cat /bens/diary
}

test_expect_success 'an office enforces modes, and ben has a private directory' '
    cluster_make c --workers 1 --replicas 1 --gateways 1 && patient &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    web=http://127.0.0.1:$(gateway_port c g1 web) && office_up && dfs-client chown :2000 /office &&
    dfs-client chmod 2770 /office && dfs-client share --enforce-modes /office && dfs-client mkdir /team /bens &&
    dfs-client share --private --write /bens ben && save ben 644 /bens/diary && save admin 644 /team/plan
'

test_expect_success 'the credentials of a person who leaves never get the access of the successor' '
    leaver eva && s3_key app --user eva && s3_curl -H "x-amz-acl: public-read" -T content "$s3/team/flyer" &&
    curl -sf --aws-sigv4 aws:amz:us-east-1:sts --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -d Action=AssumeRole "$s3/" >role &&
    test "$(by_token /team/plan)" = 200 && unsigned 200 "$s3$(presign /team/plan)" && unsigned 200 "$s3/team/flyer" &&
    dfs-client admin user disable eva && wait_until 60 refuses /team/plan &&
    dfs-client admin user transfer --dry-run eva ben | grep "would lose their secrets" &&
    dfs-client admin user transfer eva ben 2>err && grep "key renew app" err && grep "user invite eva-script" err &&
    dfs-client admin user remove eva && test_must_fail dfs-client --user eva-script cat /bens/diary &&
    test_must_fail dfs-client --user eva-script cat /team/plan && refuses /bens/diary && refuses /team/plan &&
    unsigned 403 "$s3/team/flyer"
'

test_expect_success 'the transferred keys work with new secrets' '
    ben key renew --json app >key && AWS_ACCESS_KEY_ID=$(json id key) AWS_SECRET_ACCESS_KEY=$(json secret key) &&
    s3_curl "$s3/bens/diary" && test "$(by_token /bens/diary)" = 403 &&
    join=$(dfs-client admin user invite eva-script) && $join --config job/cluster.cfg &&
    dfs-client --config job/cluster.cfg cat /bens/diary && test_must_fail dfs-client --user eva-script cat /bens/diary
'

test_expect_success 'the printed remedy also works for a key that shares its name' '
    leaver hal && dfs-client --user hal key add --invite nightly && dfs-client key add --s3 nightly &&
    dfs-client admin user transfer hal ben 2>err && grep "user invite ben/nightly" err && ! grep "which ben lacks" err &&
    join=$(dfs-client admin user invite ben/nightly) && $join --config nightly/cluster.cfg &&
    dfs-client --config nightly/cluster.cfg cat /bens/diary && dfs-client admin user invite --here ben/nightly | grep -e "--user nightly" &&
    dfs-client --user nightly cat /bens/diary
'

test_expect_success 'a transfer and the preview of a removal name the bucket policies that end' '
    dfs-client mkdir /site && dfs-client admin user add --here kim && dfs-client share --manage /site kim &&
    s3_key site --user kim --manage --dir /site && s3_curl -X PUT "$s3/site?policy=" -d "{\"Statement\": [{\"Effect\": \"Allow\",
        \"Principal\": \"*\", \"Action\": \"s3:GetObject\", \"Resource\": \"arn:aws:s3:::site/*\"}]}" &&
    dfs-client admin user transfer kim ben 2>err && grep "/site: warning: the bucket policy stays with kim" err &&
    dfs-client admin user remove --dry-run ben >out && ! grep "bucket policy" out &&
    dfs-client admin user remove --dry-run kim | grep "/site (bucket policy)" && dfs-client admin user remove kim
'

test_expect_success 'an active owner passes on neither a secret nor a link' '
    leaver fay && dfs-client --user fay key add job && new_link fay folder /team &&
    dfs-client key set --owner admin job 2>err && grep "user invite job" err && test_must_fail dfs-client --user job cat /bens/diary &&
    test_expect_code 5 dfs-client key set --owner ben "$key" && dfs-client admin user transfer fay ben | grep "links that stay with fay: 1" &&
    test_must_fail dfs-client --user fay-script cat /bens/diary && visit 200 file /plan &&
    dfs-client admin user remove fay && wait_until 60 visit 403 file /plan
'

test_expect_success OLD 'the same holds for the client of dfs 0.5.0' '
    leaver gus && release 5 dfs-client admin user transfer gus ben && test_must_fail dfs-client --user gus-script cat /bens/diary
'

test_expect_success 'disable names the mount keys that it stops, and an active administrator can pass them on' '
    dfs-client admin user add --admin --here ida && dfs-client --user ida key add --mount --dir /team files &&
    dfs-client admin user disable ida 2>err && grep "mount key files has stopped" err && test_must_fail dfs-client --user files ls /team &&
    dfs-client admin user enable ida && dfs-client key set --owner admin files 2>err && test_must_be_empty err &&
    dfs-client admin user disable ida 2>err && ! grep "has stopped" err && dfs-client --user files ls /team &&
    dfs-client admin user disable it 2>err && dfs-client admin user enable it && grep "mount key server.*join its machines again" err
'

import_remote_key () { # OWNER
    echo "{\"dfs_settings\": 1, \"credentials\": {\"users\": [], \"keys\": [{\"name\": \"job@away\", \"origin\": 7, \"owner\": \"$1\",
        \"id\": \"job\", \"secret\": \"secret of job\", \"grants\": [{\"permission\": \"read\", \"dir\": \"/\"}]}]}}" |
        dfs-client admin settings import -
}
test_expect_success 'an import gives a remote key a new owner only if it had an administrator' '
    AWS_ACCESS_KEY_ID=job AWS_SECRET_ACCESS_KEY="secret of job" && import_remote_key admin && import_remote_key carl &&
    import_remote_key carl && test_must_fail import_remote_key ben && test_must_fail import_remote_key admin &&
    test "$(s3_status "$s3/bens/diary")" = 403
'

test_expect_success 'a disabled user reaches nothing' '
    dfs-client share --write /team carl && dfs-client share --reach carl | grep "write */team" && dfs-client admin user disable carl &&
    dfs-client share --reach carl >out 2>err && ! grep team out && grep disabled err &&
    test "$(dfs-client share --reach carl --json | tr -d " \n")" = "[]" && dfs-client admin user enable carl
'

test_expect_success 'the folder link of an administrator serves only what others may read' '
    dfs-client mkdir /office/project && dfs-client chmod 2770 /office/project && save anna 644 /office/project/open &&
    save anna 600 /office/project/pay && ben mkdir /office/project/own && save ben 644 /office/project/own/notes &&
    ben chmod 700 /office/project/own && new_link admin folder /office/project &&
    shows open && visit 200 file /open && visit 404 file /pay && visit 404 file /own/notes && visit 404 list /own &&
    curl -sf "$web/api/1/shared/archive?${url#link.html#}&path=/" >zip && python3 -m zipfile -e zip all &&
    test "$(find all -type f)" = all/project/open
'

test_expect_success 'a colleague sees the link that publishes a file' '
    anna share --who /office/project/open | grep "$key" && anna share --who /office/project/pay >out && ! grep "$key" out
'

test_expect_success 'a colleague cannot move an unreadable file to a folder link or a key' '
    anna mkdir /office/out /office/keyed /office/plain /office/dir && anna chmod 2770 /office/out /office/keyed /office/plain /office/dir &&
    save anna 600 /office/pay && save anna 600 /office/dir/pay && new_link anna folder /office/out && anna key add --dir /office/keyed site &&
    for to in out keyed; do unreadable ben mv /office/pay /office/$to/ && unreadable ben mv /office/dir /office/$to/ || return 1; done &&
    ben mv /office/pay /office/dir /office/plain/ && save anna 640 /office/memo && ben mv /office/memo /office/keyed/ &&
    anna mv /office/plain/pay /office/out/ && visit 404 file /pay && shows ""
'

test_expect_success FUSE 'nor can a user of a shared mount' '
    office_mount mnt && save anna 600 /office/wages && ! as_ben mv mnt/wages mnt/keyed/ && ! as_ben mv mnt/plain/dir mnt/keyed/ &&
    as_ben mv mnt/wages mnt/plain/ && as_anna mv mnt/plain/wages mnt/plain/dir mnt/keyed/ && umount mnt
'

test_expect_success FUSE,OLD 'nor can a user of a mount that sends no groups' '
    release 4 office_mount mnt && save anna 600 /office/bonus && save anna 640 /office/note && ! as_ben mv mnt/bonus mnt/keyed/ &&
    anna stat /office/bonus && as_ben mv mnt/note mnt/keyed/ && as_anna mv mnt/bonus mnt/keyed/ && umount mnt
'

test_expect_success 'a colleague cannot give an unreadable file a name that the policy of a key covers' '
    anna mkdir /office/web /office/web/all /office/web/pub-old /office/web/dir && anna chmod -R 2770 /office/web &&
    save anna 600 /office/web/pay && save anna 600 /office/web/dir/pay &&
    echo "{\"Statement\": [{\"Effect\": \"Allow\", \"Action\": \"s3:GetObject\",
        \"Resource\": [\"arn:aws:s3:::office/web/pub*\", \"arn:aws:s3:::office/web/logo\"]},
        {\"Effect\": \"Allow\", \"Action\": \"s3:*\", \"Resource\": \"arn:aws:s3:::office/web/all/*\"}]}" >policy &&
    s3_key ruled --user anna --policy policy && test "$(s3_status "$s3/office/web/pay")" = 403 &&
    for to in pub-pay pub-old/pay logo all/pay; do unreadable ben mv /office/web/pay /office/web/$to || return 1; done &&
    unreadable ben mv /office/web/dir /office/web/pub-dir && ben mv /office/web/dir /office/web/dir2 &&
    ben mkdir /office/web/dir2/sub && ben mv /office/web/dir2/pay /office/web/dir2/sub/ &&
    ben mv /office/web/pay /office/web/logo2 && ben mv /office/web/logo2 /office/plain/ &&
    anna mv /office/plain/logo2 /office/web/pub-pay && s3_curl "$s3/office/web/pub-pay" && anna key remove ruled
'

test_expect_success 'nor a name that a Deny does not cover' '
    save anna 600 /office/web/all/pay.secret &&
    echo "{\"Statement\": [{\"Effect\": \"Allow\", \"Action\": \"s3:GetObject\", \"Resource\": \"arn:aws:s3:::office/web/all/*\"},
        {\"Effect\": \"Deny\", \"Action\": \"s3:*\", \"Resource\": \"arn:aws:s3:::*.secret\"}]}" >policy &&
    s3_key denied --user anna --policy policy && unreadable ben mv /office/web/all/pay.secret /office/web/all/pay &&
    ben mv /office/web/all/pay.secret /office/web/pay && anna key remove denied
'

test_expect_success 'a linked file can have mode 600, but a successor from a colleague must admit others' '
    save anna 600 /office/offer && new_link anna file /office/offer && unsigned 200 "$web/$url" &&
    save anna 600 /office/new && unreadable ben mv /office/new /office/offer && anna mv /office/new /office/offer && unsigned 200 "$web/$url" &&
    save ben 640 /office/new && ben mv /office/new /office/offer && unsigned 404 "$web/$url" &&
    ben chmod 644 /office/offer && unsigned 200 "$web/$url"
'

test_expect_success 'an upload link needs only the modes of its creator' '
    anna mkdir /office/in && anna chmod 700 /office/in && login anna &&
    api_is 200 POST "link?kind=upload&path=/office/in&for=1h&size=1MB&files=1" && url=$(json url out) &&
    unsigned 204 -T content "$web/api/1/shared/file?${url#link.html#}&name=cv" && anna cat /office/in/cv
'

# A request for the history of a file commits the metadata, and a move does not.
test_expect_success 'without enforced modes too, a move protects old versions before it is committed' '
    dfs-client unshare --enforce-modes /office && for i in 1 2 3 4 5; do save admin 644 /team/pay$i || return 1; done &&
    dfs-client snapshot create early && for i in 1 2 3 4 5; do
        carl cat --at early /team/pay$i && dfs-client history /team/pay$i && dfs-client mv /team/pay$i /bens/ &&
            test_must_fail carl cat --at early /team/pay$i || return 1
    done
'

test_expect_success 'the metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_expect_success OLD 'below format level 6, the key of an ordinary user keeps its owner' '
    release 5 dfs-cluster init "$PWD/old" --base-port 0 --workers 1 --replicas 1 && export DFS_CONFIG=$PWD/old/cluster.cfg && patient &&
    release 5 dfs-cluster start "$PWD/old" && dfs-client mkdir /team /bens && save admin 644 /team/plan &&
    dfs-cluster stop "$PWD/old" && dfs-cluster start "$PWD/old" && dfs-client admin user add --here ben &&
    dfs-client share --private --write /bens ben && save ben 644 /bens/diary && leaver eva &&
    test_must_fail release 5 dfs-client key set --owner ben eva-script && dfs-client key add own && dfs-client key set --owner ben own &&
    dfs-client admin user transfer eva ben 2>err && grep "stays with eva.*level 6" err &&
    test_expect_code 5 dfs-client --user eva-script cat /bens/diary && cluster_down old
'

test_done
