// A server's lists of certificates must never crash the doctor, whatever they say.
#include <cstdint>
#include <string_view>

#include "doctor/diagnosis.h"
#include "doctor/report.h"
#include "doctor/tls_facts.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::doctor;
  const auto tls = tls_facts_in({reinterpret_cast<const char*>(data), size});
  if (!tls) return 0;
  const MemberFacts member{.state = MemberState{}, .pages = DebugPages{.tls = *tls}};
  const Facts facts{.members = {member, member}};
  (void)report_json(facts, diagnose(facts));
  return 0;
}
