#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A cluster of release 5 is upgraded node by node under load, while its features stay in use"
old_release=5
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/releases.sh"
. "${srcdir:-.}/t/upgrade/rolling.sh"
. "${srcdir:-.}/t/upgrade/rolling_features.sh"

test_done
