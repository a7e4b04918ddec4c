#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
# Runs the row $HEALTH_ROW of table.sh. HEALTH_BUSY=1 lifts the time limit and the heartbeat timeout for
# an overloaded machine. HEALTH_BROWSER=1 also watches the web page.
test_description="A fault raises its condition in every interface, and the remedy clears it"
: "${srcdir:=$(cd "$(dirname "$0")/../.." && pwd)}" "${builddir:=$srcdir/build}"

if test -z "${MOUNTS_READY-}" && unshare -mn true 2>/dev/null; then
    MOUNTS_READY=1 exec unshare -mn sh -c 'ip link set lo up && exec bash "$@"' sh "$0" "$@"
fi
. "$srcdir/t/lib/mounts.sh"
. "$srcdir/t/lib/cluster.sh"
. "$srcdir/t/lib/gateway.sh"
. "$srcdir/t/lib/stripes.sh"
. "$srcdir/t/health/lib.sh"
. "$srcdir/t/health/interfaces.sh"

subject () {
    row_section=$1
}
row () {
    test "$1" = "$HEALTH_ROW" || return 0
    code=${1%%.*} row_subject=$row_section row_fixture=$2 row_fault=$3 row_remedy=$4
    for option in "${@:5}"; do
        case $option in
        object=* | needs=* | except=*) declare -g "$option" ;;
        unhealthy | manual) declare -g "$option=t" ;;
        *) error "row $1 has the unknown option $option" ;;
        esac
    done
}
unset code object needs except unhealthy manual
. "$srcdir/t/health/table.sh"
test -n "$code" || error "HEALTH_ROW names no row of t/health/table.sh"
sed -n "s/^X (\([A-Z0-9_]*\), *\([A-Z]*\),.*/\1 \L\2/p" "$srcdir/msgs/health/condition_table.h" >declared
severity=$(sed -n "s/^$code //p" declared)
test -n "$severity" || error "the condition $code is not declared"
row_limit=30
test -z "$HEALTH_BUSY" || row_limit=

# The names of the hosts would be invalid in other mount namespaces, so they stay private.
case $needs in *HOSTS*) test -n "$MOUNTS_READY" && mount --mkdir -t tmpfs none /run/netns && . "$srcdir/t/lib/hosts.sh" ;; esac
case $needs in *MOUNTS* | *EXT4ERR*) mounts_prereq && cleanup mounts_down ;; esac
# shellcheck source=/dev/null
. "$srcdir/t/health/$row_subject.sh"

# step TITLE CODE [PREREQUISITE]: each step depends on the one before, so a failure ends the row.
step () {
    step_needs=$needs${3:+,$3}
    test_expect_success "${step_needs#,}" "$HEALTH_ROW: $1" "$2"
    test "$test_failure" -eq 0 || test_done
}
all_is_well () {
    test -n "$unhealthy" || wait_until 10 dfs-client status --check --timeout 3
}
field_of_condition () { # KEY
    json conditions seen/status.json code "$1" objects | grep -m 1 "^$code .*${object:+\"$object\"}" | sed 's/^[^ ]* //; s/ \[\(".*"\)\?\]$//'
}
save_remedy () {
    field_of_condition remedy >remedy && test -s remedy && field_of_condition text >shown && echo "# $(cat shown). $(cat remedy)" >&5 &&
        case ,$except, in *,text,*) ;; *) grep -F "remedy: $(cat remedy)" seen/status.txt ;; esac
}
mail_explains () {
    grep -A 1 -F "[$code]" alarm.txt >explained && grep "^  What to do: ." explained &&
        case $object in [bwgl][0-9]*) grep "^  host [^:]" explained ;; esac &&
        case $code in *DISK*) grep "^  host .* /" explained ;; esac
}
# A restart can hide a condition until its delay has passed again.
stays_clear () {
    wait_clock && ! wait_at_most $((row_limit - (wait_now - each_start) / 100)) eval 'list_json | grep "^$code "'
}
diagnose_more () {
    echo "--- conditions" && list_json >/dev/null && json conditions seen/status.json code objects text
}

step 'the cluster starts' "$row_fixture && open_interfaces"
step 'no interface shows the condition' 'all_is_well && each_interface lacks'
step 'the fault occurs' "$row_fault"
step 'each interface shows the condition' 'each_interface shows $row_limit && save_remedy'
case ,$except, in *,metrics,*) ;; *) step 'Prometheus fires an alert' 'alerts_are 1' promtool ;; esac
case ,$except, in *,alarm,*) ;; *) step 'the mail has the place and the remedy' 'wait_until 5 mail_explains' ;; esac
step 'the condition persists' 'wait_until 5 shows json'
step 'the remedy is applied' "$row_remedy"' && { test -n "$manual" || test -e remedy.used || test -z "$(printed_commands)"; }'
step 'the condition clears in each interface' 'each_interface lacks $row_limit'
step 'the alert ends' 'alerts_are 0' promtool
test -z "$HEALTH_BROWSER" || step 'the page has had no error' 'list_page && end_job $browser' BROWSER
test -z "$row_limit" || step 'the condition does not return' 'stays_clear'
step 'no other condition remains' 'all_is_well && cluster_clean c'

test_done
