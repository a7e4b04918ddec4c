#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="Containers: the image runs in Podman, alone, with Compose, and as the pods of the Kubernetes manifest"
. "${srcdir:-.}/t/containers/lib.sh"

export DFS_ACCESS_KEY_ID=app DFS_SECRET_ACCESS_KEY=app-secret
manifest=$srcdir/etc/kubernetes/dfs.yaml
head -c 300000 /dev/urandom >file

utc () {
    date -u -d "$1" +%FT%H:%M
}

test_expect_success 'etc/container/build builds the image, and imports it into Podman' '
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL "$srcdir/etc/container/build" &&
    podman image exists dfs:latest
'

# The build uses the machine's network for apt. Chroot isolation needs no cgroups.
test_expect_success 'the Containerfile builds on a local Debian base image' '
    base=$("$srcdir/t/lib/debian-root" "$(. /etc/os-release && echo "$VERSION_CODENAME")") &&
    tar -C "$base" -c . | podman import - localhost/base &&
    command podman build --pull-never --from localhost/base --isolation chroot --layers=false \
        -t from-containerfile -f "$srcdir/etc/container/Containerfile" "$srcdir"
'
go_offline || exit 1

# --- single containers ---

serve () { # IMAGE
    podman run -d --replace --name single -p 9000:9080 -v single:/dfs/data \
        -e DFS_ACCESS_KEY_ID -e DFS_SECRET_ACCESS_KEY "$1" && ready single
}
stops_cleanly () {
    podman stop --time 600 "$1" && test "$(podman wait "$1")" = 0
}

test_expect_success 'without a configuration, the container is an S3 server' '
    serve from-containerfile &&
    s3 -X PUT http://127.0.0.1:9000/bucket &&
    s3 -T file http://127.0.0.1:9000/bucket/file &&
    podman exec single dfs-node dfs-client cat /bucket/file | cmp - file &&
    stops_cleanly single
'

test_expect_success 'a new container serves the same volume after fsGroup has changed it' '
    fs_group "$(volume single)" &&
    serve dfs &&
    s3 http://127.0.0.1:9000/bucket/file | cmp - file &&
    stops_cleanly single
'

test_expect_success 'a key that all users can read is still refused' '
    chmod 664 "$(volume single)"/keys/*admin_secret &&
    ! podman run --rm -v single:/dfs/data dfs dfs-client status 2>err &&
    grep "accessible to other users" err
'

# Each node has its own copy of the keys, at paths that cluster.cfg sets. The host network is the test's namespace.
test_expect_success 'every role starts after fsGroup, if the volume holds its keys' '
    podman run --rm -v roles:/dfs dfs dfs-cluster init --workers 1 --gateways 1 --encrypt /dfs/new &&
    dir=$(volume roles) &&
    mv "$dir/new/keys/master-key" "$dir/master key" && mv "$dir/new/keys" "$dir/secrets" &&
    sed "/^    keys =/d; /^cluster/a\    keys = secrets # moved\n    master-key-file = \"/dfs/master key\"" \
        "$dir/new/cluster.cfg" >"$dir/cluster.cfg" &&
    printf "%s\n" links "    l1" "        host = 127.0.0.1" >>"$dir/cluster.cfg" &&
    cp -p "$dir"/secrets/user-{admin,link}_secret &&
    for node in b1 w1 g1 l1; do
        podman volume create $node && cp -a "$dir/." "$(volume $node)" && fs_group "$(volume $node)" &&
        podman run -d --name $node --hostname $node --network host -v $node:/dfs \
            -e DFS_NEW_UNTIL="$(utc "+1 day")" dfs &&
        ready $node || return 1
    done &&
    podman exec -i g1 dfs-node dfs-client put - /file <file &&
    podman exec l1 dfs-node dfs-client cat /file | cmp - file &&
    for node in l1 g1 w1 b1; do
        stops_cleanly $node && podman logs $node >log 2>&1 && ! grep _secret log || return 1
    done
'

test_expect_success 'a node refuses a lost disk after DFS_NEW_UNTIL, and is not ready' '
    dir=$(volume w1) &&
    rm -r "$dir/data/w1" && touch "$dir/run/w1.ready" &&
    ! podman run --rm --hostname w1 -v w1:/dfs -e DFS_NEW_UNTIL="$(utc "-1 minute")" dfs 2>err &&
    grep "is the disk mounted" err &&
    test ! -e "$dir/data/w1/dfs-mark" &&
    test_expect_code 1 podman run --rm --hostname w1 -v w1:/dfs dfs --ready
'

test_expect_success 'a host name that is not in cluster.cfg is refused' '
    test_expect_code 2 podman run --rm --hostname w9 -v w1:/dfs dfs 2>err &&
    grep "no node named w9" err
'

# --- Compose ---

test_expect_success CONDA 'Compose runs a cluster, which keeps its files after "down" and "up"' '
    podman_api_up &&
    compose run --rm init &&
    DFS_NEW_UNTIL=$(utc "+1 day") compose up -d &&
    ready dfs-{b,w}{1,2,3}-1 && wait_until 60 compose run --rm client status --check &&
    compose run --rm client put - /file <file &&
    compose down && compose up -d &&
    ready dfs-{b,w}{1,2,3}-1 && wait_until 60 compose run --rm client status --check &&
    compose run --rm client cat /file | cmp - file &&
    compose down -v
'

# --- Kubernetes ---

pods=$(echo {broker,worker}-{0,1,2} gateway-0)

secret () { # NAME DIRECTORY
    kubectl create secret generic "$1" --from-file="$2/cluster.cfg" --from-file="$2/keys"
}
apply () {
    kubectl apply --validate=strict --warnings-as-errors "$@"
}
refuses () { # FILE SED-SCRIPT MESSAGE
    sed "$2" "$1" >faulty && ! apply --dry-run=server -f faulty 2>err && grep "$3" err
}
pods_up () {
    fs_group pods/*/{work,data} || return
    for pod in $pods; do
        mapfile -t arguments <"pods/$pod.args" && podman run -d --replace --network pods "${arguments[@]}" || return
    done
    ready $pods && wait_until 60 admin status --check
}
admin () {
    podman exec broker-0 dfs-node dfs-client "$@"
}
look_up_gateway () {
    podman exec broker-0 getent hosts dfs-gateway >address
}
# gateway_url PORT-NAME: prints the address to which the Service forwards this port. It waits for
# Podman's name server, which can be silent after a container has started.
gateway_url () {
    local host port
    wait_until 60 look_up_gateway >&2 && read -r host _ <address &&
        port=$(kubectl get service dfs-gateway -o "jsonpath={.spec.ports[?(@.name=='$1')].targetPort}") &&
        echo "http://$host:$port"
}

test_expect_success CONDA 'kube-apiserver accepts the manifest and its pods under the restricted profile' '
    kubernetes_up &&
    wait_until 30 kubectl create serviceaccount default &&
    kubectl label namespace default pod-security.kubernetes.io/{enforce,warn}=restricted &&
    dfs-cluster init cluster --from "$srcdir/etc/kubernetes/cluster.cfg" &&
    dfs-cluster export cluster workers worker-0 worker-1 worker-2 &&
    dfs-cluster export cluster gateway gateway-0 &&
    secret dfs cluster && secret dfs-worker workers && secret dfs-gateway gateway &&
    kubectl create configmap dfs-new-disks --from-literal=until="$(utc "+1 day")" &&
    apply -f "$manifest" &&
    mkdir pods && kubectl get -o json statefulsets,services,secrets,configmaps >objects &&
    (cd pods && python3 "$srcdir/t/containers/pods.py") <objects &&
    cat pods/*.json | apply --dry-run=server -f - &&
    test "$(grep -l OnRootMismatch pods/*.json)" = "$(grep -l persistentVolumeClaim pods/*.json)"
'

test_expect_success CONDA 'it refuses an unknown field, a wrong value and a privilege' '
    refuses "$manifest" s/readinessProbe/readynessProbe/ "unknown field" &&
    refuses "$manifest" s/OnRootMismatch/Never/ "Unsupported value" &&
    refuses "$manifest" "s/Escalation: false/Escalation: true/" "would violate PodSecurity" &&
    refuses pods/gateway-0.json s/RuntimeDefault/Unconfined/ "forbidden: violates PodSecurity"
'

test_expect_success CONDA 'Podman runs the pods, and the gateway serves both ports of its Service' '
    podman network create pods &&
    pods_up &&
    admin key add --s3 app >key &&
    DFS_ACCESS_KEY_ID=$(sed -n "s/^access key id: *//p" key) &&
    DFS_SECRET_ACCESS_KEY=$(sed -n "s/^secret access key: *//p" key) &&
    url=$(gateway_url s3) &&
    s3 -X PUT "$url/bucket" && s3 -H "Host: dfs-gateway:9080" -T file "$url/bucket/file" &&
    admin cat /bucket/file | cmp - file &&
    inside curl -fsS -H "Host: dfs-gateway:9081" "$(gateway_url web)/" | grep -i "<html" &&
    wait_until 60 admin status --check
'

test_expect_success CONDA 'workers and the gateway have only the secret keys of their role' '
    podman exec worker-0 ls /config >keys && podman exec gateway-0 ls /config >>keys &&
    printf "%s_secret\n" worker-worker-{0,1,2} user-gateway >expected &&
    grep -e _secret -e hmac -e master keys | diff expected -
'

test_expect_success CONDA 'the pods start again after fsGroup has changed their used volumes' '
    podman stop --time 600 $pods &&
    pods_up &&
    s3 "$(gateway_url s3)/bucket/file" | cmp - file
'

test_expect_success CONDA 'the gateway serves HTTPS with a certificate from its Secret' '
    openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=dfs-gateway \
        -addext subjectAltName=DNS:dfs-gateway,DNS:gateway-0.dfs -keyout gateway-key.pem -out gateway.pem &&
    sed -i "/plain = yes/d; s/#certificate/certificate/" cluster/cluster.cfg &&
    dfs-cluster export cluster gateway gateway-0 &&
    install -m 644 gateway/cluster.cfg gateway.pem gateway-key.pem pods/gateway-0/config &&
    stops_cleanly gateway-0 && podman start gateway-0 && ready gateway-0 &&
    url=$(gateway_url s3) &&
    s3 --cacert gateway.pem --connect-to "::${url#http://}" https://dfs-gateway:9080/bucket/file | cmp - file
'

test_done
