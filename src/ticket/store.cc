#include "ticket/store.h"

#include <charconv>
#include <utility>

#include "cluster/member.h"

namespace etcd::ticket {

namespace {

constexpr std::size_t kNameDigits = 32;

Status swap_in_turn(Store& store, const Name& name) {
  const auto [first, second] = name.members;
  TRY_ASSIGN(const Ticket open, store.read(name));
  if (!open.is_open()) return fail(Errc::kIo, "a new object cannot be read at once");
  TRY_ASSIGN(const Attempt fresh, try_to_win(store, name, open.version, first));
  if (fresh.ticket.state == Ticket::State::kMissing)
    return fail(Errc::kIo, "an object has vanished");
  if (!fresh.is_accepted && fresh.ticket.is_open()) {
    return fail(Errc::kUnsupported,
                "swap rejected: the storage refuses a write although its condition (If-Match) "
                "holds, as Ceph 16 does in a bucket with versioning");
  }
  if (!fresh.ticket.is_won_by(first))
    return fail(Errc::kUnsupported, "a read does not show the conditional write before it");
  TRY_ASSIGN(const Attempt stale, try_to_win(store, name, open.version, second));
  if (stale.is_accepted || stale.ticket.is_won_by(second))
    return fail(Errc::kUnsupported, "the storage ignores the condition of a write (If-Match)");
  TRY(store.remove(name));
  TRY_ASSIGN(const Attempt late, try_to_win(store, name, open.version, second));
  if (late.is_accepted || late.ticket.is_won_by(second))
    return fail(Errc::kUnsupported, "the storage accepts a conditional write of a missing object");
  return {};
}

}  // namespace

std::string draw_name(const std::function<std::uint64_t()>& random) {
  std::string text;
  while (text.size() < kNameDigits) {
    const std::string digits = cluster::to_hex(random());
    text += std::string(kNameDigits / 2 - digits.size(), '0') + digits;
  }
  return text;
}

bool is_name(std::string_view text) {
  return text.size() == kNameDigits && text.find_first_not_of("0123456789abcdef") == text.npos;
}

std::uint64_t parse_counter(std::string_view text) {
  std::uint64_t counter = 0;
  const auto parsed = std::from_chars(text.data(), text.data() + text.size(), counter);
  return parsed.ec == std::errc() ? counter : 0;
}

Result<Attempt> try_to_win(Store& store, const Name& name, const std::string& version,
                           MemberId winner) {
  const Status swapped = store.swap(name, version, winner);
  TRY_ASSIGN(Ticket ticket, store.read(name));
  const bool is_decided =
      swapped || swapped.error().code == Errc::kExists || ticket.is_won_by(winner);
  if (!is_decided) return fail(swapped.error());
  return Attempt{swapped.has_value(), std::move(ticket)};
}

Status check_conditions(Store& store, const Name& scratch) {
  TRY(store.create(scratch));
  Status checked = swap_in_turn(store, scratch);
  if (!checked) (void)store.remove(scratch);
  return checked;
}

}  // namespace etcd::ticket
