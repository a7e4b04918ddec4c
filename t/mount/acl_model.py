# SPDX-License-Identifier: MPL-2.0
"""Compares the brokers with the kernel on random modes and ACLs.

Usage: acl_model.py LOCAL_DIR CLUSTER_DIR FILES, where both name one directory of t/lib/office.sh.
"""
import collections
import os
import random
import subprocess
import sys

USERS = {"anna": (1001, [2000]), "ben": (1002, [2000]), "carl": (1003, [])}


def randomize(path, rng):
    def bits():
        return rng.choice([0, 1, 2, 3, 4, 5, 5, 6, 7, 7, 7])

    os.chown(path, rng.choice([0, 0, 7, 1001, 1003]), rng.choice([0, 1002, 2000]))
    named = rng.sample(["u:1001", "u:1002", "u:1003", "g:2000", "g:1001", "g:1003"], rng.randrange(4))
    entries = [f"{who}:{bits()}" for who in ["g:", "o:"] + named + ["m:"] * bool(named)]
    subprocess.run(["setfacl", "--set", ",".join(["u::7"] + entries), path], check=True)


def succeeds(*command, **identity):
    result = subprocess.run(command, input=b"x", capture_output=True, **identity)
    assert result.returncode == 0 or b"permission denied" in result.stderr.lower(), result
    return result.returncode == 0


def main(local, remote, count):
    rng = random.Random(int(os.environ["DFS_SEED"]))
    seen = collections.Counter()
    for i in range(int(count)):
        here, there = f"{local}/{i}", f"{remote}/{i}"
        os.makedirs(here)
        for name in ["f"] + [f"{side}-{user}" for user in USERS for side in "kb"]:
            open(f"{here}/{name}", "w").close()
        randomize(f"{here}/f", rng)
        randomize(here, rng)
        os.chmod(here, os.stat(here).st_mode | rng.choice([0, 0o1000]))
        for user, (uid, groups) in USERS.items():
            for script, command in [(f"cat {here}/f", f"cat {there}/f"), (f"ls -l {here}", f"ls {there}"),
                                    (f"truncate -c -s 1 {here}/f", f"put - {there}/f"),
                                    (f"mkdir {here}/dk-{user}", f"mkdir {there}/db-{user}"),
                                    (f"rm -f {here}/k-{user}", f"rm {there}/b-{user}")]:
                kernel = subprocess.run(script.split(), user=uid, group=uid, extra_groups=groups,
                                        capture_output=True).returncode == 0
                assert succeeds("dfs-client", "--user", user, *command.split()) == kernel, (user, command, kernel)
                seen[command.split()[0], kernel] += 1
    # A few files of another seed may miss an outcome.
    assert len(seen) == 10 or (int(count) < 72 and os.environ["DFS_SEED"] != "1"), seen


main(*sys.argv[1:])
