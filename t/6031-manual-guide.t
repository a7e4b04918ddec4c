#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The commands of the user guide print what the pages show"
. "${srcdir:-.}/t/lib/cluster.sh"
. "$srcdir/t/lib/manual.sh"

# t/5299-minio-application.t runs the guide to moving from MinIO.
for guide in "$srcdir"/doc/guide/*.md; do
    test "${guide##*/}" = minio.md || test_pages "$guide"
done

test_done
