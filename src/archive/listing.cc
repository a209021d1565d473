#include "archive/listing.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>

#include "archive/history.h"

namespace etcd::archive {

namespace {

constexpr std::string_view kLogFolder = "/log/";
constexpr std::size_t kPageObjects = 1000;

struct IndexRange {
  LogIndex from;
  LogIndex to = kMaxIndex;
};

class Lister {
 public:
  Lister(Store& store, const Listing& listing) : store_(store), listing_(listing) {}

  Result<std::vector<Chain>> run() {
    TRY(list_beginnings());
    if (large_.empty()) return read_catalog(objects_);
    TRY(list_ends(catalog()));
    const std::vector<Chain> chains = catalog();
    std::vector<History> histories;
    for (const Chain* last : branch_ends(chains)) {
      if (std::ranges::none_of(histories, [&](const History& one) { return one.includes(*last); }))
        histories.push_back(merge_chains(chains, *last));
    }
    for (const History& history : histories) TRY(list_wanted(chains, history));
    return catalog();
  }

 private:
  std::vector<Chain> catalog() {
    std::ranges::sort(objects_, {}, &StoredObject::name);
    const auto repeated = std::ranges::unique(objects_, {}, &StoredObject::name);
    objects_.erase(repeated.begin(), repeated.end());
    std::vector<Chain> chains = read_catalog(objects_);
    for (Chain& chain : chains) {
      const auto found = large_.find(chain_folder(chain));
      if (found != large_.end()) chain.listed_from = found->second;
    }
    return chains;
  }

  // Lists all bases, and the first log files of each chain. Retention removes those first.
  Status list_beginnings() {
    std::size_t enough = listing_.max_logs;
    for (std::string after;;) {
      TRY_ASSIGN(ListingPage page, store_.list_after(listing_.prefix, after, enough));
      if (page.objects.empty()) return {};
      std::ranges::move(page.objects, std::back_inserter(objects_));
      if (page.is_last) return {};
      after = objects_.back().name;
      const std::size_t logs = after.rfind(kLogFolder);
      if (logs == std::string::npos || objects_.size() < enough) continue;
      const std::string folder = after.substr(0, logs + kLogFolder.size());
      if (!objects_[objects_.size() - enough].name.starts_with(folder)) continue;
      large_.emplace(after.substr(0, logs + 1), kMaxIndex);
      after = folder + "~";
      // Once one chain is large, others will be.
      enough = std::max<std::size_t>(listing_.max_logs / 5, 1);
    }
  }

  // Finds out where each chain ends.
  Status list_ends(const std::vector<Chain>& chains) {
    std::map<ChainId, LogIndex> known;
    for (const Chain& chain : chains) {
      for (const Inclusion& one : chain.inclusions)
        known[one.chain] = std::max(known[one.chain], one.index);
      known[chain.origin.chain] = std::max(known[chain.origin.chain], chain.origin.index);
    }
    for (const Chain& chain : chains)
      TRY(list_range(chain, {.from = std::max(known[chain.id], end_of(chain).index)}));
    return {};
  }

  Status list_wanted(const std::vector<Chain>& chains, const History& history) {
    std::vector<const Base*> bases;
    for (const Base& base : history.bases) {
      if (base.is_complete) bases.push_back(&base);
    }
    const auto first_after = [&](const Target& target) {
      return std::ranges::find_if(bases,
                                  [&](auto* base) { return !target.includes(base->state()); });
    };
    const auto index_before = [&](auto place) {
      const auto count = static_cast<std::size_t>(place - bases.begin());
      return count < listing_.bases ? LogIndex() : bases[count - listing_.bases]->index;
    };
    const auto end = first_after(listing_.last);
    const IndexRange newest{.from = index_before(bases.end())};
    const IndexRange earlier{.from = index_before(first_after(listing_.first)),
                             .to = end == bases.end() ? kMaxIndex : (*end)->index};
    for (const auto& [id, limit] : history.chains) {
      for (const IndexRange& range : {newest, earlier}) {
        if (range.from < limit) TRY(list_range(*find_chain(chains, id), range));
      }
    }
    return {};
  }

  // The file that has the entry after `index` may begin anywhere before it.
  Result<std::string> name_before_file_at(const Chain& chain, LogIndex index) {
    const std::string latest = log_name_from(chain, index);
    for (std::uint64_t back = 64; back < index.value; back *= 8) {
      std::string after = log_name_from(chain, LogIndex(index.value - back));
      TRY_ASSIGN(const ListingPage page, store_.list_after(log_folder(chain), after, 1));
      if (!page.objects.empty() && page.objects.front().name < latest) return after;
    }
    return std::string();
  }

  Status list_range(const Chain& chain, IndexRange range) {
    const auto large = large_.find(chain_folder(chain));
    if (large == large_.end()) return {};
    LogIndex& listed_from = large->second;
    range.to = std::min(range.to, listed_from);
    if (range.to <= std::max(range.from, chain.origin.index)) return {};
    TRY_ASSIGN(std::string after, name_before_file_at(chain, range.from));
    const std::string end = log_name_from(chain, range.to);
    while (range.to == kMaxIndex || after < end) {
      TRY_ASSIGN(ListingPage page, store_.list_after(log_folder(chain), after, kPageObjects));
      if (page.objects.empty()) break;
      after = page.objects.back().name;
      if (listing_.omits_joined_files)
        after = std::max(after, log_name_from(chain, drop_joined_files(page.objects)));
      std::ranges::move(page.objects, std::back_inserter(objects_));
      if (page.is_last) break;
    }
    if (range.to == listed_from)
      listed_from = range.from <= chain.origin.index ? LogIndex() : range.from;
    return {};
  }

  // Returns the index up to which the remaining files go.
  static LogIndex drop_joined_files(std::vector<StoredObject>& objects) {
    LogIndex reached;
    std::vector<StoredObject> kept;
    for (StoredObject& object : objects) {
      const std::string_view name = object.name;
      const auto file = parse_log_name(name.substr(name.rfind('/') + 1));
      if (file && file->to <= reached) continue;
      if (file) reached = file->to;
      kept.push_back(std::move(object));
    }
    objects = std::move(kept);
    return reached;
  }

  static std::string log_folder(const Chain& chain) { return chain_folder(chain) + "log/"; }

  Store& store_;
  const Listing& listing_;
  std::vector<StoredObject> objects_;
  // It maps the folder of each large chain to the index from which its log is listed.
  std::map<std::string, LogIndex> large_;
};

}  // namespace

Result<std::vector<Chain>> list_chains(Store& store, const Listing& listing) {
  return Lister(store, listing).run();
}

Result<std::vector<Chain>> list_for_server(Store& store, ClusterId cluster) {
  return list_chains(store, {.prefix = cluster_folder(cluster), .omits_joined_files = true});
}

}  // namespace etcd::archive
