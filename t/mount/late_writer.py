# SPDX-License-Identifier: MPL-2.0
"""late_writer.py PID FIFO HOW:PATH…: writes to each file, and stops the mount PID unless that is 0.
After a line from FIFO, it continues the mount, closes the files, and prints the results."""
import errno
import os
import signal
import sys

FLAGS = {"save": os.O_TRUNC | os.O_CREAT, "range": 0, "append": os.O_APPEND}
pid, files = int(sys.argv[1]), {}
for how, path in (word.split(":") for word in sys.argv[3:]):
    files[path] = os.open(path, os.O_WRONLY | FLAGS[how])
for fd in files.values():
    os.write(fd, b"late")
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
