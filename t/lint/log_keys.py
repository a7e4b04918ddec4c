# SPDX-License-Identifier: MPL-2.0
"""Prints the log statements in the given C files whose line would have a key twice.

The log adds the key `node` to every line, so no statement may use that key.
"""
import re
import sys

STRING = r'"(?:[^"\\\n]|\\.)*"'
STATEMENT = re.compile(
    rf'\b(?:log_(?:error|warn\w*|info|debug|event)|\w+_log) \(((?:{STRING}|[^";{{])*);'
)

for path in sys.argv[1:]:
    with open(path, encoding="utf-8") as file:
        source = file.read()
    for statement in STATEMENT.finditer(source):
        text = " ".join(s[1:-1] for s in re.findall(STRING, statement[1]))
        keys = ["node"] + re.findall(r"(?:^| )(\w+)=", text)
        for key in sorted({key for key in keys if keys.count(key) > 1}):
            line = source.count("\n", 0, statement.start()) + 1
            print(f"{path}:{line}: the log line has the key {key} twice")
