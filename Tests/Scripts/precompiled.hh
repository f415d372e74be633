// The C++ headers that BoringSSL's files include. Parsing them takes half of the time to compile one, so the Makefile precompiles them.
#include <algorithm>
#include <array>
#include <atomic>
#include <functional>
#include <iterator>
#include <limits>
#include <memory>
#include <optional>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
