#include "ctl/keys/range_printer.h"

#include "ctl/answers.h"

namespace etcd::ctl {

void RangePrinter::begin(const client::RangeResponse& first) {
  count_ = first.count;
  client::RangeResponse head;
  head.header = first.header;
  if (session_.format() == cli::Format::kFields)
    cli::print(header_fields(first.header, session_.options().hex));
  if (session_.format() == cli::Format::kProtobuf) cli::print(client::encode(head));
  if (session_.format() == cli::Format::kJson) begin_json(head);
}

void RangePrinter::print(const client::KeyValue& kv) {
  switch (session_.format()) {
    case cli::Format::kFields: return cli::print(kv_fields("", kv, session_.options().hex));
    case cli::Format::kProtobuf: {
      client::RangeResponse part;
      part.kvs.push_back(kv);
      return cli::print(client::encode(part));
    }
    case cli::Format::kJson:
      cli::print(has_keys_ ? "," : json_separator_ + "\"kvs\":[");
      has_keys_ = true;
      return cli::print(json_of(kv));
    default:
      if (!values_only_) session_.print_bytes_line(kv.key);
      session_.print_bytes_line(kv.value);
  }
}

void RangePrinter::end(bool more) {
  client::RangeResponse tail;
  tail.more = more;
  tail.count = count_;
  if (session_.format() == cli::Format::kFields) {
    cli::print(cli::field("More", more ? "true" : "false") + cli::number_field("Count", count_));
  }
  if (session_.format() == cli::Format::kProtobuf) cli::print(client::encode(tail));
  if (session_.format() == cli::Format::kJson) end_json(tail);
}

void RangePrinter::begin_json(const client::RangeResponse& head) {
  std::string json = json_of(head);
  json.pop_back();  // the closing brace
  json_separator_ = json.size() > 1 ? "," : "";
  cli::print(json);
}

void RangePrinter::end_json(const client::RangeResponse& tail) {
  const std::string rest = json_of(tail).substr(1);
  if (has_keys_) {
    cli::print("]");
    json_separator_ = ",";
  }
  cli::print_line((rest == "}" ? "" : json_separator_) + rest);
}

void print_range(const Session& session, const client::RangeResponse& response) {
  RangePrinter printer(session);
  printer.begin(response);
  for (const client::KeyValue& kv : response.kvs) printer.print(kv);
  printer.end(response.more);
}

}  // namespace etcd::ctl
