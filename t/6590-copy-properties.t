#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every copy and move keeps or reports each property, and opens nothing (the table is t/copies/table.py)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/copies/lib.sh"

test_expect_success 'each row of the table of properties has a probe' '
    search rows "$srcdir/client/lib/tree/property_table.h" && commands=$(search list)
'

for command in ${COPY_COMMANDS-${commands-}}; do
    test_expect_success "$command: each property across each boundary" 'search table $command "${COPY_CASE-}"'
done

test_expect_success 'both clusters stop cleanly, and the metadata is consistent' offices_down

test_done
