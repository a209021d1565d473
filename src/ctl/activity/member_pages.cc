#include "ctl/activity/member_pages.h"

#include <utility>

#include "base/go_text.h"
#include "ctl/http_page.h"

namespace etcd::ctl {

std::vector<MemberPage> MemberPages::read(const std::vector<MemberSample>& samples,
                                          const std::string& target, base::Duration timeout) {
  std::vector<MemberPage> pages;
  for (const MemberSample& sample : samples) {
    MemberPage& page = pages.emplace_back(MemberPage{sample.id, sample.name});
    if (!sample.status) {
      page.error = sample.error.empty() ? "no answer" : sample.error;
    } else if (sample.status->etcdpp_version.empty()) {
      page.is_go = true;
      page.error = "runs Go's etcd " + sample.status->version + ", which does not record this";
    } else if (auto body = read_one(sample.endpoint, target, timeout)) {
      page.body = std::move(*body);
    } else {
      page.error = body.error().detail;
    }
  }
  return pages;
}

Result<std::string> MemberPages::read_one(const std::string& endpoint, const std::string& target,
                                          base::Duration timeout) {
  if (!tokens_.contains(endpoint)) {
    auto token = token_for(session_, endpoint);
    if (!token) return fail(Errc::kInvalid, token.error().text);
    tokens_[endpoint] = std::move(*token);
  }
  TRY_ASSIGN(Page page, get_page(session_, endpoint, target, {tokens_[endpoint], timeout}));
  if (page.status == 200) return std::move(page.body);
  if (page.status == 404) return fail(Errc::kInvalid, "runs a release of etcd++ without " + target);
  const std::string reason(base::trimmed(page.body));
  if (reason == "etcdserver: invalid auth token") tokens_.erase(endpoint);
  return fail(Errc::kInvalid, with_login_hint(reason));
}

}  // namespace etcd::ctl
