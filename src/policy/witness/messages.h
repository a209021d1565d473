// What the two members of a pair say to each other about the witness, as JSON. Pure.
//
// Each request is a POST to kWitnessPath on the peer port. Readers skip unknown fields.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::policy {

inline constexpr std::string_view kWitnessPath = "/etcdpp/witness";

// The facts by which either member can tell that one of them has lost a win (lost_win.h).
struct TicketReport {
  std::string ticket = {};  // The ticket in the member's note, or empty.
  LogIndex barrier = {};    // See WitnessNote.
  LogIndex committed = {};
  bool is_cold = false;   // The note has no claim, and this process will never add a claim.
  bool has_lost = false;  // The storage has named the other member as the winner.
  // The counter of the claim with which this process has started, until the storage confirms it.
  std::uint64_t counter = 0;

  friend bool operator==(const TicketReport&, const TicketReport&) = default;
};

// Without an offer or a race, the request only asks for the reply.
struct WitnessRequest {
  ClusterId cluster = {};
  MemberId from = {};
  MemberId to = {};

  // The leader of `term` offers this ticket. Its database has the entry at `barrier`.
  std::string offer = {};
  Term term = {};
  LogIndex barrier = {};
  std::string word = {};  // The receiver's word from before the ticket was made.

  // The receiver is to swap this ticket, which only serves to test the storage.
  std::string race = {};
  std::string version = {};

  std::optional<TicketReport> report = {};

  friend bool operator==(const WitnessRequest&, const WitnessRequest&) = default;
};

struct WitnessReply {
  // It is drawn anew at each start, change of ticket and change of voters, which ends older offers.
  std::string word = {};
  std::string armed_ticket = {};  // This process has paired with it, and has not claimed it.
  bool is_ticket_open = false;    // As of the last read.
  bool has_note = false;          // It has paired with the asker in this storage before.
  bool is_storage_ready = false;  // The storage answers, and has passed this process's test.
  bool is_storage_unfit = false;
  bool has_storage_error = false;
  bool is_unhealthy = false;    // It would not claim, because of its disk or its data.
  bool delays_pairing = false;  // The asker is on probation.

  // The ticket of the offer or the race is not in the receiver's storage.
  bool is_missing = false;
  // The outcome of a race, unless `error` is set.
  bool is_accepted = false;
  MemberId winner = {};
  std::string error = {};

  std::optional<TicketReport> report = {};  // Release 1.3.0 sends no report.

  friend bool operator==(const WitnessReply&, const WitnessReply&) = default;
};

std::string witness_request_json(const WitnessRequest& request);
std::string witness_reply_json(const WitnessReply& reply);
// Errors of both: kInvalid.
Result<WitnessRequest> parse_witness_request(std::string_view json);
Result<WitnessReply> parse_witness_reply(std::string_view json);

// The body of the status 412, by which a member says that the asker is not its partner. Its data
// may be older than the pair, so it still reports. Release 1.3.0 sends plain text.
std::string denial_json(const TicketReport& report);
std::optional<TicketReport> report_in_denial(std::string_view body);

}  // namespace etcd::policy
