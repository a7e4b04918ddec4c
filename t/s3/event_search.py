# SPDX-License-Identifier: MPL-2.0
"""Searches for lost and reordered events. Usage: event_search.py CLUSTER-DIRECTORY SEED ROUNDS.

Writers create and delete objects while the leader, the gateways and the receiver fail in a random order. The
receiver also redirects, and refuses single events forever. Only those events may be dropped.
"""
import itertools
import json
import os
import random
import re
import socket
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CLUSTER, SEED, ROUNDS = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
PUT, DELETE = "s3:ObjectCreated:Put", "s3:ObjectRemoved:Delete"
rng, done, pause = random.Random(SEED), threading.Event(), threading.Lock()
changes = []  # (event, key, start, end) of each acknowledged change
attempts = set()
refused = []  # the keys that the receiver never accepts
long_faults = 0  # those that may have lasted for six attempts, after which a gateway tries a later event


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
        with pause:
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


def queue():
    return json.loads(run("dfs-client", "admin", "webhook", "list", "--json"))[0]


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
    elif fault == "redirect":
        Path("new").write_text(f"{rng.choice((307, 308))} {rng.choice(('', f'http://127.0.0.1:{PORT}'))}/moved/")
        Path("new").rename("got.moved")
        await_writes()
        await_event()
    elif fault.startswith("refuse"):
        refused.append(f"load/{len(refused)}-refuse-{rng.choice((413, 422) if fault == 'refuse' else (400, 404, 500))}")
        assert request("g1", "PUT", refused[-1])
        await_writes()
        with pause:
            wait(lambda: any(re.search(f"event_dropped.*{refused[-1]}", log.read_text()) for log in Path(CLUSTER).glob("logs/g*.log")))
        assert queue()["dropped"] == len(refused)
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
    bodies = [json.loads(line[line.rindex('{"time"'):])["body"] for line in lines]  # a kill may have cut a line
    sequences = [body["Records"][0]["s3"]["object"]["sequencer"] for body in bodies]
    first = {sequence: i for i, sequence in reversed(list(enumerate(sequences)))}
    early = 0
    for i, (sequence, body) in enumerate(zip(sequences, bodies)):
        name = body["EventName"], body["Key"]
        if any(later < sequence and first[later] > i for later in sequences[i + 1:i + 3]):
            early += 1  # it must arrive again in order, or else it counts as lost
            assert early <= 2 * long_faults, f"out of order: {name}"
            continue
        if sequence not in seen:
            assert sequence > last, f"out of order: {name}"
            assert name in attempts and name not in position or name[1] == "load/end", f"invented: {name}"
            position[name] = last = sequence
        assert seen.setdefault(sequence, body) == body, f"a repetition differs: {name}"
    lost = [change[:2] for change in changes if change[:2] not in position]
    assert not lost, f"lost: {lost}"
    assert queue()["dropped"] == len(refused)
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
    faults = ["leader", "g1", "g2", "receiver", "errors", "redirect", "refuse", "refuse vaguely"] * ROUNDS
    for fault in rng.sample(faults, len(faults)):
        print(fault, flush=True)
        began = time.monotonic()
        inject(fault)
        long_faults += fault in ("receiver", "errors", "leader", "g1", "g2") and time.monotonic() - began > 5
    done.set()
    list(writers)
    wait(lambda: request("g1", "PUT", "load/end"))
    wait(lambda: (text := Path("got").read_text()).endswith("\n") and "load/end" in text)
    check()
finally:
    done.set()
    receiver.kill()
