// The files of an archive: read back, read by other programs, and damaged.
#include <gtest/gtest.h>

#include <array>
#include <cstdio>
#include <filesystem>
#include <fstream>

#include "archive/base_description.h"
#include "archive/log_format.h"
#include "archive/time_stamp.h"
#include "archive/zstd.h"
#include "base/hex.h"
#include "base/rng.h"
#include "mvcc/key_value.h"

namespace etcd::archive {
namespace {

// A put of "greeting" with a lease, the grant of that lease, and the deletion of "old".
struct SampleLog {
  std::string put = mvcc::encode({.key = "greeting",
                                  .create_revision = Revision(2),
                                  .mod_revision = Revision(2),
                                  .version = 1,
                                  .value = "hello",
                                  .lease = LeaseId(7)});
  std::string deletion = mvcc::encode({.key = "old"});
  Delta delta{.from = LogIndex(4),
              .to = LogIndex(6),
              .moments = {{1'700'000'000'123, Revision(3)}},
              .changes = {{{{Revision(2), 0}, false}, put}, {{{Revision(3), 1}, true}, deletion}},
              .writes = {{"lease", "12345678", "ttl"}, {"alarm", "x", std::nullopt}},
              .whole = true};

  std::string encoded() const {
    std::string log;
    append_delta(log, delta);
    return log;
  }
};

// The sample in docs/internals/formats.md. Archives of all releases must stay readable: never
// change it.
constexpr std::string_view kSampleHex =
    "0a63080410061a0908fbd095ffbc311003221d080222190a086772656574696e671002180220012a"
    "0568656c6c6f3007220d08031001180122050a036f6c642a160a056c656173651208313233343536"
    "37381a0374746c2a0a0a05616c61726d1201783001";

std::string output_of(const std::string& command) {
  std::string output;
  std::FILE* pipe = ::popen(command.c_str(), "r");  // NOLINT(bugprone-command-processor)
  std::array<char, 4096> buffer{};
  for (std::size_t got = 0; (got = std::fread(buffer.data(), 1, buffer.size(), pipe)) > 0;)
    output.append(buffer.data(), got);
  EXPECT_EQ(::pclose(pipe), 0) << command;
  return output;
}

TEST(LogFormat, KeepsItsBytes) {
  EXPECT_EQ(base::to_hex(SampleLog().encoded()), kSampleHex);
}

TEST(LogFormat, KeepsTheBytesOfTermAndCompaction) {
  std::string log;
  append_delta(log,
               {.from = LogIndex(4), .to = LogIndex(6), .term = Term(2), .compacted = Revision(3)});
  EXPECT_EQ(base::to_hex(log), "0a080804100640024803");
  EXPECT_EQ(read_log(log)->front().term, Term(2));
  EXPECT_EQ(read_log(log)->front().compacted, Revision(3));
}

TEST(LogFormat, WritesALargeDeltaInSlices) {
  std::string text;
  while (text.size() < 2 * kLogSliceBytes) text += std::to_string(text.size());
  // For some of these sizes, a record or the delta ends exactly with a slice.
  for (std::size_t size = kLogSliceBytes - 200; size <= kLogSliceBytes; ++size) {
    SampleLog sample;
    sample.delta.changes.front().kv = std::string_view(text).substr(1, size);
    sample.delta.writes.front().value = text;
    std::string log;
    write_delta(sample.delta, [&](std::string_view slice) {
      EXPECT_LE(slice.size(), kLogSliceBytes);
      log += slice;
    });
    const auto read = read_log(log);
    ASSERT_TRUE(read) << size;
    ASSERT_TRUE(read->front().changes.front().kv == sample.delta.changes.front().kv) << size;
    ASSERT_TRUE(read->front().writes == sample.delta.writes) << size;
    ASSERT_TRUE(read->front().whole) << size;
  }
}

TEST(LogFormat, ReadsWhatItWrote) {
  const SampleLog sample;
  const std::string log = sample.encoded() + sample.encoded();
  const auto deltas = read_log(log);
  ASSERT_TRUE(deltas) << describe(deltas.error());
  ASSERT_EQ(deltas->size(), 2u);
  const Delta& read = deltas->back();
  EXPECT_EQ(read.from, LogIndex(4));
  EXPECT_EQ(read.to, LogIndex(6));
  EXPECT_EQ(read.moments, sample.delta.moments);
  EXPECT_EQ(read.writes, sample.delta.writes);
  EXPECT_TRUE(read.whole);
  ASSERT_EQ(read.changes.size(), 2u);
  EXPECT_EQ(read.changes[0].kv, sample.put);
  EXPECT_EQ(read.changes[1].id, sample.delta.changes[1].id);
}

TEST(LogFormat, IsReadByZstdAndProtoc) {
  const auto folder =
      std::filesystem::temp_directory_path() / ("archive_format_" + std::to_string(::getpid()));
  std::filesystem::create_directory(folder);
  const std::string file = (folder / "log.zst").string();
  std::ofstream(file) << compress(SampleLog().encoded()) << compress(SampleLog().encoded());
  const std::string text = output_of("zstd -dc " + file + " | protoc --decode=Log archive.proto");
  std::filesystem::remove_all(folder);
  const std::string put =
      "  changes {\n    main: 2\n    kv {\n      key: \"greeting\"\n      create_revision: 2\n"
      "      mod_revision: 2\n      version: 1\n      value: \"hello\"\n      lease: 7\n    }\n  "
      "}\n";
  const std::size_t first = text.find(put);
  EXPECT_NE(first, std::string::npos) << text;
  EXPECT_NE(text.find(put, first + 1), std::string::npos) << "two files joined are one log";
  EXPECT_NE(text.find("time_ms: 1700000000123"), std::string::npos);
}

TEST(LogFormat, RefusesWhatCannotBeALog) {
  SampleLog backwards;
  backwards.delta.to = backwards.delta.from;
  EXPECT_EQ(read_log(backwards.encoded()).error().code, Errc::kCorrupt);
  SampleLog unsorted;
  std::swap(unsorted.delta.changes[0], unsorted.delta.changes[1]);
  EXPECT_EQ(read_log(unsorted.encoded()).error().code, Errc::kCorrupt);
  const std::string log = SampleLog().encoded();
  for (std::size_t size = 1; size < log.size(); ++size)
    EXPECT_FALSE(read_log(log.substr(0, size))) << size;
}

TEST(Zstd, GivesBackEveryLength) {
  base::Rng rng(1);
  for (const std::size_t size :
       {std::size_t{0}, std::size_t{1}, std::size_t{1} << 17, std::size_t{3'000'001}}) {
    std::string bytes(size, '\0');
    for (char& byte : bytes) byte = static_cast<char>(rng.below(7));
    const auto back = decompress(compress(bytes) + compress("end"), size + 3);
    ASSERT_TRUE(back) << describe(back.error());
    EXPECT_TRUE(*back == bytes + "end");
    EXPECT_EQ(decompress(compress(bytes + "x"), size).error().code, Errc::kUnsupported);
  }
}

// Parts of all sizes, of which some cannot be compressed. A frame that is cut off is noticed.
TEST(Zstd, MakesOneFrameOfPartsThatComeOverTime) {
  base::Rng rng(3);
  Compressor compressor;
  std::string all;
  for (int i = 0; i < 40; ++i) {
    std::string part(rng.below(std::uint64_t{1} << i % 20), '\0');
    for (char& byte : part) byte = static_cast<char>(rng.below(i % 3 == 0 ? 256 : 4));
    compressor.add(part);
    all += part;
  }
  const std::string frame = std::move(compressor).finish();
  EXPECT_TRUE(decompress(frame, all.size()) == all);
  EXPECT_FALSE(decompress(frame.substr(0, frame.size() - 1), all.size()));
}

// Parts of a base have 8 MiB.
TEST(Zstd, ReadsFramesThatEndWithAFullBuffer) {
  base::Rng rng(2);
  for (const std::uint64_t letters : {1, 2, 7, 256}) {
    for (const std::size_t size :
         {std::size_t{1} << 17, std::size_t{1} << 18, std::size_t{8} << 20}) {
      std::string bytes(size, '\0');
      for (char& byte : bytes) byte = static_cast<char>(rng.below(letters));
      const auto back = decompress(compress(bytes), size);
      ASSERT_TRUE(back) << describe(back.error());
      EXPECT_TRUE(*back == bytes);
    }
  }
}

TEST(Zstd, NoticesDamageAndMissingEnds) {
  const std::string whole = compress("some text that is long enough to have a frame of its own");
  for (std::size_t size = 0; size < whole.size(); ++size)
    EXPECT_EQ(decompress(whole.substr(0, size), 1000).error().code, Errc::kCorrupt) << size;
  std::string changed = whole;
  changed[whole.size() / 2] ^= 1;
  EXPECT_FALSE(decompress(changed, 1000));
}

TEST(BaseDescription, ReadsWhatItWrote) {
  const BaseDescription base{.cluster = ClusterId(0xcdf818194e3a8c32),
                             .member = MemberId(0x8e9e05c52164694d),
                             .index = LogIndex(12),
                             .revision = Revision(9),
                             .bytes = 20480,
                             .sha256 = std::string(32, 'x'),
                             .hash = BaseHash{4'000'000'000, Revision(-1)}};
  const auto read = read_base_description(to_json(base));
  ASSERT_TRUE(read) << describe(read.error());
  EXPECT_EQ(to_json(*read), to_json(base));
  EXPECT_EQ(read->hash, base.hash);
}

TEST(BaseDescription, RefusesHigherVersionsAndDamage) {
  EXPECT_EQ(read_base_description("{\"version\":3}").error().code, Errc::kUnsupported);
  for (const char* json : {"", "{}", "[]", "{\"version\":1}", "{\"version\":1,\"sha256\":\"00\"}"})
    EXPECT_EQ(read_base_description(json).error().code, Errc::kCorrupt) << json;
}

TEST(TimeStamp, ReadsTimesWithAZone) {
  constexpr std::int64_t kTime = 1'801'390'499'000;  // 2027-01-31T10:14:59Z
  EXPECT_EQ(time_text(kTime + 7), "2027-01-31T10:14:59.007Z");
  EXPECT_EQ(parse_time(time_text(kTime + 7)), kTime + 7);
  EXPECT_EQ(parse_time(time_stamp(kTime + 7)), kTime + 7);
  EXPECT_EQ(parse_time("2027-01-31T10:14:59Z"), kTime);
  EXPECT_EQ(parse_time("2027-01-31 11:14:59+01:00"), kTime);
  EXPECT_EQ(parse_time("2027-01-31T05:44:59.5-0430"), kTime + 500);
  for (const char* text : {"", "2027-01-31", "2027-01-31T10:14:59", "2027-02-31T10:14:59Z",
                           "2027-01-31T25:14:59Z", "2027-01-31T10:14:59.Z", "T+", "yesterday"})
    EXPECT_FALSE(parse_time(text)) << text;
}

}  // namespace
}  // namespace etcd::archive
