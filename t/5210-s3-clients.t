#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="S3 as people use it: a tree goes up, is synced twice, comes back and goes"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"

aws=/usr/bin/aws
test -x $aws || aws=$(command -v aws)
unset AWS_CA_BUNDLE # of the outside world; one rclone cannot read it

test_expect_success 'a cluster, a key, and a tree with a file of several parts' '
    cluster_up c --workers 2 --gateways 1 && s3_restricted_key all &&
    mkdir -p "tree/a b/ü" && random_file tree/long 20000000 1 && random_file "tree/a b/1" 70000 2 &&
    : >tree/empty && echo x >"tree/a b/ü/+&%.txt"
'

test_expect_success 'restore brings back the objects of a prefix that was deleted one by one' '
    dfs-client mkdir /album && s3_curl -T tree/empty "$s3/album/2026/a" && s3_curl -T tree/empty "$s3/album/2026/b" &&
    s3_curl -X DELETE "$s3/album/2026/a" && s3_curl -X DELETE "$s3/album/2026/b" &&
    test_expect_code 3 dfs-client stat /album/2026 && dfs-client restore /album/2026 &&
    test "$(dfs-client ls /album/2026 | xargs)" = "a b"
'

# compare DIR: what the command line gives, and DIR, are the tree.
compare () {
    rm -rf got && mkdir got && dfs-client get -r "$1" got/ && diff -r tree "got/$(basename "$1")" && diff -r tree "$2"
}

test_expect_success rclone 'rclone' '
    printf "[d]\ntype = s3\nprovider = Other\nenv_auth = true\nendpoint = %s\n" "$s3" >rclone.conf &&
    RCLONE_CONFIG=$PWD/rclone.conf && export RCLONE_CONFIG &&
    rclone copy tree d:rclone/t && rclone check --size-only tree d:rclone/t &&
    rclone sync -v tree d:rclone/t 2>again && cat again && grep "nothing to transfer" again &&
    rclone copy d:rclone/t by-rclone && compare /rclone/t by-rclone &&
    rclone purge d:rclone && test_must_fail dfs-client stat /rclone
'

test_expect_success s3cmd,LONG 's3cmd' '
    cat >s3cfg <<-EOF &&
	[default]
	access_key = $AWS_ACCESS_KEY_ID
	secret_key = $AWS_SECRET_ACCESS_KEY
	host_base = ${s3#http://}
	host_bucket = ${s3#http://}
	use_https = False
	EOF
    s3cmd="s3cmd -c s3cfg --no-progress" && $s3cmd mb s3://s3cmd && $s3cmd sync tree/ s3://s3cmd/t/ &&
    $s3cmd sync tree/ s3://s3cmd/t/ >again && cat again && test_must_fail grep upload again &&
    mkdir by-s3cmd && $s3cmd get -r s3://s3cmd/t/ by-s3cmd/ && compare /s3cmd/t by-s3cmd &&
    $s3cmd del -r -f s3://s3cmd && $s3cmd rb s3://s3cmd
'

test_expect_success aws,LONG 'aws' '
    s3api="$aws --endpoint-url $s3 --region us-east-1 s3" && $s3api mb s3://awscli &&
    $s3api sync --no-progress tree s3://awscli/t && $s3api sync --no-progress tree s3://awscli/t >again && test ! -s again &&
    $s3api cp --no-progress --recursive s3://awscli/t by-aws && compare /awscli/t by-aws &&
    $s3api rm --recursive s3://awscli && $s3api rb s3://awscli
'

test_expect_success restic 'restic: backups, their check, restore and prune' '
    RESTIC_PASSWORD=x RESTIC_REPOSITORY=s3:$s3/backups RESTIC_CACHE_DIR=$PWD/cache &&
    export RESTIC_PASSWORD RESTIC_REPOSITORY RESTIC_CACHE_DIR && restic init && restic backup tree &&
    echo more >tree/more && restic backup tree && restic check --read-data && restic restore latest --target by-restic &&
    diff -r tree by-restic/tree && restic forget --keep-last 1 --prune && restic check --read-data &&
    test $(restic snapshots --json | grep -o short_id | wc -l) = 1 && rm tree/more
'

test_expect_success restic 'restic with a key that only adds: backups go in, and none that is there can be destroyed' '
    old_id=$AWS_ACCESS_KEY_ID old_secret=$AWS_SECRET_ACCESS_KEY && first=$(restic list snapshots) && test -n "$first" &&
    s3_key vault --dir=/backups --add && echo again >tree/more && restic backup tree && restic check && rm tree/more &&
    test $(restic snapshots --json | grep -o short_id | wc -l) = 2 && test "$(s3_status -X DELETE "$s3/backups/snapshots/$first")" = 403 &&
    AWS_ACCESS_KEY_ID=$old_id AWS_SECRET_ACCESS_KEY=$old_secret
'

test_expect_success s3fs,FUSE 's3fs' '
    s3_curl -X PUT "$s3/s3fs" && mkdir mnt && echo "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" >password &&
    chmod 600 password && s3fs s3fs mnt -o "url=$s3,use_path_request_style,passwd_file=password" &&
    { cp -r tree mnt/t && mv mnt/t/empty mnt/t/moved && mv mnt/t/moved mnt/t/empty && compare /s3fs/t mnt/t &&
        rm -r mnt/t && dfs-client ls /s3fs >left; code=$?; umount mnt; test $code = 0; } && test ! -s left
'

test_expect_success AWS_SDK 'clients of today, with the checksums that they send by themselves' '
    node "$srcdir/t/s3/modern.mjs" "$s3"
'

test_expect_success 'it stops' 'cluster_down c'

test_done
