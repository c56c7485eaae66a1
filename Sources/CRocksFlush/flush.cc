#include "CRocksFlush.h"

#include <rocksdb/compaction_filter.h>
#include <rocksdb/options.h>

static_assert(__cplusplus >= 201703L, "RocksDB needs C++17");

using namespace rocksdb;

// As RocksDB defines them in db/c.cc. FlushLeisureTests fails if that changes.
struct rocksdb_options_t {
    Options rep;
};
struct rocksdb_compactionfiltercontext_t {
    CompactionFilter::Context rep;
};

namespace {
struct AlsoForFlushes : CompactionFilterFactory {
    std::shared_ptr<CompactionFilterFactory> inner;

    bool ShouldFilterTableFileCreation(TableFileCreationReason reason) const override {
        return reason == TableFileCreationReason::kCompaction || reason == TableFileCreationReason::kFlush;
    }
    std::unique_ptr<CompactionFilter> CreateCompactionFilter(const CompactionFilter::Context &context) override {
        return inner->CreateCompactionFilter(context);
    }
    const char *Name() const override { return inner->Name(); }
};
}  // namespace

void martlet_filter_flushes(rocksdb_options_t *options) {
    auto factory = std::make_shared<AlsoForFlushes>();
    factory->inner = options->rep.compaction_filter_factory;
    options->rep.compaction_filter_factory = factory;
}

bool martlet_is_flush(rocksdb_compactionfiltercontext_t *context) {
    return context->rep.reason == TableFileCreationReason::kFlush;
}
