# SPDX-License-Identifier: MPL-2.0
# Checks the results of dfs-client doctor. Source this file after cluster.sh.
# shellcheck shell=sh

# doctor STATUS [OPTION…]: runs the command through $doctor_via, and expects this exit status. The result is in
# d.json, and the file `findings` has the code, the culprit and the host of each finding.
doctor () {
    doctor_expected=$1
    shift
    ${doctor_via-} dfs-client doctor --json "$@" >d.json
    doctor_status=$?
    json findings d.json code culprit host >findings && sed '/^  "nodes"/,$d' d.json &&
        test "$doctor_status" = "$doctor_expected"
}
# node_result NODE RESULT
node_result () {
    test "$(json "nodes.$1.result" d.json)" = "$2"
}
# transferred WORKER…: these workers have all four measurements.
transferred () {
    for doctor_worker; do
        for doctor_key in write_latency_ns read_latency_ns write_bytes_per_second read_bytes_per_second; do
            test "$(json "nodes.$doctor_worker.$doctor_key" d.json)" -gt 0 || return 1
        done
    done
}
