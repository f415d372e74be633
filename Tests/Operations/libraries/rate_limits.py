"""`limits` and Flask-Limiter on database 0. Requests through different nodes share one limit."""

import flask
import limits
from flask_limiter import Limiter
from libraries.target import Target


def strategies(target: Target) -> None:
    limit = limits.parse("5/day")
    for name, strategy in limits.strategies.STRATEGIES.items():
        limiters = [strategy(limits.storage.storage_from_string(target.url(node))) for node in range(3)]
        assert [limiters[n % 3].hit(limit, name) for n in range(7)] == [True] * 5 + [False] * 2, name
        assert limiters[0].get_window_stats(limit, name).remaining == 0, name
        limiters[1].clear(limit, name)
        assert limiters[2].hit(limit, name), name


def flask_limiter(target: Target) -> None:
    apps = [flask.Flask(__name__) for _ in range(3)]
    for node, app in enumerate(apps):
        app.testing = True
        Limiter(lambda: "ann", app=app, default_limits=["4/day"], storage_uri=target.url(node))
        app.add_url_rule("/", "home", lambda: "hello")
    assert [apps[n % 3].test_client().get("/").status_code for n in range(6)] == [200] * 4 + [429] * 2
