#!/usr/bin/python3
# SPDX-License-Identifier: MPL-2.0
"""Plain TCP streams, as the baseline of scale-out.

usage: tcp.py serve                  sends zeros to each client, as many as it requests
       tcp.py receive BYTES HOST...  receives BYTES from all hosts at once
"""
import socket
import socketserver
import sys
import time
from concurrent.futures import ThreadPoolExecutor

PORT = 5201
BLOCK = bytes(1 << 16)


class Sender(socketserver.StreamRequestHandler):
    def handle(self) -> None:
        for left in range(int(self.rfile.readline()), 0, -len(BLOCK)):
            self.wfile.write(BLOCK[:left])


def receive(host: str) -> None:
    end, left = time.monotonic() + 30, int(sys.argv[2])
    while True:
        try:
            connection = socket.create_connection((host, PORT))
            break
        except ConnectionRefusedError:  # the server is still starting
            if time.monotonic() > end:
                raise
            time.sleep(0.05)
    connection.sendall(b"%d\n" % left)
    while data := connection.recv(1 << 20):
        left -= len(data)
    if left:
        raise ConnectionError(f"{left} bytes from {host} are missing")


if sys.argv[1] == "serve":
    socketserver.ThreadingTCPServer.request_queue_size = 128
    socketserver.ThreadingTCPServer(("", PORT), Sender).serve_forever()
with ThreadPoolExecutor(len(sys.argv)) as pool:
    list(pool.map(receive, sys.argv[3:]))
