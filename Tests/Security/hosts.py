"""A secured cluster on three hosts, with other people's clients. `make clients` makes the hosts and runs this."""

import os
import re
import shutil
import socket
import ssl
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Callable
from pathlib import Path

import redis

DOCS = Path(__file__).resolve().parents[2] / "docs"
NODES: dict[int, subprocess.Popen[bytes]] = {}


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"```{language}\n(.*?)```", (DOCS / page).read_text(), re.DOTALL)


def block(page: str, containing: str) -> str:
    return next(text for text in blocks(page, "sh") if containing in text)


def shell(script: str, status: int = 0) -> str:
    done = subprocess.run(["bash", "-euc", script], capture_output=True, text=True, timeout=120)
    assert done.returncode == status, f"{script}\nended with {done.returncode}:\n{done.stdout}{done.stderr}"
    return done.stdout + done.stderr


def expect(what: str, text: str, *parts: str) -> None:
    assert all(part in text for part in parts), f"{what}: expected {parts} in:\n{text}"
    print(f"ok  {what}", flush=True)


def wait(what: str, holds: Callable[[], object]) -> None:
    deadline = time.monotonic() + 60
    while not holds():
        assert time.monotonic() < deadline, f"not within a minute: {what}"
        time.sleep(0.05)


def log(host: int) -> str:
    return Path(f"n{host}.log").read_text()


def serve_command(host: int, credentials: str, flags: str = "--config cluster.yaml") -> str:
    return f"ip netns exec host{host} coterie serve --node n{host} --data n{host} --credentials {credentials} {flags}"


def serve(host: int, credentials: str, flags: str = "--config cluster.yaml") -> None:
    with open(f"n{host}.log", "w") as file:
        NODES[host] = subprocess.Popen(serve_command(host, credentials, flags).split(), stderr=file)


def stop(host: int) -> None:
    node = NODES.pop(host)
    node.terminate()
    node.wait(30)


def client(host: int, user: str | None, password: str | None, authority: str = "ca.pem", **more: int) -> redis.Redis:
    return redis.Redis(
        f"10.0.0.{host}", ssl=True, ssl_ca_certs=authority, username=user, password=password, retry=None, **more
    )


def refusal(ask: Callable[[], object]) -> str:
    try:
        return f"answered {ask()!r}"
    except redis.RedisError as error:
        return f"{type(error).__name__}: {error}"


def set_up() -> None:
    page = "operating/three-machines.md"
    definition = blocks(page, "yaml")[0]
    Path("cluster.yaml").write_text(definition)
    Path("open.yaml").write_text(re.sub(r"credentials:.*\n", "", definition))
    refused = shell("ip netns exec host1 coterie serve --config open.yaml --node n1 --data n1", 78)
    expect("a node without credentials does not start", refused, "coterie credentials init", "--insecure")
    shell(block(page, "credentials init"))
    shutil.copy("creds/ca.pem", "ca.pem")
    for host in (1, 2, 3):
        shutil.copytree(f"creds/nodes/n{host}", f"etc{host}")
        serve(host, f"etc{host}")
    wait("three nodes serve", lambda: all("msg=serving" in log(host) for host in NODES))
    expect("the manual's check", shell(block(page, "cluster status")), "expires on", "world", "PONG")
    os.environ.update(COTERIE_CA="ca.pem", COTERIE_USER="admin", COTERIE_PASSWORD_FILE="creds/admin.password")


def clients() -> str:
    """Returns the password of `shop`."""
    page = "operating/security.md"
    made = shell("export COTERIE_NODES=10.0.0.1:8101\n" + block(page, "user add"))
    password = os.environ["PASSWORD"] = re.findall(r"password: (\w+)", made)[0]
    expect("curl and redis-cli", shell(block(page, "REDISCLI_AUTH")), "OK")
    repairs = blocks("clients/riak.md", "python")[0].split("import riak")[0]
    subprocess.run([sys.executable, "-W", "ignore", "-c", repairs + blocks(page, "python")[0]], check=True)
    print("ok  redis-py and Riak's client")
    as_shop = "COTERIE_USER=shop COTERIE_PASSWORD_FILE= COTERIE_PASSWORD=$PASSWORD coterie"
    expect("the Swift client", shell(f"{as_shop} get carts ada --data ."), "milk")
    expect("HELLO AUTH", str(client(2, "shop", password, protocol=3).acl_whoami()), "shop")
    token = shell("coterie user token shop --data .").split("token: ")[1].strip()
    curl = "curl -sS -w ' %{http_code}' --cacert ca.pem https://10.0.0.3:8101"
    expect("a token", shell(f"{curl}/buckets/carts/keys/ada -H 'Authorization: Bearer {token}'"), "milk 200")
    expect("another bucket", shell(f"{curl}/buckets/greetings/keys/hello -u shop:$PASSWORD"), " 403")
    expect("no credentials, HTTP", shell(f"{curl}/admin/status"), " 401")
    expect("no TLS, HTTP", shell("curl -sS -u shop:$PASSWORD http://10.0.0.3:8101/stats"), "only over TLS")
    expect("a health check", shell("curl -sS http://10.0.0.3:8101/ping"), "OK")
    expect("no credentials, Redis", shell("redis-cli -h 10.0.0.1 --tls --cacert ca.pem GET shop:open"), "NOAUTH")
    expect("no TLS, Redis", shell('redis-cli -h 10.0.0.1 AUTH shop "$PASSWORD"'), "only over TLS")
    expect("a wrong password", refusal(client(1, "shop", "wrong password").ping), "invalid username-password")
    expect("an administrator's command", shell(f"{as_shop} user list --data .", 77), "shop may not")
    expect("the log", log(1), "refused a login", "user=shop", "from=10.0.0.100:", "PUT /admin/users/shop")
    assert not any(secret in log(host) for host in NODES for secret in (password, token, "wrong password"))
    return password


def pipelined_logins(password: str) -> None:
    context = ssl.create_default_context(cafile="ca.pem")
    with context.wrap_socket(socket.create_connection(("10.0.0.2", 6379), 30), server_hostname="10.0.0.2") as tls:
        value = "x" * 1_000_000
        tls.sendall(f"GET shop:open\r\nAUTH shop {password}\r\n".encode())
        tls.sendall(f"*3\r\n$3\r\nSET\r\n$8\r\nshop:big\r\n${len(value)}\r\n{value}\r\nSTRLEN shop:big\r\n".encode())
        answers = tls.makefile()
        expect("commands behind AUTH", "".join(answers.readline() for _ in range(4)), "NOAUTH", "+OK\n+OK\n:1000000")
    with socket.create_connection(("10.0.0.2", 8087), 30) as plain:
        plain.sendall(b"\0\0\0\1\xff" + b"\0\0\0\1\1")
        expect("clear text behind STARTTLS", plain.recv(200).decode("latin-1"), "nothing may follow STARTTLS")


def renewal(password: str) -> None:
    errors: list[str] = []
    counts = [0, 0, 0]
    is_over = threading.Event()

    def load(host: int) -> None:
        while not is_over.is_set():
            with client(host, "shop", password) as connection:
                for _ in range(20):
                    answer = refusal(lambda connection=connection: connection.incr("shop:count"))
                    counts[host - 1] += 1
                    if not answer.startswith("answered"):
                        errors.append(answer)

    def certificate(host: int) -> str:
        return ssl.get_server_certificate((f"10.0.0.{host}", 6379))

    workers = [threading.Thread(target=load, args=(host,), daemon=True) for host in NODES]
    for worker in workers:
        worker.start()
    shell("coterie credentials renew creds; for n in 1 2 3; do cp creds/nodes/n$n/* etc$n; done")
    wait("new certificates", lambda: all(certificate(h) == Path(f"etc{h}/node.pem").read_text() for h in NODES))
    before = list(counts)
    wait("more requests", lambda: all(now > then + 100 for now, then in zip(counts, before, strict=True)))
    is_over.set()
    for worker in workers:
        worker.join()
    assert not errors and int(client(1, "shop", password).get("shop:count")) == sum(counts), errors[:3]
    print(f"ok  certificates replaced under {sum(counts)} requests, without an error")


def revocation(password: str) -> None:
    connections = [client(host, "shop", password, single_connection_client=True) for host in NODES]
    assert all(connection.get("shop:open") == b"yes" for connection in connections)
    shell("coterie backup create saved --data .")
    shell("coterie user revoke shop write --type redis --prefix shop: --data .")
    for connection in connections:
        expect("a revoked role", refusal(lambda c=connection: c.get("shop:open")), "NoPermissionError")
    shell("coterie user remove shop --data .")
    for connection in connections:
        expect("a removed user", refusal(connection.ping), "AuthenticationError")


def restored_user(password: str) -> None:
    expect("a restore", shell("coterie backup restore saved --existing keep --data ."), "and 1 user", "admin, grafana")
    # The listing makes the node read its users anew.
    shell("coterie user list --data . --node n1")
    assert client(1, "shop", password).get("shop:open") == b"yes"


def issue_by_openssl(folder: str, node: str, days: int) -> None:
    """As an operator with an authority of its own would."""
    extensions = f"subjectAltName=URI:coterie://shop/{node},IP:10.0.0.{node[1]}\nextendedKeyUsage=serverAuth,clientAuth"
    Path(folder).mkdir()
    Path(f"{folder}/extensions").write_text(extensions)
    shell(f"""cd {folder}; cp ../ca.pem .
        openssl req -new -newkey rsa:2048 -nodes -keyout node.key -subj /CN=anything |
        openssl x509 -req -CA ca.pem -CAkey ../creds/ca.key -days {days} -extfile extensions -out node.pem""")


def impostors() -> None:
    stop(1)
    expect("n2's certificate under n1's name", shell(serve_command(1, "etc2"), 78), "that of n2")
    issue_by_openssl("expired", "n1", -1)
    expect("an expired certificate", shell(serve_command(1, "expired"), 78), "expired at")
    shell("coterie credentials init foreign --config cluster.yaml")
    expect("a client that trusts another authority", refusal(client(2, None, None, "foreign/ca.pem").ping), "verify")
    # The impostor trusts the cluster, so it is the cluster that refuses.
    shell("cat ca.pem >>foreign/nodes/n1/ca.pem; mv n1 n1-real")
    serve(1, "foreign/nodes/n1")
    wait("the refusal", lambda: "refused a connection" in log(2) and "does not trust" in log(1))
    stop(1)
    expect("a node of a foreign authority", log(2), "not signed by an authority that is trusted here")
    issue_by_openssl("own", "n1", 1)
    shell("rm -r n1; mv n1-real n1")
    serve(1, "own", "--config cluster.yaml --http-admin-port 9101")
    wait("n1 serves", lambda: "msg=serving" in log(1))
    expect("a certificate made by openssl", shell("coterie get greetings hello --r all --node n1 --data ."), "world")
    expect("an admin port", shell("coterie cluster status --node n1 --data ."), "as n1 sees it")


def joining() -> None:
    flags = "--join 10.0.0.2:7101 --peer 10.0.0.4:7101 --http 10.0.0.4:8101"
    shell("coterie credentials add creds n4 --host 10.0.0.4")
    with open("n4.log", "w") as file:
        command = f"ip netns exec host4 coterie serve --node n4 --data n4 --insecure {flags}"
        NODES[4] = subprocess.Popen(command.split(), stderr=file)
    wait("the refusal", lambda: "needs a user name" in log(4))
    stop(4)
    expect("a joiner without a certificate", shell("coterie cluster plan --data .", 1), "nothing is staged")
    serve(4, "creds/nodes/n4", flags)
    wait(
        "n4 asks", lambda: subprocess.run("coterie cluster plan --data .".split(), capture_output=True).returncode == 0
    )
    shell("coterie cluster commit --data .; coterie cluster watch --data .")
    expect("a joiner with one", shell("coterie get greetings hello --node 10.0.0.4:7101"), "world")


def main() -> None:
    os.environ["PATH"] = f"{Path(sys.argv[1]).parent}:{os.environ['PATH']}"
    for name in [name for name in os.environ if name.lower().endswith("_proxy") or name.startswith("COTERIE_")]:
        del os.environ[name]
    with tempfile.TemporaryDirectory() as folder:
        os.chdir(folder)
        try:
            set_up()
            password = clients()
            pipelined_logins(password)
            renewal(password)
            revocation(password)
            restored_user(password)
            impostors()
            joining()
        except BaseException:
            for path in sorted(Path().glob("n*.log")):
                print(f"--- {path}", *path.read_text().splitlines()[-15:], sep="\n")
            raise
        finally:
            for node in NODES.values():
                node.kill()


if __name__ == "__main__":
    main()
