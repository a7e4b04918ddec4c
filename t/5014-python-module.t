#!/bin/sh
# SPDX-License-Identifier: MPL-2.0
test_description="The Python module reads and writes files with only the standard library"
. "${srcdir:-.}/t/lib/cluster.sh"

DFS_LIBRARY=$builddir/client/.libs/libdfs.so.0
# AddressSanitizer must be loaded before everything else.
asan=$(ldd "$DFS_LIBRARY" | sed -n 's/.*=> \(.*libasan[^ ]*\).*/\1/p')
export DFS_LIBRARY

cat >program.py <<'PY'
import dfs

client = dfs.Client()
with dfs.open("/data/in", "rb") as source, dfs.open("/data/out", "wb") as target:
    source.seek(1000)
    target.write(source.read())
assert [entry.path for entry in client.scandir("/data")] == ["/data/in", "/data/out"]
try:
    dfs.open("/outside", "w").close()
except PermissionError:
    print("refused")
PY
test_expect_success python3 'a program of an ordinary user copies a range, and is refused elsewhere' '
    cluster_up c --workers 2 && dfs-client mkdir /data && dfs-client admin user add anna --here --read / --write /data &&
    random_file in 3000000 1 && dfs-client put in /data/in &&
    DFS_USER=anna PYTHONPATH=$srcdir/client/python ASAN_OPTIONS=detect_leaks=0 LD_PRELOAD=$asan python3 -BS program.py >result &&
    grep -x refused result && dfs-client get /data/out out && cmp -i 1000:0 in out && cluster_down c
'

test_done
