"""What the workers of RQ and Celery run."""

from celery import Celery

app = Celery("tasks")


def square(number: int) -> int:
    return number * number


@app.task
def invert(number: int) -> float:
    return 1 / number


@app.task
def total(numbers: list[float]) -> float:
    return sum(numbers)
