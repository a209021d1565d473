#include "sim/shared_archive.h"

#include <chrono>
#include <iterator>
#include <utility>

#include "archive/sealed_store.h"

namespace etcd::sim {

namespace {

constexpr std::string_view kSimulatedKey =
    "AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3";

}  // namespace

std::unique_ptr<archive::Store> with_key(std::unique_ptr<archive::Store> store) {
  return std::make_unique<archive::SealedStore>(
      std::move(store), archive::read_age_identities(kSimulatedKey).value());
}

// A SealedStore must own its inner store.
class SharedArchive::Access : public archive::Store {
 public:
  explicit Access(SharedArchive& storage) : storage_(storage) {}

  Status put(const std::string& name, std::string_view content) override {
    return storage_.put(name, content);
  }
  Result<std::string> get(const std::string& name) override { return storage_.get(name); }
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override {
    return storage_.list(prefix);
  }
  Status remove(const std::string& name) override { return storage_.remove(name); }
  void stop() override {}

 private:
  SharedArchive& storage_;
};

SharedArchive::SharedArchive(Scheduler& scheduler, std::uint64_t seed)
    : scheduler_(scheduler),
      rng_(seed),
      settings_rng_(~seed),
      common_{.has_key = !settings_rng_.one_in(2),
              .keep = std::chrono::seconds(rng_.one_in(2) ? 15 : 600),
              .keep_bases = 2,
              .checks = settings_rng_.one_in(2)},
      are_unequal_(settings_rng_.one_in(2)) {
  if (common_.has_key) sealed_ = with_key(std::make_unique<Access>(*this));
}

std::optional<policy::ArchiveSettings> SharedArchive::draw_settings() {
  policy::ArchiveSettings settings = common_;
  if (!are_unequal_) return settings;
  base::Rng& rng = settings_rng_;
  if (rng.one_in(8)) return std::nullopt;
  if (rng.one_in(2)) settings.has_key = false;
  if (rng.one_in(2)) settings.keep = std::chrono::seconds(1 + rng.below(20));
  if (rng.one_in(2)) settings.keep_bases = 1 + rng.below(3);
  if (rng.one_in(3)) settings.checks = !settings.checks;
  return settings;
}

void SharedArchive::change_settings() {
  base::Rng& rng = settings_rng_;
  const std::int64_t now_ns = scheduler_.now_ns();
  next_change_ns_ = now_ns + static_cast<std::int64_t>(rng.below(30 * kSecond));
  if (rng.one_in(3)) {
    key_lost_until_ns_ = now_ns + static_cast<std::int64_t>(rng.below(20 * kSecond));
  } else {
    const auto chosen = static_cast<std::ptrdiff_t>(rng.below(settings_.size()));
    std::next(settings_.begin(), chosen)->second = draw_settings();
  }
}

std::optional<policy::ArchiveSettings> SharedArchive::settings_of(int member) {
  if (!settings_.contains(member)) settings_[member] = draw_settings();
  if (is_troubled_ && scheduler_.now_ns() >= next_change_ns_) change_settings();
  std::optional<policy::ArchiveSettings> settings = settings_[member];
  if (settings && is_troubled_ && scheduler_.now_ns() < key_lost_until_ns_)
    settings->has_key = false;
  if (!settings) was_unknown_to_a_member_ = true;
  return settings;
}

void SharedArchive::give_all_the_same_settings() {
  are_unequal_ = false;
  settings_.clear();
}

std::int64_t SharedArchive::delay_ns() {
  const bool is_slow = is_troubled_ && rng_.one_in(30);
  const std::int64_t most_ns = is_slow ? 15 * kSecond : 100 * kMillisecond;
  return kMillisecond + static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(most_ns)));
}

bool SharedArchive::fails() {
  if (!is_troubled_) return false;
  const std::int64_t now_ns = scheduler_.now_ns();
  if (now_ns < gone_until_ns_) return true;
  if (rng_.one_in(200))
    gone_until_ns_ = now_ns + static_cast<std::int64_t>(rng_.below(20 * kSecond));
  return rng_.one_in(15);
}

Status SharedArchive::put(const std::string& name, std::string_view content) {
  const bool is_failing = fails();
  if (is_failing && rng_.one_in(2)) return fail(Errc::kIo, "the storage fails");
  objects_[name] = {std::string(content), scheduler_.now_ns() / kMillisecond};
  if (is_failing) return fail(Errc::kIo, "the storage fails, but it has stored");
  return {};
}

Result<std::string> SharedArchive::get(const std::string& name) {
  if (fails()) return fail(Errc::kIo, "the storage fails");
  const auto found = objects_.find(name);
  if (found == objects_.end()) return fail(Errc::kNotExist, "there is no " + name);
  return found->second.content;
}

Result<std::vector<archive::StoredObject>> SharedArchive::list(const std::string& prefix) {
  if (fails()) return fail(Errc::kIo, "the storage fails");
  return objects_with(prefix);
}

std::vector<archive::StoredObject> SharedArchive::objects_with(const std::string& prefix) const {
  std::vector<archive::StoredObject> objects;
  for (const auto& [name, object] : objects_) {
    if (name.starts_with(prefix)) objects.push_back({name, object.content.size(), object.time_ms});
  }
  return objects;
}

Status SharedArchive::remove(const std::string& name) {
  if (fails()) return fail(Errc::kIo, "the storage fails");
  objects_.erase(name);
  return {};
}

void SharedArchive::note_put_without_proof(const std::string& name) {
  const auto added = archive::read_catalog({{name, 0, 0}});
  if (added.empty() || added.front().origin.kind != archive::Origin::Kind::kNone) return;
  const std::vector<archive::Chain> chains = catalog();
  if (!chains.empty() && archive::find_chain(chains, added.front().id) == nullptr)
    has_lacked_proof_ = true;
}

}  // namespace etcd::sim
