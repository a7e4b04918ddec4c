# SPDX-License-Identifier: MPL-2.0
"""The row of the failure sweep for "dfs-client admin directory". A script replaces ldapsearch."""
import json

from engine import Place, Task, main

LDAPSEARCH = b"""#!/bin/sh
case $* in *namingContexts*) printf 'dn:\\nnamingContexts: dc=test\\n' ;; *posixAccount*) cat users ;; *) cat groups ;; esac
"""
Facts = dict[tuple[str, ...], object]


def first_number(place: Place) -> int:
    """Each run needs its own numbers, because the UID of a removed user stays blocked."""
    return 10000 + 10 * int(place.name[-5:])


def publish(place: Place, users: dict[int, str], members: list[str], locked: int) -> None:
    def entry(number: int, *lines: str) -> str:
        return "\n".join([f"dn: cn={number},dc=test", f"entryUUID: {place.name}-{number}", *lines, "", ""])
    first = first_number(place)
    people = [entry(n, f"uid: {name}", f"uidNumber: {first + n}", f"shadowExpire: {1 if n == locked else -1}") for n, name in users.items()]
    group = entry(0, "cn: team", f"gidNumber: {first}", *(f"memberUid: {name}" for name in members))
    place.store_local({"users": "".join(people).encode(), "groups": group.encode()})


def directory(place: Place, arguments: str) -> None:
    place.shell(f"PATH=$PWD/bin:$PATH DFS_DIRECTORY_DIR=$PWD/own dfs-client admin directory {arguments}", "admin")


def changed_directory(place: Place) -> None:
    """After the setup, one person is renamed, one is locked, one is unlocked, one is deleted, and one is new."""
    place.store_local({"bin/ldapsearch": LDAPSEARCH})
    place.shell("chmod +x bin/ldapsearch")
    users = {1: "old", 2: "locked", 3: "unlocked", 4: "deleted"}
    publish(place, users, ["old", "locked"], locked=0)
    directory(place, "setup --interval none ldapi://")
    publish(place, users, ["old", "locked"], locked=3)
    directory(place, "run")
    publish(place, {1: "renamed", 2: "locked", 3: "unlocked", 5: "new"}, ["renamed", "new"], locked=2)


def accounts(place: Place) -> Facts:
    settings = json.loads(place.shell("dfs-client admin settings export", "admin"))
    # An export also reserves the IDs of the users that earlier runs have removed.
    users = {user["name"]: user for user in settings["users"] if "external" in user and not user["name"].startswith("removed-")}
    facts: Facts = {}
    for name, user in users.items():
        facts["name", user["external"]] = name
        facts["disabled", user["external"]] = user.get("disabled", False)
        facts["uid", user["external"]] = user.get("uid", 0) - first_number(place)
    for group in settings["groups"]:
        facts |= {("exposed", group["name"], users[name]["external"]): True for name in group.get("members", []) if name in users}
    return facts


def remove_accounts(place: Place) -> None:
    names = [name for key, name in accounts(place).items() if key[0] == "name"]
    directory(place, "remove")
    place.shell("".join(f"dfs-client admin user remove {name}; " for name in names) + "dfs-client admin group remove team", "admin")


main([Task("directory-run", changed_directory, lambda place: directory(place, "run"), accounts, cleanup=remove_accounts)])
