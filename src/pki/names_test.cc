#include "pki/names.h"

#include <gtest/gtest.h>

namespace etcd::pki {
namespace {

TEST(Names, ReadsNamesAndAddressesOfBothFamilies) {
  const Host host = parse_host("db_1.a=DB.example.org,10.0.0.1,[2001:DB8::1],::1").value();
  EXPECT_EQ(host.name, "db_1.a");
  EXPECT_EQ(host.addresses,
            (std::vector<std::string>{"db.example.org", "10.0.0.1", "2001:db8::1", "::1"}));
  EXPECT_EQ(bracketed("::1") + bracketed("a"), "[::1]a");
}

TEST(Names, RejectsNamesThatAPathOrAShellWouldMisread) {
  for (const char* name : {"", ".", "..", "../a", "a/b", "-rf", "a b", "a\n", "a,b", "a=b", "$a",
                           "é", "ca", "new-ca", "issued", "etcd-member", "a.crt", "revoked.crl"})
    EXPECT_FALSE(check_name(name)) << name;
  EXPECT_TRUE(check_name(std::string(63, 'a')));
  EXPECT_FALSE(check_name(std::string(64, 'a')));
}

TEST(Names, RejectsWhatIsNotAnAddress) {
  for (const char* text : {"a", "a=", "=b", "root=b", "a=b,", "a=b:2380", "a=https://b",
                           "a=0.0.0.0", "a=::", "a=10.0.0.256", "a=10.0.0", "a=-oProxyCommand",
                           "a=*.b", "a=b..c", "a=fe80::1%eth0", "a=[", "a=[]"})
    EXPECT_FALSE(parse_host(text)) << text;
}

}  // namespace
}  // namespace etcd::pki
