#!/usr/bin/env python3
"""Reads a named subscription over the HTTP API, and handles each message at least once.

Usage: python3 consumer.py http://127.0.0.1:7780 TOPIC SUBSCRIPTION
If the node requires a token, set GOSSIP_TOKEN.
"""
import base64
import http.client
import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request


def handle(data, headers):
    """Replace this with your own code. If it raises, the message is not acknowledged."""
    sys.stdout.buffer.write(data + b"\n")
    sys.stdout.buffer.flush()


def request(method, url, body=None):
    call = urllib.request.Request(url, body, {"Accept": "text/event-stream"}, method=method)
    if token := os.environ.get("GOSSIP_TOKEN"):
        call.add_unredirected_header("Authorization", f"Bearer {token}")
    # The node sends a comment every 15 seconds, so a longer silence means a broken connection.
    return urllib.request.urlopen(call, timeout=45)


def events(stream):
    """Yields the fields of each server-sent event."""
    fields = {}
    for line in stream:
        if line == b"\n":
            if "data" in fields:
                yield fields
            fields = {}
        else:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
            fields[name] = value


def consume(topic_url, name):
    with request("GET", f"{topic_url}/stream?name={name}") as stream:
        for event in events(stream):
            message = json.loads(event["data"])
            if event["event"] == "error":
                raise ConnectionError(message["message"])
            if event["event"] == "payload":
                text = message.get("data")
                data = base64.b64decode(message["base64"]) if text is None else text.encode()
                handle(data, message.get("headers", {}))
            if "id" in event:
                position = json.dumps({"position": event["id"]}).encode()
                request("PUT", f"{topic_url}/subscriptions/{name}", position).close()


def main(api, topic, subscription):
    topic_url = f"{api.rstrip('/')}/topics/{urllib.parse.quote(topic, safe='')}"
    while True:
        try:
            consume(topic_url, urllib.parse.quote(subscription, safe=""))
        except urllib.error.HTTPError as error:
            print(error.code, error.read().decode(errors="replace"), file=sys.stderr)
            # 409 means that another reader is still connected, and 429 asks to slow down.
            if error.code < 500 and error.code not in (409, 429):
                sys.exit(1)
        except (OSError, http.client.HTTPException) as error:
            print(f"Reconnecting: {error}", file=sys.stderr)
        time.sleep(1)


if __name__ == "__main__":
    if len(sys.argv) != 4:
        sys.exit(__doc__)
    main(*sys.argv[1:])
