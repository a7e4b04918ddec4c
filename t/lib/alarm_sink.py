# SPDX-License-Identifier: MPL-2.0
"""Accepts one mail or one HTTP request on loopback, and prints its content. Usage: smtp|http PORT_FILE"""

import socket
import sys
from http.client import parse_headers
from pathlib import Path

server = socket.create_server(("127.0.0.1", 0))
Path(sys.argv[2]).write_text(str(server.getsockname()[1]))
peer = server.accept()[0]
lines = peer.makefile("rb")
if sys.argv[1] == "http":
    lines.readline()
    sys.stdout.buffer.write(lines.read(int(parse_headers(lines)["Content-Length"])))
    peer.sendall(b"HTTP/1.1 204 No Content\r\n\r\n")
else:
    peer.sendall(b"220 ready\r\n")
    for line in lines:
        if line == b"DATA\r\n":
            peer.sendall(b"354 continue\r\n")
            sys.stdout.buffer.writelines(iter(lines.readline, b".\r\n"))
        peer.sendall(b"250 ok\r\n")
