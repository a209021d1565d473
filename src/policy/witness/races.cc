#include "policy/witness/races.h"

#include <utility>

namespace etcd::policy {

void Races::run(MemberId partner, Done done) {
  done_ = std::move(done);
  name_.members[1] = partner;
  round_ = 0;
  begin_round();
}

void Races::begin_round() {
  name_ = storage_.draw_name(name_.members[1]);
  here_.reset();
  there_.reset();
  const auto create = [name = name_](ticket::Store& store) -> Result<ticket::Ticket> {
    TRY(store.create(name));
    TRY_ASSIGN(ticket::Ticket created, store.read(name));
    if (!created.is_open()) return fail(Errc::kIo, "a new object cannot be read at once");
    return created;
  };
  storage_.call<ticket::Ticket>(create, [this](const Result<ticket::Ticket>& created) {
    if (!created) {
      storage_.remove(name_);
      return done_(fail(created.error()));
    }
    version_ = created->version;
    round_ == 1 ? swap_here() : swap_there();
    // Both swaps are to reach the storage at the same moment.
    if (round_ > 1) member_.jobs.after(partner_.round_trip() / 2, [this] { swap_here(); });
  });
}

void Races::swap_here() {
  storage_.try_to_win(name_, version_, [this](const Result<ticket::Attempt>& attempt) {
    here_ = attempt;
    round_ == 1 ? swap_there() : continue_round();
  });
}

void Races::swap_there() {
  partner_.ask({.to = name_.members[1], .race = name_.text, .version = version_},
               [this](const Result<WitnessReply>& reply) {
                 there_ = reply;
                 round_ == 0 ? swap_here() : continue_round();
               });
}

void Races::continue_round() {
  if (!here_ || !there_) return;
  storage_.remove(name_);
  const Status judged = judge();
  if (!judged && judged.error().code == Errc::kUnsupported) storage_.reject(judged.error());
  judged && ++round_ < kRounds ? begin_round() : done_(judged);
}

Status Races::judge() const {
  if (!*here_) return fail(here_->error());
  if (!*there_) return fail(Errc::kIo, describe(there_->error()));
  const ticket::Attempt& here = **here_;
  const WitnessReply& there = **there_;
  if (!there.error.empty()) return fail(Errc::kIo, "the other member reports: " + there.error);
  if (here.ticket.state == ticket::Ticket::State::kMissing)
    return fail(Errc::kIo, "an object has vanished");
  if (there.is_missing) return fail(Errc::kNotExist, "the other member does not find a new object");
  if (here.is_accepted && there.is_accepted)
    return fail(Errc::kUnsupported, "two conditional writes of one object have both succeeded");
  // While the winner's write is under way, a storage may reject the loser and still show no winner.
  const bool is_early_here = round_ > 1 && !here.is_accepted && here.ticket.is_open();
  const bool is_early_there = round_ > 1 && !there.is_accepted && there.winner == MemberId(0);
  if (is_early_here || is_early_there) return {};
  if (here.ticket.is_open() || here.ticket.winner != there.winner)
    return fail(Errc::kUnsupported, "the members read different winners of one object");
  return {};
}

}  // namespace etcd::policy
