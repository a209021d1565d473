#include "api/auth/read_permit.h"

#include <utility>

namespace etcd::api {

namespace {

// To give a user's name to somebody else takes a deletion, an addition and a grant.
constexpr std::uint64_t kChangesToReplaceUser = 3;

}  // namespace

ReadPermits::ReadPermits(Context& context, Callers& callers)
    : context_(context), callers_(callers), views_(context.node.auth_views()) {
  for (const auto& lane : context.lanes.all())
    by_lane_.emplace(lane.get(), std::make_shared<std::set<ReadPermit*>>());
  signal_.arm();
  context_.node.add_signal(signal_);
}

ReadPermits::~ReadPermits() {
  context_.node.remove_signal(signal_);
}

void ReadPermits::on_published() {
  signal_.arm();
  const std::uint64_t count = views_.count();
  if (std::exchange(announced_count_, count) == count) return;
  for (const auto& [lane, of_loop] : by_lane_) {
    lane->loop().post([permits = of_loop] {
      for (ReadPermit* const permit : std::vector(permits->begin(), permits->end())) {
        if (!permits->contains(permit) || permit->is_lost_ || permit->holds()) continue;
        const std::function<void()> end = permit->stream_.on_lost;  // It may destroy the permit.
        end();
      }
    });
  }
}

ReadPermit::ReadPermit(ReadPermits& all, Stream stream)
    : views_(all.views_),
      all_(all),
      of_loop_(all.by_lane_.at(&all.context_.lanes.here())),
      stream_(std::move(stream)) {
  of_loop_->insert(this);
}

ReadPermit::~ReadPermit() {
  of_loop_->erase(this);
}

void ReadPermit::note_user() {
  if (user_ || !all_.callers_.is_auth_enabled()) return;
  const std::shared_ptr<const auth::View> users = views_.load();
  const Result<auth::Identity> who = all_.callers_.identity(stream_.call);
  if (!who || who->revision < users->revision()) return;
  if (const auth::UserView* const found = users->find_user(who->name))
    user_ = User{found->name, found->password_hash, users->revision()};
}

// The count is read first. If the view is newer than the count, the next call checks once more.
bool ReadPermit::check_again() {
  if (is_lost_) return false;
  const std::uint64_t count = views_.count();
  note_user();  // A stream may be older than authentication.
  is_lost_ = !is_permitted_by(*views_.load());
  checked_count_ = is_lost_ ? 0 : count;
  if (is_lost_) {
    all_.context_.logger.info("ending a stream whose client may no longer read its keys",
                              {{"remote", stream_.call.peer ? stream_.call.peer->address : ""}});
  }
  return !is_lost_;
}

// A member that catches up applies many changes at once. A new password may then belong to a new
// user of the same name.
bool ReadPermit::is_permitted_by(const auth::View& users) {
  if (!users.enabled()) return true;
  const auth::UserView* const found = user_ ? users.find_user(user_->name) : nullptr;
  if (found == nullptr || (found->password_hash != user_->password_hash &&
                           users.revision() >= user_->revision + kChangesToReplaceUser)) {
    user_.reset();
    return stream_.reads().empty();
  }
  user_ = User{found->name, found->password_hash, users.revision()};
  return found->is_root ||
         users.check(auth::Who(found->name, users.revision()), stream_.reads()).has_value();
}

}  // namespace etcd::api
