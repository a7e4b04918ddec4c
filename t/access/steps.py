# SPDX-License-Identifier: MPL-2.0
"""Translates a step of the script for each interface that gives it the same meaning."""
import json
import os
from typing import Callable, Optional

from interfaces import S3, Caller, R, W, Web, command, encode_acl, mounted
from world import UNCACHED, Record, World, parents

Action = Callable[[], object]
S3_ACTIONS = {"get": "s3:GetObject", "put": "s3:PutObject", "delete": "s3:DeleteObject", "list": "s3:ListBucket"}


def policy_document(bucket: str, prefix: str, actions: list[str]) -> bytes:
    objects: Record = {"Resource": f"arn:aws:s3:::{bucket}/{prefix}*"}
    listing: Record = {"Resource": f"arn:aws:s3:::{bucket}"}
    if prefix:
        listing["Condition"] = {"StringLike": {"s3:prefix": prefix + "*"}}
    statements = [{"Effect": "Allow", "Principal": "*", "Action": S3_ACTIONS[action], **(listing if action == "list" else objects)}
                  for action in actions]
    return json.dumps({"Version": "2012-10-17", "Statement": statements}).encode()


def grant_text(grant: Record) -> str:
    actions = "manage" if "manage" in grant["actions"] else ",".join(grant["actions"])
    return f"{actions}:{grant['path']}" + (f"//{grant['prefix']}" if grant["prefix"] else "")


class Step:
    def __init__(self, world: World, line: Record) -> None:
        self.world, self.line = world, line
        self.op, self.actor, self.denied = line["op"], line["actor"], line["result"] == "denied"
        self.path: str = line.get("path") or "/"
        self.to: str = line.get("to") or self.path
        self.name: str = line.get("name", "")
        self.data = b"%d\n" % line.get("content", 0)
        self.is_new = self.to not in world.inodes and world.is_dir(os.path.dirname(self.to))

    def ways(self) -> dict[str, Action]:
        if self.actor not in self.world.web:
            ways = {"s3": self.through_s3(self.world.s3[self.actor])}
        else:
            ways = {"web": self.through_web(self.world.web[self.actor]),
                    "s3": self.through_s3(self.world.s3[self.actor]) if self.suits_s3() else None,
                    UNCACHED: self.through_shared_mount()}
        if self.denied and ways["s3"] and self.needs_no_permission_in_s3():
            ways["s3"] = None
        return {name: action for name, action in ways.items() if action} or self.last_resort()

    def needs_no_permission_in_s3(self) -> bool:
        """Public grants may serve a signed request, and anyone can delete a missing policy."""
        if self.op == "policy":
            return not self.line["actions"] and not json.loads(self.world.web["admin"].call("GET", "folder", path=self.path))["public"]
        return bool(set(self.world.may("public", os.path.dirname(self.to) if self.is_new else self.to)) - {"r"})

    def suits_s3(self) -> bool:
        if self.op in ("policy", "versioning"):
            return self.path.count("/") == 1 and self.world.is_dir(self.path)
        if self.op == "public_acl" or self.to.count("/") < 2 or self.world.is_recent(self.actor, self.to):
            return False
        if self.op == "put" and self.world.is_file(self.path):  # an upload would end a public ACL
            return self.denied or not self.world.has_public_acls
        if self.op == "mkdir" and self.is_new:  # in a versioned bucket, the key of a folder also gets a file
            return self.world.versioned.isdisjoint(self.world.inodes[above].stat.st_ino for above in parents(self.path))
        if self.op == "copy":  # CopyObject does not copy the mode
            return self.denied and self.is_new and self.world.is_file(self.path)
        return self.world.is_file(self.path) if self.op == "remove" else self.is_new

    def through_s3(self, s3: S3) -> Optional[Action]:
        path, line = self.path, self.line
        actions: dict[str, Action] = {
            "put": lambda: s3.put(path, self.data),
            "mkdir": lambda: s3.put(path + "/", b""),
            "remove": lambda: s3.remove(path),
            "copy": lambda: s3.call("PUT", self.to, copy_source=path),
            "public_acl": lambda: s3.call("PUT", path, query="acl=", acl="public-read"),
            "versioning": lambda: s3.call("PUT", path, b"<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>", "versioning="),
            "policy": lambda: (s3.call("PUT", path, policy_document(path[1:], line["prefix"], line["actions"]), "policy=")
                               if line["actions"] else s3.call("DELETE", path, query="policy=")),
        }
        return actions.get(self.op)

    def through_web(self, web: Web) -> Optional[Action]:
        op, path, line, world = self.op, self.path, self.line, self.world
        if op in ("rename", "copy") and self.is_new and (op == "rename" or world.is_file(path)):
            return lambda: web.post(op, path=path, to=self.to)
        if op == "remove_tree" or op == "remove" and not world.is_dir(path):
            return lambda: web.remove(path)
        if op == "restore" and self.to == path and not line["partial"]:
            return lambda: web.post("rollback", path=path, at=f"step{line['at']}", permissions="1" * line["permissions"])
        if op in ("disable", "enable"):
            return lambda: web.post("users", name=self.name, action=op)
        if op == "key_add" and not line["grants"][0]["prefix"] and not any("manage" in grant["actions"] for grant in line["grants"]):
            first, *more = line["grants"]
            return lambda: self.keep_key(web.post("keys", name=self.name, dir=first["path"], may=",".join(first["actions"]),
                                                  more="\n".join(map(grant_text, more))))
        actions: dict[str, Action] = {
            "put": lambda: web.put(path, self.data),
            "mkdir": lambda: web.post("directory", path=path),
            "share": lambda: web.post("share", path=path, who=line["who"], right=line["right"].replace("none", "nothing")),
            "private": lambda: web.post("share", path=path, private=json.dumps(line["on"])),
            "link_add": lambda: world.links.update({self.name: web.post("link", path=path, **{"for": "36h"})}),
            "key_remove": lambda: web.call("DELETE", "keys", name=world.links.get(self.name, {}).get("key", self.name)),
        }
        return actions.get(op)

    def keep_key(self, key: Record) -> None:
        self.world.s3[self.name] = S3(self.world.s3_port, key)

    def through_mount(self, caller: Caller) -> Optional[Action]:
        path, to, line = caller.top + self.path, caller.top + self.to, self.line
        if self.op in ("put", "append"):
            return lambda: caller.put(self.path, self.data, os.O_APPEND if self.op == "append" else os.O_TRUNC)
        calls: dict[str, Action] = {
            "mkdir": lambda: os.mkdir(path),
            "rmdir": lambda: os.rmdir(path),
            "remove": lambda: os.unlink(path),
            "symlink": lambda: os.symlink(line["target"], path),
            "link": lambda: os.link(path, to, follow_symlinks=False),
            "rename": lambda: os.rename(path, to),
            "chmod": lambda: os.chmod(path, int(line["mode"], 8)),
            "setfacl": lambda: os.setxattr(path, "system.posix_acl_" + ("default" if line["default"] else "access"), encode_acl(line["acl"])),
        }
        return caller.acting()(calls[self.op]) if self.op in calls else None

    def through_shared_mount(self) -> Optional[Action]:
        world = self.world
        if self.actor == "admin" and self.op in ("chmod", "setfacl"):
            return self.through_mount(Caller(UNCACHED, 0, [0]))
        if self.actor not in world.uids or self.is_idle_rename():
            return None
        caller = world.callers(UNCACHED)[f"mount:{world.uids[self.actor]}"]
        # Outside enforced modes, the mount ignores the permissions of its caller.
        enforced = all(world.model.get(path if path in world.inodes else os.path.dirname(path), {}).get("enforced") for path in (self.path, self.to))
        return self.through_mount(caller) if (enforced if self.denied else self.suits_kernel(caller)) else None

    def is_idle_rename(self) -> bool:
        """The kernel itself answers a rename between two names of one inode."""
        source, target = self.world.inodes.get(self.path), self.world.inodes.get(self.to)
        return bool(self.op == "rename" and source and target and source.stat.st_ino == target.stat.st_ino)

    def suits_kernel(self, caller: Caller) -> bool:
        """The kernel checks modes everywhere, and a write changes all hard links."""
        world, op, path = self.world, self.op, self.path
        if op in ("chmod", "setfacl"):
            return path in world.model and world.kernel_allows(caller, path, 0) and world.inodes[path].stat.st_uid == caller.uid
        if op in ("put", "append") and not self.is_new:
            return world.is_file(path) and world.kernel_allows(caller, path, W) and (op == "append" or world.inodes[path].stat.st_nlink == 1)
        if not world.kernel_allows_name(caller, self.to):
            return False
        if op == "link":
            return world.is_file(path) and world.kernel_allows(caller, path, R | W)
        if op == "rename":
            return world.kernel_allows_name(caller, path) and world.kernel_allows(caller, path, W * world.is_dir(path))
        return True

    def through_own_mount(self) -> None:
        with mounted("own-mount", self.actor, "0s"):
            action = self.through_mount(Caller("own-mount", 0, [0]))
            assert action
            action()

    def last_resort(self) -> dict[str, Action]:
        op, path, line = self.op, self.path, self.line
        # The command sends no request for a mode that the entry already has.
        if op in ("link", "symlink", "setfacl") or op == "chmod" and self.world.model.get(path, {}).get("mode") == line["mode"]:
            return {} if self.actor in self.world.disabled else {"own-mount": self.through_own_mount}
        if op in ("policy", "public_acl") or self.actor not in self.world.web:
            return {}
        if op == "key_add":
            grants = [f"--grant={grant_text(grant)}" for grant in line["grants"]]
            return {"command": lambda: self.keep_key(json.loads(command(self.actor, "key", "add", "--s3", "--json", self.name, *grants)))}
        template = {
            "append": "append - {path}",
            "chmod": "chmod {mode:0>5} {path}",
            "copy": "cp {path} {to}",
            "enforce_modes": "share --enforce-modes {path}",
            "group_add": "admin group add {name} {member}",
            "group_remove": "admin group remove {name} {member}",
            "id_set": "admin id set {name} " + ("{uid}:{gid}" if "uid" in line else "{gid}"),
            "remove": "rm {path}",
            "rename": "mv {path} {to}",
            "restore": "restore --at step{at} {path}" + (" --to {to}" if self.to != path else ""),
            "rmdir": "rmdir {path}",
            "user_add": "admin user add --here {name}",
            "versioning": "bucket set --versioning enabled {path}",
        }[op]
        words = template.format(**line).split() + [f"--{flag}" for flag in ("partial", "permissions") if line.get(flag)]
        return {"command": lambda: command(self.actor, *words, data=self.data)}

    def record(self) -> None:
        """Updates the clients after the step has succeeded."""
        world, line = self.world, self.line
        if self.op in ("user_add", "enable"):
            world.disabled.discard(self.name)
            world.connect(self.name)
        elif self.op == "disable":
            world.disabled.add(self.name)
        elif self.op == "id_set":
            world.gids[self.name] = line["gid"]
            if "uid" in line:
                world.uids[self.name] = line["uid"]
        elif self.op == "group_add":
            world.groups[line["member"]].add(self.name)
        elif self.op == "group_remove":
            world.groups[line["member"]].discard(self.name)
        elif self.op == "versioning":
            world.versioned.add(os.stat(UNCACHED + self.path).st_ino)
        elif self.op == "public_acl":
            world.has_public_acls = True
