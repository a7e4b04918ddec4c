# SPDX-License-Identifier: MPL-2.0
"""Uses a file whose overwrite has exceeded a quota. usage: failed_rewrite.py CASE FILE QUOTA_DIRECTORY

Closing a duplicate descriptor sends FLUSH without RELEASE, as if the kernel delayed the latter."""
import errno
import os
import subprocess
import sys

CASE, PATH, TOP = sys.argv[1:]
BLOCK = b"x" * 110000


def refused(function, *args):
    try:
        function(*args)
    except OSError as error:
        return error.errno == errno.EDQUOT
    return False


earlier = os.open(PATH, os.O_RDWR | os.O_APPEND)
writer = os.open(PATH, os.O_WRONLY | os.O_TRUNC)
os.write(writer, b"new\n")
assert os.pread(earlier, 9, 0) == b"new\n"
assert refused(os.pwrite, writer, b"x", len(BLOCK))
refused(os.close, os.dup(writer))
subprocess.check_call(["dfs-client", "quota", TOP, "none"])

if CASE == "reader":
    fd, expected = os.open(PATH, os.O_RDONLY), b"old\n"
elif CASE == "retry":
    fd, expected = writer, b"new\n" + BLOCK
else:
    fd, expected = os.open(PATH, os.O_WRONLY | os.O_APPEND) if CASE == "appender" else earlier, b"old\n" + BLOCK
if CASE != "reader":
    os.write(fd, BLOCK)
os.fsync(fd)
assert subprocess.check_output(["dfs-client", "cat", f"{TOP}/{os.path.basename(PATH)}"]) == expected
assert os.pread(earlier, 2 * len(BLOCK), 0) == expected
assert CASE == "retry" or refused(os.write, writer, b"late") and refused(os.fsync, writer)
