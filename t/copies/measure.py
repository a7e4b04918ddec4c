# SPDX-License-Identifier: MPL-2.0
"""Runs a command under t/sweep/inject.c, and prints its requests to the brokers, the listings among them, its peak memory in MiB and its seconds."""
import math
import resource
import subprocess
import sys
import time

from faults import BrokerFaults

plan, start = BrokerFaults().plan, time.monotonic()
plan.originals = plan.listings = 0
subprocess.run(sys.argv[1:], stdout=sys.stderr, check=True)
print(plan.originals, plan.listings, math.ceil(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss / 1024), time.monotonic() - start)
