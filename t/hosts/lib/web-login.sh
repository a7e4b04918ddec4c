# SPDX-License-Identifier: MPL-2.0
# A gateway on the workstation that checks the passwords of a directory.

password=Correct-Horse-7 config=/home/me/office/cluster.cfg

# gateway_with_pam: adds the gateway to the cluster "office". Standard input is its PAM service.
gateway_with_pam () {
    root_on workstation "cat >/etc/pam.d/dfs" &&
        ws openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 99 -subj /CN=workstation \
            -addext subjectAltName=DNS:workstation -keyout tls.key -out /shared/tls.pem &&
        ws dfs-cluster gateway add --host workstation --certificate /shared/tls.pem --key tls.key office &&
        ws "sed -i \"s/^\( *\)certificate-key.*/&\n\1pam-service = dfs/\" $config && dfs-cluster apply office" && wait_until 60 healthy
}
https () { curl -sS --fail-with-body --cacert shared/tls.pem --resolve "workstation:$1:$(host_address workstation)" "${@:2}"; }
web () {
    https 9081 -b cookies -c cookies -H "X-Dfs: 1" -H "X-Dfs-Confirmation: ${confirmation-}" "https://workstation:9081/api/1/$1" "${@:2}"
}
logs_in () {
    rm -f cookies && confirmation=$(web login/password -d "{\"name\": \"$1\", \"password\": \"$password\"}" -w "%header{x-dfs-confirmation}")
}
is_logged_in_as () { web me >me && test "$(json name me)" = "$1"; }
refuses () { ! "$@"; }
