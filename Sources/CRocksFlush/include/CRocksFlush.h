// What RocksDB can do, but its C interface does not offer.
#pragma once
#include <stdbool.h>

#ifdef __cplusplus
extern "C" {
#endif

struct rocksdb_options_t;
struct rocksdb_compactionfiltercontext_t;

/// Shows the rows of flushes, too, to the compaction filter factory that the options have.
void martlet_filter_flushes(struct rocksdb_options_t *options);

/// Whether a filter is being created for a flush, not for a compaction.
bool martlet_is_flush(struct rocksdb_compactionfiltercontext_t *context);

#ifdef __cplusplus
}
#endif
