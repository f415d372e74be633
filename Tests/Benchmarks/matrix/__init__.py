"""The parts of `make bench` (bench.py)."""
