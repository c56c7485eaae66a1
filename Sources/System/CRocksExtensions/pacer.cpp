#include "pacer.h"

#include <rocksdb/options.h>
#include <rocksdb/rate_limiter.h>

#include <memory>

namespace {

using rocksdb::Env;

class Pacer final : public rocksdb::RateLimiter {
public:
    using Wait = void (*)(void *, int64_t, bool);

    Pacer(int64_t bytes_per_second, int64_t write_bytes_max, std::shared_ptr<void> state, Wait wait)
        : bytes_per_second_(bytes_per_second), write_bytes_max_(write_bytes_max), state_(std::move(state)), wait_(wait) {}

    using RateLimiter::Request;

    // RocksDB raises the priority of compactions too, while they hold up writes.
    void Request(const int64_t bytes, const Env::IOPriority priority, rocksdb::Statistics *) override {
        wait_(state_.get(), bytes, priority != Env::IO_LOW);
    }

    int64_t GetSingleBurstBytes() const override { return write_bytes_max_; }
    int64_t GetBytesPerSecond() const override { return bytes_per_second_; }

    // The database itself calls none of these.
    void SetBytesPerSecond(int64_t) override {}
    int64_t GetTotalBytesThrough(const Env::IOPriority) const override { return 0; }
    int64_t GetTotalRequests(const Env::IOPriority) const override { return 0; }

private:
    const int64_t bytes_per_second_, write_bytes_max_;
    const std::shared_ptr<void> state_;
    const Wait wait_;
};

}  // namespace

void rocks_pacer_install(
    void *options, int64_t bytes_per_second, int64_t write_bytes_max, void *state, Pacer::Wait wait,
    void (*release)(void *)) {
    // A rocksdb_options_t has one member, the C++ options.
    static_cast<rocksdb::Options *>(options)->rate_limiter =
        std::make_shared<Pacer>(bytes_per_second, write_bytes_max, std::shared_ptr<void>(state, release), wait);
}
