# SPDX-License-Identifier: MPL-2.0
"""Sets an extended attribute through libdfs, where no kernel checks it. Usage: set_xattr.py PATH NAME HEX"""
import ctypes
import sys


class At(ctypes.Structure):
    _fields_ = [("inode", ctypes.c_uint64), ("path", ctypes.c_char_p)]


library = ctypes.CDLL("libdfs.so.0")
library.dfs_open.restype = ctypes.c_void_p
error = ctypes.create_string_buffer(1024)
handle = ctypes.c_void_p(library.dfs_open(ctypes.create_string_buffer(256), error))
value = bytes.fromhex(sys.argv[3])
code = library.dfs_xattr_set(handle, At(0, sys.argv[1].encode()), sys.argv[2].encode(), value,
                             ctypes.c_size_t(len(value)), 0, error)
library.dfs_close(ctypes.byref(handle))
sys.exit(code and ctypes.string_at(ctypes.addressof(error) + 4).decode())
