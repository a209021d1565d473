#include "s3/bucket_tickets.h"

#include <algorithm>
#include <cstdlib>
#include <thread>
#include <utility>

#include "cluster/member.h"
#include "s3/aws_config.h"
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

// Some storages allow one write a second to a key, and answer 429 to the next.
constexpr int kTooManyWrites = 429;
constexpr std::chrono::seconds kPauseAfterTooManyWrites{1};

// Releases up to 1.4.0 reject any addition to a ticket's content, but ignore unknown metadata.
constexpr const char* kCounterHeader = "x-amz-meta-counter";
constexpr const char* kFormerWinnerHeader = "x-amz-meta-won-by";

// The name makes the ETag of each ticket unique.
std::string ticket_content(const ticket::Name& name, const std::string& state) {
  return name.text + " " + state + "\n";
}

Result<ticket::Ticket> parse_ticket(const ticket::Name& name, const BlockingHttp::Response& got) {
  using State = ticket::Ticket::State;
  const std::string etag(got.header("etag"));
  if (got.body == ticket_content(name, "open")) return ticket::Ticket{State::kOpen, {}, etag};
  const std::uint64_t counter = ticket::parse_counter(got.header(kCounterHeader));
  MemberId former_winner;
  for (const MemberId winner : name.members) {
    if (got.body == ticket_content(name, cluster::to_hex(winner)))
      return ticket::Ticket{State::kWon, winner, etag, {}, counter};
    if (got.header(kFormerWinnerHeader) == cluster::to_hex(winner)) former_winner = winner;
  }
  if (got.body == ticket_content(name, cluster::to_hex(ticket::kRecovery)))
    return ticket::Ticket{State::kWon, ticket::kRecovery, etag, former_winner, counter};
  return fail(Errc::kCorrupt, "the object " + name.text + " is not a valid ticket");
}

bool is_quoted_etag(std::string_view etag) {
  return etag.size() > 2 && etag.starts_with('"') && etag.ends_with('"');
}

}  // namespace

Result<std::unique_ptr<ticket::Store>> BucketTickets::open(Target target,
                                                           const Dependencies& dependencies) {
  if (target.as_of_ms || target.conditional_writes == false)
    return fail(Errc::kInvalid, "a witness allows neither as-of nor conditional-writes=false");
  const AwsConfig config(dependencies.environment);
  TRY_ASSIGN(Target complete, complete_target(std::move(target), config));
  complete.conditional_writes = false;  // Requests bring their own condition to the uploader.
  std::unique_ptr<BucketTickets> store(new BucketTickets(
      std::move(complete), dependencies, config.setting("AWS_CA_BUNDLE", "ca_bundle")));
  TRY(store->client_.load_cas());
  return std::unique_ptr<ticket::Store>(std::move(store));
}

BucketTickets::BucketTickets(Target target, Dependencies dependencies, std::string ca_file)
    : target_(std::move(target)),
      dependencies_(std::move(dependencies)),
      client_(target_, dependencies_, std::move(ca_file), kTicketLimits) {}

// A proxy may answer a PUT or a DELETE with its maintenance page and the status 200.
Status BucketTickets::check_change(const Client::Outcome& outcome) const {
  if (!outcome.response) return failed(outcome);
  const BlockingHttp::Response& got = *outcome.response;
  const bool is_html = got.header("content-type").starts_with("text/html");
  if (got.body.empty() || (!is_html && !got.header("etag").empty())) return {};
  return fail(Errc::kIo, name_of(target_) + ": the response does not come from an S3 storage");
}

tl::unexpected<Error> BucketTickets::failed(const Client::Outcome& outcome) const {
  const Error& error = outcome.response.error();
  if (outcome.rejection.status == 501 && !outcome.rejection.code.empty()) {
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
  Client::Request request = uploader_.request_for(target_.prefix + name.text, content);
  request.headers.emplace_back("if-none-match", "*");
  request.is_repeatable = false;
  return check_change(uploader_.upload(request));
}

Result<ticket::Ticket> BucketTickets::read(const ticket::Name& name) {
  const char* const permission = target_.sse.starts_with("aws:kms")
                                     ? "s3:GetObject, s3:ListBucket or kms:Decrypt"
                                     : "s3:GetObject and s3:ListBucket";
  const Client::Outcome outcome =
      client_.send({.permission = permission, .key = target_.prefix + name.text});
  if (!outcome.response) {
    if (outcome.response.error().code == Errc::kNotExist) return ticket::Ticket();
    return failed(outcome);
  }
  // Only a valid ticket shows that the storage itself has answered.
  TRY_ASSIGN(ticket::Ticket found, parse_ticket(name, *outcome.response));
  if (found.version.empty()) return fail(Errc::kUnsupported, "the storage sends no ETag");
  return found;
}

Status BucketTickets::swap(const ticket::Name& name, const std::string& version, MemberId winner) {
  return replace(name, {.winner = winner, .version = version});
}

Status BucketTickets::advance(const ticket::Name& name, const ticket::Ticket& won,
                              std::uint64_t counter) {
  return replace(name, {.winner = won.winner, .version = won.version, .counter = counter});
}

// A storage may ignore a condition in a form that it does not know. So the form changes only if no
// swap has succeeded yet, and a read shows that the rejection was wrong. Later swaps keep the form,
// which lets the tests of the storage cover it.
Status BucketTickets::replace(const ticket::Name& name, const ticket::Ticket& next) {
  const std::string& version = next.version;
  EtagForm form = etag_form_;
  const Status swapped = replace_in_form(name, next, form);
  const bool is_rejected = !swapped && swapped.error().code == Errc::kExists;
  if (!is_rejected || form.has_worked || !is_quoted_etag(version)) return swapped;
  TRY_ASSIGN(const ticket::Ticket present, read(name));
  if (present.version != version) return swapped;
  etag_form_.compare_exchange_strong(form, {.is_bare = !form.is_bare, .has_worked = false});
  return replace_in_form(name, next, etag_form_);
}

Status BucketTickets::replace_in_form(const ticket::Name& name, const ticket::Ticket& next,
                                      EtagForm form) {
  const std::string& version = next.version;
  const std::string bare =
      is_quoted_etag(version) ? version.substr(1, version.size() - 2) : version;
  const auto is_plain = [](char one) { return one >= ' ' && one <= '~'; };
  if (bare.empty() || bare == "*" || !std::ranges::all_of(bare, is_plain))
    return fail(Errc::kInvalid, "the version is not a valid ETag");
  const std::string content = ticket_content(name, cluster::to_hex(next.winner));
  Client::Request request = uploader_.request_for(target_.prefix + name.text, content);
  request.headers.emplace_back("if-match", form.is_bare ? bare : version);
  std::uint64_t counter = next.counter;
  if (next.winner == ticket::kRecovery) {
    TRY_ASSIGN(const ticket::Ticket present, read(name));
    if (present.winning_member() != MemberId(0))
      request.headers.emplace_back(kFormerWinnerHeader, cluster::to_hex(present.winning_member()));
    counter = present.counter;
  }
  if (counter != 0) request.headers.emplace_back(kCounterHeader, std::to_string(counter));
  Client::Outcome outcome = uploader_.upload(request);
  if (outcome.rejection.status == kTooManyWrites) {
    std::this_thread::sleep_for(kPauseAfterTooManyWrites);
    outcome = uploader_.upload(request);
  }
  if (const Status put = check_change(outcome); !put) {
    const Errc code = put.error().code;
    return code == Errc::kExists || code == Errc::kNotExist ? fail(Errc::kExists) : put;
  }
  etag_form_.store({.is_bare = form.is_bare, .has_worked = true});
  return {};
}

Status BucketTickets::remove(const ticket::Name& name) {
  const Client::Outcome outcome = client_.send(
      {.permission = "s3:DeleteObject", .method = "DELETE", .key = target_.prefix + name.text});
  if (!outcome.response && outcome.response.error().code == Errc::kNotExist) return {};
  return check_change(outcome);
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
