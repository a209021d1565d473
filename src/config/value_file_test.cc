#include "config/value_file.h"

#include <gtest/gtest.h>

#include <string>

#include "base/testing/crash_fs.h"

namespace etcd::config {
namespace {

using namespace std::string_literals;

class ValueFile : public testing::Test {
 protected:
  const std::string& with(const std::string& bytes) {
    EXPECT_TRUE((*files_.open(path_, base::OpenMode::kCreateTruncate))->pwrite(0, bytes));
    return path_;
  }

  base::CrashFs files_;
  const std::string path_ = "/value";
};

TEST_F(ValueFile, ReadsWhatEditorsSave) {
  for (const std::string& bytes :
       {"é 1"s, "é 1\n"s, "é 1\r\n"s, "é 1\r"s, "é 1\n\n"s, "\ufeffé 1\r\n\r\n"s}) {
    EXPECT_EQ(read_one_line(files_, with(bytes)).value_or("?"), "é 1") << bytes;
    EXPECT_EQ(read_flag_file(files_, path_).value_or("?"), "é 1") << bytes;
  }
}

TEST_F(ValueFile, KeepsBlanksAndRawBytesExceptInFlags) {
  EXPECT_EQ(read_one_line(files_, with(" \x01\xff\t\n")).value(), " \x01\xff\t");
  EXPECT_EQ(read_flag_file(files_, with("\n /data \t\r\n \n")).value(), "/data");
  EXPECT_EQ(read_flag_file(files_, with("\r\n")).value(), "");
}

TEST_F(ValueFile, TakesSeveralLinesOnlyWhereTheyMakeSense) {
  EXPECT_EQ(read_value_file(files_, with("a\r\nb\rc\r\n")).value(), "a\nb\nc");
  EXPECT_EQ(read_one_line(files_, path_).error().detail, "/value has several lines");
  EXPECT_EQ(read_flag_file(files_, path_).error().detail, "/value has several lines");
  EXPECT_EQ(read_flag_file(files_, with("{\r\n}\r\n")).value(), "{\n}");
}

TEST_F(ValueFile, NamesTheFileThatItRejects) {
  for (const std::string& bytes : {"a\0b\0"s, "\xff\xfe\xe9\0\n\0"s, std::string(2 << 20, 'x')}) {
    const auto value = read_value_file(files_, with(bytes));
    ASSERT_FALSE(value);
    EXPECT_NE(value.error().detail.find(path_), std::string::npos) << value.error().detail;
  }
}

}  // namespace
}  // namespace etcd::config
