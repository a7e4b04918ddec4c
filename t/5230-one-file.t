#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every interface creates and replaces files by the same rules"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
fuse_prereq
skip_all_without FUSE
DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0 PYTHONPATH=$srcdir/client/python
asan=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')
export DFS_LIBRARY PYTHONPATH

python_write () { # MODE PATH
    ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$asan python3 -B -c "import dfs, sys
with dfs.open(sys.argv[2], sys.argv[1]) as f: f.write('new\n')" "$@"
}
# Each of these stores the file ./new at a path.
by_pipe () { echo new | dfs-client put - "$1"; }
by_redirection () { dfs-client put - "$1" <new; }
by_python () { python_write w "$1"; }
by_web () { api PUT "file?path=$1" -f -T new; }
by_put () { s3_curl -T new "$s3$1"; }
by_copy () { s3_curl -X PUT -H "x-amz-copy-source: /bucket/new" "$s3$1"; }
by_parts () {
    id=$(s3_curl -X POST "$s3$1?uploads=" | sed -n "s/.*<UploadId>\(.*\)<.UploadId>.*/\1/p") &&
        s3_curl -T new "$s3$1?partNumber=1&uploadId=$id" &&
        s3_curl --data "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>$(md5sum <new | cut -c 1-32)</ETag></Part></CompleteMultipartUpload>" \
            "$s3$1?uploadId=$id"
}
keys () { # QUERY
    s3_curl "$s3/$1" | grep -o "<\(Key\|CommonPrefixes><Prefix\)>[^<]*" | sed "s/.*>//" | xargs
}

test_expect_success 'a cluster has a mount and a gateway' '
    cluster_up c --workers 1 --replicas 1 --gateways 1 && mkdir mnt && mount_at mnt cache=0s && s3_restricted_key all && login &&
    web=http://127.0.0.1:$(gateway_port c g1 web) && echo new >new && echo old >old && mkdir mnt/bucket && by_put /bucket/new
'

for by in pipe redirection python web put copy parts; do
    test_expect_success "$by: a replaced file keeps its mode, owner and group, and its other links stay unchanged" '
        top=/bucket/$by && mkdir -p mnt$top/day1 && cp old mnt$top/day1/f && chown 1000:2000 mnt$top/day1/f &&
        chmod 600 mnt$top/day1/f && cp -al mnt$top/day1 mnt$top/day2 && by_$by $top/day2/f &&
        cmp old mnt$top/day1/f && cmp new mnt$top/day2/f &&
        test "$(stat -c "%a %u:%g %h" mnt$top/day1/f mnt$top/day2/f | uniq)" = "600 1000:2000 1" &&
        chmod 4755 mnt$top/day1/f && by_$by $top/day1/f && test "$(stat -c "%a %u:%g" mnt$top/day1/f)" = "755 1000:2000"
    '
    test_expect_success "$by: a new file gets the group of a set-group-ID directory" '
        chgrp 3000 mnt$top && chmod g+s mnt$top && by_$by $top/created && test "$(stat -c "%a %g" mnt$top/created)" = "644 3000"
    '
done

test_expect_success 'an append keeps the mode and changes every link; new directories inherit the group' '
    cp old mnt/a && chmod 600 mnt/a && ln mnt/a mnt/b && dfs-client append new /a && python_write a /b &&
    cat old new new | cmp - mnt/a && test "$(stat -c "%a %h" mnt/b)" = "600 2" &&
    by_put /bucket/put/x/y/z && dfs-client mkdir /bucket/put/d && test "$(stat -c "%a %g" mnt/bucket/put/x/y mnt/bucket/put/d | uniq)" = "2755 3000" &&
    (umask 077 && by_pipe /private && by_pipe /bucket/new) && test "$(stat -c %a mnt/private mnt/bucket/new | xargs)" = "600 644"
'

test_expect_success 'the marker of an implicit directory is no mode, and a real set-user-ID bit is no marker' '
    mkdir mnt/modes && by_put /modes/d/a && by_put /modes/s/a && test "$(stat -c %a mnt/modes/d)" = 755 &&
    dfs-client ls -l /modes >out && test_must_fail grep "^drws" out && chmod 4755 mnt/modes/s && test "$(stat -c %a mnt/modes/s)" = 4755 &&
    test "$(keys modes)" = "d/a s/ s/a" && dfs-client cp -r /modes /copied && test "$(keys copied)" = "d/a s/ s/a" &&
    s3_curl -X DELETE "$s3/modes/d/a" "$s3/modes/s/a" && test "$(ls mnt/modes)" = s
'

test_expect_success 'a directory that was given a setting outlives its objects' '
    mkdir mnt/kept && dfs-client admin user add anna --here && dfs-client admin policy create other --replicas 1 &&
    for d in attribute key none owner policy private quota share; do by_put /kept/$d/a || return 1; done &&
    python3 -c "import os; os.setxattr(\"mnt/kept/attribute\", \"user.a\", b\"1\")" && dfs-client key add k --dir /kept/key &&
    chown 1000 mnt/kept/owner && dfs-client admin policy assign other /kept/policy && dfs-client share /kept/private --private &&
    dfs-client share /kept/private s3-user --write &&
    dfs-client quota /kept/quota 1MiB && dfs-client share /kept/share anna &&
    for d in $(ls mnt/kept); do s3_curl -X DELETE "$s3/kept/$d/a" || return 1; done &&
    test "$(ls mnt/kept | xargs)" = "attribute key owner policy private quota share" &&
    dfs-client quota --json /kept/quota >out && test "$(json 0.quota_bytes out)" = 1048576 && test $(stat -c %u mnt/kept/owner) = 1000
'

test_expect_success 'a file is a file again when the keys below it are deleted' '
    cp old mnt/bucket/report && by_put /bucket/report/x && s3_curl -X DELETE "$s3/bucket/report/x" && cmp old mnt/bucket/report
'

test_expect_success 'the listing and DeleteBucket agree' '
    mkdir mnt/agree && by_put /agree/dir/sub/a && rm mnt/agree/dir/sub/a &&
    test "$(keys agree)" = dir/sub/ && test "$(keys "agree?delimiter=%2F")" = dir/ && s3_curl -I "$s3/agree/dir/sub/" &&
    test "$(s3_status -I "$s3/agree/dir/")" = 404 && test "$(s3_status -X DELETE "$s3/agree")" = 409 &&
    s3_curl -X DELETE "$s3/agree/dir/sub/" && test -z "$(keys "agree?delimiter=%2F")" &&
    ln -s x mnt/agree/link && test_must_fail s3_curl -X DELETE "$s3/agree" >out && grep "symbolic links" out &&
    rm mnt/agree/link && s3_curl -X DELETE "$s3/agree" &&
    cp old mnt/a-file && test "$(s3_status -X PUT "$s3/a-file")" = 409
'

aws=/usr/bin/aws
test -x $aws || aws=$(command -v aws)
test_expect_success aws 'aws s3 sync fetches a file whose name is not UTF-8' '
    mkdir mnt/latin && cp old "mnt/latin/$(printf "caf\351.txt")" &&
    s3api="env -u AWS_CA_BUNDLE LC_ALL=C.UTF-8 $aws --endpoint-url $s3 --region us-east-1 s3" && $s3api sync s3://latin fetched && cmp old fetched/caf* &&
    $s3api rb --force s3://latin && test ! -e mnt/latin
'

test_expect_success 'the cluster stops, and its metadata is consistent' '
    umount mnt && cluster_down c && dfs-broker --config c/cluster.cfg --node b1 --fsck
'

test_done
