#include "node/finder.h"

#include <algorithm>
#include <array>
#include <utility>

namespace etcd::node {

namespace {

using FinderName = std::pair<Finder, std::string_view>;

constexpr auto kFinderNames = std::to_array<FinderName>({
    {Finder::kUnknown, "unknown"},   {Finder::kApply, "apply"},
    {Finder::kArchive, "archive"},   {Finder::kDefragment, "defragment"},
    {Finder::kFill, "fill"},         {Finder::kFlush, "flush"},
    {Finder::kHash, "hash"},         {Finder::kIndex, "index"},
    {Finder::kRange, "range"},       {Finder::kScrub, "scrub"},
    {Finder::kShrink, "shrink"},     {Finder::kSigbus, "sigbus"},
    {Finder::kSnapshot, "snapshot"}, {Finder::kStart, "start"},
    {Finder::kWatch, "watch"},       {Finder::kOutdated, "outdated"},
    {Finder::kDigest, "digest"},     {Finder::kHashKv, "hashkv"},
    {Finder::kLeader, "leader"},     {Finder::kMemberLists, "members"},
    {Finder::kEmpty, "empty"},       {Finder::kRemoved, "removed"},
    {Finder::kConsent, "consent"},   {Finder::kWitness, "witness"},
});
static_assert(kFinderNames.size() == static_cast<std::size_t>(Finder::kConsent) + 1);

}  // namespace

std::string_view name_of(Finder finder) {
  return std::ranges::find(kFinderNames, finder, &FinderName::first)->second;
}

Finder parse_finder(std::string_view name) {
  const auto* const found = std::ranges::find(kFinderNames, name, &FinderName::second);
  return found == kFinderNames.end() ? Finder::kUnknown : found->first;
}

}  // namespace etcd::node
