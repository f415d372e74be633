"""A real Prometheus scrapes three nodes, and an alert fires when two die. Usage: alerts.py COTERIE"""

import json
import re
import socket
import subprocess
import sys
import urllib.parse
from pathlib import Path

from local import Cluster, cluster, expect, http, wait

DOCS = Path(__file__).resolve().parents[2] / "docs" / "operating"


def check_text(port: int) -> None:
    text = http(port, "/metrics")[1]
    subprocess.run(["promtool", "check", "metrics"], input=text, text=True, check=True)
    subprocess.run(["promtool", "check", "rules", "--lint-fatal", DOCS / "alerts.yml"], check=True)
    # Only a node with credentials has a certificate.
    served = {*re.findall(r"# TYPE (\w+)", text), "coterie_certificate_remaining_seconds"}
    documented = set(re.findall(r"`((?:coterie|process)_\w+)", (DOCS / "monitoring.md").read_text()))
    assert served == documented, f"served or documented, and not both: {served ^ documented}"
    used = {name.removesuffix("_bucket") for name in re.findall(r"coterie_\w+", (DOCS / "alerts.yml").read_text())}
    assert used <= served, f"alerts use metrics that are not served: {used - served}"


def query(prometheus: int, expression: str) -> list[str]:
    status, body = http(prometheus, "/api/v1/query?query=" + urllib.parse.quote(expression))
    return [sample["value"][1] for sample in json.loads(body)["data"]["result"]] if status == 200 else []


def watch(nodes: Cluster, ports: list[int], prometheus: int) -> None:
    wait("all nodes are scraped and ready", lambda: query(prometheus, "sum(coterie_ready)") == ["3"])
    redis = str(nodes.ports("redis")[0])
    subprocess.run(["redis-cli", "-p", redis, "-r", "500", "GET", "busy"], stdout=subprocess.DEVNULL, check=True)
    served = 'sum(coterie_requests_total{protocol="redis",outcome="ok"})'
    wait("requests are counted", lambda: query(prometheus, served) == ["500"])
    assert float(query(prometheus, "min(coterie_fsync_duration_seconds_count)")[0]) > 0
    expect("the hot key", nodes.run("cluster hot"), "/busy")
    expect("the slow log", nodes.run("cluster slow"), "/busy", "get")

    nodes.run("local kill n3")
    wait("one death leaves the others ready", lambda: query(prometheus, "sum(coterie_peer_up)") == ["2"])
    assert http(ports[0], "/ready") == (200, "ready\n")
    assert not query(prometheus, 'ALERTS{alertname="CoterieQuorumLost"}')
    nodes.run("local kill n2")
    firing = 'ALERTS{alertname="CoterieQuorumLost",alertstate="firing"}'
    wait("two deaths fire the alert", lambda: query(prometheus, firing))
    assert http(ports[0], "/live") == (200, "live\n")
    expect("not ready", str(http(ports[0], "/ready")), "503", "256 partitions lack a quorum: 2 of 3 members")
    expect("cluster status", nodes.run("cluster status", status=5), "256 of 256 partitions lack a quorum")
    nodes.run("local start n2")
    wait("a return ends the alert", lambda: not query(prometheus, firing))


def main() -> None:
    with cluster(Path(sys.argv[1]), 3, "--replication-slow-request 0s") as nodes, socket.socket() as free:
        ports = nodes.ports("http")
        check_text(ports[0])
        scrape = {"job_name": "coterie", "static_configs": [{"targets": [f"127.0.0.1:{port}" for port in ports]}]}
        config = {
            "global": {"scrape_interval": "1s", "evaluation_interval": "1s"},
            "rule_files": [str(DOCS / "alerts.yml")],
            "scrape_configs": [scrape],
        }
        (nodes.folder / "prometheus.yml").write_text(json.dumps(config))
        free.bind(("127.0.0.1", 0))
        port = free.getsockname()[1]
        free.close()
        flags = ["--config.file=prometheus.yml", "--storage.tsdb.path=series", "--log.level=error"]
        flags.append(f"--web.listen-address=127.0.0.1:{port}")
        with subprocess.Popen(["prometheus", *flags], cwd=nodes.folder) as process:
            try:
                watch(nodes, ports, port)
            finally:
                process.terminate()


if __name__ == "__main__":
    main()
