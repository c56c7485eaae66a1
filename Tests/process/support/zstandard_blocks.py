"""Reads the blocks of a RocksDB table file that are compressed with Zstandard."""

import ctypes
import re

MAGIC = b"\x28\xb5\x2f\xfd"
BLOCK_BYTES_MAX = 4 << 20


def zstandard_blocks(table: bytes) -> list[bytes]:
    """The decompressed blocks. Other bytes that happen to start like one are skipped."""
    library = ctypes.CDLL("libzstd.so.1")
    measure, decompress = library.ZSTD_findFrameCompressedSize, library.ZSTD_decompress
    buffer = [ctypes.c_char_p, ctypes.c_size_t]
    measure.argtypes, decompress.argtypes = buffer, buffer * 2
    # Error codes are negative.
    measure.restype = decompress.restype = ctypes.c_ssize_t
    output = ctypes.create_string_buffer(BLOCK_BYTES_MAX)
    blocks = []
    for found in re.finditer(re.escape(MAGIC), table):
        rest = table[found.start() : found.start() + BLOCK_BYTES_MAX]
        if (size := measure(rest, len(rest))) > 0 and (count := decompress(output, len(output), rest, size)) > 0:
            blocks.append(ctypes.string_at(output, count))
    return blocks
