#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3: every operation is implemented or refused; tags, CORS, forms and public ACLs"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

python=$srcdir/build-tools/python/bin/python

test_expect_success 'the manual lists exactly the operations of the route table' '
    sed -n "s/^ *{\"\([A-Za-z0-9]*\)\", \"[A-Z]*\",.*/\1/p" "$srcdir/client/gateway/s3/routes.c" | sort >routes &&
    sed -n "s/^| \(.[A-Z][^|]*\)|.*/\1/p" "$srcdir/doc/reference/s3.md" | grep -o "\`[A-Za-z0-9]*\`" | tr -d "\`" | sort >listed &&
    test $(wc -l <routes) -gt 50 && test_cmp routes listed
'

test_expect_success 'a cluster has two gateways, and only the first allows public ACLs' '
    cluster_make c --workers 2 --replicas 1 --gateways 2 &&
    sed -i "s/^\( *\)g1\$/&\n\1    s3-public = yes/" c/cluster.cfg && patient c/cluster.cfg && dfs-cluster start "$PWD/c" &&
    s3_restricted_key all && s3=http://127.0.0.1:$(gateway_port c g1 s3)
'

test_expect_success BOTO3 'each operation and option of botocore is implemented, or refused with nothing changed' '
    "$python" -B "$srcdir/t/s3/model.py" "$s3" "$srcdir/doc/reference/s3.md"
'

test_expect_success BOTO3 'conditions, checksums, tags, CORS, forms, version 2 and public ACLs work' '
    { OTHER_GATEWAY=http://127.0.0.1:$(gateway_port c g2 s3) "$python" -B "$srcdir/t/s3/features.py" "$s3" >cases || ! cat cases; } &&
    test $(grep -c "^ok" cases) -ge 14
'

# sign [cors]: presigns an upload by URL and one by form, with the defaults of boto3.
sign () {
    "$python" - "$s3" "$@" >signed.json <<-\EOF
	import boto3, json, sys
	s3 = boto3.client("s3", endpoint_url=sys.argv[1], region_name="us-east-1")
	s3.create_bucket(Bucket="browser")
	rule = {"AllowedOrigins": ["http://127.0.0.1:*"], "AllowedMethods": ["PUT", "POST"], "AllowedHeaders": ["*"], "ExposeHeaders": ["ETag"]}
	if sys.argv[2:]:
	    s3.put_bucket_cors(Bucket="browser", CORSConfiguration={"CORSRules": [rule]})
	print(json.dumps({"url": s3.generate_presigned_url("put_object", {"Bucket": "browser", "Key": "by-url"}),
	                  "form": s3.generate_presigned_post("browser", "by-form/${filename}")}))
	EOF
}
test_expect_success BOTO3,BROWSER 'Chromium uploads from another origin, but only if a CORS rule allows it' '
    sign && node "$srcdir/t/web/upload.mjs" signed.json >out && cat out && grep -x "put blocked" out &&
    test_must_fail dfs-client stat /browser/by-url && dfs-client rm -r /browser &&
    sign cors && node "$srcdir/t/web/upload.mjs" signed.json >out && cat out &&
    md5=$(printf "from the browser" | md5sum | cut -c 1-32) && grep -x "put 200 \"$md5\"" out && grep -x "post 204 \"$md5\"" out &&
    test "$(dfs-client cat /browser/by-url /browser/by-form/ü.txt)" = "from the browserfrom the browser"
'

anonymous () {
    test "$(curl -s -o /dev/null -w "%{http_code}" "$2")" = "$1"
}
test_expect_success 'a public ACL needs the gateway to allow it, and ends with its access key' '
    other=http://127.0.0.1:$(gateway_port c g2 s3) && echo x >x && dfs-client mkdir /site && s3_key publisher --dir /site &&
    s3=http://127.0.0.1:$(gateway_port c g1 s3) && test_must_fail s3_curl -H "x-amz-acl: public-read" -T x "$other/site/x" >out &&
    grep s3-public out && s3_curl -H "x-amz-acl: public-read" -T x "$s3/site/x" &&
    anonymous 200 "$s3/site/x" && anonymous 403 "$other/site/x" &&
    dfs-client key remove publisher && wait_until 10 anonymous 403 "$s3/site/x"
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
