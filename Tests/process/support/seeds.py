"""Seeds for the slow tests. CI's own seeds are fixed, so that a run can be repeated."""

import secrets


def fresh_seeds(count):
    """Consecutive seeds from a random start. A failure prints its seed and its story."""
    first = 1_000 + secrets.randbelow(10**9)
    print(f"seeds {first}-{first + count - 1}")
    return list(range(first, first + count))
