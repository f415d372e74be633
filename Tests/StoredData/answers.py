"""Sends the requests that basics.py plans to a cluster, and compares the answers with the expected ones."""

import base64
import json
import re
import socket
import ssl
from dataclasses import dataclass
from http.client import HTTPConnection, HTTPException
from typing import Any

Check = dict[str, Any]


def holds(expected: Any, found: Any) -> bool:
    """An object may have more members than are expected, and an array may come in any order."""
    if isinstance(expected, dict):
        return isinstance(found, dict) and all(holds(value, found.get(name)) for name, value in expected.items())
    if isinstance(expected, list):
        return isinstance(found, list) and sorted(expected) == sorted(found)
    return expected == found


@dataclass
class Reader:
    """A client of one node. With `tls` it logs in as admin."""

    host: str
    http_port: int
    resp_port: int
    tls: ssl.SSLContext | None = None
    password: str = ""

    def mismatch(self, check: Check) -> str | None:
        """The request and its answer, if that is wrong."""
        try:
            return self.redis_mismatch(check) if "redis" in check else self.http_mismatch(check)
        except (OSError, HTTPException) as error:
            return f"{check.get('redis') or check['path']}: {error}"

    def connect(self, port: int) -> socket.socket:
        connection = socket.create_connection((self.host, port), timeout=30)
        return self.tls.wrap_socket(connection, server_hostname=self.host) if self.tls else connection

    def ask(self, commands: str) -> list[str]:
        """The lines of Redis' replies, without those that only give a length."""
        login = [f"AUTH admin {self.password}"] if self.tls else []
        lines = []
        with self.connect(self.resp_port) as connection, connection.makefile() as replies:
            connection.sendall("\r\n".join([*login, commands, "PING", ""]).encode())
            while (line := replies.readline()) not in ("+PONG\n", ""):
                lines.append(line.rstrip("\n"))
        return [line for line in lines[len(login) :] if not re.fullmatch(r"[$*][0-9]+", line)]

    def redis_mismatch(self, check: Check) -> str | None:
        reply = self.ask(check["redis"])
        return None if reply == list(check["reply"]) else f"{check['redis']}: {reply}"

    def http_mismatch(self, check: Check) -> str | None:
        headers = dict(check.get("send", {}))
        if "siblings" in check:
            headers["Accept"] = "multipart/mixed"
        if self.tls:
            headers["Authorization"] = "Basic " + base64.b64encode(f"admin:{self.password}".encode()).decode()
        connection = HTTPConnection(self.host, self.http_port)
        with self.connect(self.http_port) as connection.sock:
            connection.request(check.get("method", "GET"), check["path"], check.get("body"), headers)
            answer = connection.getresponse()
            text = answer.read().decode()
        is_right = (
            answer.status == check["status"]
            and all(answer.headers[name] == value for name, value in check.get("headers", {}).items())
            and text == check.get("text", text)
            and ("siblings" not in check or sorted(re.findall(r"\r\n\r\n(\w+)\r\n--", text)) == check["siblings"])
            and ("json" not in check or holds(check["json"], json.loads(text)))
        )
        return None if is_right else f"{check['path']}: {answer.status} {text[:300]}"
