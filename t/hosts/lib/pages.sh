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
