# SPDX-License-Identifier: MPL-2.0
# Faults for the rows about workers, repair, conversions and retention.

kill_workers () { # WORKER…
    kill -KILL $(for worker; do cluster_pid c "$worker"; done)
}
# Prints the workers that have a replica of /file.
holders () {
    dfs-client explain --json /file >explain.json && json 0.replicas explain.json worker
}
file_is_intact () {
    dfs-client cat /file | cmp - file
}
set_policy () { # OPTION…
    dfs-client admin policy set default "$@"
}
use_code () { # CODE
    set_policy --code "$1" --code-after 0
}
