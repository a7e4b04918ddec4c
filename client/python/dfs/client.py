# SPDX-License-Identifier: MPL-2.0
"""The Client class, whose methods follow the functions of os and shutil."""

import errno
import functools
import os
import warnings
from collections.abc import Callable
from contextlib import suppress
from ctypes import addressof, byref, c_uint64, c_void_p
from dataclasses import dataclass
from typing import IO, Any, Literal, Optional, Union

from dfs import library
from dfs.connection import Connections, PointInTime
from dfs.file import BufferedReader, Reader, Writer, buffered, text_of

Path = Union[str, bytes, "os.PathLike[str]"]
_TYPES = ["none", "file", "directory", "symlink", "special"]
_VERSIONING: list[Optional[Literal["enabled", "suspended"]]] = [None, "enabled", "suspended"]
_FAILURES_SHOWN = 20
_LINKS_MAX = 40  # symlinks behind each other


@dataclass(frozen=True)
class Entry:
    """The metadata of a file, directory, symbolic link or special file.

    Attributes:
        path: The path of the entry in the cluster.
        type: "file", "directory", "symlink" or "special".
        size: The size in bytes.
        mode: The permission bits.
        mtime: The modification time, in seconds since the Unix epoch.
        version: A number that increases with each change.
        owner: The name of the user who owns the entry.
        replicas: The number of replicas that the cluster keeps of the data.
        target: The target of a symbolic link, or None for other types.
    """

    path: str
    type: str
    size: int
    mode: int
    mtime: float
    version: int
    owner: str
    replicas: int
    target: Optional[str]


@dataclass(frozen=True)
class ObjectVersion:
    """A version or delete marker in a bucket with versioning. Times are seconds since the Unix epoch."""

    path: str
    version_id: str  # "null" for a file that was written without versioning
    latest: bool  # the file has no newer version or marker
    delete_marker: bool
    size: int
    written: float
    retention: Optional[Literal["governance", "compliance"]]
    retain_until: Optional[float]
    legal_hold: bool


def _encode(path: Path) -> bytes:
    name = os.fspath(path)
    name = name.encode("utf-8", "surrogateescape") if isinstance(name, str) else name
    if b"\0" in name:
        raise ValueError("embedded null byte")
    return name


def _decode(name: bytes) -> str:
    return name.decode("utf-8", "surrogateescape")


def _access(record: Union[library.Holder, library.Reason], *texts: str) -> dict[str, Any]:
    names = ["read", "add", "change", "delete", "manage"]
    actions = [name for bit, name in enumerate(names) if record.actions >> bit & 1]
    return {"actions": actions, **{key: getattr(record, key) and _decode(getattr(record, key)) for key in texts}}


def _entry(path: str, st: library.Stat) -> Entry:
    mtime = st.mtime_ns - 2**64 if st.mtime_ns >= 2**63 else st.mtime_ns
    return Entry(
        path=path,
        type=_TYPES[st.type] if st.type < len(_TYPES) else "special",
        size=st.size,
        mode=st.mode,
        mtime=mtime / 1e9,
        version=st.version,
        owner=_decode(st.owner),
        replicas=st.replicas,
        target=_decode(st.target) if st.target else None,
    )


def _object_version(listed: library.ListedVersion) -> ObjectVersion:
    info, attr = listed.info, listed.attr.contents
    return ObjectVersion(
        path=_decode(listed.path),
        version_id=_decode(info.id),
        latest=info.latest,
        delete_marker=info.marker,
        size=attr.size,
        written=attr.written_ns / 1e9,
        retention=(None, "governance", "compliance")[info.lock.mode],
        retain_until=info.lock.until_ns / 1e9 or None,
        legal_hold=info.lock.legal_hold,
    )


class Client:
    """A client for one cluster. Threads can share it, and it reconnects after a fork.

    Paths in the cluster begin with "/".

    Args:
        config: The path of cluster.cfg. By default, the client tries $DFS_CONFIG,
            ~/.config/dfs/cluster.cfg and /etc/dfs/cluster.cfg.
        user: The user to authenticate as. The default is the same as for dfs-client.
        timeout: The number of seconds that a call may make no progress before it fails.
        at: An earlier state to read: a version, a snapshot name, a datetime, or a text that
            `dfs-client --at` accepts, such as "2h". The client is then read-only, and its
            attribute `at` is the version of that state.
    """

    def __init__(
        self,
        config: Optional[str] = None,
        user: Optional[str] = None,
        timeout: float = 30,
        at: Optional[PointInTime] = None,
    ) -> None:
        self._connections = Connections(config, user, timeout, at)
        self.at = self._connections.get().version

    def _call(self, name: str, path: Path, *arguments: Any) -> None:
        self._connections.get().call(name, _encode(path), *arguments, path=path)

    # --- files ---

    def open(
        self,
        path: Path,
        mode: str = "r",
        encoding: Optional[str] = None,
        errors: Optional[str] = None,
        newline: Optional[str] = None,
        at: Optional[PointInTime] = None,
        version_id: Optional[str] = None,
    ) -> IO[Any]:
        """Open a file, like the built-in `open`. The default text encoding is UTF-8.

        Writes go to a local temporary file, which `close` stores in the cluster atomically.
        Nothing is stored if a `with` block ends with an exception or the file is never closed.
        `at` reads an earlier state, as it does for a whole client. `version_id` reads one of the `versions`.
        A reader can be pickled. Unpickling raises OSError if the file has changed since it was opened.
        """
        letters = set(mode)
        action = letters & set("rwax")
        if len(mode) != len(letters) or letters - set("rwaxbt+") or len(action) != 1:
            raise ValueError(f"invalid mode: {mode!r}")
        if {"b", "t"} <= letters or ("b" in letters and (encoding or errors or newline)):
            raise ValueError("binary mode cannot be combined with 't', encoding, errors or newline")
        if version_id is not None and letters & set("wax+"):
            raise ValueError("a version is read-only: omit 'version_id' to write")
        binary = self._open(path, action.pop(), "+" in letters, at, version_id)
        if "b" in letters:
            return binary
        return text_of(binary, encoding, errors, newline)

    def _open(self, path: Path, action: str, update: bool, at: Optional[PointInTime], version_id: Optional[str]) -> IO[bytes]:
        connection = self._connections.at(at)
        shown = _decode(_encode(path))
        if action == "r" and not update:
            reader = Reader(connection, shown, _encode(path), None if version_id is None else _encode(version_id))
            return BufferedReader(reader)
        connection.check_writable(shown)
        target, there = self._behind(shown)
        if action == "x" and (there or target != shown):
            raise FileExistsError(errno.EEXIST, os.strerror(errno.EEXIST), shown)
        if not there and action == "r":
            there = self.stat(path)  # raises what is wrong
        if there and there.type == "directory":
            raise IsADirectoryError(21, "is a directory", shown)
        self._check_directory(target, shown)
        self._check_key(target, shown)
        flags = library.PUT_REPLACE
        if action == "a" and not update:
            flags = library.PUT_APPEND | library.PUT_CREATE
        elif action == "x" or (action == "a" and not there):
            flags = library.PUT_CREATE
        elif action != "r":
            flags |= library.PUT_CREATE
        writer = Writer(self._connections, shown, _encode(target), flags)
        if there:
            writer.replace(there.mode)
        if there and update and action != "w":
            writer.change(there.version)
            writer.seek(0, os.SEEK_END if action == "a" else os.SEEK_SET)
        elif there and action == "a":
            writer.append_to(there.size)
        if action == "a":
            writer.only_append()
        return buffered(writer, update)

    def _check_directory(self, target: str, shown: str) -> None:
        """Raises now if `close` would fail for the directory: some programs ignore that error."""
        directory = os.path.dirname(target.rstrip("/")) or "/"
        rights = library.Rights()
        try:
            self.stat(directory)
        except FileNotFoundError:
            raise FileNotFoundError(errno.ENOENT, os.strerror(errno.ENOENT), shown) from None
        try:
            self._call("dfs_rights", directory, None, byref(rights), None, None)
        except OSError:  # for example, the cluster has the format of release 1
            return
        if rights.right < library.RIGHT_ADD and not rights.admin:
            raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), shown)

    def _key_info(self, path: Path) -> library.KeyInfo:
        info = library.KeyInfo()
        if library.has_encryption():
            at = library.At(path=_encode(path))
            self._connections.get().call("dfs_key_info", at, byref(info), path=path)
        return info

    def _check_key(self, target: str, shown: str) -> None:
        """Raise now if `close` would fail because the key of `target` is not available."""
        info = self._key_info(target)
        if info.kind == library.KEY_NONE or info.available:
            return
        remedy = (
            "this machine does not have the current key of the vault: import its token"
            if info.kind == library.KEY_END_TO_END
            else "the cluster cannot supply the directory key: 'dfs-client status' shows the reason"
        )
        raise OSError(errno.ENOKEY, remedy, shown)

    def _behind(self, path: str) -> tuple[str, Optional[Entry]]:
        """What PATH is without a symlink at its end, and the entry there, if there is one."""
        name = path
        for _ in range(_LINKS_MAX):
            try:
                entry = self.stat(name, follow_symlinks=False)
            except FileNotFoundError:
                return name, None
            if entry.target is None:
                return name, entry
            name = "/" if entry.target.startswith("/") else os.path.dirname(name.rstrip("/"))
            for part in entry.target.split("/"):
                if part == "..":
                    name = os.path.dirname(self._behind(name)[0])
                elif part not in ("", "."):
                    name = os.path.join(name, part)
        raise OSError(errno.ELOOP, os.strerror(errno.ELOOP), path)

    def put(self, source: Path, path: Path) -> None:
        """Upload the local file `source` to `path`, with its mode and modification time."""
        item = library.PutItem(
            source=os.fsencode(source),
            dest=_encode(path),
            mode=library.UNCHANGED_32,
            mtime_ns=library.UNCHANGED_64,
        )
        options = library.PutOptions()
        self._connections.get().transfer("dfs_put", byref(item), 1, byref(options), path=path)

    def get(self, path: Path, target: Path) -> None:
        """Download `path` to the local file `target`, which is created or replaced atomically."""
        item = library.GetItem(
            source=_encode(path),
            dest=os.fsencode(target),
            length=library.UNCHANGED_64,
            keep_attributes=True,
        )
        options = library.GetOptions()
        self._connections.get().transfer("dfs_get", byref(item), 1, byref(options), path=path)

    def remove(self, path: Path, if_version: int = 0) -> None:
        """Remove a file or a symbolic link.

        With `if_version`, raise OSError with errno.ESTALE if the file has another version.
        """
        change = library.Change(kind=library.CHANGE_UNLINK, path=_encode(path), if_version=if_version)
        self._connections.get().call("dfs_change_many", byref(change), 1, path=path)

    def copy(self, source: Path, path: Path) -> None:
        """Copy the file `source` to `path` within the cluster.

        No data is transferred, unless the two paths have different encryption keys.
        """
        if self.stat(source).type == "directory":
            raise IsADirectoryError(errno.EISDIR, os.strerror(errno.EISDIR), source)
        self._tree("dfs_tree_copy", source, path, library.TREE_FOLLOW | library.TREE_PLAINTEXT)

    def _tree(
        self,
        function: str,
        source: Path,
        target: Path,
        flags: int,
        skip: Callable[[str, str], bool] = lambda path, link: False,
        copied: Callable[[str, int], None] = lambda path, size: None,
    ) -> None:
        """Call a function of dfs_tree(3). Raise if it omits an entry, and warn once of each other loss."""
        connection = self._connections.get()
        raised: list[BaseException] = []
        failures: list[OSError] = []
        losses: dict[str, str] = {}

        def each(pointer: Any, _: Any) -> int:
            event = pointer.contents
            path, text = _decode(event.path), _decode(event.text or b"")
            try:
                if event.kind == library.TREE_COPIED:
                    copied(path, event.size)
                elif event.kind == library.TREE_WARNING:
                    losses.setdefault(text, path)
                elif event.kind == library.TREE_FAILED and len(failures) < _FAILURES_SHOWN:
                    failures.append(library.failure(library.Error(event.code, event.text), path))
                return int(event.kind == library.TREE_FOUND and skip(path, text))
            except BaseException as error:  # ctypes would discard it
                raised.append(error)
                return -1

        if not flags & library.TREE_DOWNLOAD:
            connection.check_writable(target)
        options = library.TreeOptions(flags, library.TREE_EVENT(each))
        try:
            connection.transfer(function, _encode(source), _encode(target), byref(options), path=source)
        except OSError as error:
            # The error repeats the text of one failure. An unreadable directory can precede that failure.
            reason = str(error.strerror)
            failures.sort(key=lambda one: str(one.strerror) not in reason)
            error.filename = failures[0].filename if failures else error.filename
            if others := "; ".join(f"{one.filename!r}: {one.strerror}" for one in failures[1:]):
                error.strerror = f"{error.strerror} (further omissions include {others})"
            raised.append(error)
        for text, path in losses.items():
            warnings.warn(f"{path!r}: {text}", stacklevel=3)
        if raised:
            raise raised[0]

    # --- names ---

    def stat(self, path: Path, follow_symlinks: bool = True) -> Entry:
        """Return the metadata of `path`."""
        st = library.Stat()
        self._call("dfs_stat", path, follow_symlinks, byref(st))
        try:
            return _entry(_decode(_encode(path)), st)
        finally:
            library.load().dfs_stat_clear(byref(st))

    def exists(self, path: Path) -> bool:
        """Return True if `path` exists. Symbolic links are followed."""
        try:
            self.stat(path)
        except (FileNotFoundError, NotADirectoryError):
            return False
        return True

    def is_private(self, path: Path) -> bool:
        """Return True if the directory `path` inherits no permissions."""
        rights = library.Rights()
        self._call("dfs_rights", path, None, byref(rights), None, None)
        return bool(rights.is_private)

    def who(self, path: Path, name: Optional[str] = None) -> dict[str, Any]:
        """Return who can access `path` now and why, with the keys of `dfs-client share --who --json`.

        With `name`, report only that user, group or key, even if it has no access.
        """
        access: list[dict[str, Any]] = []

        def each(holder: Any, _: Any) -> int:
            reasons, address = [], holder.contents.reasons
            while address:
                reason = library.Reason.from_address(address)
                reasons.append({**_access(reason, "cause", "text", "path", "who"), "allows": reason.allows})
                address = reason.next
            access.append({**_access(holder.contents, "name", "kind", "owner", "label"), "reasons": reasons})
            return 0

        info = library.WhoInfo()
        arguments = _encode(path), None if name is None else _encode(name), byref(info), library.EACH_HOLDER(each), None
        self._connections.get().transfer("dfs_who", *arguments, path=path)
        notes = [_decode(note) for note in info.notes if note]
        return {"access": access, "partial": info.partial, "modes_enforced": info.modes_apply, "notes": notes}

    def scandir(self, path: Path = "/", recursive: bool = False) -> list[Entry]:
        """Return the entries of a directory, sorted by name, from a single point in time.

        With `recursive`, raise PermissionError if the user may not read one of the subdirectories.
        """
        entries: list[Entry] = []
        top = _decode(_encode(path)).rstrip("/") + "/"

        def each(name: bytes, st: Any, _: Any) -> int:
            entries.append(_entry(top + _decode(name), st.contents))
            return 0

        options = library.ListOptions(recursive=recursive)
        # In the main thread, ctypes would discard a KeyboardInterrupt in `each`, together with the entry.
        self._connections.get().transfer("dfs_list", _encode(path), byref(options), library.EACH_ENTRY(each), None, path=path)
        if recursive:
            self._check_readable(entries)
        return entries

    def _check_readable(self, entries: list[Entry]) -> None:
        """A recursive listing shows an unreadable directory as empty, so list each empty one again."""
        parents = {os.path.dirname(entry.path) for entry in entries}
        for entry in entries:
            if entry.type == "directory" and entry.path not in parents:
                with suppress(FileNotFoundError, NotADirectoryError):
                    self.scandir(entry.path)

    def listdir(self, path: Path = "/") -> list[str]:
        """Return the names of the entries in a directory."""
        return [entry.path.rpartition("/")[2] for entry in self.scandir(path)]

    def mkdir(self, path: Path, mode: int = library.DIRECTORY_MODE) -> None:
        """Create a directory."""
        self._call("dfs_mkdir", path, mode, False)

    def makedirs(self, path: Path, mode: int = library.DIRECTORY_MODE, exist_ok: bool = False) -> None:
        """Create a directory and any missing parent directories."""
        if not exist_ok and self.exists(path):
            raise FileExistsError(17, "already exists", path)
        self._call("dfs_mkdir", path, mode, True)

    def rmdir(self, path: Path) -> None:
        """Remove an empty directory."""
        self._call("dfs_rmdir", path)

    def rmtree(self, path: Path) -> None:
        """Remove a directory and all of its contents.

        The removal is atomic, unless the tree overlaps a bucket with versioning or rules.
        """
        try:
            self._call("dfs_unlink", path, True)
        except OSError as error:
            if error.errno != errno.EXDEV:
                raise
            for entry in self.scandir(path):
                if entry.type == "directory":
                    self.rmtree(entry.path)
                else:
                    self.remove(entry.path)
            self.rmdir(path)

    def rename(self, source: Path, path: Path) -> None:
        """Rename `source` to `path`. An existing file at `path` is replaced.

        Raise OSError with errno.EXDEV if the two paths have different encryption keys, and for a
        non-empty directory that moves within, into or out of a bucket with settings. Raise
        PermissionError instead if a copy would lose a setting, such as a private flag or a quota.
        """
        self._call("dfs_rename", source, _encode(path), False)
        if library.has_encryption():
            self._call("dfs_vault_move", source, _encode(path))

    def symlink(self, target: Path, path: Path, replace: bool = False) -> None:
        """Create a symbolic link at `path` that points to `target`. With `replace`, it may replace a file."""
        names = _encode(target), _encode(path)
        self._connections.get().call("dfs_symlink", *names, replace, path=path)

    def chmod(self, path: Path, mode: int) -> None:
        """Set the permission bits of `path`."""
        self._call("dfs_setattr", path, mode, library.UNCHANGED_64)

    def restore(
        self, path: Path, at: Optional[PointInTime] = None, permissions: bool = False, dry_run: bool = False
    ) -> dict[str, int]:
        """Roll `path` back to `at`, or undo its deletion. Return the counts of `dfs-client restore --json`.

        With `permissions`, also roll back enforced modes, and undo moves to places with fewer readers.
        Deleted noncurrent versions do not come back, and cause a warning.
        """
        report = library.RestoreReport()
        options = library.RestoreOptions(
            at=0 if at is None else self._connections.at(at).version,
            flags=permissions * library.RESTORE_PERMISSIONS | dry_run * library.RESTORE_DRY_RUN,
            report=addressof(report),
        )
        self._call("dfs_restore", path, byref(options), None)
        counts = {name: getattr(report, name) for name in library.RESTORE_COUNTS}
        missing = c_uint64()
        try:
            self._connections.get().transfer("dfs_versions_missing", _encode(path), report.at, byref(missing), path=path)
        except OSError as error:
            warnings.warn(f"cannot check for deleted noncurrent versions: {error}", stacklevel=2)
            return counts
        if missing:
            remedy = f"use restore_version with at={report.at}"
            warnings.warn(f"{path!r}: deleted noncurrent versions ({missing.value}) do not come back: {remedy}", stacklevel=2)
        return {**counts, "missing_versions": missing.value}

    # --- object versions ---

    def versioning(self, path: Path) -> Optional[Literal["enabled", "suspended"]]:
        """Return the versioning state of the bucket that is or contains `path`, or None if it was never enabled."""
        bucket = library.Bucket()
        self._connections.get().call("dfs_bucket_get", library.At(path=_encode(path)), byref(bucket), path=path)
        state: int = bucket.versioning
        library.load().dfs_bucket_clear(byref(bucket))
        return _VERSIONING[state]

    def set_versioning(self, path: Path, state: Literal["enabled", "suspended"]) -> None:
        """Enable or suspend versioning for the directory `path`. This needs the manage permission."""
        if state not in _VERSIONING[1:]:
            raise ValueError(f"the state must be 'enabled' or 'suspended', not {state!r}")
        bucket = library.Bucket(versioning=_VERSIONING.index(state))
        self._call("dfs_bucket_set", path, byref(bucket), library.BUCKET_VERSIONING)

    def versions(self, path: Path, at: Optional[PointInTime] = None) -> list[ObjectVersion]:
        """Return the versions and delete markers at and below `path`, the newest of each file first.

        Subdirectories that the user may not read are omitted. Raise OSError with errno.EINVAL outside
        of a bucket with versioning.
        """
        found: list[ObjectVersion] = []

        def each(listed: Any, _: Any) -> int:
            found.append(_object_version(listed.contents))
            return 0

        self._connections.at(at).transfer("dfs_versions_list", _encode(path), library.EACH_VERSION(each), None, path=path)
        return found

    def restore_version(self, path: Path, version_id: str, at: Optional[PointInTime] = None) -> str:
        """Make a copy of a version the current file, and return its ID.

        With `at`, the version may have been deleted since then.
        """
        info = library.VersionInfo()
        self._connections.get().check_writable(path)
        self._connections.at(at).call("dfs_version_restore", _encode(path), _encode(version_id), byref(info), path=path)
        return _decode(info.id)

    def remove_version(self, path: Path, version_id: str, bypass_governance: bool = False) -> None:
        """Delete a version or delete marker permanently. Raise PermissionError if it is locked."""
        if not version_id:
            raise ValueError("the version ID is empty")
        removal = library.Removal(path=_encode(path), id=_encode(version_id), bypass=bypass_governance)
        self._connections.get().call("dfs_versions_remove", byref(removal), 1, path=path)

    # --- encrypted directories ---

    def mkdir_encrypted(self, path: Path, mode: int = library.DIRECTORY_MODE) -> None:
        """Create a directory with its own managed key, which the brokers keep."""
        options = library.EncryptOptions(kind=library.KEY_MANAGED, mode=mode)
        self._call("dfs_mkdir_encrypted", path, byref(options), None)

    def create_vault(self, path: Path, mode: int = library.DIRECTORY_MODE, compress: bool = False) -> str:
        """Create an end-to-end encrypted directory, store its key here, and return its token."""
        options = library.EncryptOptions(kind=library.KEY_END_TO_END, mode=mode, compress=compress)
        token = c_void_p()
        self._call("dfs_mkdir_encrypted", path, byref(options), byref(token))
        return _decode(library.take_text(token.value))

    def export_vault(self, path: Path) -> str:
        """Return the token of the vault that contains `path`."""
        token = self._connections.get().call("dfs_vault_export", _encode(path), path=path)
        return _decode(library.take_text(token))

    def import_vault(self, token: str, path: Optional[Path] = None) -> str:
        """Store the key in `token`, and return the vault's path. Pass `path` if it has moved."""
        stored = c_void_p()
        arguments = _encode(token.strip()), None if path is None else _encode(path), byref(stored)
        try:
            self._connections.get().call("dfs_vault_import", *arguments, path=path)
        finally:
            stored_path = library.take_text(stored.value)
        return _decode(stored_path)

    def encryption(self, path: Path) -> Optional[Literal["managed", "end-to-end"]]:
        """Return the kind of key that applies at `path`, or None if it is not encrypted."""
        kind = self._key_info(path).kind
        if kind == library.KEY_NONE:
            return None
        return "managed" if kind == library.KEY_MANAGED else "end-to-end"


@functools.lru_cache(maxsize=None)
def _shared(config: Optional[str], user: Optional[str]) -> Client:
    return Client(config, user)


def open(path: Path, mode: str = "r", config: Optional[str] = None, **options: Any) -> IO[Any]:
    """Open a file, like `Client(config).open`. Calls with the same `config` share a client."""
    client = _shared(config or os.environ.get("DFS_CONFIG"), os.environ.get("DFS_USER"))
    return client.open(path, mode, **options)
