# SPDX-License-Identifier: MPL-2.0
# Runs the commands of manual pages on simulated hosts; sourced after cluster.sh.
. "$srcdir/t/lib/hosts.sh"
. "$srcdir/t/lib/gateway.sh"

# Each host gets a /srv of its own, which must not hide the programs or the test's files.
case "$srcdir/ $builddir/ $PWD/" in
/srv/* | *" /srv/"*) ;;
*) test -d /srv && test_set_prereq SRV ;;
esac

if test -f "$srcdir/build-tools/python/installed"; then
    export DFS_LIBRARY="$builddir/client/.libs/libdfs.so.0" PYTHONPATH="$srcdir/client/python"
    PATH=$srcdir/build-tools/python/bin:$PATH
fi
have_MODULE () {
    test_have_prereq CURRENT && ! ldd "$DFS_LIBRARY" | grep -q "lib[at]san"
}

# run_page PAGE: runs it on a fifth host, which knows the others as store1 to store4.
run_page () (
    mkdir -p "pages/$1" && cd "pages/$1" && hosts_down && hosts_up 5 && hosts_site 5 || exit
    for i in 1 2 3 4 5; do
        mkdir h$i/home && { echo 127.0.0.1 localhost; seq 4 | sed "s/.*/10.88.0.& store&/"; } >h$i.hosts || exit
    done
    unset DFS_CONFIG XDG_CONFIG_HOME AWS_ACCESS_KEY_ID AWS_SECRET_ACCESS_KEY AWS_CA_BUNDLE
    export srcdir builddir HOSTS_SITE=/srv HOME=/srv/home PYTHONDONTWRITEBYTECODE=1
    on 5 python3 "$srcdir/t/manual/page.py" "$srcdir/$1" &&
        test -z "$(grep -rlsE --include="*.log" "Sanitizer|runtime error" h?)"
)

# test_pages PAGE…: one case for each page that has commands for simulated hosts.
# MANUAL_PAGE selects one page.
test_pages () {
    for page in "$@"; do
        page=${page#"$srcdir"/}
        awk '/<!-- on: / { real = $3 != "simulated" } /^ *```console/ && !real { found = 1 } END { exit !found }' \
            "$srcdir/$page" && test "${MANUAL_PAGE:-$page}" = "$page" || continue
        needs=$(sed -n 's/^<!-- needs: \(.*\) -->$/,\1/p' "$srcdir/$page")
        test_expect_success "HOSTS,SRV$needs" "$page" "run_page $page"
    done
}
