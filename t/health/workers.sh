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
cluster_with_carried_chunk () {
    . "$srcdir/t/lib/carried.sh" && configure --workers 1 --replicas 1 && carry_delay 1h && launch &&
        random_file small 20000 2 && carries 1 dfs-client put small /small
}
offload_without_worker () {
    carry_delay 1s && dfs-cluster stop c b1 w1 && dfs-cluster start c b1
}
