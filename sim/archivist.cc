#include "sim/archivist.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "archive/sealed_store.h"
#include "mvcc/hash.h"

namespace etcd::sim {

namespace {

constexpr std::string_view kSimulatedKey =
    "AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3";

// Returns nothing if the revision is compacted or a page is damaged, as a real member does.
std::optional<archive::BaseHash> hash_for_base(node::LocalNode& node, Revision revision) {
  constexpr std::size_t kRecordsPerStep = 1000;
  auto hash = mvcc::KeySpaceHash::begin(node.view(), revision);
  if (!hash) return std::nullopt;
  for (;;) {
    const Result<bool> is_finished = hash->step(kRecordsPerStep);
    if (!is_finished) return std::nullopt;
    if (*is_finished)
      return archive::BaseHash{hash->result().hash, hash->result().compact_revision};
  }
}

bool vouches_for_a_part(const std::vector<archive::KnownWriter>& writers,
                        const archive::Chain& chain) {
  const auto writer =
      std::ranges::find(writers, archive::writer_of(chain.id), &archive::KnownWriter::id);
  if (writer == writers.end()) return false;
  const auto is_covered = [&](LogIndex index) { return index <= writer->index; };
  return writer->is_live || std::ranges::any_of(chain.bases, is_covered, &archive::Base::index) ||
         std::ranges::any_of(chain.logs, is_covered, &archive::LogFile::to);
}

}  // namespace

// A member's way to the storage. It notes the first change in `changed`, if that is given.
class SharedArchive::Access : public archive::Store {
 public:
  Access(SharedArchive& storage, std::string* changed) : storage_(storage), changed_(changed) {}

  Status put(const std::string& name, std::string_view content) override {
    note(name);
    return storage_.put(name, content);
  }
  Result<std::string> get(const std::string& name) override { return storage_.get(name); }
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override {
    return storage_.list(prefix);
  }
  Status remove(const std::string& name) override {
    note(name);
    return storage_.remove(name);
  }
  void stop() override {}

 private:
  void note(const std::string& name) {
    if (changed_ != nullptr && changed_->empty()) *changed_ = name;
  }

  SharedArchive& storage_;
  std::string* changed_;
};

SharedArchive::SharedArchive(Scheduler& scheduler, std::uint64_t seed)
    : scheduler_(scheduler),
      rng_(seed),
      keeps_ms_(rng_.one_in(2) ? 15'000 : 600'000),
      key_rng_(~seed) {
  if (key_rng_.one_in(2)) return;
  sealed_ =
      std::make_unique<archive::SealedStore>(std::make_unique<Access>(*this, nullptr),
                                             archive::read_age_identities(kSimulatedKey).value());
  keyless_ = std::make_unique<Access>(*this, &changed_without_key_);
}

// Only an encrypted base shows a member that it lacks the key.
archive::Store& SharedArchive::for_members() {
  if (!is_troubled_ || !has_encrypted_base_) return with_settings();
  const std::int64_t now_ns = scheduler_.now_ns();
  if (now_ns >= key_lost_until_ns_ && key_rng_.one_in(150))
    key_lost_until_ns_ = now_ns + static_cast<std::int64_t>(key_rng_.below(20 * kSecond));
  return now_ns < key_lost_until_ns_ ? *keyless_ : *sealed_;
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
  note_new_history(name);
  if (name.ends_with("/base.json.age")) has_encrypted_base_ = true;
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

void SharedArchive::note_new_history(const std::string& name) {
  const auto added = archive::read_catalog({{name, 0, 0}});
  if (added.empty() || added.front().origin.kind != archive::Origin::Kind::kNone) return;
  const auto catalog = archive::read_catalog(objects_with(""));
  if (catalog.empty() || archive::find_chain(catalog, added.front().id) != nullptr) return;
  const auto is_proven = [this](const auto& chain) { return vouches_for_a_part(writers_, chain); };
  if (std::ranges::none_of(catalog, is_proven)) has_lacked_proof_ = true;
}

void Archivist::start(node::LocalNode& node) {
  node_ = &node;
  start_on(store_.for_members());
}

void Archivist::start_on(archive::Store& access) {
  keeper_.reset();
  writer_.reset();
  access_ = &access;
  node::LocalNode& node = *node_;
  const node::NodeStatus status = node.status();
  const auto read_db = [&node](auto done) { node.read_db(std::move(done)); };
  const auto hash = [&node](Revision at, auto done) { done(hash_for_base(node, at)); };
  const auto new_id = [this] { return static_cast<archive::WriterId>(ids_.next()); };
  writers_.emplace(new_id(), store_.saved_writers(status.member_id), status.committed, status.term);
  writer_ = std::make_unique<archive::LogWriter>(
      access, *writers_,
      archive::LogWriter::Options{.cluster = status.cluster_id, .member = status.member_id},
      archive::LogWriter::Dependencies{
          .read_db = read_db,
          .position =
              [&node] {
                return archive::Position{node.status().applied, node.view()->revision()};
              },
          .new_writer_id = new_id},
      archive::Metrics(), clock_, log_);
  keeper_ = std::make_unique<archive::Keeper>(
      access, no_files_, *writer_,
      archive::Keeper::Options{
          .cluster = status.cluster_id,
          .member = status.member_id,
          .base_interval_ns = 10 * kSecond,
          .tidy_interval_ns = 4 * kSecond,
          .keep = {.age_ms = store_.keeps_ms(), .bases = 2, .needs_check = false}},
      archive::Keeper::Dependencies{.read_db = read_db,
                                    .hash = hash,
                                    .is_checker = [] { return false; },
                                    .has_free_space = [](std::uint64_t) { return true; }},
      archive::Metrics(), clock_, log_);
}

void Archivist::step() {
  if (archive::Store& access = store_.for_members(); &access != access_) start_on(access);
  const node::NodeStatus status = node_->status();
  writer_->set_turn(status.leader == status.member_id);
  writers_->add(store_.writers());
  writer_->step();
  store_.report(writers_->to_report(status.applied).writers);
  store_.saved_writers(status.member_id) = writers_->to_save(status.term);
  keeper_->step();
}

}  // namespace etcd::sim
