#include "gateway/messages.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <array>
#include <limits>

#include "base/check.h"
#include "gateway/base64_breaks.h"
#include "gateway/field_walk.h"
#include "proto/auth_service.pb.h"
#include "proto/cluster.pb.h"
#include "proto/election.pb.h"
#include "proto/kv_service.pb.h"
#include "proto/lease.pb.h"
#include "proto/lock.pb.h"
#include "proto/maintenance.pb.h"
#include "proto/watch.pb.h"

namespace etcd::gateway {

namespace pb = google::protobuf;

namespace {

// A message of each file: naming it makes the linker take the file.
std::array<const pb::Descriptor*, 8> one_of_each_file() {
  return {etcdserverpb::RangeRequest::descriptor(),      etcdserverpb::WatchRequest::descriptor(),
          etcdserverpb::LeaseGrantRequest::descriptor(), etcdserverpb::MemberListRequest::descriptor(),
          etcdserverpb::StatusRequest::descriptor(),     etcdserverpb::AuthEnableRequest::descriptor(),
          v3lockpb::LockRequest::descriptor(),           v3electionpb::CampaignRequest::descriptor()};
}

// The library shows where it was in lines of their own, and begins with a place that may be nowhere.
std::string first_words(std::string text) {
  text.resize(std::min(text.find('\n'), text.size()));
  constexpr std::string_view kNowhere = ": ";
  return text.starts_with(kNowhere) ? text.substr(kNowhere.size()) : text;
}

bool may_have_breaks(std::string_view json) {
  return json.find("\\n") != std::string_view::npos || json.find("\\r") != std::string_view::npos || json.find("\\u000") != std::string_view::npos;
}

// True if a list may have another list in it: a comma before a list is one between items.
bool may_nest_lists(std::string_view json) {
  for (std::size_t at = 0; (at = json.find('[', at)) != std::string_view::npos; ++at) {
    const std::size_t before = json.substr(0, at).find_last_not_of(" \t\r\n");
    if (before != std::string_view::npos && (json[before] == '[' || json[before] == ','))
      return true;
  }
  return false;
}

// The library drops null and empty lists from a list: a transaction would lose a condition without
// a word. Go refuses them. In fields that the message does not have, anything may stand.
Status check_items(std::string_view json, const pb::Descriptor& type) {
  if (json.find("null") == std::string_view::npos && !may_nest_lists(json)) return {};
  FieldWalk walk(json, type);
  while (const auto piece = walk.next()) {
    const char first = piece->text.front();
    if (!piece->is_in_list || piece->field == nullptr || (first != 'n' && first != '[')) continue;
    return fail(Errc::kInvalid, "proto: (" + std::string(piece->field->name()) + "): unexpected " +
                                    (first == 'n' ? "null" : "list") + " in a list");
  }
  return {};
}

// The object of an item like {} takes 30 times the bytes of its text.
bool has_many_items(std::string_view json) {
  constexpr std::ptrdiff_t kMaxItemsInObject = 10'000;
  return std::ranges::count(json, ',') > kMaxItemsInObject;
}

// Makes no message object. The fields keep the order of the text, and their default values.
Result<std::string> transcode(std::string_view json, const pb::Descriptor& type,
                              const pb::util::JsonParseOptions& options) {
  const std::string prefix = "type.googleapis.com";
  const std::unique_ptr<pb::util::TypeResolver> types(
      pb::util::NewTypeResolverForDescriptorPool(prefix, type.file()->pool()));
  std::string encoded;
  const std::string url = prefix + "/" + std::string(type.full_name());
  const auto status =
      pb::util::JsonToBinaryString(types.get(), url, {json.data(), json.size()}, &encoded, options);
  if (status.ok()) return encoded;
  return fail(Errc::kInvalid, "proto: " + first_words(std::string(status.message())));
}

}  // namespace

MessageType::MessageType(const pb::Descriptor& descriptor)
    : prototype_(pb::MessageFactory::generated_factory()->GetPrototype(&descriptor)) {
  CHECK(prototype_ != nullptr, descriptor.full_name());
}

// By way of a message object, so that the bytes are those that any client would have sent.
Result<std::string> MessageType::encode(std::string_view json) const {
  const std::unique_ptr<pb::Message> message(prototype_->New());
  TRY(check_items(json, *message->GetDescriptor()));
  pb::util::JsonParseOptions options;
  options.ignore_unknown_fields = true;
  std::string unbroken;
  if (may_have_breaks(json)) json = unbroken = without_base64_breaks(json, *message->GetDescriptor());
  if (has_many_items(json)) return transcode(json, *message->GetDescriptor(), options);
  const auto status = pb::util::JsonStringToMessage({json.data(), json.size()}, message.get(), options);
  if (!status.ok()) return fail(Errc::kInvalid, "proto: " + first_words(std::string(status.message())));
  return message->SerializeAsString();
}

Result<std::string> MessageType::to_json(std::string_view encoded) const {
  const std::unique_ptr<pb::Message> message(prototype_->New());
  const bool fits = encoded.size() <= std::numeric_limits<int>::max();
  if (!fits || !message->ParsePartialFromArray(encoded.data(), static_cast<int>(encoded.size()))) {
    return fail(Errc::kInvalid, "not a message of type " + std::string(message->GetTypeName()));
  }
  pb::util::JsonPrintOptions options;
  options.preserve_proto_field_names = true;
  std::string json;
  const auto status = pb::util::MessageToJsonString(*message, &json, options);
  if (!status.ok()) return fail(Errc::kInvalid, std::string(status.message()));
  return json;
}

Messages::Messages() {
  for (const pb::Descriptor* message : one_of_each_file()) {
    const pb::FileDescriptor& file = *message->file();
    for (int i = 0; i < file.service_count(); ++i) {
      const pb::ServiceDescriptor& service = *file.service(i);
      for (int j = 0; j < service.method_count(); ++j) {
        const pb::MethodDescriptor& method = *service.method(j);
        by_method_.emplace(
            "/" + std::string(service.full_name()) + "/" + std::string(method.name()),
            MethodMessages{MessageType(*method.input_type()), MessageType(*method.output_type())});
      }
    }
  }
}

Messages::~Messages() = default;

const MethodMessages& Messages::of(std::string_view method) const {
  const auto found = by_method_.find(std::string(method));
  CHECK(found != by_method_.end(), method);
  return found->second;
}

}  // namespace etcd::gateway
