#include "archive/catalog.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "base/rng.h"

namespace etcd::archive {
namespace {

const Chain kCatalogChain{.cluster = ClusterId(0xabc), .number = 3, .member = MemberId(0xdef)};

LogFile log_file(std::uint64_t from, std::uint64_t to, std::uint32_t writer = 1) {
  LogFile file{.from = LogIndex(from),
               .to = LogIndex(to),
               .revision = Revision(static_cast<std::int64_t>(to)),
               .writer = writer};
  file.name = log_name(kCatalogChain, file);
  return file;
}

std::vector<StoredObject> objects_of(const std::vector<LogFile>& files) {
  std::vector<StoredObject> objects;
  for (const LogFile& file : files) objects.push_back({.name = file.name, .size = 1});
  std::ranges::sort(objects, {}, &StoredObject::name);
  return objects;
}

TEST(Catalog, ReadsTheNamesThatItGives) {
  Base base{
      .index = LogIndex(7), .revision = Revision(5), .time_ms = 1'700'000'000'123, .writer = 0xa1};
  base.folder = base_folder(kCatalogChain, base);
  EXPECT_EQ(
      part_name(base, 1),
      "abc/00000003-def/base/0000000000000007-0000000000000005-20231114T221320.123Z-a1/000001.zst");
  std::vector<StoredObject> objects = objects_of({log_file(7, 9, 0xfeed)});
  objects.push_back({part_name(base, 0), 100, 50});
  objects.push_back({part_name(base, 1), 10, 60});
  auto chains = read_catalog(objects);
  ASSERT_EQ(chains.size(), 1u);
  EXPECT_FALSE(chains[0].bases.at(0).is_complete);
  objects.push_back({base.folder + std::string(kBaseDescription), 1, 70});
  chains = read_catalog(objects);
  const Base& read = chains.at(0).bases.at(0);
  EXPECT_TRUE(read.is_complete);
  EXPECT_EQ(read.index, base.index);
  EXPECT_EQ(read.time_ms, base.time_ms);
  EXPECT_EQ(read.folder, base.folder);
  EXPECT_EQ(read.size, 111u);
  EXPECT_EQ(read.stored_ms, 70);
  EXPECT_EQ(read.parts, (std::vector{part_name(base, 0), part_name(base, 1)}));
  EXPECT_EQ(chains[0].logs.at(0).writer, 0xfeedu);
  EXPECT_EQ(chain_folder(chains[0]), chain_folder(kCatalogChain));
}

TEST(Catalog, ReadsThePredecessorAndTheSideBranchesOfAChain) {
  const Chain chain{.cluster = ClusterId(0xabc),
                    .number = 4,
                    .member = MemberId(0xdef),
                    .version = 2,
                    .id = 0xa100000004,
                    .history = 0x77,
                    .origin = {Origin::Kind::kLog, 0xb200000003, LogIndex(9)}};
  EXPECT_EQ(chain_folder(chain), "abc/00000004-def-77-a100000004-log-b200000003-9/");
  const LogFile own{.from = LogIndex(9), .to = LogIndex(12), .writer = 0xa1};
  const LogFile copied_here{.from = LogIndex(12), .to = LogIndex(15), .writer = 0xb2};
  const auto chains = read_catalog({{inclusion_name(chain, {0xb200000003, LogIndex(11)})},
                                    {log_name(chain, own) + ".age"},
                                    {log_name(chain, copied_here)}});
  ASSERT_EQ(chains.size(), 1u);
  EXPECT_EQ(chain_folder(chains[0]), chain_folder(chain));
  EXPECT_EQ(chains[0].inclusions.at(0).index, LogIndex(11));
  ASSERT_EQ(chains[0].logs.size(), 1u);
  EXPECT_EQ(chains[0].logs[0].lock, Lock::kEncrypted);
}

TEST(Catalog, PassesOverOtherNames) {
  for (const char* name :
       {"", "x", "abc/1-2/log/x.zst", "abc/1-2/log/2-1-1-20231114T221320.123Z-1.zst",
        "xyz/1-2/log/1-2-1-20231114T221320.123Z-1.zst", "abc/1-2/log/1-2-1-never-1.zst",
        "abc/1-2/log/-1-2-1-20231114T221320.123Z-1.zst", "abc/1-2/base/1/0.zst"}) {
    const auto chains = read_catalog({{.name = name}});
    EXPECT_TRUE(chains.empty() || (chains[0].logs.empty() && chains[0].bases.empty())) << name;
  }
}

// Against a state that is brought forward file by file.
TEST(Catalog, LeadsAsFarAsTheFilesGo) {
  base::Rng rng(5);
  for (int round = 0; round < 2000; ++round) {
    std::vector<LogFile> files;
    for (std::uint64_t count = rng.below(9); count > 0; --count) {
      const std::uint64_t from = rng.below(12);
      files.push_back(log_file(from, from + 1 + rng.below(4), static_cast<std::uint32_t>(count)));
    }
    const auto chains = read_catalog(objects_of(files));
    const Chain chain = chains.empty() ? Chain() : chains[0];
    const LogIndex start(rng.below(12));
    LogIndex reached = start;
    for (const LogFile* file : logs_from(chain, start)) {
      ASSERT_TRUE(file->from <= reached && reached < file->to);
      reached = file->to;
    }
    for (const LogFile& file : files)
      ASSERT_FALSE(file.from <= reached && reached < file.to) << "it could have gone on";
  }
}

}  // namespace
}  // namespace etcd::archive
