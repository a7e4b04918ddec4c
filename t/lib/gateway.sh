# SPDX-License-Identifier: MPL-2.0
# For tests of gateways; sourced after cluster.sh. scripts/test-tools brings what they use.
PATH=$PATH:$srcdir/build-tools/bin
# Clients that have no key look for one at the address where clouds have them (s3cmd does so
# whatever it is told), and without an endpoint they go to Amazon. So they always have both.
export AWS_EC2_METADATA_DISABLED=true
s3=http://127.0.0.1:9 AWS_ACCESS_KEY_ID=none AWS_SECRET_ACCESS_KEY=none
export AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY

# gateway_port NAME GATEWAY web|s3: the port that it listens on. If there is none, it fails and
# prints a word that makes a URL invalid, because an empty port would mean port 80.
gateway_port () {
    awk -v which="$3" '$1 == "ports" { print which == "s3" ? $2 : $3 }' "$PWD/$1/run/$2.ready" | grep "^[1-9]" ||
        { echo no-port; return 1; }
}

# login_link [USER]: prints a login link. The default is $DFS_USER, or else the ordinary user "visitor",
# who is created on first use and may write everywhere except in private directories.
login_link () {
    login_user=${1:-${DFS_USER:-visitor}}
    if test "$login_user" = visitor && test ! -e "${DFS_CONFIG%/*}/keys/user-visitor"; then
        dfs-client admin user add -q visitor --here --write / >&2 || return
    fi
    dfs-client login --user "$login_user"
}
# login [USER]: logs in with a fresh link, which it leaves in $link.
login () {
    link=$(login_link "$@") && open_link "$link"
}
# open_link LINK: the cookie goes to ./cookies and its confirmation to ./confirmation, where api finds them.
open_link () {
    curl -sf -c cookies -H "X-Dfs: 1" --data-binary "${1#*#login=}" -w "%header{x-dfs-confirmation}\n" \
        "${1%%/#*}/api/1/login" >confirmation
}
# api METHOD PATH [curl options]: asks the gateway at $web as one who is logged in.
api () {
    api_method=$1 api_path=$2 api_confirmation=
    shift 2
    test ! -s confirmation || read -r api_confirmation <confirmation
    curl -s -b cookies -H "X-Dfs: 1" -H "X-Dfs-Confirmation: $api_confirmation" -X "$api_method" "$@" "$web/api/1/$api_path"
}

# s3_key NAME [OPTION…]: creates an access key, which S3 clients then use at the endpoint $s3. Without
# --owner or --user, it belongs to the ordinary user s3-user, who may write wherever / is inherited.
s3_key () {
    case " $*" in
    *" --owner"* | *" --user"*) ;;
    *)
        dfs-client admin user list | grep "^s3-user " >/dev/null ||
            dfs-client admin user add s3-user --here --write / >/dev/null || return
        set -- "$@" --owner s3-user
        ;;
    esac
    dfs-client key add --s3 --json "$@" >key || return
    key_at=$(json endpoint key) && key_id=$(json id key) && key_secret=$(json secret key) &&
        test -n "$key_at" && test -n "$key_id" && test -n "$key_secret" || return
    s3=$key_at AWS_ACCESS_KEY_ID=$key_id AWS_SECRET_ACCESS_KEY=$key_secret
}
# s3_restricted_key NAME: works like s3_key, but first creates a private directory, which is no bucket.
# The brokers skip most permission checks for a user who may write everywhere.
s3_restricted_key () {
    dfs-client mkdir -p /Private && dfs-client share /Private --private && s3_key "$@"
}
# s3_curl …: a request that is signed; fails when it is refused. s3_status …: its status.
s3_curl () {
    curl -sS --fail-with-body --aws-sigv4 aws:amz:us-east-1:s3 --user "$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY" \
        -H "x-amz-content-sha256: UNSIGNED-PAYLOAD" "$@"
}
s3_status () {
    s3_curl -o /dev/null -w "%{http_code}" "$@" 2>/dev/null
}

# lifecycle_day CONFIG DURATION: shortens the day of lifecycle rules, before the cluster starts.
lifecycle_day () {
    printf 'objects\n    lifecycle-day = %s\n' "$2" >>"$1"
}

# mc …: runs MinIO's client. The alias "dfs" has the current access key, and "anon" has none.
mc_program=$srcdir/build-tools/minio/bin/mc
mc () {
    MC_HOST_dfs=http://$AWS_ACCESS_KEY_ID:$AWS_SECRET_ACCESS_KEY@${s3#http://} MC_HOST_anon=$s3 MC_UPDATE=off \
        "$mc_program" --config-dir "$PWD/mc-config" --no-color "$@"
}
# unsigned STATUS CURL-ARGUMENT…: succeeds if a request without a signature gets STATUS.
unsigned () {
    unsigned_status=$1 && shift && test "$(curl -s -o /dev/null -w "%{http_code}" "$@")" = "$unsigned_status"
}

# api_is STATUS METHOD PATH [curl options]: succeeds if the reply, which goes to ./out, has STATUS.
api_is () {
    api_status=$1 && shift && test "$(api "$@" -o out -w "%{http_code}")" = "$api_status" || { head -c 1000 out; return 1; }
}
