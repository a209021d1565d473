// TroubledStore: passes calls on to another store, and makes some of them fail.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/store.h"

namespace etcd::archive::testing {

class TroubledStore : public Store {
 public:
  enum class Trouble {
    kNone,
    kFails,
    kFailsAfterwards,  // it has stored by then
    kFullDisk,         // only removes
  };

  explicit TroubledStore(Store& store) : store_(store) {}
  // Asked before each put() and remove().
  void set_rule(std::function<Trouble(const std::string& name)> rule) { rule_ = std::move(rule); }

  Status put(const std::string& name, std::string_view content) override {
    const Trouble trouble = trouble_with(name);
    if (trouble == Trouble::kFullDisk) return fail(Errc::kNoSpace, "planned failure");
    return change(trouble, [&] { return store_.put(name, content); });
  }
  Status remove(const std::string& name) override {
    return change(trouble_with(name), [&] { return store_.remove(name); });
  }
  Result<std::string> get(const std::string& name) override { return store_.get(name); }
  Result<std::vector<StoredObject>> list(const std::string& prefix) override {
    return store_.list(prefix);
  }
  Status remove_unfinished(const std::string& prefix, std::int64_t before_ms) override {
    return store_.remove_unfinished(prefix, before_ms);
  }
  void stop() override { store_.stop(); }

 private:
  Trouble trouble_with(const std::string& name) { return rule_ ? rule_(name) : Trouble::kNone; }
  template <typename Change>
  Status change(Trouble trouble, Change change) {
    const Status done = trouble == Trouble::kFails ? Status() : change();
    if (trouble == Trouble::kNone || trouble == Trouble::kFullDisk) return done;
    return fail(Errc::kIo, "planned failure");
  }

  Store& store_;
  std::function<Trouble(const std::string&)> rule_;
};

}  // namespace etcd::archive::testing
