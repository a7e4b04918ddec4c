#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="Every copy and move keeps or reports each property, and opens nothing (the table is t/copies/table.py)"
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/copies/lib.sh"

test_expect_success 'each row of the table of properties has a probe' '
    commands=$(search rows "$srcdir/client/lib/tree/property_table.h")
'

for command in ${COPY_COMMANDS-${commands-}}; do
    test_expect_success "$command: each property across each boundary" 'search table $command "${COPY_CASE-}"'
done

test_expect_success 'a move that is not one rename keeps each setting, or is refused (t/copies/moves.py)' '
    dfs-client admin policy create held --replicas 1 --history 1d --lock 1d && dfs-client mkdir /held && dfs-client admin policy assign held /held &&
    search moves "${COPY_MOVES-}"
'

test_expect_success 'each operation has its stated outcome across a key boundary (t/copies/keys.py)' '
    dfs-client admin user add boss --here --admin && s3_key all && S3_PORT=$(gateway_port home g1 s3) && export S3_PORT &&
    search keys "${COPY_KEYS-}"
'

test_expect_success 'both clusters stop cleanly, and the metadata is consistent' offices_down

test_done
