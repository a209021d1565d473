// MemoryStore: an archive in a map. It lists in pages, as a bucket does.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "archive/store.h"

namespace etcd::archive::testing {

class MemoryStore : public Store {
 public:
  struct Object {
    std::string content;
    std::int64_t time_ms = 0;
  };

  Status put(const std::string& name, std::string_view content) override {
    objects[name] = {std::string(content), now_ms};
    return {};
  }
  Result<std::string> get(const std::string& name) override {
    const auto found = objects.find(name);
    if (found == objects.end()) return fail(Errc::kNotExist, "no such object");
    return found->second.content;
  }
  Result<std::vector<StoredObject>> list(const std::string& prefix) override {
    return list_after(prefix, "", objects.size()).value().objects;
  }
  Result<ListingPage> list_after(const std::string& prefix, const std::string& after,
                                 std::size_t enough) override {
    ListingPage page;
    auto next = after < prefix ? objects.lower_bound(prefix) : objects.upper_bound(after);
    for (; next != objects.end() && next->first.starts_with(prefix); ++next) {
      if (page.objects.size() == enough) {
        page.is_last = false;
        break;
      }
      page.objects.push_back({next->first, next->second.content.size(), next->second.time_ms});
    }
    listed += page.objects.size();
    return page;
  }
  Status remove(const std::string& name) override {
    objects.erase(name);
    return {};
  }
  void stop() override {}

  std::map<std::string, Object> objects;
  std::int64_t now_ms = 0;
  std::size_t listed = 0;  // All listings together have returned so many objects.
};

}  // namespace etcd::archive::testing
