#include "server/pprof/profile.h"

#include <initializer_list>
#include <limits>
#include <map>
#include <utility>

#include "base/wire.h"

namespace etcd::server::pprof {

namespace {

enum ProfileField : std::uint8_t {
  kSampleTypeField = 1,
  kSampleField = 2,
  kMappingField = 3,
  kLocationField = 4,
  kFunctionField = 5,
  kStringField = 6,
  kTimeField = 9,
  kDurationField = 10,
  kPeriodTypeField = 11,
  kPeriodField = 12,
};

constexpr std::uint64_t kMappingId = 1;

// Encodes a message whose fields are all integers, given as pairs of field number and value.
std::string integer_message(std::initializer_list<std::pair<std::uint32_t, std::uint64_t>> fields) {
  std::string out;
  for (const auto& [number, value] : fields) base::WireWriter(out).varint_if(number, value);
  return out;
}

// Strings, functions and locations are written when they are first used; protobuf allows any order
// of fields.
class ProfileEncoder {
 public:
  explicit ProfileEncoder(const Symbols& symbols) : symbols_(symbols) { string_index(""); }

  std::string encode(const Profile& profile) && {
    constexpr std::uint32_t kId = 1, kMemoryLimit = 3, kFileName = 5, kHasFunctions = 7;
    writer_.bytes(kMappingField,
                  integer_message({{kId, kMappingId},
                                   {kMemoryLimit, std::numeric_limits<std::int64_t>::max()},
                                   {kFileName, string_index("etcd")},
                                   {kHasFunctions, 1}}));
    for (const auto& type : profile.value_types) writer_.bytes(kSampleTypeField, value_type(type));
    writer_.bytes(kPeriodTypeField, value_type(profile.period_type));
    writer_.int64(kPeriodField, profile.period);
    writer_.int64_if(kTimeField, profile.wall_ns);
    writer_.int64_if(kDurationField, profile.duration.count());
    for (const Profile::Sample& sample : profile.samples) write_sample(sample);
    return std::move(out_);
  }

 private:
  std::string value_type(const Profile::ValueType& type) {
    constexpr std::uint32_t kType = 1, kUnit = 2;
    return integer_message({{kType, string_index(type.name)}, {kUnit, string_index(type.unit)}});
  }

  void write_sample(const Profile::Sample& sample) {
    constexpr std::uint32_t kLocationId = 1, kValue = 2, kLabel = 3, kKey = 1, kText = 2;
    std::string message;
    base::WireWriter fields(message);
    for (const std::uintptr_t address : sample.stack)
      fields.varint(kLocationId, location_id(address));
    for (const std::int64_t value : sample.values) fields.int64(kValue, value);
    if (!sample.thread.empty())
      fields.bytes(kLabel, integer_message({{kKey, string_index("thread")},
                                            {kText, string_index(sample.thread)}}));
    writer_.bytes(kSampleField, message);
  }

  std::uint64_t location_id(std::uintptr_t address) {
    const auto [entry, is_new] = locations_.try_emplace(address, locations_.size() + 1);
    if (!is_new) return entry->second;
    constexpr std::uint32_t kId = 1, kMapping = 2, kAddress = 3, kLine = 4, kFunctionId = 1;
    std::string message =
        integer_message({{kId, entry->second}, {kMapping, kMappingId}, {kAddress, address}});
    if (const std::string_view name = symbols_.name_at(address); !name.empty())
      base::WireWriter(message).bytes(kLine, integer_message({{kFunctionId, function_id(name)}}));
    writer_.bytes(kLocationField, message);
    return entry->second;
  }

  std::uint64_t function_id(std::string_view name) {
    const auto [entry, is_new] = functions_.try_emplace(name, functions_.size() + 1);
    if (!is_new) return entry->second;
    constexpr std::uint32_t kId = 1, kName = 2, kSystemName = 3;
    const std::uint64_t text = string_index(name);
    writer_.bytes(kFunctionField,
                  integer_message({{kId, entry->second}, {kName, text}, {kSystemName, text}}));
    return entry->second;
  }

  std::uint64_t string_index(std::string_view text) {
    const auto [entry, is_new] = strings_.try_emplace(text, strings_.size());
    if (is_new) writer_.bytes(kStringField, text);
    return entry->second;
  }

  const Symbols& symbols_;
  std::string out_;
  base::WireWriter writer_{out_};
  std::map<std::string_view, std::uint64_t> strings_;
  std::map<std::string_view, std::uint64_t> functions_;
  std::map<std::uintptr_t, std::uint64_t> locations_;
};

}  // namespace

std::string encode(const Profile& profile, const Symbols& symbols) {
  return ProfileEncoder(symbols).encode(profile);
}

}  // namespace etcd::server::pprof
