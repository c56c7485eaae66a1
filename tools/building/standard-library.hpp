// The C++ headers that BoringSSL includes. tools/build precompiles them, which halves the compile time of both copies.
#include <algorithm>
#include <array>
#include <atomic>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <ranges>
#include <string_view>
#include <type_traits>
#include <utility>
#include <version>
