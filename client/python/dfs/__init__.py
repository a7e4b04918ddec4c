# SPDX-License-Identifier: MPL-2.0
"""Read and write files in a dfs cluster.

    import dfs

    with dfs.open("/notes.txt", "w") as f:
        f.write("stored on several machines\\n")

    client = dfs.Client(config="/srv/dfs/cluster.cfg")
    print(client.listdir("/"))

If you pass no `config`, the module finds cluster.cfg as dfs-client does: it tries $DFS_CONFIG,
~/.config/dfs/cluster.cfg and /etc/dfs/cluster.cfg. A failed operation raises OSError or one of
its subclasses, such as FileNotFoundError or PermissionError.
"""

from dfs.client import Client, Entry, ObjectVersion, open
from dfs.library import version

__all__ = ["Client", "Entry", "ObjectVersion", "open", "version"]
