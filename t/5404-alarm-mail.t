#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Alarm mail tells a person the host, the disk, the fault and the remedy"
. "${srcdir:-.}/t/lib/cluster.sh"

disk='Büro =?utf-8?q?x?= $(id) ääääääääääääääääääääääää'

# mail_says PATTERN: starts a server for one mail, and decodes that mail into ./subject and ./body.
mail_says () {
    python3 "$srcdir/t/lib/alarm_sink.py" smtp c/port >received && python3 -c '
import email.policy, pathlib
raw = pathlib.Path("received").read_bytes()
mail = email.message_from_bytes(raw, policy=email.policy.strict)
assert raw.isascii() and not mail["Subject"].defects and max(map(len, raw.splitlines())) < 998
pathlib.Path("subject").write_text(mail["Subject"] + "\n", "utf-8")
pathlib.Path("body").write_text(mail.get_content(), "utf-8")' && cat subject body && grep "$1" subject
}
alarm_fails () {
    test_expect_code 1 dfs-client status --check >line && grep "ALARM_FAILED (b1)" line
}

test_expect_success 'a failing command is a condition until a mail is delivered' '
    cluster_make c --workers 2 --replicas 1 && patient && mv c/data/w2 "c/data/$disk" &&
    sed -i "s|= data/w2|= \"data/$disk\"|" c/cluster.cfg &&
    printf "alarm\n    command = \"sh hook\"\n    delay = 1s\n" >>c/cluster.cfg && cat >c/hook <<-EOF &&
	cat >alarm.json && test -s port && port=\$(cat port) && rm port &&
	"$srcdir/etc/alarm/alarm-mail" root@localhost smtp://127.0.0.1:\$port --noproxy "*" <alarm.json
	EOF
    dfs-cluster start c && wait_until 60 alarm_fails && wait_until 60 mail_says "^DFS OK" &&
    files_lack ALARM_FAILED body && wait_until 60 dfs-client status --check
'

test_expect_success 'the mail about a disk has its host, its path as text, and the remedy' '
    mv "c/data/$disk" away && wait_until 60 grep DISK_MISSING c/alarm.json &&
    wait_until 60 mail_says "^DFS WARNING - cluster .*: host 127.0.0.1: .*w2" &&
    grep -F "/c/data/$disk" subject && grep -F "/c/data/$disk" body && grep "What to do: Mount the disk" body
'

test_expect_success 'the mail about the recovery names them too' '
    mv away "c/data/$disk" && wait_until 60 grep "DFS OK" c/alarm.json && wait_until 60 mail_says "^DFS OK" &&
    grep "resolved: host 127.0.0.1" subject && grep -A 1 ^Resolved body | grep -F "/c/data/$disk"
'

test_expect_success 'the JSON has the keys of earlier releases' '
    test "$(sed -n "s/^  \"\([a-z_]*\)\".*/\1/p" c/alarm.json | xargs)" = \
        "summary state previous_state health cluster broker time conditions chunks_under_replicated chunks_lost nodes notes" &&
    cluster_down c
'

test_done
