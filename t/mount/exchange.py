# SPDX-License-Identifier: MPL-2.0
"""Swaps two names with RENAME_EXCHANGE. usage: exchange.py A B"""
import ctypes
import os
import sys

AT_FDCWD, RENAME_EXCHANGE = -100, 2
first, second = map(os.fsencode, sys.argv[1:])
if ctypes.CDLL(None, use_errno=True).renameat2(AT_FDCWD, first, AT_FDCWD, second, RENAME_EXCHANGE) < 0:
    sys.exit(os.strerror(ctypes.get_errno()))
