"""A host with two links to a node, which checks the node's multicast DNS. LanTests runs it."""
import os
import select
import signal
import socket
import struct
import sys
from collections.abc import Callable

GROUP = ("224.0.0.251", 5353)
IP_RECVTTL, IP_MULTICAST_ALL = 12, 49  # Linux
PTR, TXT = 12, 16
SERVICE = "_gossip._tcp.local"
RESPONSE = 0x8400


def texts(*parts: str) -> bytes:
    return b"".join(bytes([len(part)]) + part.encode() for part in parts)


def name(dotted: str) -> bytes:
    return texts(*dotted.split("."), "")


def query(query_id: int = 0) -> bytes:
    return struct.pack("!6H", query_id, 0, 1, 0, 0, 0) + name(SERVICE) + struct.pack("!2H", PTR, 1)


def open_link(link: int, port: int) -> socket.socket:
    own = socket.inet_aton(f"10.9.{link}.2")
    udp = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    udp.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    udp.bind(("", port))
    for option, value in [(IP_MULTICAST_ALL, 0), (IP_RECVTTL, 1), (socket.IP_MULTICAST_LOOP, 0)]:
        udp.setsockopt(socket.IPPROTO_IP, option, value)
    udp.setsockopt(socket.IPPROTO_IP, socket.IP_MULTICAST_IF, own)
    udp.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, socket.inet_aton(GROUP[0]) + own)
    return udp


def response(udp: socket.socket, remind: Callable[[], object] = lambda: None) -> bytes:
    """Waits for the next response. The test's deadline ends the wait if none comes."""
    while True:
        if not select.select([udp], [], [], 0.3)[0]:
            remind()
            continue
        packet, [(_, _, ttl)], _, _ = udp.recvmsg(9000, 64)
        assert ttl[0] == 255, f"The IP TTL is {ttl[0]}."
        if packet[2] & 0x80:
            return packet


def offer(udp: socket.socket, to: tuple[str, int], flags: int) -> socket.socket:
    """Announces a node at a new address, and returns the socket that listens there."""
    listener = socket.create_server(("10.9.1.2", 0))
    port = listener.getsockname()[1]
    data = texts("network=lan-test", f"address=10.9.1.2:{port}")
    record = name(f"n{port}.{SERVICE}") + struct.pack("!2HIH", TXT, 1, 120, len(data)) + data
    udp.sendto(struct.pack("!6H", 0, flags, 0, 1, 0, 0) + record, to)
    return listener


links = {link: open_link(link, 5353) for link in (1, 2)}
for link, udp in links.items():
    answer = response(udp, lambda: udp.sendto(query(), GROUP))
    assert f"address=10.9.{link}.1:".encode() in answer, answer

# One-shot queries are not rate limited, so an answer from the wrong link would always show.
clients = {link: open_link(link, 0) for link in (1, 2)}
for query_id in range(1, 9):
    link = 1 + query_id % 2
    clients[link].sendto(query(query_id), GROUP)
    answer = response(clients[link])
    assert answer[:2] == struct.pack("!H", query_id), answer
    assert f"address=10.9.{link}.1:".encode() in answer, answer

# The valid offer is sent last. Once the node has dialled it twice, it has seen the others too.
ignored = {
    "unicast": offer(links[1], ("10.9.1.1", 5353), RESPONSE),
    "wrong port": offer(clients[1], GROUP, RESPONSE),
    "known answer": offer(links[1], GROUP, 0),
}
valid = offer(links[1], GROUP, RESPONSE)
for _ in range(2):
    valid.accept()[0].close()
dialled = [why for why, listener in ignored.items() if select.select([listener], [], [], 0)[0]]
assert not dialled, f"The node dialled: {dialled}"

os.kill(int(sys.argv[1]), signal.SIGTERM)
goodbye = name(SERVICE) + struct.pack("!2HI", PTR, 1, 0)
for udp in links.values():
    while goodbye not in response(udp):
        pass
