# SPDX-License-Identifier: MPL-2.0
"""A model of S3 versioning and object lock. It does no I/O, and no lock ends during a run."""
from __future__ import annotations

from dataclasses import dataclass, field


class Violation(AssertionError):
    pass


@dataclass
class Retention:
    mode: str
    until: int | None  # seconds since 1970; None until the date of a default retention is observed


@dataclass(eq=False)
class Version:
    data: bytes | None  # None for a delete marker
    id: str | None = None  # None until the ID is observed
    tag: str | None = None  # None if the model does not know the tag
    retention: Retention | None = None
    hold: bool = False

    def can_delete(self, bypass: bool) -> bool:
        return not self.hold and (self.retention is None or (self.retention.mode == "GOVERNANCE" and bypass))

    def can_retain(self, new: Retention | None, bypass: bool) -> bool:
        old = self.retention
        if old is None or (old.mode == "GOVERNANCE" and bypass):
            return True
        return new is not None and new.mode == old.mode and (new.until or 0) >= (old.until or 0)


@dataclass(eq=False)
class Bucket:
    name: str
    object_lock: bool = False
    versioning: str | None = None  # "Enabled" or "Suspended"
    default_mode: str | None = None
    keys: dict[str, list[Version]] = field(default_factory=dict)  # the newest version comes first
    used_ids: set[tuple[str, str]] = field(default_factory=set)

    def versions(self, key: str) -> list[Version]:
        return self.keys.setdefault(key, [])

    def current(self, key: str) -> Version | None:
        versions = self.versions(key)
        return versions[0] if versions and versions[0].data is not None else None

    def write(self, key: str, version: Version, restores: bool = False) -> Version:
        """Adds a version or a delete marker. A restore never removes a version, so it ignores a suspension."""
        versions = self.versions(key)
        if self.versioning is None or (self.versioning == "Suspended" and not restores):
            versions[:] = [old for old in versions if old.id != "null"]
            version.id = "null"
        if version.data is not None and version.retention is None and self.default_mode:
            version.retention = Retention(self.default_mode, None)
        if version.data is not None or self.versioning:
            versions.insert(0, version)
        return version

    def identify(self, key: str, version: Version, found: str) -> None:
        """Checks the ID that the cluster reports. An ID never changes, and a key never has it twice."""
        if version.id is None and found != "null" and (key, found) not in self.used_ids:
            self.used_ids.add((key, found))
            version.id = found
        if version.id != found:
            raise Violation(f"the version ID is {found}, but should be {version.id or 'a new one'}")
