# SPDX-License-Identifier: MPL-2.0
# A private Podman and a private Kubernetes API server. A test sources this file instead of cluster.sh.
# The test runs in its own mount and process namespaces, so its images, volumes and processes end with
# it. Containers and servers run in a network namespace without a route out, and use no cgroups.
# shellcheck shell=bash

srcdir=$(cd "${srcdir:-$(dirname "$0")/..}" && pwd)
export srcdir
tools=${DFS_ROOTS:-/var/cache/dfs-roots}/container-tools

skip_file () {
    echo "1..0 # SKIP $1"
    exit 0
}

install_tools () {
    set -- podman crun catatonit netavark aardvark-dns iptables iproute2 mmdebstrap curl
    if test "$(dpkg-query -W -f '${Status}\n' "$@" | grep -c 'ok installed')" -ne $#; then
        apt-get -qq update &&
            DEBIAN_FRONTEND=noninteractive apt-get -qq -y install --no-install-recommends "$@" || return
    fi
    if ! test -x "$tools/bin/kube-apiserver" && command -v micromamba; then
        micromamba create -q -y -p "$tools" -c conda-forge kubernetes-server=1.34 kubernetes-client=1.34 etcd docker-compose=2
    fi
}

# Hides the machine's cgroups, and the sockets and the storage of its container engines.
isolate () {
    local resolver dir
    resolver=$(realpath /etc/resolv.conf)
    {
        for dir in /run /var/lib/containers /sys/fs/cgroup /dev/shm; do
            mkdir -p $dir && mount -t tmpfs -o mode=755 dfs-test $dir || return
        done
        test -e "$resolver" || install -D -m 644 /dev/stdin "$resolver"
    } <"$resolver"
    unset CONTAINER_HOST CONTAINER_CONNECTION DOCKER_HOST DOCKER_CONTEXT
    export TMPDIR=/run/tmp PATH=/run/bin:$PATH
    export CONTAINERS_CONF=$srcdir/t/containers/containers.conf CONTAINERS_STORAGE_CONF=/run/storage.conf
    printf '%s\n' '[storage]' 'driver = "overlay"' 'graphroot = "/var/lib/containers/storage"' \
        'runroot = "/run/containers/storage"' >/run/storage.conf
    # etc/container/build must not find Docker.
    mkdir /run/bin && ln -s /bin/false /run/bin/docker &&
        mkdir -m 1777 /run/tmp && ip netns add test && ip -n test link set lo up
}

if test $$ -ne 1; then
    test "$(id -u)" -eq 0 || skip_file "containers need root"
    command -v apt-get >/dev/null || skip_file "building the image needs Debian"
    unshare --mount --net --pid --fork true || skip_file "creating namespaces is not permitted"
    install_tools >&2 || exit 1
    exec unshare --mount-proc --pid --fork --kill-child bash "$0" "$@"
fi
isolate || exit 1
. "$srcdir/t/lib/cluster.sh"
unset RES_OPTIONS
test -x "$tools/bin/kube-apiserver" && test_set_prereq CONDA

# inside COMMAND…: runs a command in the test's network namespace.
inside () {
    nsenter --net=/run/netns/test "$@"
}
podman () {
    inside podman "$@"
}
compose () {
    DOCKER_HOST=unix:///run/podman.sock inside "$tools/bin/docker-compose" -f "$srcdir/etc/compose/compose.yaml" "$@"
}
kubectl () {
    inside "$tools/bin/kubectl" --kubeconfig /dev/null --server https://127.0.0.1:6443 \
        --certificate-authority api/apiserver.crt --token test "$@"
}

# go_offline: stops Podman from forwarding the DNS queries of containers to the machine's name server.
# Podman would replace a loopback address with public servers. Its own server can be silent for a
# minute after containers have started, so a case must wait for its cluster.
go_offline () {
    ip -n test address add 192.0.2.53/32 dev lo && export RES_OPTIONS=attempts:0 &&
        printf '%s\n' "nameserver 192.0.2.53" "options timeout:1 attempts:1" >/run/resolv.test &&
        mount --bind /run/resolv.test /etc/resolv.conf
}

# podman_api_up: serves the Docker API for Compose.
podman_api_up () {
    podman system service --time 0 unix:///run/podman.sock >podman.log 2>&1 &
    wait_until 30 test -S /run/podman.sock
}

# kubernetes_up: starts etcd and kube-apiserver. A kubelet would change the machine, so none runs.
kubernetes_up () {
    mkdir -p api/logs && openssl genrsa -out api/account.key 2048 &&
        echo test,test,1,system:masters >api/tokens || return
    inside "$tools/bin/etcd" --data-dir api/etcd >api/logs/etcd.log 2>&1 &
    wait_until 60 inside curl -fsS http://127.0.0.1:2379/health || return
    inside "$tools/bin/kube-apiserver" --etcd-servers http://127.0.0.1:2379 --cert-dir api \
        --bind-address 127.0.0.1 --advertise-address 127.0.0.1 --endpoint-reconciler-type none \
        --service-account-key-file api/account.key --service-account-signing-key-file api/account.key \
        --service-account-issuer test --token-auth-file api/tokens >api/logs/apiserver.log 2>&1 &
    wait_until 60 inside curl -fsS --cacert api/apiserver.crt --oauth2-bearer test https://127.0.0.1:6443/readyz
}

# ready CONTAINER…: waits for the readiness probe of each container, and runs the liveness probe.
ready () {
    local name
    for name; do
        wait_until 60 ready_or_ended "$name" && podman exec "$name" dfs-node --alive || return
    done
}
ready_or_ended () {
    podman exec "$1" dfs-node --ready || test $? -ne 1
}

# volume NAME: prints the directory of a volume.
volume () {
    podman volume inspect --format '{{.Mountpoint}}' "$1"
}

# fs_group DIRECTORY…: changes volumes as a kubelet does for "fsGroup: 900". Root owns their top directories.
fs_group () {
    chown 0 "$@" && chgrp -R 900 "$@" && chmod -R ug+rw "$@" && find "$@" -type d -exec chmod g+xs {} +
}

# s3 CURL-ARGUMENT…: sends a signed request.
s3 () {
    inside curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user "$DFS_ACCESS_KEY_ID:$DFS_SECRET_ACCESS_KEY" \
        -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" "$@"
}

diagnose_more () {
    local name
    for name in $(podman ps -a --format '{{.Names}}'); do
        echo "--- $name" && podman logs --tail 5 "$name"
    done
}
