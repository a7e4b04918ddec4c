#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="The manual's commands for real hosts print what the pages show"
. "${srcdir:-.}/t/hosts/lib.sh"

declare -f >functions

# run_page FILE: removes the hosts of the previous page first, so that a failure can show the journals.
run_page () {
    each host_power_cut $(hosts_running | grep -vx dns) && rm -rf shared/writer /run/hosts/*/image &&
        : >shared/dns && python3 -B "$srcdir/t/manual/page.py" "$1" "$PWD/functions"
}

cat >page.md <<'PAGE'
<!-- test: false -->
<!-- hosts: hosts_up_bare store1 -->
<!-- on: store1 -->
<!-- input: sudo tee /etc/example -->
```ini
text
```
<!-- hosts: host_reboot store1 -->
```console
$ cat /etc/example /etc/hostname
text
store1
$ false
```
PAGE
test -n "${MANUAL_PAGE-}" || test_expect_success 'a page continues after a reboot, and fails at a wrong command' '
    test_must_fail run_page page.md >out && test "$(grep FAULT out)" = "FAULT page.md:13: the exit status is 1, not 0"
'

for page in ${MANUAL_PAGE:-$(cd "$srcdir" && grep -l '^ *<!-- on: ' README.md doc/*/*.md)}; do
    test_expect_success "$page" 'run_page "$srcdir/$page"'
done

test_done
