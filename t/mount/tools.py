# SPDX-License-Identifier: MPL-2.0
"""Helpers for the tests of several mounts. The current directory holds the mounts."""
import atexit
import contextlib
import ctypes
import fcntl
import multiprocessing
import os
import random
import signal
import struct
import subprocess
import sys
import time
import traceback

CACHE = 0.3  # seconds: the cache= of the mounts a and b. The mount "long" caches for an hour.
NOBODY = 65534
MIB = 1 << 20
# Each case has a directory of its own, which is also an S3 bucket. These are its paths in the
# cluster and on three mounts.
DIR = "/" + sys.argv[1].replace("_", "-")
A, B, LONG = "a" + DIR, "b" + DIR, "long" + DIR
libc = ctypes.CDLL(None, use_errno=True)


def serve_commands(pipe):
    while request := pipe.recv():
        done = subprocess.run(request[0], input=request[1], capture_output=True)
        pipe.send((done.returncode, done.stdout, done.stderr))


# A child closes the descriptors that it inherits, and a close commits. So commands are
# started by a process that was forked before any file was opened.
commands, their_end = multiprocessing.Pipe()
runner = multiprocessing.get_context("fork").Process(target=serve_commands, args=(their_end,))
runner.start()
atexit.register(commands.send, None)


def run_case(cases):
    os.mkdir(A)
    cases[sys.argv[1]]()


def repeats(short: int, long: int) -> range:
    return range(long if os.environ.get("DFS_LONG") else short)


def noise(size, seed):
    return random.Random(seed).randbytes(size)


def try_run(*words, data=b""):
    commands.send((words, data))
    return commands.recv()


def run(*words, data=b""):
    status, out, err = try_run(*words, data=data)
    assert status == 0, (words, status, out, err)
    return out


def s3_command(path, *options):
    key = os.environ["AWS_ACCESS_KEY_ID"] + ":" + os.environ["AWS_SECRET_ACCESS_KEY"]
    return ("curl", "-sS", "--fail-with-body", "--aws-sigv4", "aws:amz:us-east-1:s3", "--user", key,
            "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", *options, os.environ["S3"] + path)


def put_by_client(path, data):
    run("dfs-client", "put", "-", path, data=data)


def put_by_s3(path, data):
    run(*s3_command(path, "-X", "PUT", "--data-binary", "@-"), data=data)


def read(path):
    with open(path, "rb") as file:
        return file.read()


def write(path, data):
    with open(path, "wb") as file:
        file.write(data)


def outlast_cache():
    time.sleep(CACHE * 1.2)


def wait_for(condition, seconds=120):
    end = time.monotonic() + seconds
    while not condition():
        assert time.monotonic() < end, "the condition did not become true"
        time.sleep(0.02)


def fails(number, function, *args):
    try:
        function(*args)
    except OSError as error:
        assert error.errno == number, error
    else:
        raise AssertionError(f"{function.__name__}{args} succeeded")


def fork(function, *args):
    """Runs FUNCTION in a child, whose exit status tells whether it raised."""
    pid = os.fork()
    if pid:
        return pid
    try:
        function(*args)
    except BaseException:
        traceback.print_exc()
        os._exit(1)
    os._exit(0)


def join(*pids):
    assert [os.waitpid(pid, 0)[1] for pid in pids] == [0] * len(pids)


def kill(pid, number=signal.SIGKILL):
    os.kill(pid, number)
    wait_for(lambda: os.waitpid(pid, os.WNOHANG)[0] == pid, 60)


@contextlib.contextmanager
def paused(*pids):
    """Stops the processes PIDS. Their threads can run on for a while after the signal."""
    for pid in pids:
        os.kill(pid, signal.SIGSTOP)
    try:
        wait_for(lambda: all(b") T " in read(f"/proc/{pid}/task/{task}/stat") for pid in pids for task in os.listdir(f"/proc/{pid}/task")))
        yield
    finally:
        for pid in pids:
            os.kill(pid, signal.SIGCONT)


def become_nobody():
    os.setgroups([])
    os.setgid(NOBODY)
    os.setuid(NOBODY)


def is_in_request(pid):
    return read(f"/proc/{pid}/wchan") == b"request_wait_answer"


def by_flock(fd, kind, wait=True):
    fcntl.flock(fd, kind | (0 if wait else fcntl.LOCK_NB))


def by_fcntl(fd, kind, wait=True):
    fcntl.lockf(fd, kind | (0 if wait or kind == fcntl.LOCK_UN else fcntl.LOCK_NB))


def by_ofd(fd, kind, wait=True):
    types = {fcntl.LOCK_SH: fcntl.F_RDLCK, fcntl.LOCK_EX: fcntl.F_WRLCK, fcntl.LOCK_UN: fcntl.F_UNLCK}
    fcntl.fcntl(fd, fcntl.F_OFD_SETLKW if wait else fcntl.F_OFD_SETLK, struct.pack("hhqqi4x", types[kind], 0, 0, 0, 0))


LOCK_CALLS = (by_flock, by_fcntl, by_ofd)
