# SPDX-License-Identifier: MPL-2.0
"""The fsspec file system for dfs:// URLs, which pandas, Dask and other libraries can use.

    pandas.read_csv("dfs:///a.csv", storage_options={"config": "/srv/dfs/cluster.cfg"})

Only a missing path counts as absent. Several methods of fsspec take any error for absence, so this
module overrides them.
"""

import errno
import os
import posixpath
import re
import shutil
import tempfile
import warnings
from collections.abc import Iterator
from contextlib import suppress
from datetime import datetime, timezone
from fnmatch import fnmatchcase
from glob import has_magic
from typing import IO, Any, Optional

import fsspec
from fsspec.compression import compr
from fsspec.core import get_compression
from fsspec.implementations.local import LocalFileSystem
from fsspec.mapping import FSMap
from fsspec.spec import AbstractBufferedFile, AbstractFileSystem

from dfs import library
from dfs.client import Client, Entry, _encode
from dfs.connection import PointInTime
from dfs.file import BUFFER, Compressed, reopen_at, text_of
from dfs.operands import report_file, select_trees

# fsspec and the libraries that use it pass these options to any file system.
_FSSPEC_OPTIONS = {
    "asynchronous", "batch_size", "listings_expiry_time", "loop", "max_paths", "skip_instance_cache",
    "use_listings_cache",
}
_MISSING = (FileNotFoundError, NotADirectoryError)
_NO_FILE = (*_MISSING, IsADirectoryError)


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


def _as_list(path: Any) -> list[Any]:
    return list(path) if isinstance(path, (list, tuple, set)) else [path]


def _outermost(names: list[str]) -> list[str]:
    """Return the names that are not below another one of them."""
    known = set(names)
    return sorted(name for name in known if known.isdisjoint(_parents(name)))


def _check_targets(sources: list[str], targets: list[str]) -> None:
    """Raise if one of the moves, in this order, would replace the file of another one."""
    needed = set(sources)
    for source, target in zip(sources, targets):
        needed.discard(source)
        if target in needed:
            raise FileExistsError(errno.EEXIST, "the move would replace another of the moved files", target)
        needed.add(target)


def _may_contain(directory: str, pattern: str) -> bool:
    """Return False if no path below `directory` can match `pattern`."""
    for name, part in zip(directory.rstrip("/").split("/"), pattern.split("/")):
        if "**" in part:
            break
        if not fnmatchcase(name, part):
            return False
    return True


class _Mapper(FSMap):  # type: ignore[misc]
    """A mapper that reports a failed removal."""

    def clear(self) -> None:
        """Remove all keys. The directory stays, with its permissions and its encryption key."""
        self.fs.makedirs(self.root, exist_ok=True)
        for name in self.fs.ls(self.root, detail=False):
            with suppress(FileNotFoundError):
                self.fs.client.rmtree(name)

    def __delitem__(self, key: str) -> None:
        try:
            self.fs.rm(self._key_to_str(key))
        except self.missing_exceptions as error:
            raise KeyError(key) from error

    def __reduce__(self) -> tuple[Any, ...]:
        return _Mapper, super().__reduce__()[1]


class _CachedFile(AbstractBufferedFile):  # type: ignore[misc]
    """One version of a file, read through one of fsspec's caches."""

    def __init__(self, fs: Any, path: str, file: IO[bytes], options: dict[str, Any]) -> None:
        self._file = file
        self._options = options
        self._details = {"name": path, "size": file.seek(0, os.SEEK_END), "type": "file"}
        super().__init__(fs, path, "rb", **options)

    def __reduce__(self) -> tuple[Any, ...]:
        """fsspec would open the current version of the file."""
        return reopen_at, (self.tell(), _CachedFile, self.fs, self.path, self._file, self._options)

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

    `config`, `user`, `timeout` and `at` have the same meaning as in dfs.Client. Writing or moving
    a file creates its missing parent directories, unless `auto_mkdir` is False.
    """

    protocol = "dfs"
    root_marker = "/"

    def __init__(
        self,
        config: Optional[str] = None,
        user: Optional[str] = None,
        timeout: float = 30,
        auto_mkdir: bool = True,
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

    def _type(self, path: str, follow_symlinks: bool = True) -> Optional[str]:
        try:
            return self.client.stat(self._strip_protocol(path), follow_symlinks).type
        except _MISSING:
            return None

    def lexists(self, path: str, **_: Any) -> bool:
        return self._type(path, follow_symlinks=False) is not None

    def isdir(self, path: str) -> bool:
        return self._type(path) == "directory"

    def isfile(self, path: str) -> bool:
        return self._type(path) == "file"

    def _list_for_walk(self, path: str, on_error: Any) -> Optional[list[Any]]:
        try:
            return self.ls(path)
        except OSError as error:
            skipped = (*_MISSING, PermissionError) if on_error == "omit" else _MISSING
            if callable(on_error):
                on_error(error)
            elif on_error == "raise" or not isinstance(error, skipped):
                raise
            return None

    def walk(
        self, path: str, maxdepth: Optional[int] = None, topdown: bool = True, on_error: Any = None, **options: Any
    ) -> Iterator[tuple[str, Any, Any]]:
        """Walk a tree like os.walk, but skip only the directories that do not exist.

        With `on_error="omit"`, also skip those that the user may not read, and with "raise", skip none.
        If `on_error` is a function, it receives every error. find, glob and du accept the same option.
        """
        path = self._strip_protocol(path)
        wanted = _may_contain(path, options.get("_pattern", "**"))
        listing = self._list_for_walk(path, on_error) if wanted else None
        if listing is None:
            return
        directories: Any = {}
        files: Any = {}
        for info in listing:
            name = "" if info["name"] == path else posixpath.basename(info["name"])
            (directories if info["type"] == "directory" else files)[name] = info
        if not options.get("detail"):
            directories, files = list(directories), list(files)
        if topdown:
            yield path, directories, files
        if maxdepth is None or maxdepth > 1:
            for name in directories:
                yield from self.walk(posixpath.join(path, name), maxdepth and maxdepth - 1, topdown, on_error, **options)
        if not topdown:
            yield path, directories, files

    def glob(self, path: str, *arguments: Any, **options: Any) -> Any:
        """Find the paths that match a pattern. Only directories that can contain a match must be readable."""
        return super().glob(path, *arguments, _pattern=self._strip_protocol(path), **options)

    def cat(self, path: Any, recursive: bool = False, on_error: str = "raise", **options: Any) -> Any:
        """Read files. `on_error` applies only to missing files, because a mapper drops returned errors."""
        names = self.expand_path(path, recursive=recursive)
        if not isinstance(path, list) and names == [self._strip_protocol(path)]:
            return self.cat_file(names[0], **options)
        contents = {}
        for name in names:
            try:
                contents[name] = self.cat_file(name, **options)
            except _NO_FILE as error:
                if on_error == "raise":
                    raise
                if on_error == "return":
                    contents[name] = error
        return contents

    def get_file(self, rpath: str, lpath: Any = None, *arguments: Any, **options: Any) -> None:
        """Download a file. A failed read leaves no partial file, and does not change an existing one."""
        is_path = isinstance(lpath, (str, os.PathLike)) and options.get("outfile") is None
        if is_path and os.path.isfile(lpath):
            # A rename would not reach a caller that has the file open, such as a NamedTemporaryFile.
            with tempfile.TemporaryFile() as download:
                super().get_file(rpath, download, *arguments, **options)
                download.seek(0)
                with open(lpath, "wb") as target:
                    shutil.copyfileobj(download, target, BUFFER)
            return
        is_new = is_path and not os.path.lexists(lpath)
        try:
            super().get_file(rpath, lpath, *arguments, **options)
        except BaseException:
            if is_new and os.path.isfile(lpath):
                os.remove(lpath)
            raise

    def get_mapper(self, root: str = "", *arguments: Any, **options: Any) -> Any:
        return _Mapper(root, self, *arguments, **options)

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
        try:
            file: Any = self.client.open(name, mode, at=options.get("at"))
        except FileNotFoundError:
            if "r" in mode or not self.auto_mkdir:
                raise
            self.makedirs(self._parent(name), exist_ok=True)
            file = self.client.open(name, mode)
        if mode != "rb":
            file.raw.store_when_dropped = True  # DuckDB never closes a compressed file
        elif options.get("cache_type"):
            cache = {key: options.get(key) for key in ("block_size", "cache_type", "cache_options")}
            file = _CachedFile(self, name, file, cache)
        else:  # fsspec asks its files for their size
            file.size = file.seek(0, os.SEEK_END)
            file.seek(0)
        return file  # type: ignore[no-any-return]

    def pipe_file(self, path: str, value: bytes, mode: str = "overwrite", **options: Any) -> None:
        with self.open(path, "xb" if mode == "create" else "wb", **options) as file:
            file.write(value)

    def put_file(self, lpath: str, rpath: str, *arguments: Any, **options: Any) -> None:
        if options.get("mode") != "create" or posixpath.isdir(lpath):
            super().put_file(lpath, rpath, *arguments, **options)
            return
        # fsspec would overwrite a file that appears during the upload.
        with open(lpath, "rb") as source:
            self.makedirs(self._parent(rpath), exist_ok=True)
            with self.open(rpath, "xb") as target:
                shutil.copyfileobj(source, target, BUFFER)

    def mkdir(self, path: str, create_parents: bool = True, **_: Any) -> None:
        name = self._strip_protocol(path)
        self.client.makedirs(name) if create_parents else self.client.mkdir(name)

    def makedirs(self, path: str, exist_ok: bool = False) -> None:
        self.client.makedirs(self._strip_protocol(path), exist_ok=exist_ok)

    def rmdir(self, path: str) -> None:
        self.client.rmdir(self._strip_protocol(path))

    def rm_file(self, path: str) -> None:
        self.client.remove(self._strip_protocol(path))

    def _is_pattern(self, name: str) -> bool:
        """The name of an existing entry, such as "a[1]", is never a pattern."""
        return has_magic(name) and not self.lexists(name)

    def _select(self, path: Any, maxdepth: Optional[int]) -> list[str]:
        """Return the names that a path, a pattern or a list of them stands for."""
        if maxdepth is not None and maxdepth < 1:
            raise ValueError("maxdepth must be at least 1")
        names: list[str] = []
        for given in _as_list(path):
            if not given:
                raise ValueError("the path is empty")
            name = self._strip_protocol(given)
            if self._is_pattern(name):
                # For fsspec, "a/**" also matches "a", which would lose its settings.
                least = name.count("/") - name.count("/**/")
                for match in self.glob(name):
                    depth = match.rstrip("/").count("/") - least
                    if depth >= 0 and (maxdepth is None or depth < maxdepth):
                        names.append(match)
            else:
                names.append(name)
        if not names:
            raise FileNotFoundError(errno.ENOENT, "no file matches", path)
        return sorted(set(names))

    def rm(self, path: Any, recursive: bool = False, maxdepth: Optional[int] = None) -> None:
        names = self._select(path, maxdepth)
        given = set(self._strip_protocol(_as_list(path)))
        for name in _outermost(names) if recursive else names:
            if not recursive:
                self.client.remove(name)
            elif maxdepth is None:
                self.client.rmtree(name)
            else:
                depth = maxdepth if name in given else maxdepth - 1  # a pattern uses up one level
                self._remove(self.client.stat(name, follow_symlinks=False), depth)

    def _rm(self, path: str) -> None:
        self.rm_file(path)

    def _remove(self, entry: Entry, depth: int) -> None:
        """Remove a tree down to `depth`, without following symbolic links."""
        try:
            if entry.type != "directory":
                self.client.remove(entry.path)
                return
            for child in self.client.scandir(entry.path) if depth > 0 else []:
                self._remove(child, depth - 1)
            self.client.rmdir(entry.path)
        except OSError as error:
            if error.errno not in (errno.ENOENT, errno.ENOTEMPTY):
                raise

    def _absolute(self, path: Any, local: bool) -> str:
        return str(os.path.abspath(LocalFileSystem._strip_protocol(path)) if local else self._strip_protocol(path))

    def _left_directories(self, source: str, operands: set[str]) -> list[str]:
        """Return the directories above `source` that an operand has named or searched."""
        parents = _parents(source)
        return next((parents[at:] for at, name in enumerate(parents) if name in operands), [])

    def _operands(self, path: Any) -> set[str]:
        """Return the given names. A pattern stands for the directory in which it starts."""
        names = self._strip_protocol(_as_list(path))
        return {self._parent(re.split("[*?[]", name)[0] + "*") if self._is_pattern(name) else name for name in names}

    def _check_leaving(self, directories: list[str], target: str, allow_plaintext: bool) -> None:
        """Raise unless the entry `target` is protected like the content of `directories`."""
        for name in set(directories).difference(_parents(target)):
            others = set(_parents(target)).difference(_parents(name))
            if self.client.is_private(name) and not any(self.exists(one) and self.client.is_private(one) for one in others):
                raise OSError(errno.EXDEV, "the content of a private directory would not stay private", name)
            if not allow_plaintext and self.client.encryption(name) and not self.client.encryption(target):
                raise OSError(errno.EXDEV, "the content would not stay encrypted: pass allow_plaintext=True", name)

    def _copy_tree(self, source: str, target: str, flags: int, names: Optional[set[str]], callback: Any = None) -> None:
        """Copy the `names` in a tree, or all of it. A symlink to a file outside the copy becomes a file."""
        is_file = os.path.isfile if flags & library.TREE_UPLOAD else self.isfile
        links = set()

        def target_of(path: str) -> str:
            return posixpath.normpath(posixpath.join(target, posixpath.relpath(path, source)))

        def skip(path: str, link: str) -> bool:
            if names is not None and path not in names:
                return True
            if link:
                end = posixpath.normpath(posixpath.join(posixpath.dirname(path), link))
                if (link[0] == "/" or not (end in names if names else source in _parents(end))) and is_file(path):
                    links.add(path)
                    return True
            return False

        def copied(path: str, size: int) -> None:
            if callback is not None:
                report_file(callback, path, target_of(path), size)

        if flags & library.TREE_DOWNLOAD:
            os.makedirs(posixpath.dirname(target), exist_ok=True)
        elif not self.lexists(target):
            self.makedirs(self._parent(target), exist_ok=True)
        self.client._tree("dfs_tree_copy", source, target, flags, skip, copied)
        for path in links:
            self.client._tree("dfs_tree_copy", path, target_of(path), flags | library.TREE_FOLLOW, copied=copied)

    def _transfer(self, method: str, source: Any, target: Any, callback: Any = None, **options: Any) -> None:
        """Perform fsspec's `method` with libdfs."""
        up, down, plaintext = method == "put", method == "get", bool(options.pop("allow_plaintext", False))
        flags = up * library.TREE_UPLOAD | down * library.TREE_DOWNLOAD | plaintext * library.TREE_PLAINTEXT
        flags |= (options.pop("mode", None) == "create") * library.TREE_NO_REPLACE
        source, target = (os.fspath(one) if isinstance(one, os.PathLike) else one for one in (source, target))
        origin: Any = os.path if up else self
        store: Any = os.path if down else self
        top = self._absolute(source, up) if isinstance(source, str) and not has_magic(source) else ""
        destination = self._absolute(target, down) if isinstance(target, str) else ""
        is_whole = options["recursive"] and options["maxdepth"] is None and options.get("on_error") != "omit"
        if is_whole and top and destination and callback is None and origin.isdir(top):  # needs no list of names
            if fsspec.__version__ < "2023":
                into = up and store.isdir(destination)
            else:
                into = not source.endswith("/") and (target.endswith("/") or store.isdir(destination))
            new = posixpath.join(destination, posixpath.basename(top)) if into else destination
            self._copy_tree(top, new, flags | library.TREE_FOLLOW, None)
            return
        trees = select_trees(self, method, source, target, destination, top, **options)
        operands, total = set() if up else self._operands(source), sum(map(len, trees.values()))
        if callback is not None:
            callback.set_size(total)
        for (old, new), names in trees.items():
            left, follow = self._left_directories(old, operands), origin.exists(old)
            if not follow and not origin.lexists(old):
                if options.get("on_error") == "ignore":
                    continue
                raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), old)
            extra = follow * library.TREE_FOLLOW
            if down and (private := next(filter(self.client.is_private, left), None)):
                warnings.warn(f"{private!r} is private, so only you can read the downloaded entries", stacklevel=4)
                extra |= library.TREE_PRIVATE
            elif method == "copy":
                self._check_leaving(left, new, plaintext)
                extra |= (old in operands and self.isfile(old)) * library.TREE_PLAINTEXT  # as in cp_file
            self._copy_tree(old, new, flags | extra, names, callback)
        if callback is not None:
            callback.absolute_update(total)

    def copy(
        self, path1: Any, path2: Any, recursive: bool = False, maxdepth: Any = None, on_error: Any = None, **options: Any
    ) -> None:
        """Copy within the cluster. `on_error` applies only to missing sources."""
        if isinstance(maxdepth, str):  # Older versions of fsspec have on_error in this position.
            maxdepth, on_error = None, maxdepth
        on_error = "raise" if on_error == "raise" or not (on_error or recursive) else "ignore"
        self._transfer("copy", path1, path2, recursive=recursive, maxdepth=maxdepth, on_error=on_error, **options)

    def _put_or_get(self, method: str, source: Any, target: Any, **options: Any) -> None:
        if options["recursive"] and options.get("compression") is None:
            fs = self if options.get("at") is None else type(self)(*self.storage_args, **{**self.storage_options, "at": options["at"]})
            fs._transfer(method, source, target, **options)
        else:
            getattr(super(), method)(source, target, **{key: value for key, value in options.items() if value is not None})

    def put(self, lpath: Any, rpath: Any, recursive: bool = False, callback: Any = None, maxdepth: Any = None, **options: Any) -> None:
        self._put_or_get("put", lpath, rpath, recursive=recursive, callback=callback, maxdepth=maxdepth, **options)

    def get(self, rpath: Any, lpath: Any, recursive: bool = False, callback: Any = None, maxdepth: Any = None, **options: Any) -> None:
        self._put_or_get("get", rpath, lpath, recursive=recursive, callback=callback, maxdepth=maxdepth, **options)

    def cp_file(self, path1: str, path2: str, **_: Any) -> None:
        source, target = self._strip_protocol(path1), self._strip_protocol(path2)
        self.client.stat(source)  # A missing source must create no directory.
        self._copy_tree(source, target, library.TREE_FOLLOW | library.TREE_PLAINTEXT, {source})

    def _move(self, source: str, target: str, allow_plaintext: bool) -> None:
        self.client._tree("dfs_tree_move", source, target, bool(allow_plaintext) * library.TREE_PLAINTEXT)

    def _is_moving(self, source: str, target: str) -> bool:
        return bool(self.client._connections.get().call("dfs_tree_is_moving", _encode(source), _encode(target), path=source))

    def _merge(self, entry: Entry, target: str, depth: Optional[int], allow_plaintext: bool) -> None:
        """Move a tree down to `depth`. A directory is merged with an existing one."""
        if entry.type != "directory" or (depth is None and (not self.exists(target) or self._is_moving(entry.path, target))):
            self._move(entry.path, target, allow_plaintext)
        elif depth != 0 and entry.path != target:
            if entry.path in _parents(target):
                raise OSError(errno.EINVAL, "cannot move a directory into itself", entry.path)
            self._check_leaving([entry.path], posixpath.join(target, "*"), allow_plaintext)
            if not self.exists(target) or not self.client.listdir(target):  # An earlier attempt may have left it.
                self.cp_file(entry.path, target)
            for child in self.client.scandir(entry.path):
                below = posixpath.join(target, posixpath.basename(child.path))
                self._merge(child, below, None if depth is None else depth - 1, allow_plaintext)
            if depth is None:
                self.client.rmdir(entry.path)

    def _move_into(
        self, path: Any, names: list[str], directory: str, depth: Optional[int], allow_plaintext: bool
    ) -> None:
        """Move `names` into `directory`. Unless `path` is a list, keep their paths below their common parent."""
        flat, operands = isinstance(path, list), self._operands(path)
        entries = [self.client.stat(name, follow_symlinks=False) for name in names]
        if depth == 0:
            entries = [entry for entry in entries if entry.type != "directory"]
        parents = [self._parent(entry.path) for entry in entries]
        common = posixpath.commonpath(parents or ["/"])
        targets = [
            posixpath.join(directory, posixpath.relpath(entry.path, parent if flat else common))
            for entry, parent in zip(entries, parents)
        ]
        _check_targets([entry.path for entry in entries], targets)
        for entry, target in zip(entries, targets):
            self._check_leaving(self._left_directories(entry.path, operands), target, allow_plaintext)
            self.makedirs(self._parent(target), exist_ok=True)
            self._merge(entry, target, depth, allow_plaintext)

    def _target(self, source: str, path: Any) -> str:
        """Return the new name of `source` for the destination `path`, which may be a directory."""
        target: str = self._strip_protocol(path)
        into = source != target and (str(path).endswith("/") or self.isdir(target) and not self._is_moving(source, target))
        return posixpath.join(target, posixpath.basename(source)) if into else target

    def mv(
        self,
        path1: Any,
        path2: Any,
        recursive: bool = False,
        maxdepth: Optional[int] = None,
        *,
        allow_plaintext: bool = False,
        **_: Any,
    ) -> None:
        """Move each path. Where that is not atomic, the same call continues an interrupted move."""
        if isinstance(path2, list):
            sources = path1 if isinstance(path1, list) else self._select(path1, maxdepth)
            if len(sources) != len(path2):
                raise ValueError("the lists of sources and targets differ in length")
            names = self._strip_protocol(sources)
            _check_targets(names, list(map(self._target, names, path2)))
            for source, target in zip(sources, path2):
                self.mv(source, target, recursive, maxdepth, allow_plaintext=allow_plaintext)
            return
        names, directory = self._select(path1, maxdepth), self._strip_protocol(path2)
        if names == [self._strip_protocol(path1)]:
            entry = self.client.stat(names[0], follow_symlinks=False)
            target = self._target(entry.path, path2)
            if not (entry.type == "directory" and target != directory and recursive and str(path1).endswith("/")):
                if target != directory or self.auto_mkdir:
                    self.makedirs(self._parent(target), exist_ok=True)
                if maxdepth is None:
                    self._move(entry.path, target, allow_plaintext)
                else:
                    self._merge(entry, target, maxdepth if recursive else 0, allow_plaintext)
                return
            self._merge(entry, directory, maxdepth, allow_plaintext)  # "a/" stands for its content
            return
        flat = isinstance(path1, list)
        depth = 0 if not recursive else maxdepth if flat or maxdepth is None else maxdepth - 1
        self._move_into(path1, _outermost(names) if recursive else names, directory, depth, allow_plaintext)
