# SPDX-License-Identifier: MPL-2.0
"""late_writer.py PID FIFO HOW:PATH…: writes to each file, and stops the mount PID unless that is 0.
After a line from FIFO, it continues the mount, closes the files, and prints the results.
With "held", the file is saved through the mount b between the open and the truncation."""
import errno
import os
import signal
import sys
import time

FLAGS = {"save": os.O_TRUNC | os.O_CREAT, "range": 0, "append": os.O_APPEND, "held": 0}
pid, files = int(sys.argv[1]), {}
for how, path in (word.split(":") for word in sys.argv[3:]):
    files[path] = os.open(path, os.O_WRONLY | FLAGS[how])
    if how == "held":
        with open("b" + path[1:], "w") as other:
            other.write("earlier")
        time.sleep(3)  # A mount knows the log time only to within the delay of its connection.
        os.ftruncate(files[path], 0)
for path, fd in files.items():
    os.write(fd, b"late" if path.startswith("a/") else b"other")
if pid:
    os.kill(pid, signal.SIGSTOP)
print("written", flush=True)
with open(sys.argv[2]) as fifo:
    fifo.read()
if pid:
    os.kill(pid, signal.SIGCONT)
for path, fd in files.items():
    try:
        os.close(fd)
        print(path, "ok")
    except OSError as error:
        print(path, errno.errorcode[error.errno])
