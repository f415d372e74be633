"""Django's cache and sessions on database 1."""

import django
import redis
from django.conf import settings
from django.contrib.sessions.backends.cache import SessionStore
from django.core.cache import caches
from libraries.target import Target
from local import wait


def configure(target: Target) -> None:
    if settings.configured:
        return
    backend = "django.core.cache.backends.redis.RedisCache"
    places = {name: {"BACKEND": backend, "LOCATION": target.url(n, 1)} for n, name in enumerate(["default", "other"])}
    settings.configure(SECRET_KEY="only for this test", CACHES=places)
    django.setup()


def cache(target: Target) -> None:
    configure(target)
    one, other = caches["default"], caches["other"]
    values = {f"page:{n}": {"number": n} for n in range(50)}
    assert one.set_many(values, timeout=600) == [] and other.get_many(values) == values
    assert one.add("hits", 1) and not other.add("hits", 9)
    assert (other.incr("hits", 4), one.decr("hits"), one.get_or_set("hits", 0)) == (5, 4, 4)
    one.delete_many(["page:0", "page:1"])
    assert len(other.get_many(values)) == 48
    assert one.touch("page:2", None) and one.touch("page:3", 1) and not one.touch("page:0")
    wait("a cached page expires", lambda: not other.has_key("page:3"))
    beside = redis.Redis.from_url(target.url(2))
    beside.set("in-database-0", 1)
    one.clear()
    assert other.get_many([*values, "hits"]) == {} and beside.exists("in-database-0")


def sessions(target: Target) -> None:
    configure(target)
    session = SessionStore()
    session["user"] = "ann"
    session.save()
    first = session.session_key
    assert SessionStore(first)["user"] == "ann"
    session.cycle_key()
    second = session.session_key
    assert not session.exists(first) and SessionStore(second)["user"] == "ann"
    session.flush()
    assert not session.exists(second)
