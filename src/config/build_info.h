// What --version, the logs and the metrics say about this build.
#pragma once

#include <string_view>

#include "base/metrics.h"

namespace etcd::config {

// The commit of the source, short; "Not provided" where it was not built from a git checkout.
std::string_view git_sha();
// The version of etcd++ itself (docs/reference/releases.md); cluster::kServerVersion is the etcd it
// speaks.
std::string_view product_version();
// Adds etcdpp_build_info.
void add_build_info(base::Metrics& metrics);

// Where etcd names the Go release that it was built with.
#if defined(__clang__)
inline constexpr std::string_view kToolchain = "none (C++23, clang++ " __clang_version__ ")";
#else
inline constexpr std::string_view kToolchain = "none (C++23, g++ " __VERSION__ ")";
#endif

inline constexpr std::string_view kOs = "linux";
#if defined(__x86_64__)
inline constexpr std::string_view kArch = "amd64";
#elif defined(__aarch64__)
inline constexpr std::string_view kArch = "arm64";
#elif defined(__powerpc64__) && defined(__LITTLE_ENDIAN__)
inline constexpr std::string_view kArch = "ppc64le";
#elif defined(__s390x__)
inline constexpr std::string_view kArch = "s390x";
#else
#error "etcd supports amd64, arm64, ppc64le and s390x"
#endif

}  // namespace etcd::config
