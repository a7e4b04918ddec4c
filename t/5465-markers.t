#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No interface leaves plaintext, or a digest of it, on any disk of an encrypted cluster"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/bucket.sh"
. "$srcdir/t/lib/forms.sh"
fuse_prereq

interfaces="put pipe append s3 multipart web"
test_have_prereq python3 && interfaces="$interfaces python"
test_have_prereq FUSE && interfaces="$interfaces mount overwrite"

# marked NAME BYTES: writes incompressible content that starts with a line of its own.
marked () {
    { echo "marker-of-$1-in-plaintext" && "$builddir/t/lib/random" "$2" "$1"; } >"files/$1"
}

# store_through INTERFACE NAME PATH
store_through () {
    case $1 in
    put) dfs-client put "files/$2" "$3" ;;
    pipe) tee <"files/$2" | dfs-client put - "$3" ;;
    append) : >empty && dfs-client put empty "$3" && dfs-client append "files/$2" "$3" ;;
    s3) s3_curl -T "files/$2" -H "x-amz-checksum-sha256: $(openssl dgst -sha256 -binary "files/$2" | base64)" "$s3$3" ;;
    multipart) s3_begin "$3" && s3_part 1 -T "files/$2" && s3_complete ;;
    web) api PUT "file?path=$3" -f -T "files/$2" ;;
    python) dfs_python "f = c.open('$3', 'wb'); f.write(open('files/$2', 'rb').read()); f.close()" ;;
    mount) cp "files/$2" "m$3" ;;
    overwrite) echo old >"m$3" && dd if="files/$2" of="m$3" bs=2M conv=notrunc status=none ;;
    esac
}

backup_is_current () {
    dfs-client stat --json /data/last >last.json && dfs-cluster resurrect --look c >backups &&
        awk "\$2 == \"names\" && \$3 >= $(json version last.json)" backups | grep .
}

# fill: stores every file in /data, lets the large ones move to a bucket, and takes a backup.
fill () {
    s3_key all && web=http://127.0.0.1:$(gateway_port c g1 web) && login && dfs-client mkdir -p /data /cold &&
        dfs-client admin policy create cold --replicas 2 --bucket-after 0 && dfs-client admin policy assign cold /cold &&
        { ! test_have_prereq FUSE || { mkdir -p m && mount_at m; }; } &&
        for interface in $interfaces; do
            for name in "$interface-small" "$interface-large"; do
                store_through "$interface" "$name" "/data/$name" &&
                    dfs-client get "/data/$name" got && cmp "files/$name" got || return 1
            done
        done &&
        { ! test_have_prereq FUSE || umount m; } &&
        add_bucket cold && dfs-client put files/bucket /cold/ && wait_until 60 in_bucket 1 &&
        dfs-client admin backup backup && dfs-client put files/backup /data/last &&
        dfs-client admin backup --add backup && wait_until 60 backup_is_current && cluster_down c
}

# search DIRECTORY…: prints each marker, and each SHA-256 or MD5 of a file, that occurs there.
search () {
    python3 -B "$srcdir/t/lib/find_plaintext.py" files "$@"
}

test_expect_success python3 'without encryption, the search finds every file and its digest' '
    mkdir files && marked bucket 1500000 && marked backup 100 &&
    for interface in $interfaces; do marked $interface-small 100 && marked $interface-large 300000 || return 1; done &&
    s3_start && cluster_up c --brokers 3 --workers 2 --replicas 2 --gateways 1 && fill && s3_stop &&
    search c >found &&
    for file in files/*; do
        test $file = files/bucket || { grep -x "${file#*/} content" found && grep -x "${file#*/} sha256" found; } || return 1
    done &&
    grep -x "s3-large md5" found && search s3 >found && grep -x "bucket content" found && grep -x "bucket sha256" found &&
    search backup >found && grep -x "put-small content" found && grep -x "backup content" found
'

test_expect_success python3 'with init --encrypt, it finds nothing in any data directory, log, backup or bucket' '
    rm -r c s3 backup && s3_start && cluster_up c --brokers 3 --workers 2 --replicas 2 --gateways 1 --encrypt &&
    fill && s3_stop && search c s3 backup >found && test_must_be_empty found
'

test_expect_success python3 'a tenant that is created while a gateway and a mount run is protected too' '
    rm -r c s3 backup && cluster_up c --brokers 3 --workers 2 --replicas 2 --gateways 1 --master-key &&
    s3_key all && web=http://127.0.0.1:$(gateway_port c g1 web) && login && { ! test_have_prereq FUSE || mount_at m; } && dfs-client mkdir /plain && echo plain >plain &&
    s3_curl -T plain "$s3/plain/first" && api PUT "file?path=/plain/second" -f -T plain &&
    dfs-client mkdir --encrypt managed /data &&
    for interface in $interfaces; do
        store_through $interface $interface-small /data/$interface-small &&
        store_through $interface $interface-large /data/$interface-large || return 1
    done &&
    { ! test_have_prereq FUSE || umount m; } && cluster_down c && search c >found && test_must_be_empty found
'

test_done
