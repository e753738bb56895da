#!/usr/bin/env python3
"""A peer in Python: joins a topic, publishes a line, and prints what it gets.

    python3 samples/peer.py 127.0.0.1:7700 news 'hello from Python'

It needs Python 3.9 and the openssl command, and keeps nothing: each run is a new author with a new
key. It has no member secret, so it needs your own node on loopback, or one of an open network.
docs/internals/protocol.md explains the steps.
"""
import argparse, base64, hashlib, os, secrets, socket, ssl, struct, subprocess, tempfile, time

# ---- protobuf: a field is a number and bytes, an integer, or eight bytes (Fixed) ----

class Fixed(int):
    pass

def varint(n):
    out = bytearray()
    while n > 127:
        out.append(n & 127 | 128)
        n >>= 7
    return bytes(out) + bytes([n])

def message(*fields):
    out = b''
    for number, value in fields:
        if isinstance(value, bytes):
            out += varint(number << 3 | 2) + varint(len(value)) + value
        elif isinstance(value, Fixed):
            out += varint(number << 3 | 1) + struct.pack('<Q', value)
        else:
            out += varint(number << 3) + varint(value)
    return out

def parse(data):
    """All values of each field, by its number."""
    fields, at = {}, 0
    def number():
        nonlocal at
        value = shift = 0
        while True:
            byte, at = data[at], at + 1
            value |= (byte & 127) << shift
            shift += 7
            if byte < 128:
                return value
    while at < len(data):
        tag = number()
        if tag & 7 == 0:
            value = number()
        else:
            size = number() if tag & 7 == 2 else 8 if tag & 7 == 1 else 4
            value, at = data[at:at + size], at + size
        fields.setdefault(tag >> 3, []).append(value)
    return fields

def sha(*parts):
    return hashlib.sha256(b''.join(parts)).digest()

# ---- keys: P-256, and signatures of 64 bytes ----

class Keys:
    def __init__(self):
        self.folder = tempfile.TemporaryDirectory()
        self.file, self.certificate = (os.path.join(self.folder.name, n) for n in ('key', 'crt'))
        openssl('req', '-x509', '-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes',
                '-subj', '/CN=gossip', '-keyout', self.file, '-out', self.certificate)
        with open(self.certificate) as pem:
            self.public = key_in(ssl.PEM_cert_to_DER_cert(pem.read()))

    def sign(self, data):
        der = openssl('dgst', '-sha256', '-sign', self.file, data=data)
        r = der[4:4 + der[3]]
        s = der[6 + der[3]:]
        return b''.join(int.from_bytes(n, 'big').to_bytes(32, 'big') for n in (r, s))

    def verify(self, public, data, signature):
        numbers = b''
        for n in (signature[:32], signature[32:]):
            n = n.lstrip(b'\0')
            n = b'\0' + n if not n or n[0] > 127 else n
            numbers += b'\x02' + bytes([len(n)]) + n
        key, proof = (os.path.join(self.folder.name, n) for n in ('author', 'signature'))
        der = bytes.fromhex('3039301306072a8648ce3d020106082a8648ce3d030107032200') + public
        with open(key, 'wb') as file:
            file.write(b'-----BEGIN PUBLIC KEY-----\n' + base64.encodebytes(der)
                       + b'-----END PUBLIC KEY-----\n')
        with open(proof, 'wb') as file:
            file.write(b'\x30' + bytes([len(numbers)]) + numbers)
        return b'OK' in openssl('dgst', '-sha256', '-verify', key, '-signature', proof, data=data,
                                check=False)

def openssl(*arguments, data=None, check=True):
    return subprocess.run(['openssl', *arguments], input=data, check=check,
                          stdout=subprocess.PIPE, stderr=subprocess.DEVNULL).stdout

def key_in(certificate):
    """The compressed P-256 key of a certificate."""
    at = certificate.index(bytes.fromhex('2a8648ce3d030107034200')) + 11
    point = certificate[at:at + 65]
    return bytes([2 + (point[64] & 1)]) + point[1:33]

# ---- a connection, and a session of Akka.Remote on it ----

class Session:
    def __init__(self, address, network, keys):
        host, _, port = address.rpartition(':')
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        tls.minimum_version = ssl.TLSVersion.TLSv1_3
        tls.check_hostname, tls.verify_mode = False, ssl.CERT_NONE  # the key is the identity
        tls.load_cert_chain(keys.certificate, keys.file)
        self.socket = tls.wrap_socket(socket.create_connection((host, int(port))))
        self.stream = self.socket.makefile('rb')
        self.received, process, nonce = 0, 1 + secrets.randbelow(65535), secrets.token_bytes(16)

        # A greeting and a membership proof, which is empty for who is no member.
        self.send(message((2, secrets.token_bytes(16)), (3, process)))
        self.send(b'')
        greeting = parse(self.receive())
        if 4 in greeting:
            raise SystemExit(greeting[4][0].decode())
        self.receive()
        theirs = label(key_in(self.socket.getpeercert(True)))
        node_host, _, node_port = greeting[1][0].decode().rpartition(':')
        self.to = path(f'{theirs}.{node_host}'.lower(), node_port, 'accept')
        self.me = path(label(keys.public), process, 'python')
        origin = message((1, b'gossip'), (2, label(keys.public).encode()), (3, process),
                         (4, b'gossip'))
        self.send(message((2, message((1, 1), (2, message((1, origin), (2, Fixed(process))))))))

        self.tell('Hello', message((1, message(
            (1, 1), (2, network.encode()), (3, keys.public), (4, Fixed(secrets.randbits(64))),
            (5, nonce), (7, 1 << 20)))))
        kind, hello = self.hear()
        if kind != 1:
            raise SystemExit(hello.get(2, [b'no hello'])[0].decode())
        self.nonces = b''.join(sorted([nonce, hello[5][0]]))

    def send(self, *frames):
        self.socket.sendall(b''.join(struct.pack('>I', len(f)) + f for f in frames))

    def receive(self):
        size = self.stream.read(4)
        if len(size) < 4:
            raise SystemExit('the node ended the connection')
        return self.stream.read(struct.unpack('>I', size)[0])

    def tell(self, name, body):
        """An envelope of Akka.Remote, and the body in the frame behind it."""
        payload = message((1, bytes(16)), (2, 7701), (3, name.encode()))
        self.send(message((1, message((2, message(
            (1, message((1, self.to))), (2, payload), (4, message((1, self.me))),
            (5, Fixed(2**64 - 1))))))), body)

    def hear(self):
        """The next message for this session: its number in Frame, and its fields."""
        while True:
            envelope = parse(parse(self.receive()).get(1, [b''])[0]).get(2)
            if not envelope:
                self.send(message((2, message((1, 3)))))  # a heartbeat for a heartbeat
                continue
            fields = parse(envelope[0])
            if parse(fields[2][0])[2][0] != 7701:
                continue  # on loopback this peer is a member, and gets messages for Akka.Cluster
            self.to = parse(fields[4][0])[1][0]
            name, body = parse(fields[2][0])[3][0], self.receive()
            if name == b'End':
                raise SystemExit('the node ended the session')
            if name == b'WindowUpdate':
                continue  # this peer sends too little to wait for it
            self.received += max(len(body), 1024)
            if self.received > 1 << 18:
                self.tell('WindowUpdate', struct.pack('<q', self.received))
                self.received = 0
            (kind, (inner, *_)), *_ = parse(body).items()
            return kind, parse(inner)

def label(key):
    return sha(key)[:16].hex()

def path(host, port, name):
    return f'akka.gossip://gossip@{host}:{port}/user/gossip/sessions/{name}'.encode()

# ---- a topic: its logs, and how they are compared ----

class Log:
    """Entries of one author in a row. The floor is the first slot: others may have deleted more."""
    def __init__(self, floor=1):
        self.floor, self.entries = floor, []

    @property
    def head(self):
        return self.floor - 1 + len(self.entries)

    @property
    def head_id(self):
        return self.entries[-1][0] if self.entries else b''

class Topic:
    def __init__(self, name, network, session, keys):
        self.id, self.network = sha(b'gossip/topic/1', name.encode()), network.encode()
        self.session, self.keys, self.logs, self.requests = session, keys, {}, 0
        self.token = sha(session.nonces, self.id)
        self.own = message((1, keys.public), (2, Fixed(secrets.randbits(64))))
        self.offered, self.mine, self.theirs, self.closing = {}, {}, {}, False
        session.tell('Subscribe', message((5, message((1, self.token)))))

    def publish(self, text):
        payloads = message((1, message((1, text.encode()))))
        log = self.logs.setdefault(self.own, Log())
        header = message(
            (1, self.network), (2, self.id), (3, self.own), (4, log.head + 1),
            *([(5, log.head_id)] if log.entries else []), (7, int(time.time() * 1000)),
            (8, 1), (9, len(payloads)), (10, sha(payloads)))
        signature = self.keys.sign(b'gossip/signature/1' + sha(b'gossip/entry/1', header))
        entry = message((1, header), (2, signature), (3, payloads))
        self.take(entry)
        self.session.tell('Announcement', message((7, message((1, self.token), (2, entry)))))

    def take(self, entry):
        """Keeps the next entry of a log if it is what its author signed. Returns whether it did."""
        header, signature, payloads = (parse(entry)[n][0] for n in (1, 2, 3))
        fields, identity = parse(header), sha(b'gossip/entry/1', header)
        log = self.logs.setdefault(fields[3][0], Log())
        author = parse(fields[3][0])[1][0]
        if (fields[4][0] != log.head + 1 or fields[2][0] != self.id
                or log.entries and fields[5][0] != log.head_id
                or sha(payloads) != fields[10][0]
                or not self.keys.verify(author, b'gossip/signature/1' + identity, signature)):
            return False
        log.entries.append((identity, entry))
        for payload in parse(payloads).get(1, []):
            print(label(author)[:8], parse(payload).get(1, [b''])[0].decode(), flush=True)
        return True

    def hear(self, kind, fields):
        if kind == 3:                                         # Ping
            token = Fixed.from_bytes(fields[1][0], 'little')
            self.session.tell('Pong', message((4, message((1, token)))))
        elif kind == 7 and fields[1][0] == self.token:        # Announcement
            for entry in fields.get(2, []):
                self.take(entry)
            self.close()
        elif kind == 8 and fields[1][0] == self.token:        # PullRequest
            self.serve(fields)
        elif kind == 9 and fields[1][0] == self.token:        # PullResponse: one page
            if any([self.take(entry) for entry in fields.get(3, [])]):
                self.pull()
            self.close()
        elif kind == 10 and fields[1][0] == self.token:       # Heads
            self.offer(fields.get(2, []))
        elif kind == 11:                                      # AntiEntropy
            self.compare(fields)

    def serve(self, asked):
        wanted = []
        for want in map(parse, asked.get(3, [])):
            log = self.logs.get(want[1][0], Log())
            for slots in map(parse, want.get(2, [])):
                first = max(slots[1][0] - log.floor, 0)
                wanted += log.entries[first:slots[1][0] + slots[2][0] - log.floor]
        self.session.tell('PullResponse', message((9, message(
            (1, self.token), (2, asked[2][0]), *((3, entry) for _, entry in wanted)))))

    def offer(self, rows):
        """Remembers what the node has, and asks for what this peer lacks of it."""
        for row in map(parse, rows):
            floor, head = row.get(2, [1])[0], row.get(3, [0])[0]
            self.offered[row[1][0]] = head
            if floor > self.logs.setdefault(row[1][0], Log()).head + 1:
                self.logs[row[1][0]] = Log(floor)  # what lies between is deleted there
        self.pull()

    def pull(self):
        wants = []
        for name, head in self.offered.items():
            held = self.logs[name].head
            if head > held:
                wants.append((3, message((1, name), (2, message((1, held + 1), (2, head - held))))))
        if wants:
            self.requests += 1
            self.session.tell('PullRequest', message(
                (8, message((1, self.token), (2, self.requests), *wants))))

    def compare(self, said):
        """Answers a round that the node began: summary, digests, closing."""
        self.round, step = said[1][0], said[3][0]
        if step == 1:
            # What either side holds is fixed now: what comes meanwhile belongs to the next round.
            held = {name: log for name, log in self.logs.items() if log.entries}
            self.mine = {name: (log.head, log.head_id[:16]) for name, log in held.items()}
            self.theirs, self.closing = {}, False
            root = sha(b'gossip/root/1', *(
                canonical(name) + digest(held[name]) for name in sorted(held, key=canonical)))
            summary = sha(b'gossip/summary/1', self.id, root)
            if summary == said[4][0]:
                return self.answer(2, summary)
            rows = [(5, message((1, name), (2, log.floor), (3, log.head), (4, log.head_id[:16]),
                                (7, digest(log)))) for name, log in held.items()]
            self.answer(3, summary, (5, message((1, self.token), (2, root), (3, 1), (4, 1), *rows)))
        elif step == 3:
            for topic in map(parse, said.get(5, [])):
                if topic[1][0] == self.token:
                    rows = topic.get(5, [])
                    for row in map(parse, rows):
                        self.theirs[row[1][0]] = (row.get(3, [0])[0], row.get(4, [bytes(16)])[0])
                    self.offer(rows)
        elif step == 4:
            self.closing = True
            self.close()

    def close(self):
        """Ends the round, by a hash over what both have, once all that the node showed is here."""
        if self.closing and all(self.logs[n].head >= head for n, (head, _) in self.theirs.items()):
            self.closing = False
            frontier = sha(b'gossip/frontier/2', *(
                canonical(name) + bytes(8) + prefix + struct.pack('>QQQ', 1, 1, head)
                for name in sorted({*self.mine, *self.theirs}, key=canonical)
                for head, prefix in [max(both[name] for both in (self.mine, self.theirs)
                                         if name in both)]))
            self.answer(4, bytes(32), (5, message((1, self.token), (2, frontier), (4, 1))))

    def answer(self, step, summary, *topics):
        self.session.tell('AntiEntropy', message(
            (11, message((1, self.round), (3, step), (4, summary), *topics))))

def canonical(log):
    """The name of a log of a public topic, for hashing."""
    fields = parse(log)
    return fields[1][0] + fields[2][0][::-1] + bytes(40)

def digest(log):
    return sha(b'gossip/row/1', log.head_id, bytes(8))[:16]

def main():
    arguments = argparse.ArgumentParser(description=__doc__.split('\n')[0])
    arguments.add_argument('address', help='HOST:PORT of a node')
    arguments.add_argument('topic')
    arguments.add_argument('text', nargs='?', help='a line to publish')
    arguments.add_argument('--network', default='default')
    given = arguments.parse_args()
    keys = Keys()
    session = Session(given.address, given.network, keys)
    topic = Topic(given.topic, given.network, session, keys)
    if given.text:
        topic.publish(given.text)
    while True:
        topic.hear(*session.hear())

if __name__ == '__main__':
    main()
