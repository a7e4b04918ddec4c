# SPDX-License-Identifier: MPL-2.0
# Helpers for tests that cross the stored forms of chunks with the features for users. Source this
# file after cluster.sh and stripes.sh. A case that runs Python needs the prerequisite python3.

MiB=1048576

# forms_up NAME [init options]: starts three workers, which free unused chunks after $forms_grace. Each of
# these policies has a directory of its name:
#   cold   2+1 at commit, with compression
#   raw    4+2 at commit, without compression
#   plain  two replicas, without compression
forms_up () {
    cluster_make "$@" --workers 3 --replicas 2 && patient &&
        sed -i "s/history = .*/history = 1s\n    upload-timeout = ${forms_grace-3s}\n    reclaim-grace = ${forms_grace-3s}/" "$DFS_CONFIG" &&
        forms_configure && dfs-cluster start "$PWD/$1" &&
        policy_dir cold --replicas 2 --compress on --code 2+1 --code-after 0 &&
        policy_dir raw --replicas 2 --compress off --code 4+2 --code-after 0 &&
        policy_dir plain --replicas 2 --compress off
}

# A test may redefine this function, to change the configuration before the start.
forms_configure () {
    :
}

# policy_dir NAME OPTION…: creates a policy, and the directory /NAME under it.
policy_dir () {
    dfs-client admin policy create "$@" && dfs-client mkdir "/$1" && dfs-client admin policy assign "$1" "/$1"
}

# coded PATH… and replicated PATH…: wait until the files have that form.
coded () {
    for forms_path; do wait_until 90 is_coded "$forms_path" || return 1; done
}
replicated () {
    for forms_path; do wait_until 90 is_replicated "$forms_path" || return 1; done
}

# has_content PATH FILE [OPTION…]
has_content () {
    forms_path=$1 forms_file=$2
    shift 2
    dfs-client cat "$@" "$forms_path" >content.got && cmp content.got "$forms_file"
}

# takes PATH MIN MAX: the replicas and shards of PATH take between MIN and MAX MiB.
takes () {
    copies_of "$1" && awk -v min="$2" -v max="$3" '{ n += $4 / 1048576 } END { print n, "MiB"; exit n < min || n > max }' copies
}

# save_chunks PATH NAME: remembers the chunks of PATH, for the next function.
save_chunks () {
    copies_of "$1" && cp digests "$2.digests"
}
# saved_are NAME FORM: those chunks are all "coded", "replicated" or "gone", whether or not a file has them.
saved_are () {
    for forms_worker in w1 w2 w3; do copies_on $forms_worker || return 1; done >copies.all &&
        test "$2" = "$(awk 'NR == FNR { wanted[$1]; next } $2 in wanted { print $3 ? "coded" : "replicated"; n++ }
            END { if (!n) print "gone" }' "$1.digests" copies.all | sort -u)"
}

# put_sends SIZE ARGUMENT…: put succeeds, and reports that it has sent SIZE. Only a terminal gets that report.
put_sends () {
    forms_size=$1
    shift
    script -qec "dfs-client put $*" /dev/null </dev/null >put.log && grep ", $forms_size sent" put.log
}

# lose_worker NAME WORKER: kills a worker and waits until the leader knows it.
lose_worker () {
    dfs-cluster kill "$PWD/$1" "$2" KILL && wait_until 60 worker_is "$2" dead
}

# s3_ranges KEY FILE: reads ranges across the borders of cells, shards and chunks. FILE has 8 MiB or more.
s3_ranges () {
    for forms_range in 0-0 262143-262144 1048575-1048576 2097100-2097200 3145727-3145728 4194303-4194304 \
        1000000-7000000 8388607-8388607; do
        s3_curl -r $forms_range -o part "$s3$1" &&
            range_of "$2" ${forms_range%-*} $((${forms_range#*-} - ${forms_range%-*} + 1)) | cmp - part || return 1
    done
}

# s3_begin KEY, s3_part NUMBER CURL_OPTION… and s3_complete: the steps of one multipart upload.
s3_begin () {
    forms_key=$1 && s3_curl -X POST "$s3$1?uploads=" >upload.xml && : >parts.xml &&
        upload=$(sed -n "s|.*<UploadId>\(.*\)</UploadId>.*|\1|p" upload.xml)
}
s3_part () {
    forms_number=$1
    shift
    s3_curl -i -X PUT "$@" "$s3$forms_key?partNumber=$forms_number&uploadId=$upload" >part.reply &&
        forms_etag=$(grep -i etag part.reply | grep -oE "[0-9a-f]{32}(-[0-9]+)?") &&
        echo "<Part><PartNumber>$forms_number</PartNumber><ETag>\"$forms_etag\"</ETag></Part>" >>parts.xml
}
s3_complete () {
    s3_curl --data-binary "<CompleteMultipartUpload>$(cat parts.xml)</CompleteMultipartUpload>" \
        "$s3$forms_key?uploadId=$upload" >complete.xml && grep -q CompleteMultipartUploadResult complete.xml
}

# random_io read|write MOUNTED_FILE LOCAL_FILE SEED: see t/mount/random_io.py.
random_io () {
    python3 -B "$srcdir/t/mount/random_io.py" "$@"
}

# dfs_python STATEMENTS: runs them with the client `c`.
dfs_python () {
    forms_library=$builddir/client/.libs/libdfs.so.0
    DFS_LIBRARY=$forms_library PYTHONPATH=$srcdir/client/python ASAN_OPTIONS=detect_leaks=0 \
        LD_PRELOAD=$(ldd "$forms_library" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p') \
        python3 -B -c "import dfs; c = dfs.Client(); $1"
}
