#include "reach/pages.h"

#include <chrono>
#include <optional>
#include <utility>

namespace etcd::reach {

std::string with_login_hint(std::string error) {
  if (error.ends_with("etcdserver: user name is empty")) return error + "; log in with --user";
  if (error.ends_with("etcdserver: permission denied")) return error + "; this needs the role root";
  return error;
}

Result<Page> get_page(client::Client& client, const PageRequest& request) {
  Page page;
  std::optional<Status> outcome;
  const PageCall call(client, request, rpc::fetch(page, kMaxPageBytes, [&](Status end) {
                        outcome = std::move(end);
                      }));
  if (!client.loop().run_until([&] { return outcome.has_value(); }))
    return fail(Errc::kCanceled, "context canceled");
  TRY(*outcome);
  return page;
}

Result<Page> get_page(Connector& connector, const std::string& endpoint,
                      const PageRequest& request) {
  constexpr std::chrono::milliseconds kRetryPause{100};
  const auto client = connector.open_client({endpoint});
  if (!client) return fail(Errc::kInvalid, client.error().text);
  const auto begun = std::chrono::steady_clock::now();
  for (;;) {
    Result<Page> page = get_page(**client, request);
    const bool is_refused = !page && page.error().code == Errc::kRefused;
    const bool has_time = std::chrono::steady_clock::now() - begun < connector.connect_timeout();
    if (!is_refused || !has_time || !connector.loop().run_for(kRetryPause)) return page;
  }
}

Result<std::string> body_of(Result<Page> page) {
  if (!page) return fail(std::move(page.error()));
  if (page->status == 200) return std::move(page->body);
  const std::string text(base::trimmed(page->body));
  return fail(Errc::kInvalid,
              text.empty() ? "HTTP status " + std::to_string(page->status) : with_login_hint(text));
}

}  // namespace etcd::reach
