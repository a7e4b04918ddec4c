# SPDX-License-Identifier: MPL-2.0
# Reads the list of conditions from each interface. A function list_INTERFACE prints one line for each
# condition, which begins with its code. It fails if the interface gives no valid reply.

interfaces="json text user check alarm metrics api"
observer=observer # a fixture without security sets this to admin

list_json () {
    dfs-client status --timeout 2 --json $json_options >seen/status.json
    json conditions seen/status.json code severity objects
}
list_text () {
    dfs-client status --timeout 2 >seen/status.txt
    test -s seen/status.txt && sed -nE "s/^(ok|warning|critical|unknown) ([A-Z0-9_]+)\b.*/\2 \1/p" seen/status.txt
}
list_user () {
    dfs-client status --timeout 2 --json $json_options --user "$observer" >seen/user.json
    json conditions seen/user.json code severity
}
list_check () {
    dfs-client status --timeout 2 --check >seen/check.txt
    case $?:$(cat seen/check.txt) in
    "0:DFS OK "*) ;;
    "1:DFS WARNING "*) check_codes warning ;;
    "2:DFS CRITICAL "*) check_codes critical ;;
    "3:DFS UNKNOWN "*) check_codes unknown ;;
    *) false ;;
    esac
}
# check_codes STATE: the state must be the severity of some condition, and critical if any of them is.
check_codes () {
    grep -oE "\b[A-Z][A-Z0-9_]+\b" seen/check.txt | sed "s/.*/^& /" | grep -f - declared >seen/check.codes &&
        grep -q " $1\$" seen/check.codes && { test "$1" = critical || ! grep -q " critical\$" seen/check.codes; } &&
        cat seen/check.codes
}
list_alarm () {
    json conditions alarm.json code severity
}
list_metrics () {
    find_gateway && curl -ksf -m 5 -H "Authorization: Bearer $metrics_token" "$web/metrics" >seen/metrics.txt &&
        sed -n 's/^dfs_condition{code="\([^"]*\)",severity="\([^"]*\)".*} 1$/\1 \2/p' seen/metrics.txt
}
list_api () {
    find_gateway && api GET status -kf -m 5 >seen/api.json && json conditions seen/api.json code severity
}
list_page () {
    kill -0 "$browser" && sed "s/.*/^& /" page.codes >seen/page.codes && { grep -f seen/page.codes declared || :; }
}

# A fixture that gives g1 a certificate sets web_scheme=https.
find_gateway () {
    web=${web_scheme:-http}://127.0.0.1:$(gateway_port c g1 web)
}
observer_link () {
    find_gateway && observer_login=$(dfs-client login --user "$observer" | grep -m 1 "#login=") && echo "$web/#${observer_login#*#}"
}

# Logs in as a user without permissions.
open_interfaces () {
    mkdir seen && { test "$observer" = admin || dfs-client admin user add -q observer --here; } &&
        metrics_token=$(dfs-client login --metrics) &&
        find_gateway && link=$(observer_link) &&
        wait_until 30 api POST login -kf -c cookies --data-binary "${link#*#login=}" || return
    test -n "$HEALTH_BROWSER" && test_have_prereq BROWSER || return 0
    link=$(observer_link) && { node "$srcdir/t/health/page.mjs" "$link" page.codes "$code" & } && browser=$! &&
        interfaces="$interfaces page"
}

shows () { # INTERFACE
    "list_$1" >"seen/$1" && grep "^$code $severity" "seen/$1" &&
        { test "$1" != json || test -z "$object" || grep "^$code .*\"$object\"" seen/json; }
}
# An interface that cannot reach the brokers proves no absence.
lacks () { # INTERFACE
    "list_$1" >"seen/$1" && ! grep -e "^$code " -e "^CLUSTER_UNREACHABLE " "seen/$1"
}

# each_interface shows|lacks [SECONDS]: waits for every interface. All of them share the time limit.
each_interface () {
    wait_clock
    each_start=$wait_now
    for interface in $interfaces; do
        case $1,$except, in shows*,$interface,*) continue ;; esac
        if test -z "${2-}"; then
            wait_until 10 "$1" "$interface" || return
        else
            wait_at_most $(($2 - (wait_now - each_start) / 100)) "$1" "$interface" && wait_clock &&
                test $((wait_now - each_start)) -le $(($2 * 100)) || return
        fi
    done
}

# alerts_are 0|1: with the last metrics, the shipped rules make an alert with the code pending at once,
# and fire it if these metrics persist. With 0, they do neither.
alerts_are () {
    cat >alerts.yml <<EOF &&
rule_files: ['$srcdir/etc/prometheus/dfs.rules.yml']
evaluation_interval: 1h
tests:
  - interval: 1h
    input_series:
$(sed -n "s/'/''/g; s/^\(dfs_.*\) \([0-9.]*\)\$/      - {series: '\1', values: '\2+0x7'}/p" seen/metrics.txt)
    promql_expr_test:
      - expr: group(ALERTS{code="$code"}) or vector(0)
        eval_time: 0s
        exp_samples: [{labels: '{}', value: $1}]
      - expr: group(ALERTS{alertstate="firing", code="$code"}) or vector(0)
        eval_time: 7h
        exp_samples: [{labels: '{}', value: $1}]
EOF
        promtool test rules alerts.yml
}
