# SPDX-License-Identifier: MPL-2.0
# A client that writes files to /written in the background, and continues after errors. Its list of
# acknowledged files is in /shared, so the list survives the loss of any host.
# shellcheck shell=bash

# Runs on the host. Small files are stored in the metadata, and large files on the workers.
writer_loop () {
    cd /shared/writer && exec 9>lock && flock 9 || return
    local n=0 name
    until test -e stop; do
        name=$EPOCHREALTIME
        head -c $((n++ % 2 ? 1000 : 200000)) /dev/urandom >file
        if dfs-client put -q file "/written/$name" 2>error; then
            sha256sum <file | sed "s/-/$name/" >>acknowledged
        else
            echo "exit status $? at $(date +%T): $(<error)" >>errors
        fi
        sleep 0.5
    done
}

# writer_start [HOST]: starts the writer, by default on the workstation. It can be started again.
writer_start () {
    writer_host=${1:-workstation}
    writer_stop && on "$writer_host" "$(declare -f writer_loop)"'
        dfs-client mkdir -p /written && mkdir -p /shared/writer && cd /shared/writer &&
            rm -f stop errors && touch acknowledged || exit
        writer_loop </dev/null >/dev/null 2>&1 &' && writer_progress
}
writer_stop () {
    test ! -e /run/shared/writer/lock || { touch /run/shared/writer/stop && flock /run/shared/writer/lock true; }
}
writer_count () {
    wc -l </run/shared/writer/acknowledged
}
# writer_progress: waits until a small and a large file have been written from now on.
writer_progress () {
    wait_until 30 eval "test \$(writer_count) -ge $(($(writer_count) + 3))"
}
# writer_check: every file that was acknowledged so far reads back intact. The writer keeps running.
writer_check () {
    on "$writer_host" 'cd "$(mktemp -d)" && cp /shared/writer/acknowledged . && dfs-client get -q -r /written files &&
        (cd files && sha256sum --quiet --strict -c ../acknowledged) && rm -r "$PWD"'
}
# writer_no_errors: no write has failed since writer_start.
writer_no_errors () {
    test ! -e /run/shared/writer/errors || { cat /run/shared/writer/errors && false; }
}
