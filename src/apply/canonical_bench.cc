// What the canonical encoding costs a proposal: the check of each request, and the rewrite of one
// that fails it.
#include <benchmark/benchmark.h>

#include <string>

#include "apply/canonical.h"
#include "apply/testing/encode.h"

namespace etcd::apply {
namespace {

// A Put of 256 bytes, or the transaction with which Kubernetes updates an object.
std::string typical(RequestKind kind) {
  const std::string value(256, 'v');
  RangeRequest range;
  PutRequest put;
  Compare compare;
  range.key = put.key = compare.key = "/registry/pods/default/web-0";
  put.value = value;
  if (kind == RequestKind::kPut) return testing::encode(put);
  compare.target = CompareTarget::kMod;
  compare.operand = Compare::Operand::kMod;
  compare.number = 1'000'000;
  return testing::TxnBuilder().compare(compare).success(put).failure(range).bytes();
}

void check(benchmark::State& state, RequestKind kind) {
  const std::string request = typical(kind);
  while (state.KeepRunning()) benchmark::DoNotOptimize(is_canonical(kind, request));
}
BENCHMARK_CAPTURE(check, put, RequestKind::kPut);
BENCHMARK_CAPTURE(check, txn, RequestKind::kTxn);

void rewrite(benchmark::State& state, RequestKind kind) {
  const std::string request = typical(kind);
  while (state.KeepRunning()) benchmark::DoNotOptimize(to_canonical(kind, request));
}
BENCHMARK_CAPTURE(rewrite, put, RequestKind::kPut);
BENCHMARK_CAPTURE(rewrite, txn, RequestKind::kTxn);

}  // namespace
}  // namespace etcd::apply
