#include "archive/key_rules.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "archive/history.h"
#include "archive/listing.h"
#include "archive/succession.h"

namespace etcd::archive {

namespace {

// Returns nothing if the chosen chains have no base. Indexes and the numbers of chains disagree
// about the newest base after a rollback, or if two members write at once. Then both bases count.
template <typename IsChosen>
std::optional<bool> is_newest_base_encrypted(const std::vector<Chain>& chains, IsChosen is_chosen) {
  const Base* latest = nullptr;
  const Base* farthest = nullptr;
  for (const Chain& chain : chains) {
    const Base* const base = is_chosen(chain) ? newest_base(chain) : nullptr;
    if (base == nullptr) continue;
    latest = base;
    if (farthest == nullptr || base->index >= farthest->index) farthest = base;
  }
  if (latest == nullptr) return std::nullopt;
  return latest->lock == Lock::kEncrypted || farthest->lock == Lock::kEncrypted;
}

// A twin has the same cluster id. It counts only as long as the server knows no base as its own.
std::optional<bool> is_cluster_encrypted(const std::vector<Chain>& catalog,
                                         const KnownWriters& writers) {
  std::set<std::uint64_t> known;
  for (const Chain& chain : catalog) {
    if (writers.vouches_up_to(chain.id) > LogIndex()) known.insert(chain.history);
  }
  const auto own = is_newest_base_encrypted(
      catalog, [&](const Chain& chain) { return known.contains(chain.history); });
  return own ? own : is_newest_base_encrypted(catalog, [](const Chain&) { return true; });
}

// Each restore raises the revision, so the last predecessor has the highest.
Result<bool> is_predecessor_encrypted(Store& store, std::uint32_t successor_mark) {
  if (successor_mark == 0) return false;
  TRY_ASSIGN(const std::vector<Chain> chains, list_chains(store, {.omits_joined_files = true}));
  std::vector<HistoryPtr> all;
  for (const Chain* last : branch_ends(chains))
    all.push_back(std::make_shared<History>(merge_chains(chains, *last)));
  std::vector<HistoryPtr> related = histories_related_to(ClusterId(), successor_mark, all);
  std::erase_if(related, [](const HistoryPtr& one) { return first_base(*one) == nullptr; });
  if (related.empty()) return false;
  const HistoryPtr last =
      std::ranges::max(related, {}, [](const HistoryPtr& one) { return end_of(*one).revision; });
  const auto is_of_last = [&](const Chain& chain) { return chain.history == last->history; };
  return is_newest_base_encrypted(chains, is_of_last).value_or(false);
}

}  // namespace

Status check_key_is_not_missing(Store& store, const std::vector<Chain>& catalog,
                                const KnownWriters& writers) {
  if (store.encrypts()) return {};
  std::optional<bool> is_encrypted = is_cluster_encrypted(catalog, writers);
  if (!is_encrypted) {
    TRY_ASSIGN(is_encrypted, is_predecessor_encrypted(store, writers.successor_mark()));
  }
  if (!*is_encrypted) return {};
  return fail(Errc::kPermissionDenied,
              "the archive is encrypted, but this member has no key; set --archive-key-file, or "
              "change --archive-to to start an archive without encryption");
}

bool has_base_with_current_key(Store& store, const Chain& history) {
  return newest_base(history, [&](const Base& base) {
           return !base.is_damaged && base.lock == Lock::kNone &&
                  store.has_current_key(base.folder + std::string(kBaseDescription));
         }) != nullptr;
}

}  // namespace etcd::archive
