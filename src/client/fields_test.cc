// Compares the client's messages with the definitions in src/proto, from which the server is built.
#include "client/fields.h"

#include <google/protobuf/descriptor.h>
#include <google/protobuf/descriptor.pb.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <string>

namespace etcd::client {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

// The fields that only etcd++ has are not in the protocol's files.
constexpr int kOwnField = 100;

template <typename T>
struct Element {
  using Type = T;
  static constexpr bool kIsRepeated = false;
};
template <typename T>
struct Element<std::optional<T>> : Element<T> {};
template <typename T>
struct Element<std::vector<T>> {
  using Type = T;
  static constexpr bool kIsRepeated = true;
};

template <typename T>
FieldDescriptor::Type proto_type_of() {
  if (std::is_same_v<T, bool>) return FieldDescriptor::TYPE_BOOL;
  if (std::is_same_v<T, std::int64_t>) return FieldDescriptor::TYPE_INT64;
  if (std::is_same_v<T, std::uint64_t>) return FieldDescriptor::TYPE_UINT64;
  if (std::is_same_v<T, std::uint32_t>) return FieldDescriptor::TYPE_UINT32;
  if (std::is_same_v<T, std::string>) return FieldDescriptor::TYPE_STRING;
  // The filters of a watch are plain numbers.
  if (std::is_enum_v<T> || std::is_same_v<T, std::int32_t>) return FieldDescriptor::TYPE_ENUM;
  return FieldDescriptor::TYPE_MESSAGE;
}

using Checked = std::set<std::string>;

template <typename Message>
void check_message(const Descriptor& descriptor, Checked& checked);

class FieldChecker {
 public:
  FieldChecker(const Descriptor& descriptor, Checked& checked)
      : descriptor_(descriptor), checked_(checked) {}

  template <typename T>
  void operator()(int number, std::string_view name, const T&) {
    using Type = typename Element<T>::Type;
    const FieldDescriptor* const field =
        check(number, name, proto_type_of<Type>(), Element<T>::kIsRepeated);
    if constexpr (std::is_class_v<Type> && !std::is_same_v<Type, std::string>) {
      if (field != nullptr && field->message_type() != nullptr)
        check_message<Type>(*field->message_type(), checked_);
    }
  }
  template <typename T>
  void bytes(int number, std::string_view name, const T&) {
    check(number, name, FieldDescriptor::TYPE_BYTES, Element<T>::kIsRepeated);
  }

  void expect_all_fields() const {
    for (int i = 0; i < descriptor_.field_count(); ++i) {
      const FieldDescriptor& field = *descriptor_.field(i);
      if (!seen_.contains(field.number())) checked_.insert("missing " + field.full_name());
    }
  }

 private:
  const FieldDescriptor* check(int number, std::string_view name, FieldDescriptor::Type type,
                               bool is_repeated) {
    SCOPED_TRACE(descriptor_.name() + "." + std::string(name));
    const FieldDescriptor* const field = descriptor_.FindFieldByNumber(number);
    EXPECT_EQ(field == nullptr, number == kOwnField);
    if (field == nullptr) return nullptr;
    seen_.insert(number);
    EXPECT_EQ(field->name(), name);
    EXPECT_EQ(field->type(), type);
    // A nested transaction is in a vector only because its type is incomplete there.
    EXPECT_EQ(field->is_repeated(), is_repeated && !name.ends_with("_txn"));
    return field;
  }

  const Descriptor& descriptor_;
  Checked& checked_;
  std::set<int> seen_;
};

template <typename Message>
void check_message(const Descriptor& descriptor, Checked& checked) {
  if (!checked.insert(descriptor.full_name() + " " + typeid(Message).name()).second) return;
  FieldChecker checker(descriptor, checked);
  Message message;
  each_field(message, checker);
  if constexpr (std::is_same_v<Message, Compare>) {
    for (const auto target : {CompareTarget::kCreate, CompareTarget::kMod, CompareTarget::kValue,
                              CompareTarget::kLease}) {
      message.target = target;
      each_field(message, checker);
    }
  }
  checker.expect_all_fields();
}

class FieldsTest : public ::testing::Test {
 protected:
  void SetUp() override {
    google::protobuf::FileDescriptorSet set;
    std::ifstream input(ETCD_PROTO_DESCRIPTORS, std::ios::binary);
    ASSERT_TRUE(set.ParseFromIstream(&input));
    for (const auto& definition : set.file()) {
      const auto* const file = pool_.BuildFile(definition);
      ASSERT_NE(file, nullptr);
      if (file->package() == "etcdserverpb" && file->service_count() > 0) files_.push_back(file);
    }
    ASSERT_EQ(files_.size(), 6u);
  }

  template <typename Request, typename Response>
  void check_method(std::string_view path) {
    std::string name(path.substr(1));
    std::ranges::replace(name, '/', '.');
    const auto* const method = pool_.FindMethodByName(name);
    ASSERT_NE(method, nullptr) << name;
    checked_.insert(name);
    check_message<Request>(*method->input_type(), checked_);
    check_message<Response>(*method->output_type(), checked_);
  }
  template <typename... Requests>
  void check_requests() {
    (check_method<Requests, typename Requests::Response>(Requests::kMethod.path), ...);
  }

  // Returns the methods and fields of the protocol that the client lacks.
  std::set<std::string> missing() const {
    std::set<std::string> names;
    for (const std::string& entry : checked_) {
      if (entry.starts_with("missing ")) names.insert(entry.substr(entry.find(' ') + 1));
    }
    for (const auto* file : files_) {
      const auto& service = *file->service(0);
      for (int i = 0; i < service.method_count(); ++i) {
        const std::string& name = service.method(i)->full_name();
        if (!checked_.contains(name)) names.insert(name);
      }
    }
    return names;
  }

  template <typename Enum>
  void check_enum(const std::string& name,
                  const std::vector<std::pair<Enum, std::string>>& values) {
    const auto* const descriptor = pool_.FindEnumTypeByName(name);
    ASSERT_NE(descriptor, nullptr) << name;
    EXPECT_EQ(descriptor->value_count(), static_cast<int>(values.size())) << name;
    for (const auto& [value, text] : values) {
      const auto* const found = descriptor->FindValueByNumber(static_cast<int>(value));
      EXPECT_EQ(found != nullptr ? found->name() : "", text) << name;
    }
  }

 private:
  google::protobuf::DescriptorPool pool_;
  std::vector<const google::protobuf::FileDescriptor*> files_;
  Checked checked_;
};

TEST_F(FieldsTest, HasTheNumbersNamesAndTypesOfTheProtocol) {
  check_requests<RangeRequest, RangeStreamRequest, PutRequest, DeleteRangeRequest, TxnRequest,
                 CompactionRequest, LeaseGrantRequest, LeaseRevokeRequest, LeaseTimeToLiveRequest,
                 LeaseLeasesRequest, MemberListRequest, MemberAddRequest, MemberRemoveRequest,
                 MemberUpdateRequest, MemberPromoteRequest, AlarmRequest, StatusRequest,
                 DefragmentRequest, HashKVRequest, SnapshotRequest, MoveLeaderRequest,
                 DowngradeRequest, AuthEnableRequest, AuthDisableRequest, AuthStatusRequest,
                 AuthenticateRequest, AuthUserAddRequest, AuthUserGetRequest, AuthUserListRequest,
                 AuthUserDeleteRequest, AuthUserChangePasswordRequest, AuthUserGrantRoleRequest,
                 AuthUserRevokeRoleRequest, AuthRoleAddRequest, AuthRoleGetRequest,
                 AuthRoleListRequest, AuthRoleDeleteRequest, AuthRoleGrantPermissionRequest,
                 AuthRoleRevokePermissionRequest>();
  check_method<WatchRequest, WatchResponse>("/etcdserverpb.Watch/Watch");
  check_method<LeaseKeepAliveRequest, LeaseKeepAliveResponse>("/etcdserverpb.Lease/LeaseKeepAlive");
  // Hash is for etcd's own tests, and only servers set the hashed passwords.
  const std::set<std::string> omitted = {
      "etcdserverpb.Maintenance.Hash", "etcdserverpb.AuthUserAddRequest.hashedPassword",
      "etcdserverpb.AuthUserChangePasswordRequest.hashedPassword"};
  EXPECT_EQ(missing(), omitted);
}

TEST_F(FieldsTest, HasTheEnumValuesOfTheProtocol) {
  check_enum<SortOrder>("etcdserverpb.RangeRequest.SortOrder", {{SortOrder::kNone, "NONE"},
                                                                {SortOrder::kAscend, "ASCEND"},
                                                                {SortOrder::kDescend, "DESCEND"}});
  check_enum<SortTarget>("etcdserverpb.RangeRequest.SortTarget", {{SortTarget::kKey, "KEY"},
                                                                  {SortTarget::kVersion, "VERSION"},
                                                                  {SortTarget::kCreate, "CREATE"},
                                                                  {SortTarget::kMod, "MOD"},
                                                                  {SortTarget::kValue, "VALUE"}});
  check_enum<CompareResult>("etcdserverpb.Compare.CompareResult",
                            {{CompareResult::kEqual, "EQUAL"},
                             {CompareResult::kGreater, "GREATER"},
                             {CompareResult::kLess, "LESS"},
                             {CompareResult::kNotEqual, "NOT_EQUAL"}});
  check_enum<CompareTarget>("etcdserverpb.Compare.CompareTarget",
                            {{CompareTarget::kVersion, "VERSION"},
                             {CompareTarget::kCreate, "CREATE"},
                             {CompareTarget::kMod, "MOD"},
                             {CompareTarget::kValue, "VALUE"},
                             {CompareTarget::kLease, "LEASE"}});
  check_enum<EventType>("mvccpb.Event.EventType",
                        {{EventType::kPut, "PUT"}, {EventType::kDelete, "DELETE"}});
  check_enum<AlarmType>("etcdserverpb.AlarmType", {{AlarmType::kNone, "NONE"},
                                                   {AlarmType::kNoSpace, "NOSPACE"},
                                                   {AlarmType::kCorrupt, "CORRUPT"}});
  check_enum<AlarmAction>("etcdserverpb.AlarmRequest.AlarmAction",
                          {{AlarmAction::kGet, "GET"},
                           {AlarmAction::kActivate, "ACTIVATE"},
                           {AlarmAction::kDeactivate, "DEACTIVATE"}});
  check_enum<DowngradeAction>("etcdserverpb.DowngradeRequest.DowngradeAction",
                              {{DowngradeAction::kValidate, "VALIDATE"},
                               {DowngradeAction::kEnable, "ENABLE"},
                               {DowngradeAction::kCancel, "CANCEL"}});
  check_enum<PermissionType>("authpb.Permission.Type", {{PermissionType::kRead, "READ"},
                                                        {PermissionType::kWrite, "WRITE"},
                                                        {PermissionType::kReadWrite, "READWRITE"}});
}

}  // namespace
}  // namespace etcd::client
