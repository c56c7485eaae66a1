#include "info_log.h"

#include <rocksdb/options.h>

#include <memory>

namespace {

class NullLogger final : public rocksdb::Logger {
public:
    NullLogger() : Logger(rocksdb::InfoLogLevel::HEADER_LEVEL) {}

    void Logv(const char *, va_list) override {}
    void Logv(const rocksdb::InfoLogLevel, const char *, va_list) override {}
};

}  // namespace

void rocks_info_log_disable(void *options) {
    // A rocksdb_options_t has one member, the C++ options.
    static_cast<rocksdb::Options *>(options)->info_log = std::make_shared<NullLogger>();
}
