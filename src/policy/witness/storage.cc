#include "policy/witness/storage.h"

namespace etcd::policy {

namespace {

// The intervals between two tests, in election timeouts.
constexpr int kRetestAfterFailure = 1;
constexpr int kRetestRegularly = 3600;

}  // namespace

WitnessStorage::WitnessStorage(const RunningMember& member, std::shared_ptr<ticket::Store> store)
    : member_(member), store_(std::move(store)) {
  mailbox_->jobs = &member.jobs;
}

WitnessStorage::~WitnessStorage() {
  const std::lock_guard lock(mailbox_->mutex);
  mailbox_->jobs = nullptr;
}

void WitnessStorage::start(std::function<void()> work, std::function<void()> on_return,
                           std::function<void()> on_timeout) {
  if (calls_ == kMaxCalls) return member_.jobs.post(std::move(on_timeout));
  ++calls_;
  member_.jobs.after(kCallTimeout, std::move(on_timeout));
  const auto job = [this, on_return = std::move(on_return)] {
    --calls_;
    on_return();
  };
  options_.access.run_apart(std::move(work), [mailbox = mailbox_, job] {
    const std::lock_guard lock(mailbox->mutex);
    if (mailbox->jobs != nullptr) mailbox->jobs->post(job);
  });
}

void WitnessStorage::read(const ticket::Name& name,
                          std::function<void(const Result<ticket::Ticket>&)> done) {
  call<ticket::Ticket>([name](ticket::Store& store) { return store.read(name); }, std::move(done));
}

void WitnessStorage::try_to_win(const ticket::Name& name, const std::string& version,
                                std::function<void(const Result<ticket::Attempt>&)> done) {
  const auto work = [name, version, self = member_.id](ticket::Store& store) {
    return ticket::try_to_win(store, name, version, self);
  };
  call<ticket::Attempt>(work, std::move(done));
}

// A storage that only rejects the counter can still decide a failover, so it does not become unfit.
void WitnessStorage::advance(const ticket::Name& name, const ticket::Ticket& won,
                             std::uint64_t counter, std::function<void(const Status&)> done) {
  const auto work = [name, won, counter](ticket::Store& store) -> Status {
    const Status advanced = store.advance(name, won, counter);
    if (advanced || advanced.error().code == Errc::kExists) return {};
    return fail(Errc::kIo, describe(advanced.error()));
  };
  call<void>(work, std::move(done));
}

void WitnessStorage::remove(const ticket::Name& name, std::function<void(const Status&)> done) {
  call<void>([name](ticket::Store& store) { return store.remove(name); }, std::move(done));
}

ticket::Name WitnessStorage::draw_name(MemberId partner) const {
  return {ticket::draw_name(options_.random), {member_.id, partner}};
}

void WitnessStorage::test_if_due(MemberId partner) {
  const int interval = is_ready() ? kRetestRegularly : kRetestAfterFailure;
  if (is_testing_ || is_unfit()) return;
  if (tested_at_ && member_.jobs.now() - *tested_at_ < interval * member_.election_timeout) return;
  is_testing_ = true;
  scratch_ ? remove_scratch() : test(draw_name(partner));
}

void WitnessStorage::test(const ticket::Name& scratch) {
  scratch_ = scratch;
  const auto work = [=](ticket::Store& store) { return ticket::check_conditions(store, scratch); };
  call<void>(work, [this](const Status& passed) {
    is_testing_ = false;
    tested_at_ = member_.jobs.now();
    if (!passed) return;
    has_passed_ = true;
    failure_.reset();
    scratch_.reset();
  });
}

// Without the permission to delete, each failed test would leave another ticket behind.
void WitnessStorage::remove_scratch() {
  remove(*scratch_, [this](const Status& removed) {
    is_testing_ = false;
    if (removed) return scratch_.reset();
    tested_at_ = member_.jobs.now();
  });
}

void WitnessStorage::note_failure(const Error& error) {
  if (error.code == Errc::kUnsupported) return reject(error);
  failure_ = error;
}

void WitnessStorage::reject(const Error& reason) {
  if (unfit_) return;
  unfit_ = reason;
  member_.site.logger.error("refusing the witness's storage", {{"reason", reason.detail}});
}

}  // namespace etcd::policy
