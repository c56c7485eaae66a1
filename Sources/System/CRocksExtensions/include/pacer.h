#pragma once
#include <stdbool.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

/// Gives a `rocksdb_options_t` a rate limiter that calls `wait` before each write of a flush or a compaction, on the
/// thread that writes. RocksDB's C interface offers only its own limiter.
///
/// `release` is called once, when the options and every database that was opened with them are gone.
void rocks_pacer_install(
    void *_Nonnull options, int64_t bytes_per_second, int64_t write_bytes_max, void *_Nonnull state,
    void (*_Nonnull wait)(void *_Nonnull state, int64_t bytes, bool is_flush),
    void (*_Nonnull release)(void *_Nonnull state));

#ifdef __cplusplus
}
#endif
