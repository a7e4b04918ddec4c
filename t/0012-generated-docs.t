#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The generated parts of the manual agree with the tables in the code"
. "${srcdir:-.}/t/lib/cluster.sh"

test_expect_success 'every generated file is up to date (make update-docs rewrites them)' '
    env -u MAKEFLAGS -u MFLAGS -u MAKELEVEL make -s -C "$builddir" check-docs
'

test_done
