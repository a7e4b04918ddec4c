#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No S3 request destroys or exposes more than it names, and no user fills the request slots"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/releases.sh"

keys () { # BUCKET
    s3_curl "$s3/$1" >listing && sed "s/<Key>/\n&/g" listing | sed -n "s/^<Key>\([^<]*\).*/\1/p" | xargs
}
delete_all () { # BUCKET KEY…
    delete_url="$s3/$1?delete=" && shift &&
        s3_curl -d "<Delete>$(printf "<Object><Key>%s</Key></Object>" "$@")</Delete>" "$delete_url" >deleted &&
        cat deleted && test_must_fail grep "<Error>" deleted
}
upload_part () { # PATH
    id=$(s3_curl -X POST "$s3$1?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p") &&
        s3_curl -T secret "$s3$1?partNumber=1&uploadId=$id"
}
complete_upload () { # PATH
    s3_curl -d "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$(md5sum <secret | cut -c 1-32)</ETag></Part></CompleteMultipartUpload>" \
        "$s3$1?uploadId=$id"
}
inodes () {
    for dir; do dfs-client stat --json "/bkt/$dir" >stat.json && json inode stat.json || return; done
}
prepare () {
    echo s3-plaintext-marker >secret && echo x >x && dfs-client mkdir /bkt && s3_key job --dir /bkt &&
        dfs-client admin user add anna --here --read / && dfs-client admin policy create other --replicas 1
}

# shared_cases PREREQUISITE CLUSTER: the cases that pass at format level 3 too.
shared_cases () {
    cluster=$2
    test_expect_success "$1" "$2: an emptied prefix stays encrypted" '
        dfs-client mkdir --encrypt managed /bkt/hr && s3_curl -T secret "$s3/bkt/hr/a" && test "$(keys bkt)" = "hr/ hr/a" &&
        for order in "hr/a hr/" "hr/ hr/a" "hr/ hr/a hr/"; do
            delete_all bkt $order && test -z "$(keys bkt)" && test "$(s3_status -I "$s3/bkt/hr/")" = 404 &&
            s3_curl -D head -T secret "$s3/bkt/hr/a" && grep AES256 head || return 1
        done && files_lack s3-plaintext-marker $cluster/data && delete_all bkt hr/a &&
        s3_curl -X PUT "$s3/bkt/hr/" && test "$(keys bkt)" = hr/ && s3_curl -X DELETE "$s3/bkt/hr/" &&
        s3_curl -X PUT -d data "$s3/bkt/hr/" && s3_curl -X DELETE -H "If-Match: *" "$s3/bkt/hr/" &&
        test -z "$(keys bkt)" && inodes hr
    '
    test_expect_success "$1" "$2: each other setting keeps its directory too" '
        kept="policy private quota share" && for d in $kept none; do dfs-client mkdir /bkt/$d || return 1; done &&
        dfs-client admin policy assign other /bkt/policy && dfs-client quota /bkt/quota 1MiB && dfs-client share /bkt/share anna &&
        dfs-client share /bkt/private --private && dfs-client share /bkt/private s3-user --write && inodes $kept >before &&
        delete_all bkt $(keys bkt) && test -z "$(keys bkt)" && inodes $kept >after && test_cmp before after &&
        test_must_fail dfs-client stat /bkt/none
    '
    test_expect_success "$1" "$2: a reader of / cannot read the parts of a private object" '
        upload_part /bkt/private/pay && part=/.dfs/uploads/$id/00001 && dfs-client cat $part | cmp - secret &&
        dfs-client snapshot create during && test_expect_code 5 dfs-client --user anna cat $part &&
        complete_upload /bkt/private/pay && test_expect_code 5 dfs-client --user anna cat --at during $part &&
        delete_all bkt private/pay
    '
}

test_expect_success OLD 'a cluster stays at format level 3' '
    release 3 cluster_up level3 --workers 1 --replicas 1 --gateways 1 --master-key && release 3 dfs-cluster stop level3 &&
    export DFS_CONFIG=$PWD/level3/cluster.cfg && dfs-cluster start level3 && prepare
'
shared_cases OLD level3
test_expect_success OLD 'that cluster stops' 'cluster_down level3'

test_expect_success 'a new cluster has a key for one bucket' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 --master-key && prepare
'

test_expect_success 'users of / can neither read nor replace the parts of an object under enforced modes' '
    dfs-client mkdir /modes && dfs-client share /modes --enforce-modes && dfs-client chmod 777 /modes &&
    dfs-client admin user add ben --here --write / && dfs-client admin id set s3-user 1001:1001 && (
        mkdir diary && cd diary && echo diary >secret && echo x >x &&
        s3_key diary && dfs-client --user s3-user mkdir /modes/own && dfs-client --user s3-user chmod 700 /modes/own &&
        upload_part /modes/own/diary && part=/.dfs/uploads/$id/00001 && dfs-client snapshot create unfinished &&
        test_expect_code 5 dfs-client --user anna cat $part && test_expect_code 5 dfs-client --user ben put x $part &&
        dfs-client ls -l /.dfs/uploads | grep "^drwx------.*$id" &&
        (s3_key colleague --owner ben && test "$(s3_status -T x "$s3/modes/own/diary?partNumber=1&uploadId=$id")" = 403) &&
        complete_upload /modes/own/diary && s3_curl "$s3/modes/own/diary" | cmp - secret &&
        test_expect_code 5 dfs-client --user anna cat --at unfinished $part
    ) && dfs-client unshare /modes --enforce-modes
'
shared_cases "" c

test_expect_success 'the brokers keep the directory of an access key, but not one that is no longer shared' '
    dfs-client mkdir /bkt/job && dfs-client key add other --dir /bkt/job &&
    test "$(s3_status -X DELETE "$s3/bkt/job/")" = 409 && dfs-client --user other ls /bkt/job &&
    dfs-client key remove other && dfs-client unshare /bkt/share anna && delete_all bkt job/ share/ &&
    test_must_fail dfs-client stat /bkt/job && test_must_fail dfs-client stat /bkt/share
'

test_expect_success 'a private subdirectory denies a key only that directory' '
    dfs-client mkdir /bkt/closed && dfs-client put x /bkt/closed/x && dfs-client share /bkt/closed --private &&
    s3_key second --dir /bkt && s3_curl -T x "$s3/bkt/x" && s3_curl "$s3/bkt?delimiter=%2F" | grep "<Key>x<" &&
    for request in "$s3/bkt/closed/x" "-T x $s3/bkt/closed/y" "-X DELETE $s3/bkt/closed/x" "-X DELETE $s3/bkt/closed/" \
        "$s3/bkt?prefix=closed%2F" "$s3/bkt" "-X PUT -H x-amz-copy-source:bkt/closed/x $s3/bkt/y"; do
        test "$(s3_status $request)" = 403 || { echo "$request"; return 1; }
    done && dfs-client rm -r /bkt/closed /bkt/x
'

test_expect_success 'a writer of / cannot move the uploads out of their protection' '
    dfs-client admin user add mover --here --write / && dfs-client --user mover mkdir /movable && dfs-client --user mover mv /movable /moved &&
    test_expect_code 5 dfs-client --user mover mv /.dfs /exposed && test_expect_code 5 dfs-client --user mover mv /.dfs/uploads /exposed &&
    test_expect_code 5 dfs-client --user mover rm -r /.dfs && dfs-client --user mover rmdir /moved
'

test_expect_success 'a failed copy keeps the earlier part' '
    random_file big 200000 1 && s3_curl -T big "$s3/bkt/big" && upload_part /bkt/parts && dfs-client quota --owner s3-user 300000 &&
    ! s3_curl -X PUT -H "x-amz-copy-source: bkt/big" -H "X-Amz-Copy-Source-Range: bytes=0-199999" \
        "$s3/bkt/parts?partNumber=1&uploadId=$id" >out && cat out && grep QuotaExceeded out &&
    dfs-client quota --owner s3-user none && test "$(dfs-client ls /.dfs/uploads/$id | xargs)" = "00001 to" &&
    complete_upload /bkt/parts && delete_all bkt big parts
'

test_expect_success 'an upload that began encrypted is not completed in plaintext' '
    upload_part /bkt/hr/late && dfs-client mv /bkt/hr /bkt/staff && ! complete_upload /bkt/hr/late &&
    test_must_fail dfs-client stat /bkt/hr && dfs-client mv /bkt/staff /bkt/hr && complete_upload /bkt/hr/late &&
    delete_all bkt hr/late
'

test_expect_success 'DeleteBucket removes no encrypted or private directory' '
    s3_key all && dfs-client mkdir --encrypt managed /secret && test "$(s3_status -X DELETE "$s3/secret")" = 409 &&
    for d in hr private; do
        test "$(s3_status -X DELETE "$s3/bkt")" = 409 && inodes quota && dfs-client rmdir /bkt/$d || return 1
    done &&
    (s3_key inside --dir /bkt && test "$(s3_status -X DELETE "$s3/bkt")" = 403) && inodes quota &&
    s3_curl -X DELETE "$s3/bkt" && test_must_fail dfs-client stat /bkt
'

test_expect_success 'DeleteBucket aborts the uploads of its own bucket, unless it is refused' '
    dfs-client mkdir /stays /goes && upload_part /stays/k && stays=$id && (s3_key narrow --dir /goes && upload_part /goes/narrow) &&
    upload_part /goes/other && other=/.dfs/uploads/$id && mkdir link &&
    ln -s "bucket=goes&key=other&mtime=0&dir=/other-root/goes" link/to && dfs-client sync link/ :$other &&
    upload_part /goes/k && (s3_key visitor --dir /goes && test "$(s3_status -X DELETE "$s3/goes")" = 403) &&
    test $(s3_curl "$s3/goes?uploads=" | grep -o "<Upload>" | wc -l) = 2 &&
    s3_curl -X DELETE "$s3/goes" && s3_curl -X PUT "$s3/goes" && s3_curl "$s3/goes?uploads=" >uploads && ! grep "<Upload>" uploads &&
    test "$(s3_status "$s3/goes/k?uploadId=$id")" = 404 && dfs-client stat $other/00001 && id=$stays && complete_upload /stays/k
'

# stream URL FILE [ALTERATION]: uploads FILE in signed chunks, and prints the status and the reply.
stream () {
    python3 -BS "$srcdir/t/s3/signed_stream.py" "$@"
}
test_expect_success 'a signed stream that was altered replaces no object and no part' '
    dfs-client mkdir /signed && random_file first 30000 1 && random_file second 30000 2 && upload_part /signed/parts &&
    for url in "$s3/signed/object" "$s3/signed/parts?partNumber=1&uploadId=$id"; do
        stream "$url" first | grep "^200" && stream "$url" first trailer | grep "^200" &&
        for alteration in data order end trailer-checksum; do
            stream "$url" second $alteration | grep "^403 .*SignatureDoesNotMatch" || return 1
        done || return 1
    done && dfs-client cat /signed/object | cmp - first && dfs-client cat /.dfs/uploads/$id/00001 | cmp - first
'

test_expect_success 'a body that differs from its signed hash replaces no object' '
    curl -sS --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -T second \
        -H "x-amz-content-sha256: $(sha256sum <first | cut -c 1-64)" "$s3/signed/object" | grep XAmzContentSHA256Mismatch &&
    dfs-client cat /signed/object | cmp - first
'

credential () { # KEY [OPTION…]
    s3_key "$@" >&2 && echo "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY"
}
session () { # USER
    DFS_USER=$1 login >&2 && awk '/dfs_/ { print $6 "=" $7 }' cookies
}
while_busy () {
    python3 -B "$srcdir/t/s3/slots.py" "$@"
}
test_expect_success 'one user with several keys or sessions leaves request slots to the others' '
    dfs-client put -p x /busy/x && web=http://127.0.0.1:$(gateway_port c g1 web) &&
    while_busy "$s3/busy/new" "$(credential one),$(credential two)" \
        curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user "$(credential annas --owner anna --read --dir /busy)" "$s3/busy/x" &&
    while_busy "$web/api/1/file?path=/busy/new" "$(session s3-user),$(session s3-user)" \
        curl -fsS --fail-early -b "$(session anna)" "$web/api/1/file?path=/busy/x" "$web/" -o got -o page && cmp x got &&
    wait_until 60 s3_curl -T x "$s3/busy/new"
'

# The secret is wrong, so the error tells whether the gateway knows the key.
older_key_gets () {
    curl -s --aws-sigv4 aws:amz:us-east-1:s3 --user DFSABCDEFGHIJKLMNOPQ:none "$s3/busy/x" | grep "<Code>$1"
}
test_expect_success 'an older access key ends when an earlier file replaces its file' '
    echo "[]" | dfs-client put -p - /.dfs/none &&
    echo "[{\"name\":\"old\",\"id\":\"DFSABCDEFGHIJKLMNOPQ\",\"dir\":\"/\",\"read_only\":true}]" | dfs-client put - /.dfs/s3-keys &&
    dfs-cluster stop c g1 && sed -i "s/user = gateway/user = admin/" c/cluster.cfg && dfs-cluster start c g1 &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && older_key_gets SignatureDoesNotMatch &&
    dfs-client mv /.dfs/none /.dfs/s3-keys && wait_at_most 20 older_key_gets InvalidAccessKeyId
'

# Prints the secret of that key, which older releases derived from the key of the gateway's user.
older_secret () {
    python3 - c/keys/user-admin_secret <<-\EOF
	import base64, hmac, re, string, sys
	digits = string.digits + string.ascii_letters + ".-:+=^!/*?&<>()[]{}@%$#"
	text = re.search('secret-key = "(.{40})"', open(sys.argv[1]).read())[1]
	key = b"".join(sum(digits.index(text[i + n]) * 85 ** (4 - n) for n in range(5)).to_bytes(4, "big") for i in range(0, 40, 5))
	for purpose in b"gateway", b"s3 secret DFSABCDEFGHIJKLMNOPQ":
	    key = hmac.digest(key, purpose, "sha256")
	print(base64.b64encode(key[:30]).decode())
	EOF
}
test_expect_success 'an older access key reads and writes only as its entry allows' '
    echo "[{\"name\":\"old\",\"id\":\"DFSABCDEFGHIJKLMNOPQ\",\"dir\":\"/busy\",\"read_only\":true}]" | dfs-client put - /.dfs/s3-keys &&
    AWS_ACCESS_KEY_ID=DFSABCDEFGHIJKLMNOPQ && AWS_SECRET_ACCESS_KEY=$(older_secret) && wait_until 60 s3_curl "$s3/busy/x" &&
    test "$(s3_status -T x "$s3/busy/older")" = 403 && test "$(s3_status "$s3/bkt")" = 403
'

test_expect_success 'it cannot watch a bucket, because the brokers would check the permissions of the gateway' '
    test "$(s3_status --max-time 60 "$s3/busy?events=s3%3AObjectCreated%3A%2A")" = 403
'

test_expect_success 'it cannot create a temporary credential' '
    curl -s --aws-sigv4 aws:amz:us-east-1:sts --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" -d Action=AssumeRole "$s3/" >out &&
    cat out && grep "AccessDenied.*key add --s3" out
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
