# SPDX-License-Identifier: MPL-2.0
"""The fsspec file system for dfs:// URLs, which pandas, Dask and other libraries can use.

    pandas.read_csv("dfs:///a.csv", storage_options={"config": "/srv/dfs/cluster.cfg"})
"""

import errno
import posixpath
from contextlib import suppress
from datetime import datetime, timezone
from glob import has_magic
from os import SEEK_END
from typing import IO, Any, Optional

from fsspec.compression import compr
from fsspec.core import get_compression
from fsspec.spec import AbstractBufferedFile, AbstractFileSystem

from dfs.client import Client, Entry
from dfs.connection import PointInTime
from dfs.file import Compressed, text_of

# fsspec and the libraries that use it pass these options to any file system.
_FSSPEC_OPTIONS = {
    "asynchronous", "batch_size", "listings_expiry_time", "loop", "max_paths", "skip_instance_cache",
    "use_listings_cache",
}


def _info(entry: Entry) -> dict[str, Any]:
    return {
        "name": entry.path,
        "size": entry.size,
        "type": "link" if entry.type == "symlink" else entry.type,
        "mode": entry.mode,
        "mtime": entry.mtime,
        "version": entry.version,
        "destination": entry.target,
    }


def _parents(path: str) -> list[str]:
    return [path[:at] or "/" for at, letter in enumerate(path) if letter == "/" and path != "/"]


class _CachedFile(AbstractBufferedFile):  # type: ignore[misc]
    """One version of a file, read through one of fsspec's caches."""

    def __init__(self, fs: Any, path: str, file: IO[bytes], **options: Any) -> None:
        self._file = file
        self._details = {"name": path, "size": file.seek(0, SEEK_END), "type": "file"}
        super().__init__(fs, path, "rb", **options)

    def _fetch_range(self, start: int, end: int) -> bytes:
        self._file.seek(start)
        return self._file.read(end - start)

    def close(self) -> None:
        self._file.close()
        super().close()


class _InstanceCache(type(AbstractFileSystem)):  # type: ignore[misc]
    """Keeps fsspec from reusing a file system with `at`, because "2h" changes its meaning."""

    def __call__(cls, *arguments: Any, **options: Any) -> Any:
        if options.get("at") is None:
            return super().__call__(*arguments, **options)
        fs = super().__call__(*arguments, **{**options, "skip_instance_cache": True})
        fs.storage_options["at"] = fs.client.at  # a copy in another process reads the same state
        return fs


class DfsFileSystem(AbstractFileSystem, metaclass=_InstanceCache):  # type: ignore[misc]
    """An fsspec file system for one dfs cluster.

    `config`, `user`, `timeout` and `at` have the same meaning as in dfs.Client. With `auto_mkdir`,
    writing a file creates its missing parent directories.
    """

    protocol = "dfs"
    root_marker = "/"

    def __init__(
        self,
        config: Optional[str] = None,
        user: Optional[str] = None,
        timeout: float = 30,
        auto_mkdir: bool = False,
        *,
        at: Optional[PointInTime] = None,
        **options: Any,
    ) -> None:
        if unknown := ", ".join(sorted(set(options) - _FSSPEC_OPTIONS)):
            raise TypeError(f"unknown option {unknown}: dfs accepts config, user, timeout, auto_mkdir and at")
        super().__init__(**options)
        self.client = Client(config, user, timeout, at)
        self.auto_mkdir = auto_mkdir

    @classmethod
    def _strip_protocol(cls, path: Any) -> Any:
        if isinstance(path, list):
            return [cls._strip_protocol(one) for one in path]
        name = str(path)
        name = name[len("dfs://"):] if name.startswith("dfs://") else name
        return "/" + name.strip("/")

    def ls(self, path: str, detail: bool = True, **_: Any) -> list[Any]:
        entry = self.client.stat(self._strip_protocol(path))
        entries = self.client.scandir(entry.path) if entry.type == "directory" else [entry]
        return [_info(one) if detail else one.path for one in entries]

    def info(self, path: str, **_: Any) -> dict[str, Any]:
        name = self._strip_protocol(path)
        try:
            return _info(self.client.stat(name))
        except FileNotFoundError:  # or a symlink that leads nowhere
            return _info(self.client.stat(name, follow_symlinks=False))

    def modified(self, path: str) -> datetime:
        return datetime.fromtimestamp(self.info(path)["mtime"], timezone.utc)

    def exists(self, path: str, **_: Any) -> bool:
        return self.client.exists(self._strip_protocol(path))

    def open(
        self,
        path: str,
        mode: str = "rb",
        block_size: Optional[int] = None,
        cache_options: Any = None,
        compression: Optional[str] = None,
        **options: Any,
    ) -> IO[Any]:
        """Open a file. Nothing is stored if a `with` block ends with an exception."""
        text = [options.pop(name, None) for name in ("encoding", "errors", "newline")]
        codec = get_compression(self._strip_protocol(path), compression)
        binary = mode.replace("t", "").replace("b", "") + "b"
        file = super().open(path, binary, block_size, cache_options, **options)
        if codec is not None:
            try:
                file = Compressed(compr[codec](file, mode=mode[0]), file)
            except BaseException as error:
                file.__exit__(type(error), error, None)
                raise
        return file if "b" in mode else text_of(file, *text)  # type: ignore[no-any-return]

    def _open(
        self, path: str, mode: str = "rb", autocommit: bool = True, **options: Any
    ) -> IO[Any]:
        name = self._strip_protocol(path)
        if mode != "rb" and not autocommit:
            raise NotImplementedError("dfs does not support fsspec transactions (autocommit=False)")
        if self.auto_mkdir and "r" not in mode:
            self.makedirs(self._parent(name), exist_ok=True)
        file: Any = self.client.open(name, mode, at=options.get("at"))
        if mode != "rb":
            file.raw.store_when_dropped = True  # DuckDB never closes a compressed file
        elif options.get("cache_type"):
            cache = {key: options.get(key) for key in ("block_size", "cache_type", "cache_options")}
            file = _CachedFile(self, name, file, **cache)
        else:  # fsspec asks its files for their size
            file.size = file.seek(0, SEEK_END)
            file.seek(0)
        return file  # type: ignore[no-any-return]

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        name = self._strip_protocol(path)
        self.client.makedirs(name) if create_parents else self.client.mkdir(name)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        self.client.makedirs(self._strip_protocol(path), exist_ok=exist_ok)

    def rmdir(self, path: str) -> None:
        self.client.rmdir(self._strip_protocol(path))

    def rm_file(self, path: str) -> None:
        self.client.remove(self._strip_protocol(path))

    def rm(self, path: Any, recursive: bool = False, maxdepth: Optional[int] = None) -> None:
        if not recursive:
            super().rm(path)
        elif maxdepth is not None:
            self._remove(self._versions(path, True, maxdepth), True)
        else:
            names = set(self.expand_path(path))
            for name in sorted(names):
                if not any(parent in names for parent in _parents(name)):
                    self.client.rmtree(name)  # at once, with all that is in it

    def _rm(self, path: str) -> None:
        self.rm_file(path)

    def _versions(self, path: Any, recursive: bool, maxdepth: Optional[int]) -> list[Entry]:
        names = self.expand_path(path, recursive=recursive, maxdepth=maxdepth)
        return [self.client.stat(name, follow_symlinks=False) for name in sorted(names)]

    def _remove(self, entries: list[Entry], directories: bool) -> None:
        """Removes the files that still have their version, and optionally empty directories."""
        for entry in reversed(entries):
            try:
                if entry.type != "directory":
                    if self.client.stat(entry.path, follow_symlinks=False).version == entry.version:
                        self.client.remove(entry.path)
                elif directories:
                    self.client.rmdir(entry.path)
            except OSError as error:
                if error.errno not in (errno.ENOENT, errno.ENOTEMPTY):
                    raise

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        source, target = self._strip_protocol(path1), self._strip_protocol(path2)
        if self.client.stat(source).type == "directory":
            self.makedirs(target, exist_ok=True)  # its content comes next
            return
        try:
            self.client.copy(source, target)
        except FileNotFoundError:  # a recursive copy would take this for a missing source
            self.makedirs(self._parent(target), exist_ok=True)
            self.client.copy(source, target)

    def _move(self, source: str, target: str) -> None:
        """Rename `source`. Across encryption keys, copy and remove one entry at a time."""
        try:
            self.client.rename(source, target)
            return
        except OSError as error:
            if error.errno != errno.EXDEV:
                raise
            entry = self.client.stat(source, follow_symlinks=False)
            if entry.type == "special":
                raise
        if entry.type == "directory":
            if self.client.exists(target):  # a rename replaces only an empty directory
                self.client.rmdir(target)
            self.client.mkdir(target, entry.mode)
            for name in self.client.listdir(source):
                self._move(posixpath.join(source, name), posixpath.join(target, name))
            self.client.rmdir(source)
            return
        if entry.target is None:
            self.client.copy(source, target)
        else:
            with suppress(FileNotFoundError):
                self.client.remove(target)
            self.client.symlink(entry.target, target)
        self._remove([entry], False)

    def mv(
        self, path1: Any, path2: Any, recursive: bool = False, maxdepth: Optional[int] = None, **_: Any
    ) -> None:
        """Rename one path atomically. Lists, patterns and moves across keys copy and remove."""
        if maxdepth is None and not isinstance(path1, list) and not isinstance(path2, list):
            source, target = self._strip_protocol(path1), self._strip_protocol(path2)
            into = source != target and (str(path2).endswith("/") or self.isdir(target))
            content_only = into and recursive and str(path1).endswith("/")
            if not content_only and (not has_magic(source) or self.exists(source)):
                target = posixpath.join(target, posixpath.basename(source)) if into else target
                if (into or self.auto_mkdir) and self.exists(source):
                    self.makedirs(self._parent(target), exist_ok=True)
                self._move(source, target)
                return
        if isinstance(path1, list) and isinstance(path2, list):
            if len(path1) != len(path2):
                raise ValueError("the lists of sources and targets differ in length")
            for source, target in zip(path1, path2):
                self.mv(source, target, recursive, maxdepth)
            return
        entries = self._versions(path1, recursive, maxdepth)
        self.copy(path1, path2, recursive=recursive, maxdepth=maxdepth, on_error="raise")
        self._remove(entries, recursive and maxdepth is None)
