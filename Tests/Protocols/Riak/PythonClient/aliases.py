"""The Python client for Riak was made for older Pythons: names that have moved since. To be imported before it."""

import collections
import collections.abc

for name in dir(collections.abc):
    if name[0].isupper() and not hasattr(collections, name):
        setattr(collections, name, getattr(collections.abc, name))
_namedtuple = collections.namedtuple
collections.namedtuple = lambda name, fields, verbose=False, **more: _namedtuple(name, fields, **more)
