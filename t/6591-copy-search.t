#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Copies of random trees keep or report each property, and the search finds planted faults"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/copies/lib.sh"

seeds=17
test -z "${DFS_LONG-}" || seeds=2000

# planted SCRIPT ARGUMENT…: the search fails with a dfs-client that runs the shell SCRIPT, in which $real is the true program.
# The commands that build the trees begin with --user, and still work.
planted () (
    mkdir -p planted && printf '#!/bin/sh\nreal="%s"\ntest "$1" != --user || exec "$real" "$@"\n%s\n' \
        "$PWD/programs/dfs-client" "$1" >planted/dfs-client &&
        chmod +x planted/dfs-client && PATH=$PWD/planted:$PATH && shift && ! search "$@" >found
)

test_expect_success 'random trees, existing destinations and interruptions' '
    search seeds ${DFS_SEEDS:-$seeds}
'

test_expect_success 'no copy, move or recursive reader omits an overlong path and succeeds' '
    search overlong
'

test_expect_success 'sync -aH joins and splits the names of a FIFO in both directions' '
    mkdir pipes && mkfifo pipes/a && ln pipes/a pipes/b &&
    for links in 2 1; do
        dfs-client sync -aH pipes/ :/pipes && dfs-client sync -aH :/pipes/ pipes-back &&
        test "$(stat -c %h mnt-admin/pipes/? pipes-back/? | uniq)" = $links && rm pipes/b && cp -a pipes/a pipes/b || return 1
    done
'

# The planted faults do not depend on the seed of the search.
DFS_SEED=1

test_expect_success 'a command that refuses everything, or does nothing, is found' '
    planted "echo d00 is private >&2; exit 5" table cp user:none:none && grep "missing: d00/open" found &&
    planted "echo d00 is private >&2; exit 5" table mv admin:none:none && grep "refused without a reason" found &&
    planted "exit 0" table get admin:none:none && grep "missing: d00/open" found
'

test_expect_success 'a download that widens the modes is found' '
    planted "\"\$real\" \"\$@\"; chmod -R go+rX \"\$4\"" table get admin:none:none && grep "exposed: ben .*private" found
'

test_expect_success 'neither a mention of a property nor an injected failure counts as the report of its loss' '
    for edit in "/cannot keep the owner/d" "/cannot keep the owner/s/\$/: injected failure/"; do
        planted "\"\$real\" \"\$@\" 2>&1 | sed \"$edit\" >&2" table archive-up user:none:none && grep "lost silently: owner" found || return 1
    done
'

test_expect_success 'a refusal needs its reason, even where a boundary allows it' '
    planted "echo unknown error >&2; exit 1" table cp user:enforced:none && grep "refused without a reason" found &&
    planted "echo unknown error >&2; exit 1" table mv admin:vault:none && grep "refused without a reason" found
'

test_expect_success 'a move that ignores a setting is found' '
    planted "\"\$real\" cp -r \"\$2\" \"\$3\" && \"\$real\" rm -r \"\$2\"" moves "^mv .*:none:managed-key ..quota" &&
    grep "not refused: the move of quota" found && grep "lost: quota" found
'

test_expect_success OLD 'the faults of release 4 are found' '
    ! release 4 search table cp user:none:none >found && grep "exposed: ben .*private" found && grep "lost: dir-xattr" found
'

test_expect_success 'both clusters stop cleanly, and the metadata is consistent' offices_down

test_done
