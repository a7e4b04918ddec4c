#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="What every program answers to a wrong word"
. "${srcdir:-.}/t/lib/cluster.sh"

for p in dfs-broker dfs-worker dfs-gateway dfs-link dfs-mount dfs-client dfs-cluster; do
    test -x "$(command -v $p)" || continue # without libfuse3
    test_expect_success "$p --help and --version" '
        '$p' --help >out && grep -qi usage out &&
        '$p' --version >out && grep -q "[0-9]\.[0-9]" out
    '
    test_expect_success "$p: a wrong option is exit 2 with the usage, and not with all options" '
        test_expect_code 2 '$p' --no-such-option 2>err && cat err &&
        grep -q -e --no-such-option err && grep -q "^Usage: $p " err && grep -q "^Try .$p --help" err &&
        test $(wc -l <err) -eq 3
    '
done

test_expect_success 'an unknown command is exit 2' '
    test_expect_code 2 dfs-client frobnicate /x 2>err && grep -q frobnicate err &&
    test_expect_code 2 dfs-cluster frobnicate /x 2>err
'

test_expect_success 'no configuration: the places that were tried are named' '
    (unset DFS_CONFIG && HOME=$PWD && export HOME &&
     test_expect_code 2 dfs-client ls / 2>err) &&
    grep -q cluster.cfg err
'

test_expect_success 'a typo in the configuration names file and line, everywhere' '
    dfs-cluster init "$PWD/c" --base-port 0 --workers 2 &&
    sed "s/replicas/replicsa/" c/cluster.cfg >c/bad.cfg &&
    line=$(grep -n replicsa c/bad.cfg | cut -d: -f1) &&
    test_expect_code 2 dfs-broker --config c/bad.cfg --node b1 --check 2>err &&
    grep -q "bad.cfg:$line: .*replicsa" err &&
    test_expect_code 2 dfs-worker --config c/bad.cfg --node w1 --check 2>err &&
    grep -q "bad.cfg:$line:" err &&
    sed "s/ host =/ hosts =/" c/cluster.cfg >c/bad.cfg && line=$(grep -n -m 1 " hosts =" c/bad.cfg | cut -d: -f1) &&
    test_expect_code 2 env DFS_CONFIG=c/bad.cfg dfs-client ls / 2>err &&
    grep -q "bad.cfg:$line:" err
'

test_expect_success '--check of a good configuration is silent, --dump-config can be read back' '
    dfs-broker --config c/cluster.cfg --node b1 --check &&
    dfs-worker --config c/cluster.cfg --node w1 --check &&
    dfs-broker --config c/cluster.cfg --node b1 --dump-config >c/dump.cfg &&
    dfs-broker --config c/dump.cfg --node b1 --check &&
    dfs-broker --config c/dump.cfg --node b1 --dump-config >c/dump2.cfg &&
    test_cmp c/dump.cfg c/dump2.cfg
'

test_expect_success '--check looks at the keys: one that is not there is an error of the configuration' '
    sed "s/keys = .*/keys = keyz/" c/cluster.cfg >c/keyz.cfg &&
    test_expect_code 2 dfs-broker --config c/keyz.cfg --node b1 --check 2>err && grep -q keyz err &&
    test_expect_code 2 dfs-worker --config c/keyz.cfg --node w1 --check 2>err && grep -q keyz err
'

test_expect_success 'a configuration that is a directory is named' '
    for p in "dfs-worker --node w1" "dfs-broker --node b1" "dfs-client ls"; do
        test_expect_code 2 $p --config "$PWD/c" 2>err && cat err && grep -q "$PWD/c: is a directory" err || return 1
    done &&
    : >file && test_expect_code 1 dfs-cluster init "$PWD/file" 2>err && cat err && grep -q "/file: not a directory$" err
'

test_expect_success 'a user without a key is named, and so is where it was looked for' '
    test_expect_code 2 env DFS_CONFIG="$PWD/c/cluster.cfg" dfs-client --user nobody ls / 2>err && cat err &&
    grep -q "secret key of user nobody: .*c/keys/" err &&
    test_expect_code 2 env DFS_CONFIG="$PWD/c/cluster.cfg" DFS_USER=a/b dfs-client ls / 2>err && cat err &&
    grep -q "invalid user name a/b: .* cannot contain " err
'

test_expect_success 'a node that the configuration does not have' '
    test_must_fail dfs-broker --config c/cluster.cfg --node b9 --check 2>err && grep -q b9 err &&
    test_must_fail dfs-worker --config c/cluster.cfg --node w9 --check 2>err && grep -q w9 err
'

test_expect_success 'every man page that the help refers to exists' '
    dfs-client --help | grep -o "dfs-client[a-z-]*(1)" | sed "s/(1)/.1/" >pages && test $(wc -l <pages) -eq 9 &&
    (cd "$srcdir/doc/man" && xargs ls) <pages
'

# Each line has the words before the cursor, the word at the cursor, and its completions.
cat >completions <<'EOF'
|mk|mkdir
admin|re|rebalance reclaim repair
admin user|d|disable
admin --user anna reclaim||explain pause resume status
admin broker||list replace transfer
admin policy set gold|--h|--help --history --history-max
admin user invite|--h|--help --here
mirror promote|--l|--lost
admin worker drain|--f|
snapshot||create list remove show
key add|--s|--s3
put|--no-|--no-clobber
admin tree take|--l|--lost
admin|t|
rm|--|--config --dry-run --force --help --json --purge --quiet --recursive --timeout --trace --user --verbose --version
admin --timeout 1m policy|s|set
mkdir --encrypt||end-to-end managed
EOF

test_expect_success 'bash completes commands, subcommands and their options' '
    cat >complete.sh <<-\EOF &&
	. "$srcdir/etc/completion/dfs-client"
	while IFS="|" read -r before word _; do
	    COMP_WORDS=(dfs-client $before "$word") && COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
	    _dfs_complete dfs-client "$word"
	    echo "$before|$word|${COMPREPLY[*]}"
	done
	EOF
    LC_ALL=C bash complete.sh <completions >out && test_cmp completions out
'

test_expect_success zsh 'zsh completes the same' '
    cat >complete.zsh <<-\EOF &&
	compadd () { shift; offered=(${(M)@:#$PREFIX*}); ((${#offered})) }
	_describe () { compadd -- ${${(P)2}%%:*} }
	run () { . "$srcdir/etc/completion/_dfs" }
	while IFS="|" read -r before PREFIX rest; do
	    words=(dfs-client ${=before} "$PREFIX") offered=() && CURRENT=${#words}
	    run
	    echo "$before|$PREFIX|${(j: :)${(@o)offered}}"
	done
	EOF
    LC_ALL=C zsh -f complete.zsh <completions >out && test_cmp completions out
'

test_expect_success 'bash completes the subcommands and the nodes of dfs-cluster' '
    cat >cluster.sh <<-\EOF &&
	. "$srcdir/etc/completion/dfs-client"
	for before in "worker" "stop --wait 5 c" "remove-worker c"; do
	    COMP_WORDS=(dfs-cluster $before "") && COMP_CWORD=$((${#COMP_WORDS[@]} - 1))
	    _dfs_complete dfs-cluster ""
	    echo "${COMPREPLY[*]}"
	done
	EOF
    printf "%s\n" "add remove" "b1 w1 w2" "b1 w1 w2" >expected && bash cluster.sh >out && test_cmp expected out
'

test_expect_success 'names that somebody gave his files are offered so that the shell reads them: nothing in them runs' '
    cat >names.sh <<-\EOF &&
	. "$srcdir/etc/completion/dfs-client"
	dfs-client () { printf "%s\n" "a b" "*" "\$(echo ran | tee ran)"; }
	for verb in cat put; do
	    COMP_WORDS=(dfs-client $verb /) COMP_CWORD=2
	    _dfs_complete dfs-client /
	    eval "printf \"%s\n\" ${COMPREPLY[*]}"
	done
	EOF
    bash names.sh >out && cat out && test ! -e ran && test "$(grep -cxF "/a b" out)" = 2 &&
    test "$(grep -cxF "/*" out)" = 2 && test "$(grep -cxF "/\$(echo ran | tee ran)" out)" = 2
'

# Each line has a typed command and its completions. The stub prints the layouts of the real commands.
cat >name-completions <<'EOF'
admin user disable |anna@example.com jürgen \$\(touch\ ran\)
admin group add D|Domain\ Users
admin group add team j|jürgen
share /a Domain\ U|Domain\ Users
share /a 'Domain U|Domain Users
share --why anna@ex|@example.com
chown j|jürgen
snapshot remove d|daily-10:00
ls --at daily-10:0|00
key add --expires d|
EOF

test_expect_success 'bash completes users, groups and snapshots, and quotes their names' '
    cat >names.sh <<-\EOF &&
	. "$srcdir/etc/completion/dfs-client"
	dfs-client () {
	    case $2 in
	    user) printf "  {\"name\": \"%s\", \"state\": \"%s\"},\n" anna@example.com active jürgen disabled \
	        "Domain Users" active jan removed "\$(touch ran)" active ;;
	    group) echo "    \"name\": \"Domain Users\"," ;;
	    list) echo "  {\"name\": \"daily-10:00\"}" ;;
	    esac
	}
	while IFS="|" read -r line _; do
	    COMP_LINE="dfs-client $line" && COMP_POINT=${#COMP_LINE}
	    mapfile -t COMP_WORDS < <(grep -oP "\x27.*|[:@]|(\\\\.|[^ :@])+" <<<"$COMP_LINE")
	    [[ $line != *" " ]] || COMP_WORDS+=("")
	    COMP_CWORD=$((${#COMP_WORDS[@]} - 1)) word=${COMP_WORDS[-1]#$(printf "\47")}
	    [[ ${COMP_WORDS[-2]} != @ ]] || word=@$word
	    _dfs_complete dfs-client "$word"
	    echo "$line|${COMPREPLY[*]}"
	done
	EOF
    LC_ALL=C.UTF-8 bash names.sh <name-completions >out && test_cmp name-completions out && test ! -e ran
'

test_expect_success systemd-analyze 'the daemons import no system call that their services forbid' '
    "$srcdir/t/lint/system-calls" /usr/sbin/chroot | grep -x chroot &&
    for daemon in broker worker gateway link; do
        program=$(command -v dfs-$daemon) || continue
        "$srcdir/t/lint/system-calls" "$program" >calls && test_must_be_empty calls || return 1
    done
'

test_done
