# SPDX-License-Identifier: MPL-2.0
# Fixtures and faults for placement, space, refused writes, the location table, jobs and backups.

put_works () { # DIRECTORY [OPTION…]
    random_file new 200000 new && dfs-client put "${@:2}" new "$1"
}
put_fails () { # DIRECTORY
    wait_until 20 worker_is w1 dead && wait_until 20 refused_with "not enough workers" put_works "$1" --timeout 1
}
three_replicas () {
    dfs-client admin policy create three --replicas 3 --min-replicas 3 && dfs-client mkdir /three &&
        dfs-client admin policy assign three /three
}

restart_broker_without () { # WORKER
    dfs-cluster stop c b1 && dfs-cluster kill c "$1" && dfs-cluster start c b1
}

many_files () { # COUNT
    mkdir many && seq "$1" | split -l 1 -a 4 - many/ && dfs-client put -q -r many /many
}
# Slows the traffic to the broker's port for workers, as if their inventories were very long.
slow_reports () {
    ip link set lo mtu 1500 && tc qdisc add dev lo root handle 1: htb &&
        tc class add dev lo parent 1: classid 1:1 htb rate 100kbit &&
        tc filter add dev lo parent 1: u32 match ip dport 9001 0xffff flowid 1:1
}

on_hosts () { # HOSTS OF THE WORKERS
    network 2 && configure --base-port 9000 --service-directory none --brokers-on 10.88.0.2 --workers-on "$1" \
        --gateways-on 10.88.0.100 && dfs-cluster mark "$PWD/c" && launch
}

coded_in_three_racks () {
    configure --workers 6 && short_grace &&
        sed -i -e "s,local/w[12],a/&," -e "s,local/w[34],b/&," -e "s,local/w[56],c/&," -e "s,/local/,/," c/cluster.cfg &&
        launch && dfs-client admin policy set default --code 4+2 --code-after 0 && wait_until 60 is_coded /file 6
}

small_workers () {
    configure && set_capacity 128MiB w1 w2 w3 && launch
}

backups_on_bad_disks () {
    configure && BADDISK=w1/names BADDISK_SAYS=$PWD/says preload baddisk launch
}

changed_tree () {
    configure && BADDISK=b1/journal BADDISK_SAYS=$PWD/says preload baddisk launch && mkdir tree &&
        (cd tree && seq 10000 | xargs touch) && dfs-client put -q -r tree /tree &&
        before=$(broker_field b1 applied) && dfs-client rm /tree/1
}
log_is_past () { # INDEX
    test "$(broker_field b1 log_index)" -gt "$1"
}
# A slow journal leaves the time to stop the command between two of its steps.
suspend_restore () {
    index=$(broker_field b1 log_index) && echo "sync EAGAIN" >says &&
        { dfs-client restore --timeout 600 --at "$before" /tree & } && restorer=$! &&
        wait_until 20 log_is_past "$index" && kill -STOP $restorer && rm says
}

report_backup () { # EVENT MAX_AGE_SECONDS [ERROR]
    "$builddir/t/lib/report_backup" "BACKUP_$1" nas:secret "${@:2}"
}
report_sync () { # EVENT MAX_AGE_SECONDS [ERROR]
    REPORT_DIRECTORY=1 "$builddir/t/lib/report_backup" "BACKUP_$1" files1 "${@:2}"
}
