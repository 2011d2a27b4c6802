"""Lets a server answer wrongly at each request of a backup in turn, and restores all snapshots afterwards.

usage: hiccups.py PROGRAM webdav RCLONE | s3 MINIO [--faults NAME,…] [--store FIELDS] [--step N] [--parallel N]

A second run replaces, renames, deletes and adds files. From one of its requests on, a proxy answers instead of the
server. After a third run without faults, the first and the last snapshot must restore exactly, also without the state.
"""

import argparse
import concurrent.futures
import http.client
import http.server
import os
import shutil
import subprocess
import sys
import tempfile
import threading
import time

from cluster import KEY, SECRET, free_port, wait_until

PAGE = b"<html><body>Sign in</body></html>"
# The status of each fault, and for how many requests it lasts.
FAULTS = {
    "404": (404, sys.maxsize),
    "404-once": (404, 1),
    "403": (403, sys.maxsize),
    "page": (200, sys.maxsize),
    "page-once": (200, 1),
    "lost-answer": (None, 1),
}
FIRST = {
    "same": "same",
    "edited": "first",
    "retimed": "12345",
    "deleted": "gone",
    "old-name": "moved",
    "d/file": "in d",
}


class Proxy(http.server.ThreadingHTTPServer):
    """Passes requests on to a server, except those whose number is in `spoiled`."""

    request_queue_size = 128

    def __init__(self, port):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.port, self.status, self.spoiled, self.requests = port, None, range(0), []
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def handle_error(self, request, client_address):
        if not isinstance(sys.exc_info()[1], ConnectionError):
            super().handle_error(request, client_address)


class Forwarder(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def read_body(self):
        if self.headers.get("Transfer-Encoding") != "chunked":
            return self.rfile.read(int(self.headers.get("Content-Length", 0)))
        del self.headers["Transfer-Encoding"]
        body = b""
        while length := int(self.rfile.readline(), 16):
            body += self.rfile.read(length + 2)[:length]
        self.rfile.readline()
        return body

    def forward(self):
        body = self.read_body()
        self.server.requests.append(f"{self.command} {self.path}")
        is_spoiled = len(self.server.requests) in self.server.spoiled
        if is_spoiled and self.server.status:
            return self.answer(self.server.status, [("Content-Type", "text/html"), ("Content-Length", len(PAGE))], PAGE)
        server = http.client.HTTPConnection("127.0.0.1", self.server.port)
        server.request(self.command, self.path, body, {k: v for k, v in self.headers.items() if k != "Expect"})
        response = server.getresponse()
        content = response.read()
        server.close()
        if is_spoiled:
            self.close_connection = True
            return
        headers = [header for header in response.getheaders() if header[0] not in ("Transfer-Encoding", "Connection")]
        if response.getheader("Content-Length") is None and self.command != "HEAD":
            headers.append(("Content-Length", len(content)))
        self.answer(response.status, headers, content)

    def answer(self, status, headers, content):
        self.send_response_only(status)
        for header in headers:
            self.send_header(*header)
        self.end_headers()
        self.wfile.write(b"" if self.command == "HEAD" else content)

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = do_PROPFIND = do_MKCOL = do_MOVE = do_COPY = forward


def read_tree(top):
    tree = {}
    for directory, names, files in os.walk(top):
        names[:] = [name for name in names if name != ".holdfast"]
        for name in files:
            with open(f"{directory}/{name}", errors="replace") as file:
                tree[os.path.relpath(f"{directory}/{name}", top)] = file.read()
    return tree


class Case:
    """One backup, behind a proxy of its own."""

    def __init__(self, options, work, port, name):
        self.options, self.place, self.proxy, self.log = options, f"{work}/{name}", Proxy(port), []
        address = f"http://127.0.0.1:{self.proxy.server_address[1]}"
        self.write("password", "a password for the test\n")
        self.write("rclone.conf", f"[nas]\ntype = webdav\nurl = {address}\n")
        if options.protocol == "s3":
            store = f'kind: s3, endpoint: "{address}", bucket: backups, prefix: "{name}"'
        else:
            assert ask(port, "MKCOL", f"/backups/{name}") == 201
            store = f'kind: rclone, remote: "nas:backups/{name}", rclone-config: rclone.conf'
            store += f', rclone-program: "{options.server}"'
        self.write(
            "holdfast.yaml",
            f"stores:\n  home: {{ kind: local, path: home }}\n  far: {{ {store}{options.store} }}\n"
            "jobs:\n  backup: { kind: backup, from: home, to: far, retries: 1, backoff: 1s }\n",
        )

    def write(self, name, content, age=0):
        path = f"{self.place}/{name}"
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, "w") as file:
            file.write(content)
        os.utime(path, (time.time() - age,) * 2)

    def run(self, *arguments, state="state"):
        command = [self.options.program, *arguments, "--config", "holdfast.yaml", "--state", state]
        ended = subprocess.run(command, cwd=self.place, capture_output=True, text=True, timeout=900)
        self.log.append(f"$ holdfast {' '.join(arguments)} → {ended.returncode}\n{ended.stdout}{ended.stderr}")
        return ended.returncode

    def change(self):
        home = f"{self.place}/home"
        self.write("home/edited", "the second", age=100)
        self.write("home/retimed", "54321", age=100)
        self.write("home/new/file", "new", age=100)
        os.rename(f"{home}/old-name", f"{home}/new-name")
        os.remove(f"{home}/deleted")
        shutil.rmtree(f"{home}/d")
        return read_tree(home)

    def compare(self, at, expected, state):
        code = self.run("restore", "far:.", "--at", at, "--to", f"./{state}-{at}", state=state)
        found = read_tree(f"{self.place}/{state}-{at}")
        wrong = sorted(name for name in {*found, *expected} if found.get(name) != expected.get(name))
        return [f"snapshot {at} with {state}: exit code {code}, wrong files {wrong}"] if code or wrong else []

    def play(self, status, spoiled):
        """Returns the requests of the second run, and what went wrong."""
        for name, content in FIRST.items():
            self.write(f"home/{name}", content, age=1000)
        assert self.run("run") == 0, self.log
        last = self.change()
        self.proxy.requests, self.proxy.status, self.proxy.spoiled = [], status, spoiled
        has_succeeded = self.run("run") == 0
        requests, self.proxy.spoiled = list(self.proxy.requests), range(0)
        problems = self.compare("last", last, "no state at once") if has_succeeded else []
        if self.run("run") != 0:
            problems.append("the next run fails")
        for state in "state", "no state":
            problems += self.compare("1", FIRST, state) + self.compare("last", last, state)
        self.proxy.shutdown()
        self.proxy.server_close()
        return requests, problems


def start_server(options, work, port):
    os.makedirs(f"{work}/server/backups")
    command = (
        ["server", "--address", f"127.0.0.1:{port}"]
        if options.protocol == "s3"
        else ["serve", "webdav", "--addr", f"127.0.0.1:{port}"]
    )
    return subprocess.Popen(
        [options.server, *command, f"{work}/server"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    )


def ask(port, method, path):
    connection = http.client.HTTPConnection("127.0.0.1", port)
    connection.request(method, path)
    return connection.getresponse().status


def is_ready(port):
    try:
        return ask(port, "GET", "/") < 500
    except OSError:
        return False


def sweep(options, work, port):
    requests, problems = Case(options, work, port, "without").play(None, range(0))
    assert not problems, problems

    def try_fault(fault, first):
        case, (status, length) = Case(options, work, port, f"{fault}-{first}"), FAULTS[fault]
        sent, problems = case.play(status, range(first, first + length))
        title = f"{fault} at request {first} of {options.protocol}"
        report = [f"not ok {title}, {sent[first - 1 : first]}", *problems, *case.log] if problems else [f"ok {title}"]
        print("\n".join(report).replace("\n", "\n  "), flush=True)
        return not problems

    with concurrent.futures.ThreadPoolExecutor(options.parallel) as pool:
        tries = [
            pool.submit(try_fault, fault, first)
            for number, fault in enumerate(options.faults.split(","))
            for first in range(1 + number % options.step, len(requests) + 1, options.step)
        ]
    return all([one.result() for one in tries])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program")
    parser.add_argument("protocol", choices=["webdav", "s3"])
    parser.add_argument("server")
    parser.add_argument("--faults", default=",".join(FAULTS))
    parser.add_argument("--store", default="", type=lambda fields: fields and f", {fields}")
    parser.add_argument("--step", type=int, default=1)
    parser.add_argument("--parallel", type=int, default=4)
    options, port = parser.parse_args(), free_port()
    os.umask(0o077)
    with tempfile.TemporaryDirectory() as work:
        os.environ.update(HOME=work, AWS_EC2_METADATA_DISABLED="true", MINIO_UPDATE="off", MINIO_BROWSER="off")
        os.environ.update(
            AWS_ACCESS_KEY_ID=KEY, AWS_SECRET_ACCESS_KEY=SECRET, MINIO_ROOT_USER=KEY, MINIO_ROOT_PASSWORD=SECRET
        )
        server = start_server(options, work, port)
        try:
            assert wait_until(lambda: is_ready(port), 60), "the server does not start"
            return 0 if sweep(options, work, port) else 1
        finally:
            server.kill()
            server.wait()


if __name__ == "__main__":
    sys.exit(main())
