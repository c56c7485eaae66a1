#!/usr/bin/env python3
"""Runs a command so that the CPU time of all its descendants can be counted: reaper.py COMMAND...

Nodes and browsers outlive the processes that start them, so their time would be credited to init. This process adopts
them instead.
"""

import ctypes
import os
import signal
import sys

PR_SET_CHILD_SUBREAPER = 36


def main() -> int:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
    # Ctrl-C reaches the whole process group, and the command decides when to exit.
    signal.signal(signal.SIGINT, lambda *_: None)
    child = os.posix_spawnp(sys.argv[1], sys.argv[1:], os.environ, setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
    while True:
        pid, status = os.wait()
        if pid == child:
            code = os.waitstatus_to_exitcode(status)
            return code if code >= 0 else 128 - code


if __name__ == "__main__":
    sys.exit(main())
