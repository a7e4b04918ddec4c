#!/bin/bash
# SPDX-License-Identifier: MPL-2.0
test_description="An application passes on MinIO, follows the guide, and passes again with only a new endpoint"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/manual.sh"

# The hidden commands of the page run t/s3/application.py before and after the move.
test_pages "$srcdir/doc/guide/minio.md"

test_done
