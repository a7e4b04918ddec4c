# SPDX-License-Identifier: MPL-2.0
"""Sends a rename and a restore to a paused broker, so that both are in flight together. The restore must be refused.

usage: restore_race.py BROKER-PID FROM TO VERSION"""
import os
import signal
import sys
from concurrent.futures import ThreadPoolExecutor, wait

import dfs
from faults import BrokerFaults

broker, source, target, version = sys.argv[1:]
ben, requests = dfs.Client(user="ben", timeout=300), BrokerFaults()
options = dfs.library.RestoreOptions(at=int(version))
ben.stat(source)
requests.start()
os.kill(int(broker), signal.SIGSTOP)
with ThreadPoolExecutor() as pool:
    calls = []
    for call in ("dfs_rename", source, target.encode(), False), ("dfs_restore", target, options, None):
        calls.append(pool.submit(ben._call, *call))
        while requests.count() < len(calls) and not wait(calls, 0.01).done:
            pass
    os.kill(int(broker), signal.SIGCONT)
calls[0].result()
assert isinstance(calls[1].exception(), PermissionError), calls[1].exception()
