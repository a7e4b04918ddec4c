#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="A stopped cluster of release 5 opens with all its data, and can be upgraded"
old_release=5
. "${srcdir:-.}/t/lib/mounts.sh"
. "${srcdir:-.}/t/lib/cluster.sh"
. "${srcdir:-.}/t/lib/gateway.sh"
. "${srcdir:-.}/t/lib/releases.sh"
. "${srcdir:-.}/t/upgrade/stopped.sh"
. "${srcdir:-.}/t/upgrade/stopped_features.sh"

test_done
