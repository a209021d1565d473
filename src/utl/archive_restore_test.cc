#include "restore/archive_restore.h"

#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "node/recovery.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

// As when a test cluster is made from the archive of one that goes on.
TEST(ArchiveRestore, GivesMembersOfOneClusterWhileTheArchiveGrows) {
  const auto machine = base::posix_file_system();
  archive::FolderStore store(*machine, "../archive/testdata/185b14f", archive::file_changed_ms);
  std::vector<archive::Chain> catalog = archive::read_catalog(store.list("").value());
  const auto cluster_of = [&](const std::string& name) -> Result<ClusterId> {
    base::CrashFs disk;
    const restore::ArchiveRestoreOptions options{
        .catalog = catalog,
        .source = archive::find_target(store, catalog, {.revision = Revision(3)}).value(),
        .members = {{"a", {"http://a:1"}}, {"b", {"http://b:1"}}},
        .name = name,
        .data_folder = "/etcd"};
    TRY(restore::restore_archive(store, disk, options, base::null_logger(), testing::kGoOn));
    node::StartOptions start;
    start.data_folder = options.data_folder;
    start.name = name;
    start.db = apply::testing::small_db();
    TRY_ASSIGN(const node::Recovery member, node::recover(disk, start, base::null_logger()));
    return member.cluster_id;
  };
  const auto later = cluster_of("b");
  ASSERT_TRUE(later) << describe(later.error());
  catalog.at(0).logs.pop_back();
  const auto earlier = cluster_of("a");
  ASSERT_TRUE(earlier) << describe(earlier.error());
  EXPECT_EQ(*earlier, *later);
}

}  // namespace
}  // namespace etcd::utl
