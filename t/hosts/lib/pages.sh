# SPDX-License-Identifier: MPL-2.0
# Runs pages of the manual on the test hosts, and provides the servers that their examples need.
# shellcheck shell=bash

# run_page FILE: removes the hosts of the previous page first, so that a failure can show the journals.
run_page () {
    each host_power_cut $(hosts_running | grep -vx dns) && rm -rf shared/writer /run/hosts/*/image &&
        : >shared/dns && declare -f >functions && python3 -B "$srcdir/t/manual/page.py" "$1" "$PWD/functions"
}

# mail_server: mail.example.com accepts one mail, and writes it to /shared/mail.
mail_server () {
    hosts_up_bare mail &&
        sed 's/"127.0.0.1", 0/"", 25/' "$srcdir/t/lib/alarm_sink.py" >shared/sink.py &&
        root_on mail systemd-run -p StandardOutput=truncate:/shared/mail python3 -u /shared/sink.py smtp /run/port &&
        wait_until 10 on mail test -e /run/port
}

# bucket_server HOST: https://s3.example.com serves the bucket "cold" with a certificate that HOST
# trusts. The access key is in /shared/bucket.key.
bucket_server () {
    hosts_up s3 && root_on s3 'set -e -o pipefail
        openssl req -x509 -newkey ed25519 -nodes -subj /CN=s3.example.com -keyout key.pem -out /shared/s3.pem
        dfs-cluster init s3 --workers 1 --replicas 1
        dfs-cluster start s3
        eval "$(dfs-cluster env s3)"
        dfs-cluster gateway add --host s3.example.com --port 443 --certificate /shared/s3.pem --key key.pem s3
        dfs-client mkdir /cold
        dfs-client admin user add office --here --write /
        dfs-client key add --s3 --json --owner office bucket |
            jq -r "\"access-key = \(.id)\nsecret-key = \(.secret)\"" >/shared/bucket.key' &&
        root_on "$1" 'cat /shared/s3.pem >>/etc/ssl/certs/ca-certificates.crt'
}

# two_gateways: store1 administers a cluster whose gateways on store1 and store2 share files.example.com.
two_gateways () {
    hosts_up store1 store2 && dns_set files 10.77.0.200 && on store1 'set -e
        dfs-cluster init office --hosts store1 --replicas 1
        dfs-cluster apply office
        openssl req -x509 -newkey ed25519 -nodes -subj /CN=files.example.com -keyout files.key -out files.pem
        dfs-cluster gateway add --host store1 --certificate files.pem --key files.key office
        dfs-cluster gateway add --host store2 --certificate files.pem --key files.key office
        dfs-cluster address set office 10.77.0.200 --name files.example.com'
}

# acme_server HOST…: the host "dns" runs pebble, which these hosts trust, and the name server that pebble
# asks. The certificates last 20 days, so lego renews them at every run.
acme_server () {
    local host
    echo '{"pebble": {"listenAddress": ":14000", "managementListenAddress": ":15000", "certificateValidityPeriod": 1728000,
        "certificate": "/shared/pebble.pem", "privateKey": "/shared/pebble.key"}}' >shared/pebble.json &&
        printf '%s\n' '#!/bin/sh' 'test $1 = present && action=set || action=clear' \
            'exec curl -fsS -d "{\"host\": \"$2\", \"value\": \"$3\"}" http://dns:8055/$action-txt' >shared/set-txt &&
        chmod +x shared/set-txt && dns_set dns 10.77.0.251 &&
        root_on dns 'set -e; cd /shared
            openssl req -x509 -newkey ed25519 -nodes -subj /CN=dns -addext subjectAltName=DNS:dns -keyout pebble.key -out pebble.pem
            systemd-run pebble-challtestsrv -http01 "" -https01 "" -tlsalpn01 ""
            systemd-run -E PEBBLE_VA_NOSLEEP=1 -E PEBBLE_WFE_NONCEREJECT=0 pebble -config /shared/pebble.json -dnsserver 127.0.0.1:8053' || return
    for host; do
        wait_until 60 root_on "$host" 'curl -fsS --cacert /shared/pebble.pem https://dns:15000/roots/0 >>/etc/ssl/certs/ca-certificates.crt' || return
    done
}
# acme_redirect HOST: makes the manual's recipe use these servers.
acme_redirect () {
    printf '%s\n' 'OPTIONS=--server https://dns:14000/dir --dns exec --dns.disable-cp --dns.resolvers dns:8053' \
        EXEC_PATH=/shared/set-txt LEGO_CA_CERTIFICATES=/shared/pebble.pem | root_on "$1" 'cat >>/etc/dfs-acme.env'
}
acme_served () { # HOST
    on "$1" "curl -fsS -o /dev/null -w %{certs} --connect-to ::$1: https://files.example.com:9081/"
}
# Repeats the recipe on store2. Its timer then renews while store1 is down, and "apply" keeps the result.
acme_renews_both () {
    root_on store1 'tar -c /etc/dfs-acme.env /etc/systemd/system/dfs-acme.*' | root_on store2 tar -x -C / &&
        root_on store2 systemctl start dfs-acme && acme_served store1 >first1 && acme_served store2 >first2 &&
        host_disconnect store1 && root_on store2 'echo -e "[Timer]\nOnActiveSec=0\nAccuracySec=1\nRandomizedDelaySec=0" \
            >>/etc/systemd/system/dfs-acme.timer && systemctl daemon-reload && systemctl start dfs-acme.timer' &&
        wait_until 120 root_on store2 'test "$(journalctl -u dfs-acme | grep -c Finished)" = 2' &&
        acme_served store2 >second2 && ! cmp first2 second2 && host_connect store1 && on store1 dfs-cluster apply office &&
        acme_served store1 | cmp - first1 && acme_served store2 | cmp - second2 &&
        wait_until 60 on store1 curl -fsS https://files.example.com:9081/health
}
