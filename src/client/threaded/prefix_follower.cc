#include "client/threaded/prefix_follower.h"

#include <algorithm>
#include <utility>

#include "client/core.h"

namespace etcd::client::detail {

PrefixFollower::PrefixFollower(Runtime& runtime, std::string_view prefix, Listener& listener)
    : runtime_(runtime), keys_(Keys::prefix(prefix)), listener_(listener) {}

std::uint64_t PrefixFollower::reconnections() const {
  return runtime_.client().core().connections().reconnections();
}

bool PrefixFollower::is_current() const {
  return watch_ && reconnections() == reconnections_at_list_;
}

void PrefixFollower::hold(bool is_held) {
  if (watch_) watch_->hold(is_held);
}

void PrefixFollower::ask_for_progress() {
  if (is_current()) return watch_->ask_for_progress();
  if (watch_) list_soon();
}

void PrefixFollower::list() {
  reconnections_at_list_ = reconnections();
  const Retry retry = has_listed_ ? Retry::kUntilAnswered : Retry::kIfSafe;
  lister_.start({keys_, {}}, retry, [this](Result<Page> content) {
    if (!content) return on_error(content.error());
    has_listed_ = true;
    revision_ = content->revision;
    watch();
    listener_.on_content(std::move(*content));
  });
}

void PrefixFollower::watch() {
  WatchCreateRequest request;
  request.key = keys_.key();
  request.range_end = keys_.range_end();
  request.start_revision = revision_ + 1;
  // The notifications keep the revision of an idle prefix recent.
  request.progress_notify = true;
  const auto on_response = [this](const WatchResponse& response) {
    revision_ = response.events.empty() ? std::max(revision_, response.header.revision)
                                        : response.events.back().kv.mod_revision;
    listener_.on_events(response.events, revision_);
  };
  is_watch_created_ = false;
  const auto on_created = [this](const WatchResponse& response) {
    // The cluster may have been restored from a backup while there was no watch. No field of the
    // header shows that reliably: the cluster id can stay, and the term and revision can catch up.
    if (std::exchange(is_watch_created_, true) || !is_current()) return list_soon();
    if (response.header.revision < revision_) check_revision();
  };
  const auto on_end = [this](const Error& error, const WatchResponse&) { on_error(error); };
  watch_.emplace(runtime_.client(), std::move(request),
                 Watch::Events{on_response, on_end, on_created});
}

// The member of the watch is behind the content. Usually it only lags. But if the cluster was
// restored from a backup, the watch would silently skip all changes up to the old revision.
void PrefixFollower::check_revision() {
  RangeRequest request = op::get(keys_);
  request.count_only = true;
  check_.send(request, Retry::kUntilAnswered,
              [this, known = revision_](const Result<RangeResponse>& response) {
                if (!response) return on_error(response.error());
                if (response->header.revision < known) list_soon();
              });
}

void PrefixFollower::on_error(const Error& error) {
  const ErrorKind kind = error.kind();
  if (kind == ErrorKind::kCompacted || kind == ErrorKind::kFutureRevision ||
      (has_listed_ && errors::is_transient(error))) {
    return list_soon();
  }
  watch_.reset();
  check_.cancel();
  listener_.on_failure(error);
}

void PrefixFollower::list_soon() {
  watch_.reset();
  check_.cancel();
  runtime_.start(backoff_, kRetryBackoff);
}

}  // namespace etcd::client::detail
