#include "apply/request_schema.h"

#include "base/check.h"

namespace etcd::apply {

namespace {

namespace schemas {

using enum FieldSchema::Type;
using enum FieldSchema::Label;

constexpr FieldSchema kRangeFields[] = {
    {1, kBytes},    {2, kBytes},    {3, kInteger}, {4, kInteger}, {5, kEnum},
    {6, kEnum},     {7, kBool},     {8, kBool},    {9, kBool},    {10, kInteger},
    {11, kInteger}, {12, kInteger}, {13, kInteger}};
constexpr MessageSchema kRange{kRangeFields};

constexpr FieldSchema kPutFields[] = {{1, kBytes}, {2, kBytes}, {3, kInteger},
                                      {4, kBool},  {5, kBool},  {6, kBool}};
constexpr MessageSchema kPut{kPutFields};

constexpr FieldSchema kDeleteRangeFields[] = {{1, kBytes}, {2, kBytes}, {3, kBool}};
constexpr MessageSchema kDeleteRange{kDeleteRangeFields};

constexpr FieldSchema kCompareFields[] = {{1, kEnum},
                                          {2, kEnum},
                                          {3, kBytes},
                                          {4, kInteger, kOneof},
                                          {5, kInteger, kOneof},
                                          {6, kInteger, kOneof},
                                          {7, kBytes, kOneof},
                                          {8, kInteger, kOneof},
                                          {64, kBytes}};
constexpr MessageSchema kCompare{kCompareFields};

extern const MessageSchema kTxn;
constexpr FieldSchema kOperationFields[] = {{1, kMessage, kOneof, &kRange},
                                            {2, kMessage, kOneof, &kPut},
                                            {3, kMessage, kOneof, &kDeleteRange},
                                            {4, kMessage, kOneof, &kTxn}};
constexpr MessageSchema kOperation{kOperationFields};

constexpr FieldSchema kTxnFields[] = {{1, kMessage, kRepeated, &kCompare},
                                      {2, kMessage, kRepeated, &kOperation},
                                      {3, kMessage, kRepeated, &kOperation}};
constexpr MessageSchema kTxn{kTxnFields};

constexpr FieldSchema kCompactionFields[] = {{1, kInteger}, {2, kBool}};
constexpr MessageSchema kCompaction{kCompactionFields};

constexpr FieldSchema kAlarmFields[] = {{1, kEnum}, {2, kInteger}, {3, kEnum}};
constexpr MessageSchema kAlarm{kAlarmFields};

// Many requests are nothing but numbers, or nothing but strings, from field 1 on.
constexpr MessageSchema kEmpty{};
constexpr FieldSchema kIntegerFields[] = {{1, kInteger}, {2, kInteger}};
constexpr MessageSchema kOneInteger{std::span(kIntegerFields).first(1)};
constexpr MessageSchema kTwoIntegers{kIntegerFields};
constexpr FieldSchema kStringFields[] = {{1, kBytes}, {2, kBytes}, {3, kBytes}};
constexpr MessageSchema kOneString{std::span(kStringFields).first(1)};
constexpr MessageSchema kTwoStrings{std::span(kStringFields).first(2)};
constexpr MessageSchema kThreeStrings{kStringFields};

constexpr FieldSchema kLeaseCheckpointFields[] = {{1, kMessage, kRepeated, &kTwoIntegers}};
constexpr MessageSchema kLeaseCheckpoint{kLeaseCheckpointFields};

constexpr FieldSchema kUserOptionsFields[] = {{1, kBool}};
constexpr MessageSchema kUserOptions{kUserOptionsFields};
constexpr FieldSchema kUserAddFields[] = {
    {1, kBytes}, {2, kBytes}, {3, kMessage, kSingular, &kUserOptions}, {4, kBytes}};
constexpr MessageSchema kUserAdd{kUserAddFields};

constexpr FieldSchema kPermissionFields[] = {{1, kEnum}, {2, kBytes}, {3, kBytes}};
constexpr MessageSchema kPermission{kPermissionFields};
constexpr FieldSchema kGrantPermissionFields[] = {{1, kBytes},
                                                  {2, kMessage, kSingular, &kPermission}};
constexpr MessageSchema kGrantPermission{kGrantPermissionFields};

constexpr FieldSchema kAttributesFields[] = {{1, kBytes}, {2, kBytes, kRepeated}};
constexpr MessageSchema kAttributes{kAttributesFields};
constexpr FieldSchema kMemberAttrSetFields[] = {{1, kInteger},
                                                {2, kMessage, kSingular, &kAttributes}};
constexpr MessageSchema kMemberAttrSet{kMemberAttrSetFields};

constexpr FieldSchema kDowngradeInfoSetFields[] = {{1, kBool}, {2, kBytes}};
constexpr MessageSchema kDowngradeInfoSet{kDowngradeInfoSetFields};

}  // namespace schemas

}  // namespace

// The switch has no default, so that a new kind of request does not compile without a schema.
const MessageSchema& schema_of(RequestKind kind) {
  switch (kind) {
    case RequestKind::kRange: return schemas::kRange;
    case RequestKind::kPut: return schemas::kPut;
    case RequestKind::kDeleteRange: return schemas::kDeleteRange;
    case RequestKind::kTxn: return schemas::kTxn;
    case RequestKind::kCompaction: return schemas::kCompaction;
    case RequestKind::kLeaseGrant: return schemas::kTwoIntegers;
    case RequestKind::kLeaseRevoke: return schemas::kOneInteger;
    case RequestKind::kAlarm: return schemas::kAlarm;
    case RequestKind::kLeaseCheckpoint: return schemas::kLeaseCheckpoint;
    case RequestKind::kAuthEnable:
    case RequestKind::kAuthDisable:
    case RequestKind::kAuthStatus:
    case RequestKind::kAuthUserList:
    case RequestKind::kAuthRoleList: return schemas::kEmpty;
    case RequestKind::kAuthUserDelete:
    case RequestKind::kAuthUserGet:
    case RequestKind::kAuthRoleAdd:
    case RequestKind::kAuthRoleDelete:
    case RequestKind::kAuthRoleGet:
    case RequestKind::kClusterVersionSet: return schemas::kOneString;
    case RequestKind::kAuthUserGrantRole:
    case RequestKind::kAuthUserRevokeRole: return schemas::kTwoStrings;
    case RequestKind::kAuthenticate:
    case RequestKind::kAuthUserChangePassword:
    case RequestKind::kAuthRoleRevokePermission: return schemas::kThreeStrings;
    case RequestKind::kAuthUserAdd: return schemas::kUserAdd;
    case RequestKind::kAuthRoleGrantPermission: return schemas::kGrantPermission;
    case RequestKind::kClusterMemberAttrSet: return schemas::kMemberAttrSet;
    case RequestKind::kDowngradeInfoSet: return schemas::kDowngradeInfoSet;
  }
  CHECK(false, static_cast<std::uint32_t>(kind));
  return schemas::kEmpty;
}

}  // namespace etcd::apply
