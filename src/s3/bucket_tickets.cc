#include "s3/bucket_tickets.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/sha256.h"
#include "cluster/member.h"
#include "s3/aws_config.h"
#include "s3/uploader.h"
#include "ticket/folder_store.h"

namespace etcd::s3 {

namespace {

// A failover waits for these requests.
constexpr RequestLimits kTicketLimits{.min_stall_timeout = std::chrono::seconds(1),
                                      .max_stall_timeout = std::chrono::seconds(4),
                                      .total_timeout = std::chrono::seconds(8),
                                      .first_backoff = std::chrono::milliseconds(50),
                                      .max_retries = 2,
                                      .max_object_bytes = 64 << 10};

// The name makes the ETag of each ticket unique.
std::string ticket_content(const ticket::Name& name, const std::string& state) {
  return name.text + " " + state + "\n";
}

Result<ticket::Ticket> parse_ticket(const ticket::Name& name, const BlockingHttp::Response& got) {
  using State = ticket::Ticket::State;
  const std::string etag(got.header("etag"));
  if (etag.empty()) return fail(Errc::kUnsupported, "the storage sends no ETag");
  if (got.body == ticket_content(name, "open")) return ticket::Ticket{State::kOpen, {}, etag};
  for (const MemberId winner : {name.members[0], name.members[1], ticket::kRecovery}) {
    if (got.body == ticket_content(name, cluster::to_hex(winner)))
      return ticket::Ticket{State::kWon, winner, etag};
  }
  return fail(Errc::kCorrupt, "the object " + name.text + " is not a valid ticket");
}

}  // namespace

Result<std::unique_ptr<ticket::Store>> BucketTickets::open(Target target,
                                                           const Dependencies& dependencies) {
  if (target.as_of_ms || target.conditional_writes == false)
    return fail(Errc::kInvalid, "a witness allows neither as-of nor conditional-writes=false");
  const AwsConfig config(dependencies.environment);
  TRY_ASSIGN(Target complete, complete_target(std::move(target), config));
  std::unique_ptr<BucketTickets> store(new BucketTickets(
      std::move(complete), dependencies, config.setting("AWS_CA_BUNDLE", "ca_bundle")));
  TRY(store->client_.load_cas());
  return std::unique_ptr<ticket::Store>(std::move(store));
}

BucketTickets::BucketTickets(Target target, Dependencies dependencies, std::string ca_file)
    : target_(std::move(target)),
      dependencies_(std::move(dependencies)),
      client_(target_, dependencies_, std::move(ca_file), kTicketLimits) {}

Client::Request BucketTickets::put_request(const ticket::Name& name,
                                           const std::string& content) const {
  return {.permission = "s3:PutObject",
          .method = "PUT",
          .key = target_.prefix + name.text,
          .headers = encryption_headers(target_),
          .body = content,
          .body_sha256 = base::sha256(content)};
}

tl::unexpected<Error> BucketTickets::failed(const Client::Outcome& outcome) const {
  const Error& error = outcome.response.error();
  if (outcome.rejection.status == 501) {
    return fail(Errc::kUnsupported,
                "the storage has no conditional writes: " + summarize(outcome.rejection));
  }
  // The other causes of kUnsupported, such as a proxy's large page, prove nothing about the
  // storage.
  const Errc code = error.code == Errc::kUnsupported ? Errc::kIo : error.code;
  return fail(code, name_of(target_) + ": " + error.detail);
}

Status BucketTickets::create(const ticket::Name& name) {
  const std::string content = ticket_content(name, "open");
  Client::Request request = put_request(name, content);
  request.headers.emplace_back("if-none-match", "*");
  request.is_repeatable = false;
  const Client::Outcome outcome = client_.send(request);
  return outcome.response ? Status() : failed(outcome);
}

Result<ticket::Ticket> BucketTickets::read(const ticket::Name& name) {
  const Client::Outcome outcome = client_.send(
      {.permission = "s3:GetObject and s3:ListBucket", .key = target_.prefix + name.text});
  if (outcome.response) return parse_ticket(name, *outcome.response);
  if (outcome.response.error().code == Errc::kNotExist) return ticket::Ticket();
  return failed(outcome);
}

Status BucketTickets::swap(const ticket::Name& name, const std::string& version, MemberId winner) {
  const auto is_plain = [](char one) { return one >= ' ' && one <= '~'; };
  if (version.empty() || version == "*" || !std::ranges::all_of(version, is_plain))
    return fail(Errc::kInvalid, "the version is not a valid ETag");
  const std::string content = ticket_content(name, cluster::to_hex(winner));
  Client::Request request = put_request(name, content);
  request.headers.emplace_back("if-match", version);
  const Client::Outcome outcome = client_.send(request);
  if (outcome.response) return {};
  const Errc code = outcome.response.error().code;
  if (code == Errc::kExists || code == Errc::kNotExist) return fail(Errc::kExists);
  return failed(outcome);
}

Status BucketTickets::remove(const ticket::Name& name) {
  const Client::Outcome outcome = client_.send(
      {.permission = "s3:DeleteObject", .method = "DELETE", .key = target_.prefix + name.text});
  if (outcome.response || outcome.response.error().code == Errc::kNotExist) return {};
  return failed(outcome);
}

Result<std::shared_ptr<ticket::Store>> open_tickets(const std::string& location) {
  const std::shared_ptr<base::FileSystem> files = base::posix_file_system();
  if (!is_s3(location)) return std::make_shared<ticket::FolderStore>(files, location);
  TRY_ASSIGN(Target target, parse_target(location));
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  TRY_ASSIGN(auto store, BucketTickets::open(std::move(target), {.environment = {variable, *files},
                                                                 .clock = base::system_clock(),
                                                                 .logger = base::null_logger()}));
  // The deleter keeps the file system alive.
  return std::shared_ptr<ticket::Store>(store.release(),
                                        [files](const ticket::Store* owned) { delete owned; });
}

}  // namespace etcd::s3
