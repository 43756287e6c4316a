"""The outside services of one network namespace, on its loopback interface. The tests' class OutsideServices runs it.

    python3 outside-services.py FOLDER [PORT...]

Port 53 answers A and PTR queries from FOLDER/records, which has the format of /etc/hosts. FOLDER/delay has the
milliseconds before each answer, or "never". Each PORT accepts connections, and never answers. FOLDER/calls gets a line
for each PTR query and each connection. The program prints a line once it listens, and exits with its standard input.
"""

import ipaddress
import socket
import struct
import sys
import threading
from pathlib import Path

A, PTR = 1, 12
ANSWER, UNKNOWN_NAME = 0x8580, 0x8583
HEADER_BYTES = 12

folder = Path(sys.argv[1])


def note(call: str) -> None:
    with (folder / "calls").open("a") as calls:
        calls.write(call + "\n")


def encode(name: str) -> bytes:
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0"


def respond(query: bytes) -> bytes:
    end = query.index(0, HEADER_BYTES) + 1
    name = query[HEADER_BYTES:end].lower()
    (kind,) = struct.unpack_from(">H", query, end)
    if kind == PTR:
        note("PTR")
    records: dict[bytes, dict[int, bytes]] = {}
    for line in (folder / "records").read_text().splitlines():
        text, host = line.split()
        address = ipaddress.ip_address(text)
        records[encode(host)] = {A: address.packed}
        records[encode(address.reverse_pointer)] = {PTR: encode(host)}
    data = records.get(name, {}).get(kind)
    header = query[:2] + struct.pack(">5H", ANSWER if name in records else UNKNOWN_NAME, 1, bool(data), 0, 0)
    answer = struct.pack(">HHHIH", 0xC000 | HEADER_BYTES, kind, 1, 1, len(data)) + data if data else b""
    return header + query[HEADER_BYTES : end + 4] + answer


def serve_names(port: socket.socket) -> None:
    while True:
        query, client = port.recvfrom(2048)
        response = respond(query)
        delay = (folder / "delay").read_text()
        if delay != "never":
            threading.Timer(int(delay) / 1000, port.sendto, (response, client)).start()


def hold_connections(port: socket.socket) -> None:
    held = []
    while True:
        held.append(port.accept())
        note(str(port.getsockname()[1]))


names = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
names.bind(("127.0.0.1", 53))
threading.Thread(target=serve_names, args=(names,), daemon=True).start()
for number in sys.argv[2:]:
    listener = socket.create_server(("127.0.0.1", int(number)))
    threading.Thread(target=hold_connections, args=(listener,), daemon=True).start()
print("listening", flush=True)
sys.stdin.read()
