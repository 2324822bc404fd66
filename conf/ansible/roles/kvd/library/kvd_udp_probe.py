#!/usr/bin/python
"""Tests the UDP path to a node that is not running.

`side: node` starts a background process that answers one probe on the node's port. `side: workstation` sends probes and
returns `answered`. Both give up after TIMEOUT_S, so the port is free again by the time the workstation has its result.
"""
import os
import signal
import socket
import time
from contextlib import suppress
from urllib.parse import urlsplit

from ansible.module_utils.basic import AnsibleModule

DEFAULT_PORT = 7400
TIMEOUT_S = 20
PROBE = b"kvd probe"
REPLY = b"kvd reply"


def bind(host, port):
    # A name may resolve to loopback on its own host, and an address behind NAT is not local.
    for local in (host, "::", "0.0.0.0"):
        with suppress(OSError):
            family, _, _, _, address = socket.getaddrinfo(local, port, flags=socket.AI_NUMERICHOST)[0]
            udp = socket.socket(family, socket.SOCK_DGRAM)
            udp.bind(address)
            return udp
    return None


def answer_in_background(udp):
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    if os.fork() != 0:
        return
    try:
        os.setsid()
        os.closerange(0, 3)
        signal.alarm(TIMEOUT_S)
        data = None
        while data != PROBE:
            data, sender = udp.recvfrom(64)
        # Nothing will answer a retry, so allow for packet loss.
        for _ in range(5):
            udp.sendto(REPLY, sender)
    finally:
        os._exit(0)


def is_answered(host, port):
    deadline = time.monotonic() + TIMEOUT_S
    while time.monotonic() < deadline:
        for family, kind, _, _, address in socket.getaddrinfo(host, port, type=socket.SOCK_DGRAM):
            with suppress(OSError), socket.socket(family, kind) as udp:
                udp.settimeout(2)
                udp.sendto(PROBE, address)
                if udp.recv(64) == REPLY:
                    return True
        time.sleep(0.1)
    return False


def main():
    arguments = {"address": {"required": True}, "side": {"required": True, "choices": ["node", "workstation"]}}
    module = AnsibleModule(arguments, supports_check_mode=True)
    try:
        address = urlsplit("//" + module.params["address"])
        host, port = address.hostname, address.port or DEFAULT_PORT
        if module.params["side"] == "workstation":
            module.exit_json(answered=is_answered(host, port))
    except (ValueError, socket.gaierror) as error:
        module.fail_json(msg=f"Cannot use the address {module.params['address']}: {error}. Check kvd_address.")
    udp = bind(host, port)
    # The port may still be held by the probe of an interrupted run, which then answers instead.
    if udp is None:
        module.warn(f"UDP port {port} is already in use.")
    else:
        answer_in_background(udp)
    module.exit_json()


if __name__ == "__main__":
    main()
