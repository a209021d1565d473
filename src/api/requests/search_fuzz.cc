// Whatever a file of the request log contains, a search gives whole lines of JSON.
#include "api/requests/search.h"

#include <cstdint>

#include "base/check.h"
#include "base/json_reader.h"
#include "base/url.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd;
  using List = api::RequestQuery::List;
  const std::string_view file(reinterpret_cast<const char*>(data), size);
  for (const List list : {List::kDeleted, List::kChanged}) {
    api::RequestSearch search({list, {.key = "k", .is_prefix = size % 2 == 0}}, {});
    for (const std::string_view line : base::split(file, '\n')) search.take_line(line);
    search.end_file();
    const std::string page = search.page();
    for (const std::string_view line : base::split(page, '\n'))
      CHECK(line.empty() || base::JsonReader::parse(line).has_value(), line);
  }
  return 0;
}
