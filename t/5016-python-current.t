#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The Python module works with current versions of fsspec, DuckDB, zarr and xarray"
. "${srcdir:-.}/t/lib/cluster.sh"

skip_all_without CURRENT
current=$srcdir/build-tools/python
DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0
# AddressSanitizer must be loaded before everything else.
asan=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')
export DFS_LIBRARY PYTEST_DISABLE_PLUGIN_AUTOLOAD=1

test_expect_success 'it passes the tests of a current fsspec, and works with DuckDB, zarr and xarray' '
    cp -r "$srcdir/client/python" source && cp -r source/tests . &&
    "$current/bin/python" -m pip install --quiet --no-build-isolation --no-deps --no-index --target site ./source &&
    { PYTHONPATH=$PWD/site ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD="$asan${asan:+ libstdc++.so.6}" \
        "$current/bin/python" -B -m pytest -v -p no:cacheprovider tests/test_abstract.py tests/test_readers.py tests/test_safety.py tests/test_spec.py tests/test_trees.py >log 2>&1 ||
        ! cat log; } &&
    globs=$(grep -c "test_abstract.*glob_edge_cases.*PASSED" log) && others=$(($(grep -c "test_abstract.*PASSED" log) - globs)) &&
    { test_have_prereq LONG || globs=$((3 * globs)); } && test $((globs + others)) -ge 136 &&
    grep "test_duckdb PASSED" log && grep "test_zarr PASSED" log
'

test_done
