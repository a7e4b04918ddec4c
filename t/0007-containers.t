#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Containers: the image runs a cluster, and no lost disk is ever taken for a new one"
. "${srcdir:-.}/t/lib/cluster.sh"
unset RES_OPTIONS

# Its image has the packages.
if test "$(id -u)" -ne 0; then
    skip_all="only as root"
    test_done
fi

test_expect_success 'etc/container/build makes the image' '
    { env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL "$srcdir/etc/container/build" >log 2>&1 || { tail -n 80 log; false; }; } &&
    mkdir image && tar -xf "$srcdir"/build/dfs-*-image.tar -C image --exclude="./dev/*"
'

# There is no engine where tests run: its root is used by itself, with the commands of etc/compose.
test_expect_success 'etc/compose/compose.yaml is read' '
    /usr/bin/python3 - "$srcdir/etc/compose/compose.yaml" >services <<-\EOF
	import shlex, sys, yaml
	services = yaml.safe_load(open(sys.argv[1]))["services"]
	print("nodes=" + shlex.quote(" ".join(s["hostname"] for s in services.values() if "hostname" in s)))
	print("init=" + shlex.quote(" ".join(services["init"]["command"])))
	print("client=" + shlex.quote(" ".join(services["client"]["entrypoint"])))
	EOF
'
cat >job <<'EOF'
. "$srcdir/t/lib/wait.sh"
. ./services
set -ex
ip link set lo up
mount --rbind /dev image/dev
mount -t proc proc image/proc
nodes="$nodes g1"
for n in $nodes; do echo "127.0.0.1 $n" >>image/etc/hosts; done

as () { # NAME [VARIABLE=VALUE…] COMMAND…: in a container of that name
    name=$1
    shift
    install -d -o 900 -g 900 "containers/$name" "containers/$name/data"
    unshare --uts --mount sh -c 'hostname "$0" && mount --bind "containers/$0" image/dfs &&
        exec chroot --userspec=900:900 --groups= image env -C /dfs "$@"' "$name" "$@"
}
fails () {
    if "$@"; then return 1; fi # set -e takes no notice of a !
}
serves () { as "$1" dfs-node --ready; }
until_time () { date -u -d "$1" +%Y-%m-%dT%H:%M; }

: without a configuration, the container is an S3 server
as single DFS_ACCESS_KEY_ID=app DFS_SECRET_ACCESS_KEY=app-secret sh -c 'echo $$ >pid && exec dfs-node' >single.log 2>&1 &
wait_until 60 serves single
as single dfs-node --alive
curl -fsS --aws-sigv4 aws:amz:us-east-1:s3 --user app:app-secret -X PUT http://127.0.0.1:9080/bucket
as single dfs-node dfs-client stat /bucket
kill "$(cat containers/single/pid)"
wait $!

as init dfs-node $init
printf '%s\n' gateways '    g1' '        host = g1' '        port = 9080' >>image/config/cluster.cfg
for n in $nodes; do
    as $n DFS_NEW_UNTIL="$(until_time '+1 hour')" dfs-node 2>$n.log &
done
for n in $nodes; do wait_until 60 serves $n; done
for n in $nodes; do as "$n" dfs-node --alive; done
wait_until 60 curl -sf http://127.0.0.1:9081/health
as client $client put - /env </usr/bin/env
as client $client cat /env | cmp - /usr/bin/env

: a disk is lost, and the worker restarted with what was said at the first start
pid=$(sed -n 's/^pid //p' containers/w2/run/w2.ready)
kill "$pid"
wait_until 60 fails kill -0 "$pid" # it writes to its directory until it exits
fails serves w2
rm -r containers/w2
as w2 sh -c 'mkdir run && touch run/w2.ready' # as one that was killed leaves it
serves w2
fails as w2 DFS_NEW_UNTIL="$(until_time '-1 minute')" timeout 200 dfs-node 2>lost.log
fails test -e containers/w2/data/w2/dfs-mark
fails serves w2
grep 'is the disk mounted' lost.log
fails as w9 dfs-node

: the configuration for Kubernetes
as init dfs-cluster init --from /dev/stdin k <"$srcdir/etc/kubernetes/cluster.cfg"
test "$(ls containers/init/k/keys | grep -c 'er-[0-2]_secret')" = 6
as init dfs-cluster export k workers worker-0 worker-1 worker-2
test "$(ls containers/init/workers/keys | grep -c -e _secret -e hmac)" = 3
EOF
test_expect_success 'its root runs a cluster, and refuses a disk that was lost' '
    { srcdir=$srcdir unshare --net --mount --pid --fork --kill-child sh job >out 2>&1 ||
        { tail -n 3 *.log; tail -n 20 out; false; }; }
'

command -v npm >/dev/null && /usr/bin/python3 -c "import yaml" && test_set_prereq NPM
test_expect_success NPM 'the types of Kubernetes agree with its objects' '
    npm install --silent --fetch-retries 10 --no-audit --no-fund --prefix "$PWD" typescript@5 kubernetes-types >log 2>&1 &&
    /usr/bin/python3 - "$srcdir/etc/kubernetes/dfs.yaml" >dfs.ts <<-\EOF &&
	import json, sys, yaml
	for n, o in enumerate(yaml.safe_load_all(open(sys.argv[1]))):
	    group = o["apiVersion"] if "/" in o["apiVersion"] else "core/" + o["apiVersion"]
	    kind = o["kind"]
	    print(f"import {{ {kind} as T{n} }} from \"kubernetes-types/{group}\";")
	    print(f"export const o{n}: T{n} = {json.dumps(o)};")
	EOF
    node_modules/.bin/tsc --noEmit --strict --skipLibCheck --moduleResolution node dfs.ts
'

test_done
