#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="dfs-cluster keeps track of a node after an interrupted, concurrent or failed start"
. "${srcdir:-.}/t/lib/cluster.sh"

# wrap_broker CODE: wrapped/dfs-cluster starts a broker that first runs CODE in the test's directory.
wrap_broker () {
    rm -rf wrapped && mkdir wrapped && cp "$builddir/client/dfs-cluster" wrapped/ &&
        printf '#!/bin/sh\ncd ..\n%s\nexec "%s" "$@"\n' "$1" "$builddir/broker/dfs-broker" >wrapped/dfs-broker &&
        chmod +x wrapped/dfs-broker
}
has_ended () { # PID
    ! grep -qs "^State:.[^ZX]" "/proc/$1/status"
}

test_expect_success 'a cluster is created' '
    cluster_make c --workers 2 && patient && mkfifo proceed
'

# The delayed fsync keeps dfs-cluster from writing any file before the broker kills it.
test_expect_success STRACE 'a broker is known although start was killed right after it had created the process' '
    wrap_broker "kill -KILL \$PPID; echo \$\$ >broker; read -r _ <proceed" &&
    ! strace -o trace -e trace=fsync -e inject=fsync:delay_enter=5s wrapped/dfs-cluster start c b1 &&
    wait_until 30 test -s broker &&
    test_must_fail dfs-cluster start c b1 2>err && grep "already running (process $(cat broker))" err &&
    dfs-cluster stop c && has_ended "$(cat broker)"
'

test_expect_success 'a start that loses to a broker started by hand keeps the files of that broker' '
    wrap_broker ": >arrived; read -r _ <proceed" &&
    { wrapped/dfs-cluster start c b1 2>err & loser=$!; } && wait_until 30 test -e arrived &&
    { dfs-broker --config "$DFS_CONFIG" --node b1 2>by-hand.log & winner=$!; } && wait_until 60 test -e c/run/b1.ready &&
    echo >proceed && ! wait $loser && grep "is locked by process $winner" err &&
    dfs-client mkdir /reachable && dfs-cluster stop c && has_ended $winner && wait $winner
'

test_expect_success 'concurrent starts create each node once' '
    rm -r c/logs && starts= && for i in 1 2 3 4 5 6; do { dfs-cluster start c >start.$i 2>&1 & } && starts="$starts $!"; done &&
    { for start in $starts; do wait "$start"; done; cat start.?; } && wait_until 60 health_is ok &&
    ! grep -h "^dfs-cluster:" start.? | grep -v "all nodes are already running" &&
    for node in b1 w1 w2; do
        test "$(cat start.? | grep -c " $node: serving on")" -eq 1 && test "$(cat c/run/$node.pid)" = "$(cluster_pid c $node)" || return 1
    done && cluster_down c
'

# A killed broker is in this state while one of its threads waits for the disk.
cat >last-thread.py <<'EOF'
import ctypes, fcntl, os, sys, threading, time

def hold():
    while "State:\tZ" not in open("/proc/self/status").read():
        time.sleep(0.01)
    with open("exiting", "w") as out:
        out.write(str(os.getpid()))
    open("proceed").read()
    os._exit(0)

lock = open(sys.argv[1], "r+")
fcntl.lockf(lock, fcntl.LOCK_EX)
threading.Thread(target=hold).start()
ctypes.CDLL(None).pthread_exit(None)
EOF
test_expect_success STRACE 'start waits for the last thread of a node that is exiting' '
    { python3 last-thread.py c/data/b1/lock & } && wait_until 30 test -s exiting && cp exiting c/run/b1.pid &&
    { strace -o trace -e trace=openat dfs-cluster start c b1 & start=$!; } &&
    wait_until 60 sh -c "test \$(grep -c /proc/$(cat exiting)/cmdline trace) -ge 3" &&
    echo >proceed && wait $start && cluster_down c
'

test_expect_success 'a program that cannot be executed is named, and leaves no pid file' '
    wrap_broker : && echo "#!/missing/interpreter" >wrapped/dfs-broker &&
    test_must_fail wrapped/dfs-cluster start c b1 2>err && grep "b1: cannot start .*wrapped/dfs-broker" err &&
    test ! -e c/run/b1.pid
'

test_expect_success 'a node inherits no descriptor of its caller' '
    dfs-cluster start c b1 7>inherited && ls -l "/proc/$(cluster_pid c b1)/fd/" >descriptors && grep b1.log descriptors &&
    ! grep -F -e inherited -e b1.lock descriptors && cluster_down c
'

test_done
