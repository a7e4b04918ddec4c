# SPDX-License-Identifier: MPL-2.0
"""A task with a planted fault, which tests the engine of the failure sweep."""
import itertools

from engine import Task, main
from state import connect

RUNS = itertools.count()


def failure_as_absence(place):
    """The clean run makes many more requests than the others, as it may with cold caches on a busy machine."""
    try:
        for _ in range(1 if next(RUNS) else 200):
            connect("anna").stat(place.top)
    except OSError:
        return "absent"
    return "present"


main([Task("fewer-requests", lambda place: None, failure_as_absence)])
