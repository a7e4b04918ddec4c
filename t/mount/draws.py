# SPDX-License-Identifier: MPL-2.0
"""Makes the named choices of a search, and lets the command line restrict them."""
import random


class Draws:
    """Deals each choice from a shuffled deck, so that a short run meets all values.

    A word NAME=VALUE or NAME=VALUE,VALUE replaces the values of that choice."""

    def __init__(self, seed, words):
        self.random = random.Random(seed)
        self.restricted = {name: values.split(",") for name, values in (word.split("=") for word in words)}
        self.decks = {}

    def __call__(self, name, *values, deck=""):
        """Each DECK of a name is dealt separately, so that it meets all values too."""
        cards = self.decks.setdefault((name, deck), [])
        if not cards:
            cards += map(type(values[0]), self.restricted.get(name, values))
            self.random.shuffle(cards)
        return cards.pop()
