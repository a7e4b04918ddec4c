# SPDX-License-Identifier: MPL-2.0
"""A checked workload. Each interface changes its own directory as an ordinary user, and compares each answer with a model."""
import contextlib
import json
import os
import random
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import dfs
from cluster import PATIENCE, S3_PORT, TIMED, Violation, client, eventually, require, run

PAUSE_LIMIT = 15
SIZES = [0, 100, 3000, 5000, 30000, 150000]  # empty, inline, carried, and three chunks for the workers
NAMES = [f"file-{number}" for number in range(12)]


def content(number):
    return random.Random(number).randbytes(SIZES[number % len(SIZES)])


# These files never change. Some have the same content, and thus share their chunks.
ARCHIVE = {f"/archive/document-{number:03}-{'x' * 60}": content(number % 60) for number in range(72)}
# The neighbors of this file fill its database pages. A pending commit of the workload would otherwise overwrite the damage.
MARKED = "/archive/document-030-marked"
ARCHIVE[MARKED] = b"m" * 20000


class Library:
    """One connection that lasts through the fault."""
    name, interval = "library", 0.1

    def __init__(self):
        self.client = dfs.Client(user="anna", timeout=PATIENCE)
        self.open, self.remove, self.list, self.rename = self.client.open, self.client.remove, self.client.listdir, self.client.rename

    def write(self, path, data):
        with self.open(path, "wb") as file:
            file.write(data)

    def read(self, path):
        with contextlib.suppress(FileNotFoundError), self.open(path, "rb") as file:
            return file.read()


def lengthen_log(megabytes, entries=22000, threads=20):
    """Adds MEGABYTES of inline data to the log, and then more small entries than the 16,384 that a broker keeps."""
    def write(number):
        library, path = Library(), f"/filler/{number}"
        for count in range(megabytes * 250 // threads):
            library.write(path, bytes([count % 256]) * 4000)
        for count in range(entries // threads):
            library.client.chmod(path, 0o600 + count % 2)
    with ThreadPoolExecutor(threads) as pool:
        list(pool.map(write, range(threads)))


class Mounted(Library):
    interval = 0.4

    def __init__(self, name):
        self.name = name
        self.open = lambda path, mode: open(name + path, mode)
        self.remove = lambda path: os.remove(name + path)
        self.list = lambda path: os.listdir(name + path)
        self.rename = lambda source, path: os.rename(name + source, name + path)


class Command:
    """A new connection for each request."""
    name, interval = "command", 1

    def __init__(self, program):
        self.call = lambda *arguments, **options: client(*arguments, "--user", "anna", env=program.env, **options)

    def write(self, path, data):
        self.call("put", "-", path, input=data)

    def read(self, path):
        result = self.call("cat", path, check=False)
        require(result.returncode in (0, 3), f"cat exited with {result.returncode}: {result.stderr}")
        return None if result.returncode else result.stdout

    def remove(self, path):
        self.call("rm", path)

    def list(self, path):
        return self.call("ls", path).stdout.decode().split()

    def rename(self, source, path):
        self.call("mv", source, path)


class S3:
    name, interval = "objects", 1.5

    def __init__(self):
        self.key = json.loads(Path("c/s3-key").read_text())

    def call(self, method, path, data=None):
        """Repeats a request after status 503, as every S3 client does."""
        def attempt():
            reply = run("env", "-u", "LD_PRELOAD",  # curl hangs if AddressSanitizer is preloaded
                        "curl", "-sS", "--noproxy", "*", "-X", method, "-w", "%{http_code}", "--aws-sigv4", "aws:amz:us-east-1:s3",
                        "--user", f"{self.key['id']}:{self.key['secret']}", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                        *([] if data is None else ["--data-binary", "@-"]), f"http://127.0.0.1:{S3_PORT}{path}", input=data or b"").stdout
            return b"" if reply.endswith(b"503") else reply
        reply = eventually(attempt)
        if method == "GET" and reply.endswith(b"404"):
            return None
        require(reply[-3:] in (b"200", b"204"), f"{method} failed: {reply}")
        return reply[:-3]

    def write(self, path, data):
        self.call("PUT", path, data)

    def read(self, path):
        return self.call("GET", path)

    def remove(self, path):
        self.call("DELETE", path)

    def list(self, path):
        return re.findall("<Key>(.*?)</Key>", self.call("GET", path).decode())

    def rename(self, source, path):
        self.write(path, self.read(source))
        self.remove(source)


class Workload:
    def __init__(self, seed):
        self.seed, self.users = seed, []
        self.archive = dict(ARCHIVE)
        self.longest_pause, self.failure = 0, None
        self.reader = Library()

    def add(self, interface):
        self.users.append(User(self, interface))
        self.users[-1].start()

    def add_documents(self, rng):
        """Writes files that outlast the case, so that the loss of recent writes shows."""
        for number in range(8):
            path = f"/archive/recent-{number}"
            self.archive[path] = b"carried!" + rng.randbytes(10000) if number % 2 else rng.randbytes(70000)
            self.request(self.reader, "write", path, self.archive[path])

    def request(self, interface, method, path, *arguments):
        what, start = f"{interface.name}: {method} {path}", time.monotonic()
        try:
            result = getattr(interface, method)(path, *arguments)
        except (OSError, Violation) as error:
            raise Violation(f"{what} failed at {time.strftime('%T')} after {time.monotonic() - start:.1f} s: {error}") from error
        pause = time.monotonic() - start
        self.longest_pause = max(self.longest_pause, pause)
        require(not TIMED or pause <= PAUSE_LIMIT, f"{what} paused for {pause:.1f} s, until {time.strftime('%T')}")
        return result

    def check_file(self, interface, path, files):
        data = self.request(interface, "read", path)
        require(data == files.get(path), f"{interface.name}: wrong answer for {path}: {'absent' if data is None else f'{len(data)} bytes'}")

    def check_listing(self, interface, directory, files):
        listed = sorted(f"{directory}/{name}" for name in self.request(interface, "list", directory))
        require(listed == sorted(files), f"{interface.name}: wrong answer for the listing of {directory}: {set(listed) ^ set(files)}")

    def check_directory(self, directory, files):
        self.check_listing(self.reader, directory, files)
        for path in files:
            self.check_file(self.reader, path, files)

    def check_everything(self):
        """Reads all files, after each interface has completed another request."""
        self.proceed()
        self.check_directory("/archive", self.archive)
        for user in self.users:
            with user.lock:
                require(not self.failure, self.failure)
                self.check_directory(user.directory, user.files)

    def proceed(self, seconds=0):
        steps = [user.steps for user in self.users]
        eventually(lambda: self.failure, seconds)
        done = eventually(lambda: self.failure or all(user.steps > before for user, before in zip(self.users, steps)), PATIENCE + 5)
        require(not self.failure, self.failure)
        require(done, f"a request hangs: {[user.interface.name for user, before in zip(self.users, steps) if user.steps == before]}")

    @contextlib.contextmanager
    def paused(self):
        with contextlib.ExitStack() as stack:
            for user in self.users:
                stack.enter_context(user.lock)
            yield

    def stop(self):
        for user in self.users:
            user.stopping.set()
            user.join()
        require(not self.failure, self.failure)


class User(threading.Thread):
    def __init__(self, workload, interface):
        super().__init__(daemon=True)
        self.workload, self.interface, self.directory = workload, interface, f"/{interface.name}"
        self.rng = random.Random(f"{workload.seed} {interface.name}")
        self.files, self.steps = {}, 0
        self.lock, self.stopping = threading.Lock(), threading.Event()

    def step(self):
        workload, interface, files, rng = self.workload, self.interface, self.files, self.rng
        path, other = (f"{self.directory}/{name}" for name in rng.sample(NAMES, 2))
        action = rng.choice(["write"] * 4 + ["read", "read", "list", "remove", "rename"])
        if action == "write":
            # A small number repeats content that exists, or that reclaim is about to delete.
            files[path] = content(rng.randrange(rng.choice([90, 1 << 40, 1 << 40])))
            workload.request(interface, "write", path, files[path])
        elif action == "remove" and path in files:
            workload.request(interface, "remove", path)
            del files[path]
        elif action == "rename" and path in files and other not in files:
            workload.request(interface, "rename", path, other)
            files[other] = files.pop(path)
        elif action == "list":
            workload.check_listing(interface, self.directory, files)
        else:
            workload.check_file(interface, path, files)

    def run(self):
        while not self.stopping.wait(self.interface.interval):
            with self.lock:
                try:
                    self.step()
                except Exception as error:
                    self.workload.failure = self.workload.failure or f"{error}"
                    return
                self.steps += 1
