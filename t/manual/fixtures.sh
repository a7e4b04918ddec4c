# SPDX-License-Identifier: MPL-2.0
# Functions for the hidden commands of manual pages (<!-- test: COMMAND -->).
# shellcheck shell=bash
. "$srcdir/t/lib/wait.sh"

# patient DIR: raises the heartbeat timeout, so that a busy machine does not lose a worker.
patient () {
    sed -i "/^heartbeat/,/^[a-z]/ s/timeout = .*/timeout = 60s/" "$1/cluster.cfg"
}

# use_cluster DIR: starts the cluster, and makes it the cluster of this shell.
use_cluster () {
    dfs-cluster start "$1" && eval "$(dfs-cluster env "$1")"
}

# local_cluster [INIT OPTION…]: a cluster in ~/dfs, as in the tutorial but with one broker.
local_cluster () {
    dfs-cluster init ~/dfs --workers 3 --replicas 2 "$@" && patient ~/dfs && use_cluster ~/dfs
}

# three_hosts [INIT OPTION…]: the cluster of doc/start/three-hosts.md, in /srv/dfs.
three_hosts () {
    dfs-cluster init /srv/dfs --brokers-on store1,store2,store3 --workers-on store1,store2,store3 "$@" &&
        patient /srv/dfs && dfs-cluster deploy /srv/dfs && use_cluster /srv/dfs
}

# ssh HOST COMMAND: runs the command on one of the simulated hosts, store1 to store4.
ssh () {
    "$srcdir/t/lib/nsssh" "$@"
}

healthy () {
    dfs-client status --json | grep '"health": *"ok"' >/dev/null
}

# old_minio: starts a MinIO server with the public, versioned bucket "photos". mc knows it as "old".
old_minio () {
    export PATH="$srcdir/build-tools/minio/bin:$PATH" MC_HOST_old=http://minioadmin:minioadmin@127.0.0.1:9000
    export MC_UPDATE=off
    MINIO_NOTIFY_WEBHOOK_ENABLE_PRIMARY=on MINIO_NOTIFY_WEBHOOK_ENDPOINT_PRIMARY=http://127.0.0.1:8000/events \
        MINIO_NOTIFY_WEBHOOK_AUTH_TOKEN_PRIMARY=webhook-password \
        MINIO_UPDATE=off MINIO_BROWSER=off minio server --address 127.0.0.1:9000 "$HOME/minio" >minio.log 2>&1 &
    export minio_pid=$!
    echo cat >cat.jpg && wait_until 120 curl -fs http://127.0.0.1:9000/minio/health/cluster &&
        mc mb --with-versioning old/photos && echo kitten | mc pipe --quiet old/photos/cat.jpg &&
        mc cp --quiet cat.jpg old/photos && mc anonymous set download old/photos
}

# event_receiver: records the requests to port 8080 in ./received. mc knows the gateway as "dfs".
event_receiver () {
    python3 "$srcdir/t/s3/receiver.py" received 8080 >receiver.log 2>&1 &
    PATH=$srcdir/build-tools/minio/bin:$PATH
    MC_HOST_dfs=$(dfs-client key add --s3 --manage --json events | python3 -c 'import json, sys
key = json.load(sys.stdin)
print(key["endpoint"].replace("//", "//{id}:{secret}@".format(**key)))') && export MC_HOST_dfs MC_UPDATE=off
}

# install_gallery: gives t/s3/application.py its buckets, its user and its webhook in that server.
install_gallery () {
    echo '{"Version": "2012-10-17", "Statement": [{"Effect": "Allow", "Action": ["s3:*"], "Resource":
        ["arn:aws:s3:::photos", "arn:aws:s3:::photos/*", "arn:aws:s3:::thumbs", "arn:aws:s3:::thumbs/*"]}]}' >gallery.json &&
        mc mb old/thumbs old/invoices && mc admin policy create old gallery gallery.json &&
        mc admin user add old gallery gallery-password && mc admin policy attach old gallery --user gallery &&
        mc event add old/photos arn:minio:sqs::PRIMARY:webhook --event put --prefix visitors/
}

# run_gallery ENDPOINT N: runs that application, which must then have N photos.
run_gallery () {
    python3 "$srcdir/t/s3/application.py" "$1" | grep -x "$2 photos"
}

# start_nginx: runs nginx with the server block on standard input.
start_nginx () {
    mkdir nginx && {
        echo "pid pid; master_process off; events {} http { access_log off;"
        printf "%s_temp_path temp;\n" client_body proxy fastcgi uwsgi scgi
        cat && echo "}"
    } >nginx/conf && nginx -p "$PWD/nginx" -c conf -e log
}
