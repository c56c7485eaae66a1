"""The parts of tools/web."""
