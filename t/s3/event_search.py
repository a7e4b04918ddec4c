# SPDX-License-Identifier: MPL-2.0
"""Searches for lost and reordered events. Usage: event_search.py CLUSTER-DIRECTORY SEED ROUNDS.

Writers create and delete objects while the leader, the gateways and the receiver fail in a random order.
"""
import itertools
import json
import os
import random
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLUSTER, SEED, ROUNDS = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
PUT, DELETE = "s3:ObjectCreated:Put", "s3:ObjectRemoved:Delete"
rng, done = random.Random(SEED), threading.Event()
changes = []  # (event, key, start, end) of each acknowledged change
attempts = set()


def run(*words):
    return subprocess.run(words, check=True, stdout=subprocess.PIPE, text=True).stdout


def wait(condition):
    deadline = time.monotonic() + 180
    while not (result := condition()):
        assert time.monotonic() < deadline, "timeout"
        time.sleep(0.05)
    return result


def request(gateway, method, path, body=""):
    try:
        port = int(Path(f"{CLUSTER}/run/{gateway}.ready").read_text().split()[3])
    except FileNotFoundError:
        return False
    return subprocess.run(["curl", "-fs", "--aws-sigv4", "aws:amz:us-east-1:s3", "-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                           "-u", "{AWS_ACCESS_KEY_ID}:{AWS_SECRET_ACCESS_KEY}".format(**os.environ), "-X", method,
                           "--data-binary", body, f"http://127.0.0.1:{port}/{path}"]).returncode == 0


def write(number):
    choices = random.Random(SEED * 100 + number)
    for i in itertools.takewhile(lambda _: not done.wait(0.02), itertools.count()):
        key = f"load/{number}/{i}"
        for method, event in (("PUT", PUT), ("DELETE", DELETE))[:choices.randint(1, 2)]:
            start = time.monotonic()
            attempts.add((event, key))
            if not request(choices.choice(("g1", "g2")), method, key, key * (event == PUT)):
                break
            changes.append((event, key, start, time.monotonic()))


def await_writes():
    goal = len(changes) + rng.randint(5, 30)
    wait(lambda: len(changes) >= goal)


def await_event():
    size = os.path.getsize("got")
    wait(lambda: os.path.getsize("got") > size)


def start_receiver():
    process = subprocess.Popen([sys.executable, Path(__file__).with_name("receiver.py"), "got", str(PORT)], stdout=subprocess.PIPE)
    assert process.stdout.readline()
    return process


def leader():
    status = subprocess.run(["dfs-client", "status", "--json"], stdout=subprocess.PIPE).stdout
    return next((b["name"] for b in json.loads(status or "{}").get("brokers", []) if b["role"] == "leader"), None)


def inject(fault):
    global receiver
    mode = Path("got.mode")
    if fault == "receiver":
        receiver.kill()
        receiver.wait()
        await_writes()
        receiver = start_receiver()
    elif fault == "errors":
        mode.write_text(rng.choice(("400", "500", "hang")))
        await_writes()
    else:
        if rng.random() < 0.5:  # the node dies with a backlog, and with a request in flight
            mode.write_text("hang")
            await_writes()
        node = wait(leader) if fault == "leader" else fault
        run("dfs-cluster", "kill", CLUSTER, node)
        mode.unlink(missing_ok=True)
        await_writes()
        await_event()
        run("dfs-cluster", "start", CLUSTER, node)
    mode.unlink(missing_ok=True)
    await_event()


def check():
    lines = Path("got").read_text().splitlines()
    seen, position, last = {}, {}, ""
    for line in lines:
        body = json.loads(line[line.rindex('{"time"'):])["body"]  # a kill may have cut a line
        sequence, name = body["Records"][0]["s3"]["object"]["sequencer"], (body["EventName"], body["Key"])
        if sequence not in seen:
            assert sequence > last, f"out of order: {name}"
            assert name in attempts and name not in position or name[1] == "load/end", f"invented: {name}"
            position[name] = last = sequence
        assert seen.setdefault(sequence, body) == body, f"a repetition differs: {name}"
    lost = [change[:2] for change in changes if change[:2] not in position]
    assert not lost, f"lost: {lost}"
    latest = 0
    for event, key, start, end in sorted(changes, key=lambda change: position[change[:2]]):
        assert end > latest, f"out of order: {event} {key}"
        latest = max(latest, start)
    print(f"seed {SEED}: {len(changes)} changes, {len(seen)} events, {len(lines) - len(seen)} repetitions")


reserved = socket.socket()  # no other program gets the port while the receiver is down
reserved.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
reserved.bind(("127.0.0.1", 0))
PORT = reserved.getsockname()[1]
receiver = start_receiver()
try:
    with open(f"{CLUSTER}/cluster.cfg", "a") as config:
        config.write(f"webhooks\n    app\n        url = http://127.0.0.1:{PORT}/\n")
    run("dfs-cluster", "reload", CLUSTER)
    wait(lambda: request("g1", "PUT", "load?notification=", "<NotificationConfiguration><QueueConfiguration>"
                         f"<Event>{PUT}</Event><Event>{DELETE}</Event><Queue>arn:minio:sqs::app:webhook</Queue>"
                         "</QueueConfiguration></NotificationConfiguration>"))
    writers = ThreadPoolExecutor(3).map(write, range(3))
    await_event()
    for fault in rng.sample(["leader", "g1", "g2", "receiver", "errors"] * ROUNDS, 5 * ROUNDS):
        print(fault, flush=True)
        inject(fault)
    done.set()
    list(writers)
    wait(lambda: request("g1", "PUT", "load/end"))
    wait(lambda: (text := Path("got").read_text()).endswith("\n") and "load/end" in text)
    check()
finally:
    done.set()
    receiver.kill()
