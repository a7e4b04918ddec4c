# SPDX-License-Identifier: MPL-2.0
# The shell code that dfs-cluster runs on hosts, which may lack dfs. remote.h calls a function with
# SH (name), and sends only the functions that it needs. Each call has its own shell. A function
# that takes a COMMAND replaces that shell with it. The embedding drops indentation and comment
# lines, so no string may span lines.
# shellcheck shell=dash disable=SC2086 # prefixes such as $sudo, and lists of units, are split

# --- the mode of a host (service/host_mode.h) ---

# foreign DIR succeeds if DIR holds the configuration of another cluster.
foreign () {
    test -r "$1/cluster.cfg" && ! tr -d '\0' <"$1/cluster.cfg" | grep -qi "$id"
}

removal_hint () {
    printf %s "(to remove that cluster, run 'sudo dfs-cluster destroy --here $1' there)"
}

# A copy of the cluster with its own data, as in a recovery drill, is no service.
is_service () {
    test "$link" -ef "$dir" || {
        test -L "$link" && { test "$link" -ef "$want" || test -r "$link/cluster.cfg"; } &&
            { test "$dir/run/moved" -ef "$dir" || ! ls "$dir"/data/*/dfs-mark >/dev/null 2>&1; }
    } && ! foreign "$link" && test "$(stat -L -c %U "$link" 2>&1)" = dfs && test "$(id -un)" != dfs
}

# decide_mode PROGRAMS DIR WANT ID sets $mode, $dir, $link, $why and $occupied.
decide_mode () {
    PATH=$PATH:$1 dir=$2 want=$3 id=$4 mode=plain why='' link='' occupied=''
    case $(command -v dfs-cluster) in
    /usr/bin/* | /bin/*) link=/etc/dfs ;;
    /usr/local/bin/*) link=/usr/local/etc/dfs ;;
    esac
    if test ! -d /run/systemd/system; then :
    elif is_service; then mode=service dir=$(readlink -f "$link")
    elif test -z "$want"; then :
    elif test -z "$link" || test -e "$dir/bin/dfs-cluster" || ! id dfs >/dev/null 2>&1; then
        why='dfs-server is not installed in /usr or /usr/local'
    elif foreign "$want"; then why="$want holds another cluster" occupied=$want
    elif test -L "$link" && test ! -e "$link"; then
        why="$link leads to a missing directory, whose disk is not mounted or whose cluster was deleted"
        occupied=$link
    elif { test ! "$link" -ef "$want" || test ! "$link" -ef "$dir"; } &&
        { test -L "$link" || test -n "$(ls -A "$link" 2>/dev/null)"; }; then
        why="$link is in use for another directory" occupied=$link
    elif test "$(id -u)" != 0 && test -O "$want/keys/user-admin_secret"; then
        why="$want is the administration directory of $(id -un)"
    elif test "$(id -u)" != 0 && ! sudo -n true 2>/dev/null; then
        why="$(id -un) cannot use sudo without a password"
    elif ls "$dir"/run/*.marks >/dev/null 2>&1; then mode=move
    else mode=new dir=$want
    fi
    test -z "$occupied" || why="$why $(removal_hint "$occupied")"
}

# as_owner PATH sets $sudo to a prefix with which root acts as the owner of PATH, or of a symbolic
# link on the way there. Files then keep their owner, and that account's links lead nowhere that it
# could not write itself. If root has run nodes in PATH, their files belong to root, and $sudo stays
# empty.
as_owner () {
    sudo='' at=$1
    test "$(id -u)" = 0 || return 0
    owner=$(stat -L -c %u:%g "$1" 2>/dev/null) || owner=0:0
    test -z "$(find "$1/logs" -maxdepth 1 -name "*.log" -type f -uid 0 2>/dev/null)" || owner=0:0
    while test -n "$at"; do
        if test -L "$at" && test "$(stat -c %u "$at")" -ne 0; then owner=$(stat -c %u:%g "$at"); fi
        at=${at%/*}
    done
    uid=${owner%:*}
    test $uid -ne 0 || return 0
    cd / || exit
    group="$(id -g $uid 2>/dev/null) --init-groups" || group="${owner#*:} --clear-groups"
    sudo="setpriv --reuid $uid --regid $group"
    HOME=$(getent passwd $uid | cut -d: -f6)
    export HOME
}

# switch_account PROGRAMS DIR WANT ID CONFIG MOVING COMMAND… passes "true" or "false" to COMMAND in
# $as_root. The handler "check" of released hosts reads $mode and $why.
switch_account () {
    decide_mode "$@"
    config=$5 sudo='' as_root=true
    case $mode:$6 in
    service:* | new:* | move:true) test "$(id -u)" = 0 || sudo='sudo -n' ;;
    *) as_root=false && as_owner "$dir" ;;
    esac
    shift 6
    exec $sudo env dir="$dir" want="$want" link="$link" id="$id" mode=$mode why="$why" \
        occupied="$occupied" config="$config" as_root=$as_root "$@"
}

# in_account COMMAND…: The PATH of sudo may lack /usr/local/bin. Only root may have been able to
# read the configuration.
in_account () {
    $as_root || { PATH=$dir/bin:$PATH && exec "$@"; }
    case $link in /usr/local/*) PATH=/usr/local/bin:$PATH ;; esac
    foreign "$dir" && { printf '%s\n' "$dir already holds another cluster $(removal_hint "$dir")" >&2; exit 4; }
    cd / && exec "$@"
}

# Makes $want the service directory of the host. It needs root.
claim_directory () {
    umask 022
    mkdir -p "$want" "${link%/*}" && chown dfs:dfs "$want" &&
        { test "$link" -ef "$want" || { rmdir "$link" 2>/dev/null; ln -sT "$want" "$link"; }; } &&
        sync "$want" "${link%/*}"
}

# These two take the arguments of decide_mode.
claim_if_new () {
    decide_mode "$@"
    test $mode != new || claim_directory
}

print_directory () {
    decide_mode "$@"
    readlink -mn "$dir"
}

# --- the remaining functions find those variables in the environment, if they need them ---

# Fails if the obstacle is another cluster.
print_obstacle () {
    printf %s "$why"
    test -z "$occupied"
}

# with_config COMMAND… replaces the word {} with the path of the host's configuration.
with_config () {
    for word; do
        shift
        test "$word" != '{}' || word=$dir/$config
        set -- "$@" "$word"
    done
    exec "$@"
}

run_handler () {
    exec dfs-cluster exchange "$1" "$dir/$config" $mode
}

# pipe_checked SOURCE TARGET connects two command lines, and fails if either one fails.
pipe_checked () {
    failed=$(mktemp) || exit
    { (eval "$1") || echo >"$failed"; } | (eval "$2")
    status=$?
    test ! -s "$failed" || test $status != 0 || status=1
    rm -f "$failed"
    exit $status
}

# The command names no nodes, because the host's file may lack some of the caller's. Here and below,
# a NUL byte ends the banner of a login script.
print_status () {
    printf '\0'
    test -e "$dir/$config" || exec echo '{}'
    exec dfs-cluster status --here --json "$dir/$config"
}

# --- deployment ---

# as_dfs ADOPT KEYS COMMAND… runs COMMAND as dfs in a service directory, so that root follows no
# link of a node. With ADOPT, dfs first gets the files of root.
as_dfs () {
    as=''
    case $mode:$(stat -L -c %U "$dir" 2>&1) in
    service:* | new:dfs)
        as='setpriv --reuid dfs --regid dfs --init-groups'
        (
            $1 && cd "$dir" || exit
            set -- "$config" "$2" .deploy clusters
            chown -fhR dfs:dfs -- "$@"
            $as chmod -fR u+rX -- "$@"
        )
        ;;
    esac
    shift 2
    exec $as "$@"
}

print_file () {
    test ! -e "$1" || tr -d '\0' <"$1"
}

# open_directory KEYS MASTER exits if another cluster is in $dir. It sets $state to the digest of
# the files that a deployment must not replace unchecked.
open_directory () {
    set -e
    cd "$dir"
    keys=$1 master=$2
    if test -e "$config" && ! grep -qi "^ *id *= *\"*$id" "$config"; then
        test -r "$config" || exit 1
        printf '%s\n' "$(pwd) already holds another cluster" >&2
        exit 4
    fi
    state=$(for f in "$config" "$master" "$keys"/tls-*; do print_file "$f"; done | sha256sum)
    state=${state%% *}
}

# list_files KEYS MASTER prints the input of host_files_check.
list_files () {
    printf '\0'
    test -e "$dir" || { sha256sum </dev/null; printf '\0\0\0\0\0'; exit; }
    open_directory "$@"
    set --
    for f in "$config" "$keys"/* clusters/*/keys/* clusters/*/cluster.cfg clusters/*/.deployed; do
        test ! -f "$f" || set -- "$@" "$f"
    done
    printf '%s\n\0' "$state"
    test $# = 0 || stat -L -c '%Y %n' -- "$@"
    printf '\0'
    sha256sum -- /dev/null "$@" 2>/dev/null || :
    for f in "$config" "$master"; do printf '\0'; print_file "$f"; done
    printf '\0'
}

# A link replaces nothing. A link on the host stays, and its target gets the content.
take_keys () {
    for new in ".deploy/$keys"/*; do
        old=${new#.deploy/}
        if test -L "$new"; then
            if test -e "$old" || test -L "$old"; then rm "$new"; fi
        elif test -L "$old"; then
            if test ! -e "$old"; then
                printf '%s\n' "warning: $(pwd)/$old is a link to a missing file, and was not updated" >&2
            elif ! cmp -s "$new" "$old"; then
                old=$(readlink -f "$old")
                cp -p "$new" "$old.new"; sync "$old.new"; mv -f "$old.new" "$old"; sync "${old%/*}/"
            fi
            rm "$new"
        fi
    done
    find ".deploy/$keys" ! -type d -exec mv -f -t "$keys" {} +
}

# A cluster that an earlier deployment has brought is deleted with its keys, if this one lacks it.
# Clusters that were added on the host stay.
take_clusters () {
    for old in clusters/*/.deployed; do
        if test -e "$old" && test ! -e ".deploy/${old%/*}"; then rm -rf "${old%/*}"; fi
    done
    test -e .deploy/clusters || return 0
    mkdir -p clusters
    for new in .deploy/clusters/*/; do test ! -d "$new" || : >"$new.deployed"; done
    cp -Rp .deploy/clusters/. clusters
}

# install_files KEYS MASTER STATE installs each file of the archive on standard input atomically,
# unless the host's files have changed since they were checked.
install_files () {
    test $mode != new || (umask 022; mkdir -p "$dir")
    umask 077
    mkdir -p "$dir"
    open_directory "$@"
    test "$state" = "$3" || { printf '%s\n' "$(pwd) has changed meanwhile: run the command again" >&2; exit 4; }
    rm -rf .deploy; mkdir .deploy; trap 'rm -rf .deploy' EXIT
    tar -C .deploy -x -p -o -f -
    find .deploy -type f -exec sync {} +
    mkdir -p "$keys"
    # Under systemd, each file has its owner before a node can see it.
    case $mode in service | new) chown -hR dfs:dfs .deploy/* "$keys" ;; esac
    test -z "$why" || printf '%s\n' "warning: the nodes on $(uname -n) will not start at boot, because $why" >&2
    take_keys
    take_clusters
    test ! -e "$config" || cmp -s ".deploy/$config" "$config" || cp -fp "$config" "$config.previous"
    mv -f ".deploy/$config" "$config"
    sync "$keys" .
}

# install_programs PREFIX DIR unpacks standard input into PREFIX, and links DIR/bin to it.
install_programs () {
    set -e
    as_owner "$1"; $sudo mkdir -p "$1"; $sudo tar -C "$1" -x -p -o -f -
    as_owner "$2"; $sudo mkdir -p "$2"; $sudo ln -sfn "$1/bin" "$2/bin"
}

# --- the move to the service directory; DATA names the data directories inside $dir ---

same_mount () {
    test ! -L "$1" && test "$(stat -c %m "$1")" = "$(stat -L -c %m "$2")"
}

# check_move DATA… prints a NUL byte if the host can and must move.
check_move () {
    set -e
    test $mode = move || exit 0
    cd "$dir"
    to=$want need=0
    until test -e "$to"; do to=$(dirname "$to"); done
    for data; do
        test "$dir" -ef "$want" || test ! -e "$data" || test -e "$want/$data" || same_mount "$data" "$to" ||
            need=$((need + $(du -skD "$data" | cut -f 1)))
    done
    test $need = 0 || test $((need + need / 10)) -lt "$(df -k --output=avail "$to" | tail -n 1)" || {
        printf '%s %s\n' "$want has no space for the $((need / 1024)) MiB in $dir:" \
            "set 'service-directory' to a path on the disk with the data" >&2
        exit 1
    }
    printf '\0'
}

move_data () {
    to=$want/$1
    test -e "$1/dfs-mark" || return 0
    mkdir -p "${to%/*}"
    if test -e "$to/dfs-mark"; then
        diff -rq "$1" "$to" >&2 || { printf '%s\n' "$to already holds other data: move it away" >&2; exit 4; }
    elif same_mount "$1" "${to%/*}"; then
        mv -T "$1" "$to"
        return
    else
        rm -rf "$to.incomplete"; cp -aT "$1/" "$to.incomplete"; sync -f "$to.incomplete"
        mv -T "$to.incomplete" "$to"; sync -f "$to"
    fi
    mv "$1/dfs-mark" "$1/dfs-mark.copied"
    printf '%s\n' "copied $dir/$1 to $to; you can delete the original"
}

# move_nodes DATA… / FILE… moves the data, and copies the files.
move_nodes () {
    set -e
    test $mode = move || exit 0
    cd "$dir"
    umask 022; mkdir -p "$want/run"; exec 9>"$want/run/move.lock"; flock 9
    if test ! "$dir" -ef "$want"; then
        while test "$1" != /; do move_data "$1"; shift; done
        shift
        # A disk that is missing now must not get a new label later.
        for marks in run/*.marks; do
            while IFS= read -r data; do
                case $data in "$dir"/*) data=$want/${data#"$dir"/} ;; esac
                printf '%s\n' "$data"
            done <"$marks" >"$want/$marks"
        done
        for f; do test ! -e "$f" || cp -a --parents "$f" "$want"; done
        # Directories of removed nodes may remain, and must not look like a cluster.
        ln -sfT "$dir" run/moved
        sync -f . "$want"
    fi
    claim_directory
}

# --- recovery ---

# Prints the name, the time and mode, and the content in hexadecimal, each after a NUL byte.
send_file () {
    test -r "$1" || { printf '%s\n' "cannot read $PWD/$1" >&2; exit 5; }
    printf '\0%s\0' "$1"
    stat -L -c '%Y %a' -- "$1" && hex=$(od -An -v -tx1 <"$1") || exit
    printf '\0'
    echo "$hex" | tr -d ' \n'
}

send_config () {
    cd "$1" && send_file cluster.cfg
}

# find_config DIR COMMAND… appends DIR to COMMAND, unless only the service directory has a
# configuration, or that one is of the same cluster.
find_config () {
    dir=$1 id=$(grep -is '^ *id *=' "$1/cluster.cfg")
    shift
    for link in /etc/dfs /usr/local/etc/dfs; do
        test -L $link || continue
        test -r $link/cluster.cfg && as='' || as='sudo -n'
        ! $as grep -qsF "$id" $link/cluster.cfg || exec $as "$@" $link
    done
    test -e "$dir/cluster.cfg" && exec "$@" "$dir"
}

# send_files KEYS
send_files () {
    cd "$dir" && ls -- "$1" >/dev/null || exit
    send_file cluster.cfg
    grep -qi "$id" cluster.cfg || { printf '%s\n' "$dir holds another cluster" >&2; exit 4; }
    for f in "$1"/* clusters/*/* clusters/*/keys/*; do
        if test -L "$f"; then printf '%s\n' "warning: skipping the symbolic link $(uname -n):$dir/$f" >&2
        elif test -f "$f"; then send_file "$f"
        fi
    done
}

# install_key KEYS NAME takes a public key from the archive on standard input.
install_key () {
    set -e
    cd "$dir"; cd -- "$1"
    new=$(mktemp -d .rescue.XXXXXX); trap 'rm -r $new' EXIT
    tar -C $new -x -p -o -f -
    test "$(id -u)" != 0 || chown -h --reference=. "$new/$2"
    sync "$new/$2"; rm -f rescue-admin; mv -fT "$new/$2" "$2"; sync .
}

# after_file FILE LINE prints FILE, and then runs the command line.
after_file () {
    cat "$1" && eval "$2"
}

# --- units ---

# retire_node RECORD UNIT DROP-IN
retire_node () {
    rm -f "$dir/run/$1"
    test $mode = service || exit 0
    rm -f "$3"
    { rmdir "${3%/*}"; systemctl reset-failed "$2"; } 2>/dev/null
    systemctl -q disable "$2"
}

stop_all_nodes () {
    set -ef
    units='dfs-gateway@* dfs-link@* dfs-broker@* dfs-worker@*'
    sync -f /etc/systemd/system/
    systemctl stop $units; systemctl stop 'dfs-shutdown*'; systemctl daemon-reload; systemctl reset-failed $units
}

manages_address () {
    grep -qwF "$1" /run/dfs-address-*/release
}

list_ready_nodes () {
    ls "$dir"/run/*.ready 2>/dev/null || :
}

unit_property () {
    systemctl show --value -p "$1" -- "$2"
}

# Adds an active unit and its users to $units.
add_unit () {
    case "$units " in *" $1 "*) return ;; esac
    case $(unit_property ActiveState "$1") in inactive | failed) return ;; esac
    units="$units $1"
    for user in $(unit_property RequiredBy,BoundBy,ConsistsOf "$1" | sed 's/"//g; s/\\\\/\\/g'); do
        add_unit "$user"
    done
}

# stop_mounts LIST SECONDS QUIET DRY-RUN [HOST PATH]… appends the stopped units to the file LIST.
stop_mounts () {
    test $mode = service || exit 0
    set -f
    list=$1 seconds=$2 quiet=$3 dry_run=$4 units='' host=$(uname -n)
    shift 4
    while test $# != 0; do
        test "$1" = "$host" && findmnt -C -t fuse.dfs -M "$2" >/dev/null &&
            unit=$(systemd-escape -p --suffix=mount -- "$2") &&
            test -n "$(unit_property FragmentPath "$unit")" && add_unit "$unit"
        shift 2
    done
    test -n "$units" || exit 0
    ! $dry_run || { printf '%s\n' "$host: would stop$units"; exit; }
    printf '%s\n' $units >>"$list"
    timeout "$seconds" systemctl stop -- $units ||
        { printf '%s\n' "$host: cannot stop all of these units:$units" >&2; exit 1; }
    $quiet || printf '%s\n' "$host: stopped$units"
}

# resume_mounts LIST does not wait, because the other hosts may not have started yet.
resume_mounts () {
    units=$(cat "$1")
    systemctl start --no-block -- $units
    status=$?
    rm "$1"
    exit $status
}

# power_off DRY-RUN: The delay lets ssh and dfs-cluster finish, even on one of the hosts.
power_off () {
    host=$(uname -n)
    test $mode = service || { echo "$host: cannot power off a host whose nodes do not run under systemd" >&2; exit 1; }
    ! $1 || exec echo "$host: would power off"
    systemd-run -q --on-active=10 --timer-property=AccuracySec=1 systemctl poweroff &&
        echo "$host: powers off in 10 s"
}
