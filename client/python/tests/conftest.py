# SPDX-License-Identifier: MPL-2.0
"""A cluster of its own for each run, made by the dfs-cluster on PATH.

The tests use the program key of an ordinary user, which may write only to /t.
"""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import dfs


def pytest_collection_modifyitems(items: list[pytest.Item]) -> None:
    """Without DFS_LONG, each glob pattern of fsspec's tests runs with only one of copy, get and put."""
    if os.environ.get("DFS_LONG"):
        return
    for column, verb in enumerate(("copy", "get", "put")):
        rows = [item for item in items if item.name.startswith(f"test_{verb}_glob_edge_cases[")]
        for row, item in enumerate(rows):
            if row % 3 != column:
                items.remove(item)


@pytest.fixture(scope="session")
def config(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    top = tmp_path_factory.mktemp("cluster")
    options = ["--base-port", "0", "--workers", "2", "--replicas", "2", "--master-key"]
    subprocess.run(["dfs-cluster", "init", top, *options], check=True)
    subprocess.run(["dfs-cluster", "start", top], check=True)
    path = str(Path(top) / "cluster.cfg")
    try:
        for command in (
            "mkdir /t",
            "admin user add tester --here --write /t",
            "key add tests --owner tester --dir /t",
        ):
            subprocess.run(["dfs-client", "--config", path, *command.split()], check=True)
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("DFS_USER", "tests")
            yield path
    finally:
        subprocess.run(["dfs-cluster", "stop", top], check=True)


@pytest.fixture(scope="session")
def administrator(config: str) -> dfs.Client:
    return dfs.Client(config, "admin")


@pytest.fixture
def client(config: str, administrator: dfs.Client) -> Iterator[dfs.Client]:
    """A client, and an empty directory /t."""
    yield dfs.Client(config)
    for entry in administrator.scandir("/t"):
        administrator.rmtree(entry.path)
