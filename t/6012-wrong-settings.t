#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="A wrong address, port or path in an example gives a refusal or a condition that names it"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/releases.sh"

skip_all_without HOSTS
ADMIN=16 # the workstation; the servers are store1 to store15
BUSY=8080
site_client $ADMIN 600

# example NAME: prints the example, with the names of the simulated hosts.
example () {
    awk '$1 == "host" && $3 !~ /^127/ { if (!($3 in n)) n[$3] = ++hosts; sub(/= .*/, "= store" n[$3]) } 1' \
        "$srcdir/etc/examples/$1.cfg"
}
# settings: prints NODE KEY for each address, port and path of good.cfg, including those that it omits.
settings () {
    awk '/^    [bw][0-9]+$/ { print $1, "host\n" $1, "bind\n" $1, "port\n" $1, "data" } /^    w[0-9]+$/ { print $1, "stream-ports" }
        $1 == "keys" || $1 == "service-directory" { print "cluster", $1 }' good.cfg
}
setting () { # NODE KEY FILE
    awk -v node="$1" -v key="$2" 'NF == 1 { inside = $1 == node } inside && $1 == key { print $3 }' "$3"
}
# change NODE KEY VALUE: prints good.cfg with this setting.
change () {
    awk -v node="$1" -v key="$2" -v value="$3" 'NF == 1 { inside = $1 == node } !inside || $1 != key
        NF == 1 && inside { print (node == "cluster" ? "    " : "        ") key " = " value }' good.cfg
}
# mistakes NODE KEY: prints the wrong values. No path leaves the test's directory, even if it is accepted.
mistakes () {
    local host port other=store1
    host=$(setting "$1" host good.cfg) port=$(setting "$1" port good.cfg)
    test "$host" != store1 || other=store2
    case $2 in
    host) printf '%s\n' stroe2 10.88.0.99 "$host:$port" "tcp://$host" "store1, store2" ;;&
    bind) printf '%s\n' stroe2 10.88.0.99 "0.0.0.0:$port" 10.88.0.0/24 ;;&
    port) printf '%s\n' 90000 9O10 "$host:$port" "$port-$((port + 4))" -1 $BUSY ;;&
    stream-ports) printf '%s\n' 20999-20000 20000:20999 20000-70000 9000-9999 $BUSY-$BUSY ;;&
    data | keys) printf '%s\n' \~/dfs '$HOME/dfs' "$PWD/file" "$PWD/file/dfs" ;;&
    data) printf '%s\n' "$S/disk1 $S/disk2" "data/same, data/same" ;;&
    service-directory) printf '%s\n' var/lib/dfs \~/dfs ;;
    esac
    case $host/$1/$2 in
    store*/host) printf '%s\n' localhost 127.0.0.1 0.0.0.0 $other ;;
    store*/bind) printf '%s\n' 127.0.0.1 localhost "10.88.0.${other#store}" ;;
    store*/b*/port) echo 0 ;;
    esac | if test "$example/$2" = two-racks/host; then grep -v store; else cat; fi
}

# draw SEED: sets the variables of a case.
draw () {
    local examples=(three-hosts three-hosts three-hosts one-host three-brokers two-racks) routes=(apply hand) all
    seed=$1 && pick 2 && pick ${#examples[@]} && example=${examples[picked]} && example "$example" >good.cfg &&
        mapfile -t all < <(settings) && pick ${#all[@]} && read -r node key <<<"${all[picked]}" &&
        mapfile -t all < <(mistakes "$node" "$key") && pick ${#all[@]} && value=${all[picked]} &&
        pick 2 && route=${routes[picked]}
}

# host_of NODE: the number of the host on which the user means to run the node.
host_of () {
    case $(setting "$1" host good.cfg) in store*) setting "$1" host good.cfg | cut -c 6- ;; *) echo $ADMIN ;; esac
}
# Both routes return 1 after a refusal, which is then in the file "said".
by_apply () {
    on $ADMIN dfs-cluster apply "$S" >said 2>&1 </dev/null
}
by_hand () {
    local name i program
    for name in $names; do
        i=$(host_of "$name")
        test -e "h$i/cluster.cfg" || cp -a "h$ADMIN/." "h$i"
        on "$i" dfs-cluster label --here "$S" "$name" >said 2>&1 || return 1
    done
    for name in $names; do
        case $name in b*) program=dfs-broker ;; *) program=dfs-worker ;; esac
        { on "$(host_of "$name")" $program -c "$S/cluster.cfg" -n "$name" 2>"$name.log" || ln "$name.log" refusal 2>/dev/null; } &
    done
}
# A message names the setting by its key or its value, and must not lead into a recovery.
names_setting () {
    grep -F -e "$key: " -e "${value/#0/port 0}" -e "'$value'" said && ! grep -E "dfs-cluster recover|label --new" said
}
is_reported () {
    ! cp refusal said || return 0
    client status --timeout 2 2>&1 | grep -E "^(cluster|warning|critical|unknown|dfs-client)" >said
    names_setting || { test -n "${planted-}" && grep "^cluster .*: ok" said; }
}
clear_hosts () {
    local i pid
    for i in $(seq $ADMIN); do
        for pid in $(ip netns pids "$hosts_prefix-$i"); do kill -KILL "$pid"; done
    done 2>/dev/null
    wait 2>/dev/null
    rm -rf h[0-9] h[0-9][0-9] ./[bw][0-9]*.log refusal && mkdir $(seq -f h%g $ADMIN)
}
occupy_port () {
    on "$(host_of "$node")" perl -MIO::Socket::IP -e 'my $s = IO::Socket::IP->new(LocalPort => shift, Listen => 1) or die;
        open my $f, ">", "occupied"; <$s> while select undef, undef, undef, 600' $BUSY &
    wait_until 10 rm occupied
}
# Tries the mistake that the variables describe.
try () {
    echo "WRONG_CASE=\"$example $route $node $key $value\""
    example "$example" >good.cfg && change "$node" "$key" "$value" >wrong.cfg && names=$(settings | awk '$2 == "host" { print $1 }') &&
        case $value in $BUSY*) occupy_port ;; esac || return
    if on $ADMIN dfs-cluster init "$S" --from wrong.cfg >said 2>&1 && "by_$route"; then
        wait_until 30 is_reported
    fi
    names_setting >/dev/null
    set -- $?
    cat said
    ! test -e "h$ADMIN/cluster.cfg" && test -z "$(jobs -p)" && rm -rf "h$ADMIN/"* || clear_hosts
    return "$1"
}
case_failed () {
    clear_hosts
}
cleanup clear_hosts

test_expect_success 'fifteen servers and a workstation' '
    site_up $ADMIN && : >file && { echo 127.0.0.1 localhost && seq 15 | sed "s/.*/10.88.0.& store&/"; } >names &&
    for i in $(seq $ADMIN); do cp names h$i.hosts && echo "nameserver 127.0.0.1" >h$i.resolv || return 1; done
'

if test -n "${WRONG_CASE-}"; then
    while read -r example route node key value; do
        test_expect_success "$example $route $node $key $value" try
    done <<<"$WRONG_CASE"
    test_done
fi

test_expect_success 'every command that meets a plain copy of an example names init --from' '
    for file in "$srcdir"/etc/cluster.cfg "$srcdir"/etc/examples/*.cfg; do
        cp "$file" h1/cluster.cfg || return 1
        for command in "dfs-broker -n b1" "dfs-worker -n w1" "dfs-cluster init ." "dfs-cluster start ." "dfs-cluster label --new . b1"; do
            test_must_fail on 1 sh -c "cd \"$S\" && $command" 2>err && grep "id: .*init NEW-DIR --from" err &&
            test "$(ls h1)" = cluster.cfg || return 1
        done
    done && rm h1/cluster.cfg
'

test_expect_success 'a new host is told to label its directories, and a worker logs its missing brokers until dfs-cluster stops it' '
    example three-hosts >good.cfg && on $ADMIN dfs-cluster init "$S" --from good.cfg && cp -a h$ADMIN/. h1 &&
    test_must_fail on 1 dfs-worker -n w1 2>err && grep "label --here" err && on 1 dfs-cluster label --here "$S" w1 &&
    { on 1 dfs-worker -n w1 2>w1.log & } && wait_until 10 grep "broker_unreachable.* peer=b2 host=store2" w1.log &&
    grep " listening " w1.log && ! grep " ready " w1.log &&
    on 1 dfs-cluster stop --here "$S" w1 && wait $! && clear_hosts
'

for n in $(seq "$DFS_SEED" $((DFS_SEED + ${DFS_SEEDS:-$(test -n "${DFS_LONG-}" && echo 400 || echo 24)} - 1))); do
    draw "$n"
    test_expect_success "seed $n: $example, $route, $node/$key = $value" try
done

test_expect_success OLD 'the search finds that release 5 accepts a path that begins with a tilde' '
    example=three-hosts route=hand node=w2 key=data value=\~/dfs planted=t && ! release 5 try && grep "^cluster .*: ok" said
'

test_done
