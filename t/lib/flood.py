# SPDX-License-Identifier: MPL-2.0
"""Saturates both directions of a link until it is killed: flood.py listen|connect ADDRESS CONNECTIONS."""

import socket
import sys
import threading

CONNECTIONS = int(sys.argv[3])
BUFFER = bytearray(1 << 20)


def receive(connection: socket.socket) -> None:
    while connection.recv_into(BUFFER, 0, socket.MSG_TRUNC):
        pass


def send(connection: socket.socket) -> None:
    # Unlike BBR, Reno keeps the queue of the link full.
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_CONGESTION, b"reno")
    while True:
        connection.sendall(BUFFER)


def transfer(connection: socket.socket) -> None:
    threading.Thread(target=receive, args=(connection,)).start()
    threading.Thread(target=send, args=(connection,)).start()


address = (sys.argv[2], 7000)
if sys.argv[1] == "listen":
    server = socket.create_server(address)
    print("ready", flush=True)
    for _ in range(CONNECTIONS):
        transfer(server.accept()[0])
else:
    for _ in range(CONNECTIONS):
        transfer(socket.create_connection(address))
