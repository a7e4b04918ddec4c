#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Chunks travel sealed between programs that know how, by CURVE to others, and strangers at the doors hold up nobody"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"

# Chunk bytes that came to and went from all workers: those sealed (from worker to worker a byte counts twice), the others.
count () {
    dfs-client status --json >s.json && perl -MJSON::PP -0777 -ne '
        $s = decode_json($_); for (@{$s->{workers}}) { $all += $_->{bytes_in} + $_->{bytes_out}; $n += $_->{bytes_sealed} }
        print $n + 0, " ", $all - $n, "\n"' s.json >count && read -r sealed others <count
}
# reached SEALED OTHERS: heartbeats have told of so many, or more where readers were in a hurry.
reached () {
    count && test "$sealed" -ge "$1" && test "$others" -ge "$2"
}

test_expect_success 'what is stored and read travels sealed, and status and verify say by which cipher' '
    cluster_up c --workers 2 --replicas 2 && random_file a 9000000 a &&
    dfs-client put a /a && dfs-client get /a b && cmp a b &&
    wait_until 60 reached 9000000 0 && perl -MJSON::PP -0777 -ne "\$s = decode_json(\$_);
        \$_->{cipher} =~ /^(aes-256-gcm|chacha20-poly1305)\$/ or exit 1 for @{\$s->{workers}}" s.json &&
    dfs-client status >out && cat out && grep -Eq "^chunk encryption in transit: (aes-256-gcm|chacha20-poly1305)$" out &&
    dfs-client verify --json / >v.json && grep -Eq "\"cipher\": *\"(aes-256-gcm|chacha20-poly1305)\"" v.json
'

test_expect_success OLD 'a client of release 1 goes on by CURVE' '
    random_file o 9000000 o && release 1 dfs-client put o /o && release 1 dfs-client get /o back && cmp o back &&
    release 1 dfs-client get /a back2 && cmp a back2 && wait_until 60 reached 9000000 27000000 &&
    before=$sealed && dfs-client get /o now && cmp o now && wait_until 60 reached $((before + 9000000)) 27000000
'

# Greeting and name of a PLAIN handshake, then what each likes: nothing, or frames without end.
test_expect_success 'a thousand strangers at the doors of a worker hold up nobody' '
    ports=$(ss -Hltnp | sed -n "s/.*:\([0-9]*\) .*pid=$(cluster_pid c w1),.*/\1/p" | sort -u) && test -n "$ports" &&
    { perl -MIO::Socket::INET -e "
        local \$SIG{PIPE} = q(IGNORE); my @s;
        my \$hello = chr(255) . chr(0) x 8 . chr(127) . chr(3) . chr(0) . q(PLAIN) . chr(0) x 47 .
            chr(4) . chr(14) . chr(5) . q(HELLO) . chr(3) . q(you) . chr(3) . q(and);
        for my \$i (1 .. 1000) { my \$p = \$ARGV[\$i % @ARGV];
            my \$s = IO::Socket::INET->new(PeerAddr => qq(127.0.0.1:\$p), Timeout => 60) or next;
            push @s, \$s; \$s->blocking(0); syswrite \$s, \$i % 3 ? \$hello . chr(2) . chr(127) x 8 . q(x) x 5000 : q(); }
        open my \$f, q(>), q(there); print {\$f} scalar @s; close \$f; select undef, undef, undef, 3600" $ports & strangers=$!; } &&
    wait_until 30 test -s there && test "$(cat there)" -gt 900 &&
    random_file d 5000000 d && dfs-client put d /d && dfs-client get /d e && cmp d e &&
    kill $strangers && kill -0 $(cluster_pid c w1)
'
case_failed () {
    kill $strangers
}

test_expect_success 'without security nothing is sealed, and it is said' '
    cluster_down c && cluster_up n --workers 2 --replicas 2 --security none && dfs-client put a /a && dfs-client get /a c1 && cmp a c1 &&
    dfs-client status >out && grep -q "^chunk encryption in transit: none" out && cluster_down n
'

test_done
