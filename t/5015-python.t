#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The Python module works as users install it: a wheel, and a git address"
. "${srcdir:-.}/t/lib/cluster.sh"

# Debian's modules belong to Debian's Python.
python=/usr/bin/python3
have_PIP () { has_python_modules venv pip wheel setuptools pytest; }
skip_all_without PIP,FSSPEC
DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0
# AddressSanitizer must be loaded before everything else.
asan=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')
export DFS_LIBRARY PYTEST_DISABLE_PLUGIN_AUTOLOAD=1
# pip of a virtual environment, without a look at any registry.
installs () {
    venv/bin/python -m pip install --quiet --no-build-isolation --no-deps --no-index --force-reinstall "$@"
}

test_expect_success 'a wheel is built from a copy and installed' '
    cp -r "$srcdir/client/python" source && $python -m venv --system-site-packages --without-pip venv &&
    venv/bin/python -m pip wheel --quiet --no-build-isolation --no-deps --no-index -w . ./source && installs dfs-*.whl
'

test_expect_success 'outside the checkout it passes its tests' '
    cp -r "$srcdir/client/python/tests" . &&
    ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$asan venv/bin/python -m pytest -q -p no:cacheprovider tests
'

test_expect_success 'without the library it says what to install' '
    test_must_fail env DFS_LIBRARY=/none/libdfs.so venv/bin/python -c "import dfs; dfs.version()" 2>err &&
    grep "install the package libdfs0" err
'

test_expect_success GIT,LONG 'pip installs it from a git address' '
    installs "git+file://$(cd "$srcdir" && pwd)#subdirectory=client/python" &&
    ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$asan venv/bin/python -c "import dfs.spec; print(dfs.version())" | grep "^[0-9]"
'

test_done
