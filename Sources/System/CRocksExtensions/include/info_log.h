#pragma once

#ifdef __cplusplus
extern "C" {
#endif

/// Gives a `rocksdb_options_t` a logger that discards everything, so that the database creates no `LOG` file.
void rocks_info_log_disable(void *_Nonnull options);

#ifdef __cplusplus
}
#endif
