#include "utl/past/namespace_past.h"

#include <gtest/gtest.h>

#include "kube/testing/objects.h"

namespace etcd::utl {
namespace {

// One letter for each revision from 1 on. The namespace is written (a)live, (t)erminating or
// (e)ncrypted, or is (d)eleted; '.' is a write of another key.
std::string found_in(const std::string& writes, SearchFrom from) {
  const auto version_at =
      [&](std::optional<Revision> at) -> Result<std::optional<NamespaceHistory::Version>> {
    const std::size_t last =
        writes.find_last_not_of('.', at ? static_cast<std::size_t>(at->value) - 1 : writes.size());
    if (last == std::string::npos || writes[last] == 'd') return std::nullopt;
    return NamespaceHistory::Version{
        Revision(static_cast<std::int64_t>(last) + 1),
        writes[last] == 'e' ? "k8s:enc:"
                            : kube::testing::protobuf_object({"u", {}, writes[last] == 't'})};
  };
  const auto last_deletion = [&]() -> Result<std::optional<Revision>> {
    const std::size_t last = writes.rfind('d');
    if (last == std::string::npos) return std::nullopt;
    return Revision(static_cast<std::int64_t>(last) + 1);
  };
  const auto found = before_termination({version_at, last_deletion}, from);
  if (!found) return "refused";
  const Revision revision = found->value_or(Revision(0));
  return revision == Revision(0) ? "as given" : std::to_string(revision.value);
}

TEST(NamespacePast, FindsTheRevisionBeforeTheFirstMark) {
  for (const SearchFrom from : {SearchFrom::kGivenMoment, SearchFrom::kNewest}) {
    EXPECT_EQ(found_in("a.a.t..t.td.", from), "4");
    EXPECT_EQ(found_in("a.a.t..t.", from), "4");
    EXPECT_EQ(found_in("atda..ttd", from), "6");
    EXPECT_EQ(found_in("a..d", from), "3");
  }
}

TEST(NamespacePast, KeepsAGivenMomentAtWhichItWasAlive) {
  for (const char* writes : {"a..", "atda.", "e.", ".."})
    EXPECT_EQ(found_in(writes, SearchFrom::kGivenMoment), "as given") << writes;
}

TEST(NamespacePast, FindsTheDeletionOfANamespaceThatExistsAgain) {
  EXPECT_EQ(found_in("a.t.da.", SearchFrom::kNewest), "2");
}

TEST(NamespacePast, RefusesToGuess) {
  for (const char* writes : {"a..", "..", "e.e.ed", ".t.d"})
    EXPECT_EQ(found_in(writes, SearchFrom::kNewest), "refused") << writes;
}

}  // namespace
}  // namespace etcd::utl
