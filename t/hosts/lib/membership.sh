# SPDX-License-Identifier: MPL-2.0
# shellcheck shell=bash
# Checks for the tests that add, replace and remove hosts.

voters_are () { # NAME…
    test "$(dfs-client status --json | ws jq -r '[.brokers[] | select(.voter and .role != "down").name] | sort | join(" ")')" = "$*"
}
# units_are HOST UNIT…: exactly these units are enabled, and they are running.
units_are () {
    local host=$1 unit
    shift
    test "$(on "$host" find /etc/systemd/system -type l -name 'dfs-*@*' -printf '%f\n' |
        sed 's/^dfs-//; s/\.service$//' | sort -u | xargs)" = "$*" || return
    for unit; do
        on "$host" systemctl is-active "dfs-$unit" || return
    done
}
# killed_after PATTERN ARGUMENT…: runs dfs-cluster on the workstation, and kills it when it prints PATTERN.
killed_after () {
    # shellcheck disable=SC2016 # the workstation expands the variables
    ws bash -c 'exec 3< <(exec dfs-cluster "$@"); grep -q -e "$0" <&3 && kill -KILL $!' "$@"
}
