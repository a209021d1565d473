#include "s3/store.h"

#include <chrono>
#include <limits>
#include <utility>

#include "s3/aws_config.h"

namespace etcd::s3 {

namespace {

constexpr std::chrono::seconds kListingReportInterval{5};

// A reader would take a short response for the object's end, and so the object for damaged.
bool has_whole_range(const BlockingHttp::Response& response, archive::ByteRange range) {
  const std::uint64_t end = range.offset + response.body.size();
  const std::string sent =
      "bytes " + std::to_string(range.offset) + "-" + std::to_string(end - 1) + "/";
  const std::string_view declared = response.header("content-range");
  if (response.body.size() < range.size) return declared == sent + std::to_string(end);
  return response.body.size() == range.size && declared.starts_with(sent);
}

}  // namespace

Result<std::unique_ptr<archive::Store>> S3Store::open(Target target,
                                                      const Dependencies& dependencies,
                                                      const Limits& limits) {
  const AwsConfig config(dependencies.environment);
  TRY_ASSIGN(Target complete, complete_target(std::move(target), config));
  std::unique_ptr<S3Store> store(new S3Store(std::move(complete), dependencies,
                                             config.setting("AWS_CA_BUNDLE", "ca_bundle"), limits));
  TRY(store->client_.load_cas());
  return std::unique_ptr<archive::Store>(std::move(store));
}

S3Store::S3Store(Target target, Dependencies dependencies, std::string ca_file,
                 const Limits& limits)
    : target_(std::move(target)),
      dependencies_(std::move(dependencies)),
      list_limits_(limits.list),
      client_(target_, dependencies_, std::move(ca_file), limits.request),
      uploader_(target_, client_, dependencies_.logger) {}

Status S3Store::put(const std::string& name, std::string_view content) {
  const Status stored = put_key(target_.prefix + name, content);
  if (!stored) return failed("put", name, stored.error());
  return {};
}

Result<std::string> S3Store::get(const std::string& name) {
  auto content = get_key(target_.prefix + name);
  if (!content) return failed("get", name, content.error());
  return content;
}

Result<std::string> S3Store::get_range(const std::string& name, archive::ByteRange range) {
  auto content = get_key_range(target_.prefix + name, range);
  if (!content) return failed("get", name, content.error());
  return content;
}

Status S3Store::remove(const std::string& name) {
  const Status removed = remove_key(target_.prefix + name);
  if (removed || removed.error().code == Errc::kNotExist) return {};
  return failed("remove", name, removed.error());
}

Result<std::vector<archive::StoredObject>> S3Store::list(const std::string& prefix) {
  TRY_ASSIGN(archive::ListingPage all,
             list_after(prefix, "", std::numeric_limits<std::size_t>::max()));
  return std::move(all.objects);
}

Result<archive::ListingPage> S3Store::list_after(const std::string& prefix,
                                                 const std::string& after, std::size_t enough) {
  // Some storages misread a start-after that lies outside the prefix.
  const bool is_within = after.starts_with(prefix) && !after.empty();
  if (!is_within && after > prefix) return archive::ListingPage{};
  auto listing = list_keys({.prefix = target_.prefix + prefix,
                            .start_after = is_within ? target_.prefix + after : "",
                            .enough = enough});
  if (!listing) return failed("list", prefix, listing.error());
  archive::ListingPage page{.objects = {}, .is_last = listing->is_complete};
  page.objects.reserve(listing->objects.size());
  for (ListEntry& entry : listing->objects) {
    entry.key.erase(0, target_.prefix.size());
    page.objects.push_back({std::move(entry.key), entry.size, entry.time_ms});
  }
  return page;
}

// An existing object is often the work of this very call, if the response to an attempt was lost.
// It is compared byte for byte: with server-side encryption, the ETag is not a digest.
Status S3Store::put_key(const std::string& key, std::string_view content) {
  TRY(check_writable());
  Status stored = uploader_.put(key, content);
  if (stored || stored.error().code != Errc::kExists) return stored;
  const auto existing = get_key(key);
  if (!existing && existing.error().code == Errc::kNotExist)
    return fail(Errc::kIo, "the object was removed while it was being written");
  if (!existing) return fail(existing.error());
  if (*existing != content) return fail(Errc::kExists, "the object exists with other content");
  return {};
}

Result<std::string> S3Store::get_key(const std::string& key) {
  TRY_ASSIGN(const Client::Request request, request_to_get(key));
  TRY_ASSIGN(BlockingHttp::Response response, client_.send(request).response);
  return std::move(response.body);
}

Result<std::string> S3Store::get_key_range(const std::string& key, archive::ByteRange range) {
  constexpr int kPartialContent = 206, kRangeNotSatisfiable = 416;
  TRY_ASSIGN(Client::Request request, request_to_get(key));
  const std::string last = std::to_string(range.offset + range.size - 1);
  request.headers.emplace_back("range", "bytes=" + std::to_string(range.offset) + "-" + last);
  Client::Outcome outcome = client_.send(request);
  if (outcome.rejection.status == kRangeNotSatisfiable) return std::string();
  TRY_ASSIGN(BlockingHttp::Response response, std::move(outcome.response));
  // HTTP lets a server or a proxy ignore the range.
  if (response.status != kPartialContent) return range.of(response.body);
  if (has_whole_range(response, range)) return std::move(response.body);
  return fail(Errc::kIo, "the storage has not sent the requested range of bytes");
}

Result<Client::Request> S3Store::request_to_get(const std::string& key) {
  Client::Request request{.permission = "s3:GetObject", .key = key};
  if (target_.as_of_ms) {
    TRY_ASSIGN(const Listing listing, list_keys({.prefix = key, .enough = 1}));
    if (listing.objects.empty() || listing.objects.front().key != key)
      return fail(Errc::kNotExist, "there was no such object at the time of as-of");
    request.permission = "s3:GetObjectVersion";
    request.query["versionId"] = listing.objects.front().version;
  }
  return request;
}

Status S3Store::remove_key(const std::string& key) {
  TRY(check_writable());
  TRY(client_.send({.permission = "s3:DeleteObject", .method = "DELETE", .key = key}).response);
  return {};
}

Result<Listing> S3Store::list_keys(ListQuery query) {
  query.as_of_ms = target_.as_of_ms;
  query.on_page = [this](const ListPage& page) {
    if (target_.as_of_ms) report_progress(page);
    return dependencies_.may_continue();
  };
  return list_bucket(client_, dependencies_.clock, query, list_limits_);
}

// The storage does not say how many versions it has, but the names show the time that is reached.
void S3Store::report_progress(const ListPage& page) {
  listed_versions_ += page.entries.size();
  const Duration now(dependencies_.clock.monotonic_ns());
  if (now < next_report_) return;
  next_report_ = now + kListingReportInterval;
  dependencies_.logger.info("listing the versions of the archive's files",
                            {{"listed", listed_versions_}, {"reached", page.next}});
}

Status S3Store::check_writable() const {
  if (target_.as_of_ms) return fail(Errc::kInvalid, "a target with as-of is read-only");
  return {};
}

tl::unexpected<Error> S3Store::failed(std::string_view verb, const std::string& name,
                                      const Error& error) const {
  return fail(error.code, std::string(verb) + " " + name_of(target_) + name + ": " + error.detail);
}

}  // namespace etcd::s3
