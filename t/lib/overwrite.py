# SPDX-License-Identifier: MPL-2.0
"""overwrite.py DIRECTORY COUNT SIZE: makes COUNT synced writes of SIZE bytes into eight files of 1 MiB."""
import os
import random
import sys
from concurrent.futures import ThreadPoolExecutor

FILES = 8
FILE_SIZE = 1 << 20


def overwrite(number: int) -> None:
    directory, count, size = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
    rng = random.Random(number)
    with open(f"{directory}/{number}", "wb", buffering=0) as file:
        for i in range(count // FILES):
            os.pwrite(file.fileno(), b"secret-of-hot" + rng.randbytes(size - 13), i * size % FILE_SIZE)
            os.fsync(file.fileno())


if __name__ == "__main__":
    with ThreadPoolExecutor(FILES) as pool:
        list(pool.map(overwrite, range(FILES)))
