# SPDX-License-Identifier: MPL-2.0
# Runs the fault search from a shell test. Source this file after mounts.sh and cluster.sh.

export srcdir builddir
mounts_prereq
skip_all_without MOUNTS,FUSE,ip,fsfreeze

make_template () {
    "$srcdir/t/faults/run" template template || { cat template/output && false; }
}

# run_cases JOBS [PROGRAM]: runs one case for each line of the input, and leaves one line for each in ./results.
run_cases () {
    awk -v program="${2:-case}" '{ print "case-" NR, program, $0 }' | xargs -L 1 -P "$1" "$srcdir/t/faults/run" >results
}

# all_cases_pass JOBS [PROGRAM]: the same, with diagnostics for the first three violations.
all_cases_pass () {
    run_cases "$@"
    cases_status=$?
    sort results
    for cases_directory in $(find . -maxdepth 1 -name "case-*" | head -n 3); do
        tail -n 15 "$cases_directory"/c/logs/*.log "$cases_directory/output"
    done
    rm -rf case-*
    test $cases_status -eq 0 && test -s results
}

# Release 4 fails each of these cases. The bytes are the size and the name of the file MARKED in workload.py.
known_faults () {
    cat <<'CASES'
fault=flip role=leader state=running file=namespace/data.mdb bytes=a09c01 then=remove
fault=flip role=leader state=running file=namespace/data.mdb bytes=6d61726b6564 then=stop
fault=freeze role=leader node=b1 state=running seconds=20 then=stop
fault=rollback role=worker state=killed source=older then=stop
fault=flip role=follower state=running file=journal/*.wal bytes=6d61726b6564 then=stop
fault=clock role=servers state=stopped offset=3600 then=stop
fault=clock role=servers state=stopped offset=31622400 then=stop
CASES
}

# These faults damage chunks that no worker has yet. The bytes begin the small files of add_documents in workload.py.
carried_faults () {
    cat <<'CASES'
fault=flip role=leader state=stopped file=namespace/data.mdb bytes=6361727269656421 chunks=stay then=continue
fault=flip role=follower state=killed file=journal/*.wal bytes=6361727269656421 chunks=stay then=continue
CASES
}
