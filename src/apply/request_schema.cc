#include "apply/request_schema.h"

#include <vector>

#include "apply/fields.h"
#include "auth/fields.h"
#include "base/check.h"
#include "base/proto_fields.h"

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

}  // namespace schemas

template <typename Message>
const MessageSchema& schema_by_field_list();

struct SchemaBuilder {
  template <typename T>
  static FieldSchema field_schema(std::uint32_t number) {
    using enum FieldSchema::Type;
    if constexpr (base::IsVector<T> || base::IsOptional<T>) {
      FieldSchema field = field_schema<typename T::value_type>(number);
      if (base::IsVector<T>) field.label = FieldSchema::Label::kRepeated;
      return field;
    } else if constexpr (base::IsProtoNumber<T> || base::IsId<T>) {
      return {number, std::is_enum_v<T> ? kEnum : Is<T, bool> ? kBool : kInteger};
    } else if constexpr (base::IsProtoText<T>) {
      return {number, kBytes};
    } else {
      return {.number = number, .type = kMessage, .message = &schema_by_field_list<T>()};
    }
  }
  template <typename T>
  void operator()(std::uint32_t number, std::string_view, const T&) {
    fields.push_back(field_schema<T>(number));
  }
  void bytes(std::uint32_t number, std::string_view name, const auto& member) {
    (*this)(number, name, member);
  }

  std::vector<FieldSchema> fields;
};

template <typename Message>
const MessageSchema& schema_by_field_list() {
  static const std::vector<FieldSchema> kFields = [] {
    const Message message{};
    SchemaBuilder builder;
    each_field(message, builder);
    return builder.fields;
  }();
  static const MessageSchema kSchema{kFields};
  return kSchema;
}

}  // namespace

const MessageSchema& schema_of(RequestKind kind) {
  if (kind == RequestKind::kPut) return schemas::kPut;
  if (kind == RequestKind::kTxn) return schemas::kTxn;
  if (kind == RequestKind::kDeleteRange) return schemas::kDeleteRange;
  if (kind == RequestKind::kRange) return schemas::kRange;
  const MessageSchema* schema = nullptr;
  const auto find = [&]<typename Request>(auto number, const Request&) {
    if (static_cast<RequestKind>(number) == kind) schema = &schema_by_field_list<Request>();
  };
  each_small_request(find);
  auth::each_request(find);
  CHECK(schema != nullptr, static_cast<std::uint32_t>(kind));
  return *schema;
}

}  // namespace etcd::apply
