# SPDX-License-Identifier: MPL-2.0
"""The tests that fsspec provides for every file system. Older versions of fsspec have none."""

import posixpath
from collections.abc import Callable
from typing import Any

import pytest

import dfs

fsspec = pytest.importorskip("fsspec")
abstract: Any = pytest.importorskip("fsspec.tests.abstract")


class TestDfs(
    abstract.AbstractCopyTests,  # type: ignore[misc]
    abstract.AbstractGetTests,  # type: ignore[misc]
    abstract.AbstractPutTests,  # type: ignore[misc]
    abstract.AbstractOpenTests,  # type: ignore[misc]
    abstract.AbstractPipeTests,  # type: ignore[misc]
    abstract.AbstractFixtures,  # type: ignore[misc]
):
    @pytest.fixture
    def fs(self, config: str) -> Any:
        return fsspec.filesystem("dfs", config=config)

    @pytest.fixture
    def fs_path(self, client: dfs.Client) -> str:
        return "/t"

    @pytest.fixture
    def fs_join(self) -> Callable[..., str]:
        return posixpath.join
