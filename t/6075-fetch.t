#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Rebuilding the administration directory from hosts without systemd"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/keys.sh"
. "${srcdir:-.}/t/lib/hosts.sh"

# Host 1 runs the broker, host 2 the worker and a link, and host 3 has the administration directory.
site_client 3 120
fetch () {
    on 3 dfs-cluster fetch "$@" "$S" 10.88.0.1
}

test_expect_success HOSTS 'a preview lists the files, and stores nothing' '
    site_up 3 && random_file file 300000 1 &&
    on 3 dfs-cluster init "$S" --encrypt --host 10.88.0.1 --workers-on 10.88.0.2 >recovery &&
    printf "\nlinks\n    l1\n        host = 10.88.0.2\n" >>h3/cluster.cfg &&
    mkdir -p h3/clusters/b/keys && echo b >h3/clusters/b/cluster.cfg && echo key >"h3/clusters/b/keys/odd \$name" &&
    on 3 dfs-cluster deploy "$S" && on 3 dfs-cluster start "$S" b1 w1 && client put file / &&
    mkdir lost && mv h3/* lost && fetch --dry-run >out && grep "would fetch keys/master-key" out && test -z "$(ls -A h3)"
'

test_expect_success HOSTS 'a failed host is skipped, and the administrator gets a working key' '
    mv h2/keys h2/away && fetch 2>err && mv h2/away h2/keys && grep "10.88.0.2: warning" err &&
    client cat /file | cmp - file && test ! -e h3/keys/worker-w1_secret && test -z "$(find h? -name rescue-admin)"
'

test_expect_success HOSTS 'a second run adds the rest, after which the hosts need no change' '
    cp h3/keys/user-admin_secret key && fetch && cmp key h3/keys/user-admin_secret &&
    diff -r -x "user-admin*" -x run -x logs lost h3 && test "$(stat -c %a h3/keys/master-key)" = 600 &&
    on 3 dfs-cluster rescue "$S" && ! cmp key h3/keys/user-admin_secret && client ls / &&
    on 3 dfs-cluster deploy --dry-run "$S" >out && test_must_be_empty out
'

test_expect_success HOSTS 'a host supplies neither paths outside the directory nor the keys of other hosts' '
    cat >odd-ssh <<-EOF && chmod +x odd-ssh &&
	#!/bin/sh
	$DFS_SSH "\$@" || exit
	case "\$*" in *10.88.0.2*) printf "\\0%s\\0 4000000000 4777\\0%s" ../planted 41 "$PWD/planted" 41 \\
	    clusters/../planted 41 keys/user-/../../planted 41 bin/planted 41 keys/user-planted 41 cluster.cfg 41 \\
	    keys/master-key 41 keys/broker-b1 41 keys/broker-b1_secret 41 clusters/b/allowed 41 ;; esac
	EOF
    rm h3/cluster.cfg h3/keys/master-key h3/keys/broker-b1* &&
    on 3 env DFS_SSH=./odd-ssh dfs-cluster fetch "$S" 10.88.0.1 && test -z "$(find . -name "*planted")" &&
    test "$(stat -c %a h3/clusters/b/allowed)" = 644 && diff -r -x "user-admin*" -x run -x logs -x allowed lost h3
'

test_expect_success HOSTS 'an outdated host and an edited local configuration are refused' '
    echo "# old" >>h2/cluster.cfg && touch -d yesterday h2/cluster.cfg &&
    fails_with 4 "newer cluster.cfg" on 3 dfs-cluster fetch "$S" 10.88.0.2 &&
    echo "# edited" >>h3/cluster.cfg && fails_with 4 "differs" fetch && grep edited h3/cluster.cfg &&
    on 3 dfs-cluster stop "$S" && site_clean 1 2
'

test_done
