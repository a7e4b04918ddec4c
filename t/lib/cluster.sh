# SPDX-License-Identifier: MPL-2.0
# A private cluster for one test file: sourced first, after test_description is set.
# Ports are picked by the kernel, everything lives in the test's own trash directory, and
# nothing is left running whatever happens.

: "${builddir:=$(cd "$(dirname "$0")/../build" 2>/dev/null && pwd)}"
: "${srcdir:=$(cd "$(dirname "$0")/.." && pwd)}"
PATH=$builddir/client:$builddir/broker:$builddir/worker:$PATH:/usr/sbin:/sbin
export PATH
# No question goes to the machine's name server. Who installs packages, or has a name server of its own, unsets it.
export RES_OPTIONS=attempts:0
# Tests preload libraries that simulate faults, and these come before the runtime of AddressSanitizer.
export ASAN_OPTIONS=${ASAN_OPTIONS-}:verify_asan_link_order=0
# Trash directories stand beside the build, not beside the source.
SHARNESS_TEST_DIRECTORY=${TMPDIR:-/tmp}/dfs-t-$$
mkdir -p "$SHARNESS_TEST_DIRECTORY"
export SHARNESS_TEST_DIRECTORY
SHARNESS_BUILD_DIRECTORY=$builddir/broker # or programs that lie in TMPDIR come first
: "${SHARNESS:=/usr/share/sharness/sharness.sh}"
# Sharness rejects a case that is not one && chain, because a `;` discards the checks before it.
chain_lint=t
. "$SHARNESS"
# DFS_TEST_PROGRAMS is the prefix of an installed release to test instead of the build.
test -z "${DFS_TEST_PROGRAMS-}" || export PATH="$DFS_TEST_PROGRAMS/bin:$PATH" LD_LIBRARY_PATH="$DFS_TEST_PROGRAMS/lib"
# The wrappers of version managers such as pyenv take several times as long to start as Python itself.
if test -x /usr/bin/python3; then
    mkdir -p "$SHARNESS_TEST_DIRECTORY/bin" && ln -sf /usr/bin/python3 "$SHARNESS_TEST_DIRECTORY/bin"
    PATH=$SHARNESS_TEST_DIRECTORY/bin:$PATH
fi
# Every search starts at DFS_SEED. The order of Python's sets must not change its course.
export DFS_SEED="${DFS_SEED:-1}" PYTHONHASHSEED=0
echo "# DFS_SEED=$DFS_SEED"
. "$srcdir/t/lib/wait.sh"
. "$srcdir/t/lib/diagnose.sh"
. "$srcdir/t/lib/prerequisites.sh"
. "$srcdir/t/lib/refusals.sh"

# on_bad_disk PART FAULT COMMAND…: runs a program with a FAULT of t/lib/baddisk.c in the paths that contain PART.
on_bad_disk () (
    export BADDISK="$1" BADDISK_SAYS="$SHARNESS_TRASH_DIRECTORY/bad-disk" && echo "$2" >"$BADDISK_SAYS" && shift 2 &&
        LD_PRELOAD=$builddir/t/lib/baddisk.so "$@"
)

# Whatever was started is ended by its pid from the ready files, also when a test fails.
cluster_kill_all () {
    for cluster_ready in "$SHARNESS_TRASH_DIRECTORY"/*/run/*.ready; do
        test -f "$cluster_ready" || continue
        cluster_pid=$(sed -n 's/^pid //p' "$cluster_ready")
        # The ID of a node that was killed may belong to a node of another test by now.
        ! grep -qszxF "SHARNESS_TEST_DIRECTORY=$SHARNESS_TEST_DIRECTORY" "/proc/$cluster_pid/environ" || kill -KILL "$cluster_pid"
    done
}
# signal_job PID SIGNAL: signals a child of this shell, but not another process that has reused its ID.
signal_job () {
    ! grep -qs "^PPid:.$$\$" "/proc/$1/status" || kill -"$2" "$1" 2>/dev/null
}
cluster_cleanup () {
    cluster_status=$?
    cluster_kill_all
    # A load that a failed case has left. In dash a subshell knows no jobs.
    jobs -p >"$SHARNESS_TEST_DIRECTORY/jobs"
    while read -r cluster_pid; do
        signal_job "$cluster_pid" TERM
    done <"$SHARNESS_TEST_DIRECTORY/jobs"
    cd / && rm -rf "$SHARNESS_TEST_DIRECTORY"
    return $cluster_status
}
cleanup cluster_cleanup
# sharness cleans up only when all went well. (-i leaves all for the one who looks.)
cluster_end () {
    cluster_code=$?
    test -n "$immediate" || test "${test_failure:-0}" -eq 0 || eval "$final_cleanup"
    (exit $cluster_code)
    die
}
trap cluster_end EXIT
trap 'test_failure=1; exit 1' HUP INT TERM

# cluster_up NAME [init options]: makes and starts ./NAME, which is patient, and points DFS_CONFIG at it.
cluster_up () {
    cluster_make "$@" && patient && dfs-cluster start "$PWD/$cluster_name"
}
# cluster_make NAME [init options]: only makes it, for a test that adds to its cluster.cfg, or waits for
# the death of who is silent. With DFS_TEST_ENCRYPT set, the root directory is encrypted.
# With DFS_TEST_CLOSE, the default is three brokers, and mounts get that value of close=.
cluster_make () {
    cluster_name=$1
    shift
    dfs-cluster init "$PWD/$cluster_name" --base-port 0 ${DFS_TEST_ENCRYPT:+--encrypt} ${DFS_TEST_CLOSE:+--brokers 3} "$@" &&
        DFS_CONFIG=$PWD/$cluster_name/cluster.cfg &&
        export DFS_CONFIG
}
# no_scrub: damage is found by who looks for it alone.
no_scrub () {
    printf "\nscrub\n    rate = 0\n" >>"$DFS_CONFIG"
}
# patient [CONFIG]: a worker that gets no turn on a busy machine for seconds is not taken for dead, so that nothing is
# refused or copied because of that. One that is killed is, after a second: its port is shut. But a broker that has
# just begun waits two minutes for one that was killed before.
patient () {
    silence 60s "$@"
}
silence () { # TIME [CONFIG]: that a worker may be silent for
    sed -i "/^heartbeat/,/^[a-z]/ s/timeout = .*/timeout = $1/" "${2-$DFS_CONFIG}" && grep -q "^    timeout = $1" "${2-$DFS_CONFIG}"
}

# cluster_down NAME: stops it; every daemon must have ended by itself, with nothing for a
# sanitizer to complain about in any log.
cluster_down () {
    refusals_judge "$PWD/$1" && dfs-cluster stop "$PWD/$1" && cluster_clean "$1"
}
cluster_clean () {
    for cluster_log in "$PWD/$1"/logs/*.log "$SHARNESS_TEST_DIRECTORY"/sanitizer.*; do
        if grep -sE "$diagnose_reports" "$cluster_log"; then
            echo "$cluster_log: see above" >&2
            return 1
        fi
    done
}

# delete_in_use DIRECTORY: deletes the directory of a running node, which may create files there meanwhile.
delete_in_use () {
    test -d "$1" && wait_until 30 rm -rf "$1"
}

# cluster_pid NAME NODE: its process id.
cluster_pid () {
    sed -n 's/^pid //p' "$PWD/$1/run/$2.ready"
}

# json PATH FILE: a value of a JSON file, such as workers.0.state or workers.w1.state.
json () {
    "$builddir/t/lib/json" "$@"
}

# worker_state NODE: as status says.
worker_state () (
    { set +x; } 4>/dev/null
    dfs-client status --json >status.json 2>/dev/null && json "workers.$1.state" status.json
)
worker_is () {
    test "$(worker_state "$1")" = "$2"
}
# status_says PATTERN: the text output of status has a matching line.
status_says () {
    dfs-client status >status
    grep "$1" status
}

# all_verified [PATH]: every copy is where it is said to be, and whole; v.json has the counts.
# A test on hosts names its own client.
all_verified () {
    wait_until 30 all_asked "$@" && test $asked_code -eq 0 || {
        cat v.json
        return 1
    }
}
# On a busy machine a worker may be taken for dead for a moment: then all are asked again.
all_asked () {
    ${verifier:-dfs-client} verify --json "$@" >v.json
    asked_code=$?
    test $asked_code -eq 0 || test "$(json unreachable v.json)" = 0
}

# all_verified_soon [PATH]: the same where copies may still be on their way; what status says may be older
# than what was lost just now. A damaged copy is never right.
all_verified_soon () {
    wait_until 60 none_missing "$@" && test "$(json corrupt v.json)" = 0
}
none_missing () { # or one is damaged, which waiting must not hide
    all_verified "$@" || test "$(json corrupt v.json)" -gt 0
}
# copies_verified N [PATH]: the same, and there are N copies at least.
copies_verified () {
    wait_until 60 copies_are_there "$@"
}
copies_are_there () {
    copies_least=$1
    shift
    all_verified_soon "$@" && test "$(json replicas v.json)" -ge "$copies_least"
}

# as_mortal COMMAND…: file permissions hold for it, whoever runs the test.
as_mortal () {
    if test "$(id -u)" -eq 0; then
        setpriv --bounding-set=-dac_override,-dac_read_search "$@"
    else
        "$@"
    fi
}

# flip_bits NODE: changes bits of every volume of a node, running or not; at a distance which
# is no fraction of what a chunk takes, so that some hit the bytes of chunks.
flip_bits () {
    for v in c/data/"$1"/volumes/*.vol; do
        perl -e '
            my ($f) = @ARGV; open my $h, "+<:raw", $f or die; my $size = -s $h;
            for (my $at = 100003; $at < $size; $at += 1500007) { sysseek $h, $at, 0;
                sysread $h, my $b, 1; sysseek $h, $at, 0;
                syswrite $h, chr(ord($b) ^ 0x40); }' "$v" || return 1
    done
}

# random_file PATH BYTES SEED: the same bytes for the same seed, quickly.
random_file () {
    "$builddir/t/lib/random" "$2" "$3" >"$1"
}

# end_job PID [SIGNAL]: ends a background job unless it has ended already, and ignores its exit status.
end_job () {
    signal_job "$1" "${2:-TERM}"
    wait "$1" 2>/dev/null || :
}
# wait_job PID FILE…: waits for a background job, prints its output files, and returns its exit status.
wait_job () {
    wait "$1"
    job_status=$?
    shift
    cat "$@" && return $job_status
}

# files_contain TEXT PATH…, files_lack TEXT PATH…: some file, or no file, at or below the paths contains
# a line of TEXT. Both fail if the search fails, which `! grep -r` would take for a success.
files_contain () {
    files_search "$@"
}
files_lack () {
    files_search "$@"
    test $? -eq 1
}
# Returns the exit status of grep. A file of a running node can vanish during the search. It may have been
# renamed, so only a search in which no file vanished proves that the text is absent.
files_search () (
    text=$1
    shift
    test -n "$text" && test $# -gt 0 || exit 2
    while ls -dL -- "$@" >/dev/null; do
        output=$(LC_ALL=C grep -rlF -e "$text" -- "$@" 2>&1)
        test $? -ne 1 || exit 1
        test -n "$output" || exit 2
        ! printf '%s\n' "$output" | grep -v "^grep: " || exit 0
        ! printf '%s\n' "$output" | grep -v ": No such file or directory$" >&2 || exit 2
    done
    exit 2
)

# --- several brokers ---

# broker_field NODE FIELD: of a broker, as status says ("true" and "false" as words).
broker_field () (
    { set +x; } 4>/dev/null
    dfs-client status --timeout 5 --json >brokers.json 2>/dev/null && json "brokers.$1.$2" brokers.json
)
broker_is () {
    test "$(broker_field "$1" role)" = "$2"
}
# leads_when_asked NODE: it does; on a busy machine it may have lost the lead again by an
# election, and is asked again.
leads_when_asked () {
    broker_is "$1" leader || {
        dfs-client admin brokers transfer "$1"
        return 1
    }
}
# roles: a line with role and name for each broker; fails when none leads.
roles () {
    dfs-client status --timeout 5 --json >brokers.json 2>/dev/null && json brokers brokers.json role name >roles &&
        test "$(grep -c "^leader " roles)" = 1
}
# leader: its name; fails when none leads.
leader () (
    { set +x; } 4>/dev/null
    roles && sed -n "s/^leader //p" roles
)
# followers: names of those that do not lead, a line each; fails when none leads.
followers () (
    { set +x; } 4>/dev/null
    roles && sed -n "/^leader /!s/^[^ ]* //p" roles
)
# who_leads, who_follows: the same, waited for: on a busy machine there may be an election
# at any time.
who_leads () {
    wait_until 60 eval "leader >who" && cat who
}
who_follows () {
    wait_until 60 eval "followers >who" && cat who
}
# refused_with WORDS COMMAND…: exit 6, with these words. To be waited for: on a busy machine a broker may not
# find the time to say them within the --timeout.
refused_with () {
    refused_words=$1
    shift
    test_expect_code 6 "$@" 2>err && grep "$refused_words" err
}
health_is () {
    dfs-client status --timeout 5 --json >brokers.json 2>/dev/null &&
        test "$(json health brokers.json)" = "$1"
}

# slack N: prints N, or 0 with DFS_TEST_IDLE. Add it to the limit of a count that a busy machine can raise.
# The fault that the limit guards against must still exceed the sum.
slack () {
    if have_IDLE; then echo 0; else echo "$1"; fi
}

# Sets $picked to one of N, from a sequence that $seed repeats.
pick () {
    seed=$(((seed * 1103515245 + 12345) % 2147483648))
    picked=$((seed / 65536 % $1))
}
