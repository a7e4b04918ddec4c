#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="No certificate and no interrupted renewal keeps a gateway from serving"
. "${srcdir:-.}/t/lib/cluster.sh"
skip_all_without openssl

# issue NAME ISSUER [OPTION…]: creates NAME.key, NAME.crt, and the chain NAME.pem.
issue () {
    name=$1 issuer=$2 && shift 2 &&
        openssl req -x509 -newkey "${algorithm:-ec:curve}" -nodes -subj "/CN=$name" -addext subjectAltName=IP:127.0.0.1 \
            -CA "$issuer.crt" -CAkey "$issuer.key" -keyout "$name.key" -out "$name.crt" "$@" 2>/dev/null &&
        cat "$name.crt" "$issuer.crt" >"$name.pem"
}
renew () {
    dfs-cluster gateway renew --certificate "$1" --key "$2" c
}
connect () {
    openssl s_client -connect "127.0.0.1:$(sed -n 's/^ports [0-9]* //p' c/run/g1.ready)" "$@" </dev/null >served 2>&1
}
serves () {
    connect -CAfile root.crt -verify_return_error && grep -E "^subject=CN *= *($1)\$" served
}
can_start () {
    dfs-gateway --config c/cluster.cfg --node g1 --check
}
accepts () { # CHAIN KEY NAME
    renew old.pem old.key && renew "$1" "$2" && serves "$3"
}
refuses () { # CHAIN KEY CAUSE
    cat c/keys/tls-* >before &&
        for command in add renew; do
            test_must_fail dfs-cluster gateway $command --certificate "$1" --key "$2" c 2>err && cat err &&
                grep -q "$3" err && cat c/keys/tls-* | cmp - before || return 1
        done
}
# mutate SEED FILE: changes a character, cuts the file, or deletes, repeats or swaps lines.
mutate () {
    perl -e 'srand shift; rand for 1 .. 5; @l = <>; ($i, $k, $how) = map { int rand $_ } 0 + @l, 0 + @l, 8;
        if ($how == 0) { splice @l, $i, 1 } elsif ($how == 1) { $l[$i] x= 2 } elsif ($how == 2) { @l[$i, $k] = @l[$k, $i] }
        $_ = join "", @l; $at = rand length;
        if ($how == 3) { substr($_, $at) = "" } elsif ($how > 3) { substr($_, $at, 1) = chr($how == 4 ? rand 256 : 65 + rand 26) }
        print' "$@"
}

test_expect_success 'a gateway serves a chain' '
    openssl ecparam -name prime256v1 -out curve &&
    openssl req -x509 -newkey ec:curve -nodes -subj /CN=root -keyout root.key -out root.crt &&
    issue middle root && issue old middle && issue new middle && cluster_up c --workers 1 --replicas 1 &&
    dfs-cluster gateway add --certificate old.pem --key old.key c && serves old
'

test_expect_success 'files work as people save them' '
    { printf "\357\273\277" && sed "s/\$/\r/" new.pem; } >bom && iconv -t UTF-16 new.key >utf16 && accepts bom utf16 new &&
    cat root.crt middle.crt middle.crt old.crt new.key new.crt >all && accepts all all new &&
    printf %s "$(openssl x509 -text -in new.crt)" "$(cat middle.crt)" >joined &&
    { cat curve && openssl ec -in new.key; } >sec1 && accepts joined sec1 new &&
    for kind in rsa:2048 rsa-pss ed25519; do
        (algorithm=$kind && issue direct root) && openssl x509 -in direct.crt -outform DER -out crt.der &&
        openssl pkey -in direct.key -outform DER -out key.der && accepts crt.der key.der direct &&
        (algorithm=$kind && issue other root) && refuses crt.der other.key "not the key" || return 1
    done
'

test_expect_success 'unusable files are refused with the cause' '
    (algorithm=rsa:2048 && issue usage middle -addext keyUsage=keyEncipherment,dataEncipherment) &&
    refuses usage.pem usage.key "handshake.*digitalSignature" &&
    issue client middle -addext extendedKeyUsage=clientAuth && refuses client.pem client.key serverAuth &&
    openssl x509 -in new.crt -outform DER | perl -0777 -pe "s/\xa0\x03\x02\x01/\xa0\x00\x02\x01/" >lax && refuses lax new.key damaged &&
    openssl x509 -in new.crt -badsig | cat - middle.crt >forged && refuses forged new.key damaged &&
    head -n -3 new.pem >cut && refuses cut new.key truncated && refuses new.pem old.key "not the key" &&
    refuses new.pem c/keys/tls-g1_secret "not the key" && refuses new.key new.pem "no certificate" &&
    : >empty && refuses empty new.key "no certificate" && refuses new.pem empty "no supported private key" &&
    openssl pkey -in new.key -aes128 -passout pass:secret -out locked && refuses new.pem locked encrypted &&
    openssl ec -in new.key -aes128 -passout pass:secret -out locked && refuses new.pem locked encrypted &&
    openssl pkcs12 -export -in new.pem -inkey new.key -passout pass:secret -out pfx && refuses pfx pfx pkcs12 &&
    openssl x509 -in new.crt -key new.key -days 0 -out expired && refuses expired new.key "expired at"
'

test_expect_success 'the gateway tests files that were replaced by hand, and reports them' '
    renew old.pem old.key && cp usage.key c/keys/tls-g1_secret && cp usage.pem c/keys/tls-g1.pem &&
    test_expect_code 2 can_start && wait_until 60 eval "dfs-client status | grep digitalSignature" && serves old &&
    renew old.pem old.key
'

test_expect_success 'the gateway serves and can start after every mutated certificate or key' '
    openssl pkey -in "$srcdir/t/data/certificate.pem" -out fixed.key && sed "1,/END/d" "$srcdir/t/data/certificate.pem" >fixed.pem &&
    accepted=0 refused=0 count=${DFS_SEEDS:-6${DFS_LONG:+0}1} &&
    for seed in $(seq "$DFS_SEED" $((DFS_SEED + count - 1))); do
        cp fixed.pem try.pem && cp fixed.key try.key && cat c/keys/tls-* >before &&
        if test $((seed % 3)) = 0; then mutate $seed fixed.key >try.key; else mutate $seed fixed.pem >try.pem; fi &&
        if renew try.pem try.key; then
            accepted=$((accepted + 1))
        else
            test $? = 2 && refused=$((refused + 1)) && cat c/keys/tls-* | cmp - before
        fi && connect && can_start || { cat served; echo "DFS_SEED=$seed DFS_SEEDS=1"; return 1; }
    done && { test $count -lt 61 || test $((accepted * refused)) -gt 0; }
'

test_expect_success STRACE 'a renewal that is killed at any sync leaves a pair with which the gateway starts' '
    for step in 1 2 3 4; do
        cp old.key c/keys/tls-g1_secret && cp old.pem c/keys/tls-g1.pem &&
        test_expect_code 137 strace -o /dev/null -e inject=fsync:signal=KILL:when=$step \
            dfs-cluster gateway renew --certificate new.pem --key new.key c &&
        dfs-cluster restart c g1 && serves "old|new" && renew new.pem new.key && serves new || return 1
    done && grep certificate_ignored c/logs/g1.log
'

test_expect_success 'a stopped gateway stays stopped, and the public names count' '
    dfs-cluster stop c g1 && renew old.pem old.key && test ! -e c/run/g1.ready &&
    sed -i "/^cluster\$/a\\    s3-url = https://s3.example.com" c/cluster.cfg &&
    test_must_fail renew new.pem new.key 2>err && grep "not valid for s3.example.com" err &&
    dfs-cluster gateway add --certificate new.pem --key new.key c 2>err && grep "warning.*s3.example.com" err && serves new
'

test_expect_success 'the cluster stops' 'cluster_down c'

test_done
