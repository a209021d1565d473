#include "api/quota/prefix_quotas.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/go_text.h"
#include "base/quota_keys.h"
#include "text/format.h"

namespace etcd::api {

struct PrefixQuotas::Claim {
  struct Charge {
    const Quota* quota;
    std::int64_t bytes;
  };

  explicit Claim(Lane& of) : lane(of), since_ns(of.loop().now_ns()) {}

  // All claims take windows in the same order, so they cannot wait for each other in a circle.
  void charge(const KeyWrites& writes, const mvcc::ReadView& view) {
    table = lane.quotas;
    for (const apply::PutRequest& put : writes.puts) {
      const auto kept = put.ignore_value ? view.index().find(put.key) : std::nullopt;
      const std::int64_t bytes = base::bytes_of_revision(
          put.key.size(), kept ? kept->newest.value_bytes : put.value.size());
      for (const Quota* quota = table->innermost(put.key); quota != nullptr; quota = quota->outer) {
        const auto known = std::ranges::find(charges, quota, &Charge::quota);
        known == charges.end() ? charges.push_back({quota, bytes}) : void(known->bytes += bytes);
      }
    }
    if (writes.puts.size() < 2) return;
    std::ranges::sort(charges, std::greater(),
                      [](const Charge& one) -> const std::string& { return one.quota->prefix; });
  }

  void give_back() {
    for (; taken > 0; --taken)
      charges[taken - 1].quota->window->give_back(charges[taken - 1].bytes);
    charges.clear();
  }

  Lane& lane;
  const std::int64_t since_ns;
  bool may_change_quotas = false;
  std::shared_ptr<const QuotaTable> table;
  std::vector<Charge> charges;
  std::size_t taken = 0;  // The first charges are taken from their windows.
  node::Proposal proposal{};
  Propose propose;
  node::ProposeCallback done;  // The proposal's own callback, once it is passed on.
};

namespace {

constexpr std::int64_t kWindowsPerLimit = 10;
// The overhead of the revisions does not make an ordinary request huge.
constexpr std::size_t kRequestSlackBytes = 128 * base::kRevisionOverheadBytes;

// Only rare paths decode the request again.
template <typename Use>
auto with_writes_of(const node::Proposal& proposal, Use use) {
  const std::string_view bytes = proposal.request.view();
  if (proposal.kind == node::RequestKind::kTxn)
    return use(KeyWrites::of(apply::decode_txn(bytes).value()));
  if (proposal.kind == node::RequestKind::kPut) {
    const apply::PutRequest put = apply::decode_put(bytes).value();
    return use({.puts = {&put, 1}});
  }
  const apply::DeleteRangeRequest erase = apply::decode_delete_range(bytes).value();
  return use({.deletes = {&erase, 1}});
}

std::string refusal_text(const Quota& quota, const QuotaUse& use, std::int64_t write_bytes) {
  const auto size = [](std::int64_t bytes) {
    return base::human_bytes(static_cast<std::uint64_t>(bytes));
  };
  const std::string remedy =
      use.bytes < quota.limit_bytes ? "this write would add " + size(write_bytes) + ", so split it"
      : use.newest_bytes < quota.limit_bytes
          ? "a compaction would free " + size(use.bytes - use.newest_bytes)
          : "a compaction alone would not help, so delete keys and then compact";
  return text::format("etcdserver: the quota of the prefix {} is exceeded: it uses {} of {}; {}",
                      base::go_quote(quota.prefix), size(use.bytes), size(quota.limit_bytes),
                      remedy);
}

// A stranger learns nothing about the quota.
Status check_may_put(const KeyWrites& writes, const auth::Who& who, const auth::View& users) {
  for (const apply::PutRequest& put : writes.puts)
    TRY(users.check(who, {.kind = auth::Access::Kind::kWrite, .key = put.key}));
  return {};
}

bool may_still_be_applied(const Result<base::Rope>& response) {
  if (response) return false;
  const Errc code = response.error().code;
  return code == Errc::kUnknownOutcome || code == Errc::kTimeout ||
         code == Errc::kTimeoutDueToLeaderFail || code == Errc::kTimeoutDueToConnectionLost ||
         code == Errc::kDeadlineExceeded || code == Errc::kCanceled;
}

}  // namespace

void PrefixQuotas::DeleteClaim::operator()(Claim* claim) const {
  claim->give_back();
  delete claim;
}

PrefixQuotas::~PrefixQuotas() {
  *is_gone_ = true;
  if (table_ == nullptr) return;
  for (const Quota& quota : table_->quotas()) quota.window->clear();
}

PrefixQuotas::State PrefixQuotas::now() {
  const std::lock_guard lock(mutex_);
  mvcc::ReadViewRef view = node_.view();
  if (table_ == nullptr || table_->version() != view->quota_version())
    table_ = std::make_shared<const QuotaTable>(*view, table_.get());
  return {std::move(view), table_};
}

// Afterwards, lane.quotas belongs to the result.
mvcc::ReadViewRef PrefixQuotas::view_for(Lane& lane) {
  mvcc::ReadViewRef view = node_.view();
  if (lane.quotas != nullptr && lane.quotas->version() == view->quota_version()) return view;
  State state = now();
  lane.quotas = std::move(state.table);
  return std::move(state.view);
}

PrefixQuotas::ClaimPtr PrefixQuotas::claim(Lane& lane, const KeyWrites& writes) {
  const bool may_change_quotas = may_change_quota_keys(writes);
  const mvcc::ReadViewRef view = view_for(lane);
  if (!may_change_quotas && (lane.quotas->empty() || writes.puts.empty())) return nullptr;
  ClaimPtr claim(new Claim(lane));
  claim->may_change_quotas = may_change_quotas;
  claim->charge(writes, *view);
  return may_change_quotas || !claim->charges.empty() ? std::move(claim) : nullptr;
}

// This member may not have applied yet that a quota was set, or that a user has lost the role root.
void PrefixQuotas::admit(ClaimPtr claim, node::Proposal&& proposal, Propose&& propose) {
  claim->proposal = std::move(proposal);
  claim->propose = std::move(propose);
  Lane& lane = claim->lane;
  if (!claim->may_change_quotas || !lane.users().enabled() || node_.view_is_linearizable())
    return take_windows(std::move(claim));
  const node::Requester requester = claim->proposal.requester;
  lane.after_read_barrier(
      requester, [this, claim = std::move(claim)](const Status& barrier) mutable {
        barrier ? resume(std::move(claim)) : claim->proposal.done(fail(barrier.error()));
      });
}

// The view is taken after the windows, so each earlier write of this member counts in one of them.
void PrefixQuotas::take_windows(ClaimPtr claim) {
  const auto members = static_cast<std::int64_t>(claim->lane.member_count());
  QuotaWindow::Need need;
  for (; claim->taken < claim->charges.size(); ++claim->taken) {
    const auto& [quota, bytes] = claim->charges[claim->taken];
    need = {.bytes = bytes, .window_bytes = quota->limit_bytes / (kWindowsPerLimit * members)};
    if (!quota->window->try_take(need)) break;
  }
  const mvcc::ReadViewRef view = view_for(claim->lane);
  if (claim->table != claim->lane.quotas) {
    claim->give_back();
    with_writes_of(claim->proposal, [&](const KeyWrites& writes) { claim->charge(writes, *view); });
    return take_windows(std::move(claim));
  }
  if (const Status may = check(*claim, *view); !may) return claim->proposal.done(fail(may.error()));
  if (claim->taken < claim->charges.size()) return wait_for_window(std::move(claim), need);
  pass_on(std::move(claim));
}

Status PrefixQuotas::check(Claim& claim, const mvcc::ReadView& view) {
  const auth::Identity& who = claim.proposal.who;
  if (claim.may_change_quotas) {
    TRY(with_writes_of(claim.proposal, [&](const KeyWrites& writes) {
      return check_quota_keys(writes, who, claim.lane.users(), view);
    }));
  }
  const Quota* refusing = nullptr;
  std::string refusal;
  for (const auto& [quota, bytes] : claim.charges) {
    // With ignore_value, a write may add far more than any request has. Such a write must fit even
    // if each member admits one.
    const bool is_huge = std::cmp_greater(bytes, options_.max_request_bytes + kRequestSlackBytes);
    if (!is_huge && !quota->is_full(view)) continue;
    const QuotaUse use = QuotaUse::below(quota->prefix, view);
    const auto members = static_cast<std::int64_t>(claim.lane.member_count());
    if (is_huge && use.bytes + members * bytes <= quota->limit_bytes) continue;
    // The text names a quota that a compaction would not relieve, if there is one.
    if (refusing != nullptr && use.newest_bytes < quota->limit_bytes) continue;
    refusing = quota;
    refusal = refusal_text(*quota, use, bytes);
    if (use.newest_bytes >= quota->limit_bytes) break;
  }
  if (refusing == nullptr) return {};
  TRY(with_writes_of(claim.proposal, [&](const KeyWrites& writes) {
    return check_may_put(writes, who, claim.lane.users());
  }));
  ++refusing->window->refusals;
  return fail(Errc::kNoSpaceQuota, std::move(refusal));
}

void PrefixQuotas::wait_for_window(ClaimPtr claim, const QuotaWindow::Need& need) {
  const std::shared_ptr<QuotaWindow> window = claim->charges[claim->taken].quota->window;
  window->wait(need, [this, is_gone = is_gone_, claim = std::move(claim)]() mutable {
    ++claim->taken;
    if (*is_gone) return;
    rpc::Loop& loop = claim->lane.loop();
    loop.post([this, claim = std::move(claim)]() mutable { resume(std::move(claim)); });
  });
}

void PrefixQuotas::resume(ClaimPtr claim) {
  node::Proposal& proposal = claim->proposal;
  if (proposal.is_canceled != nullptr && *proposal.is_canceled)
    return proposal.done(fail(Errc::kCanceled));
  if (claim->lane.loop().now_ns() - claim->since_ns >= options_.request_timeout_ns)
    return proposal.done(fail(Errc::kTimeout));
  take_windows(std::move(claim));
}

// A write with an unknown outcome keeps its bytes until this member has caught up with the cluster.
void PrefixQuotas::pass_on(ClaimPtr claim) {
  node::Proposal& proposal = claim->proposal;
  Propose propose = std::move(claim->propose);
  claim->done = std::move(proposal.done);
  proposal.done = [claim = std::move(claim)](Result<base::Rope> response) mutable {
    node::ProposeCallback done = std::move(claim->done);
    if (may_still_be_applied(response)) {
      Lane& lane = claim->lane;
      lane.loop().post([&lane, kept = std::move(claim)]() mutable {
        lane.after_read_barrier(node::Requester::kWaitingClient,
                                [kept = std::move(kept)](const Status&) {});
      });
    }
    claim.reset();
    done(std::move(response));
  };
  propose(std::move(proposal));
}

}  // namespace etcd::api
