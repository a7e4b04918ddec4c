# SPDX-License-Identifier: MPL-2.0
"""A cluster of its own for each run, made by the dfs-cluster on PATH."""

import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest

import dfs


@pytest.fixture(scope="session")
def config(tmp_path_factory: pytest.TempPathFactory) -> Iterator[str]:
    top = tmp_path_factory.mktemp("cluster")
    options = ["--base-port", "0", "--workers", "2", "--replicas", "2", "--master-key"]
    subprocess.run(["dfs-cluster", "init", top, *options], check=True)
    subprocess.run(["dfs-cluster", "start", top], check=True)
    yield str(Path(top) / "cluster.cfg")
    subprocess.run(["dfs-cluster", "stop", top], check=True)


@pytest.fixture
def client(config: str, request: pytest.FixtureRequest) -> Iterator[dfs.Client]:
    """A client, and an empty directory /t."""
    one = dfs.Client(config)
    one.mkdir("/t")
    yield one
    one.rmtree("/t")
