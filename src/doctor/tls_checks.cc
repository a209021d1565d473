// The checks of other ends' certificates: who is rejected, and who would be after a change of CAs.
//
// A connection outlives the files with which it began. So a member of etcd++ is judged by its
// present files. Clients and Go's members can only be judged by their last handshakes.
#include <algorithm>
#include <array>
#include <chrono>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"
#include "doctor/checks.h"
#include "text/format.h"

namespace etcd::doctor {

namespace {

constexpr const char* kLockedOutSection =
    "docs/operate/security.md#find-clients-that-are-locked-out";
constexpr const char* kRenewalSection = "docs/operate/security.md#certificates-that-expire";
constexpr const char* kRotationSection = "docs/operate/security.md#rotate-the-ca";
constexpr const char* kRevocationSection = "docs/operate/security.md#revoke-a-certificate";
constexpr const char* kPeerPortSection = "docs/operate/security.md#clients-and-the-peer-port";
constexpr const char* kOnlyConnected =
    "The doctor sees only clients that have connected in the last day, and since the members' "
    "start.";

constexpr std::size_t kMaxNamed = 10;
constexpr std::int64_t kMinRetries = 3;
// gRPC's clients retry at least so often.
constexpr std::chrono::milliseconds kMaxPauseOfRetries = std::chrono::minutes(3);
// A scanner shows no certificate either, but it moves on.
constexpr std::chrono::milliseconds kMaxScanTime = std::chrono::minutes(1);
// After this time, two CAs are probably meant to stay.
constexpr std::chrono::seconds kMaxRotationTime = std::chrono::days(90);

constexpr std::array<std::pair<std::string_view, std::string_view>, 6> kCausesInWords = {{
    {"unknown_ca", "no trusted CA has signed the certificate"},
    {"expired", "the certificate has expired, or is not valid yet"},
    {"revoked", "the certificate is revoked"},
    {"not_allowed", "the certificate has a wrong name, address or usage"},
    {"no_certificate", "it shows no certificate, or has none of a trusted CA"},
    {"refused_by_client", "it does not accept the member's certificate"},
}};

using NameSet = std::set<std::string>;

struct Reporter {
  const MemberFacts& member;
  const TlsFacts& tls;
};

std::vector<Reporter> reporters_in(const Facts& facts) {
  std::vector<Reporter> reporters;
  for (const MemberFacts& member : facts.members) {
    if (member.pages && member.pages->tls) reporters.push_back({member, *member.pages->tls});
  }
  return reporters;
}

std::string some_of(const NameSet& names) {
  std::vector<std::string> shown(names.begin(), names.end());
  if (shown.size() <= kMaxNamed) return in_words(shown);
  shown.resize(kMaxNamed);
  shown.push_back(text::format("{} more", names.size() - kMaxNamed));
  return in_words(shown);
}

template <typename Row>
std::string holder_of(const Row& row) {
  const std::string& name = row.certificate.name;
  return quoted_if_odd(name.empty() ? row.host : name + '@' + row.host);
}

std::vector<std::vector<std::string>> list_command(const Facts& facts) {
  return {command_for(facts, {"clients", "--by=certificate", "--limit=0"})};
}

// Finds out whether a client has connected again later, to any member.
class LaterHandshakes {
 public:
  explicit LaterHandshakes(const std::vector<Reporter>& reporters) {
    for (const Reporter& reporter : reporters) {
      for (const AcceptedFacts& row : reporter.tls.accepted)
        by_holder_.emplace(key_of(row), Handshake{&reporter.tls, &row});
    }
  }

  // Another member may accept the same certificate, which proves nothing about `member`. Another
  // certificate that was in use before `time_ms` may belong to another process on that host.
  template <typename Row>
  bool follow(const TlsFacts& member, const Row& row, std::int64_t time_ms) const {
    std::map<std::string_view, bool> is_successor;  // By fingerprint.
    for (auto [entry, end] = by_holder_.equal_range(key_of(row)); entry != end; ++entry) {
      const auto& [at, other] = entry->second;
      if (other->certificate.fingerprint != row.certificate.fingerprint) {
        is_successor.try_emplace(other->certificate.fingerprint, true).first->second &=
            other->first_ms > time_ms;
      } else if (at == &member && other->connected_ms > time_ms) {
        return true;
      }
    }
    return std::ranges::any_of(is_successor, [](const auto& one) { return one.second; });
  }

 private:
  using Key = std::tuple<std::string_view, std::string_view, std::string_view>;
  using Handshake = std::pair<const TlsFacts*, const AcceptedFacts*>;

  template <typename Row>
  static Key key_of(const Row& row) {
    return {row.use, row.host, row.certificate.name};
  }

  std::multimap<Key, Handshake> by_holder_;
};

// Returns the certificates that clients still use, or have used last.
std::vector<const AcceptedFacts*> present_clients(const std::vector<Reporter>& reporters) {
  const LaterHandshakes later(reporters);
  std::vector<const AcceptedFacts*> clients;
  for (const auto& [member, tls] : reporters) {
    for (const AcceptedFacts& row : tls.accepted) {
      if (row.use != "client" || row.certificate.is_revoked) continue;
      if (row.connections > 0 || !later.follow(tls, row, row.connected_ms)) clients.push_back(&row);
    }
  }
  return clients;
}

// Returns the certificate with which a member of Go's etcd has connected last, or null.
const CertificateFacts* last_shown_by(const MemberFacts& go_member, const TlsFacts& at) {
  if (!go_member.state || go_member.state->is_etcdpp) return nullptr;
  const AcceptedFacts* last = nullptr;
  for (const std::string& text : go_member.peer_urls) {
    const auto url = base::Url::parse(text);
    const auto place = base::split_host_port(url ? url->host : "");
    for (const AcceptedFacts& row : at.accepted) {
      const bool is_its =
          place && row.use == "peer" &&
          (row.host == place->host || std::ranges::contains(row.valid_for, place->host));
      if (is_its && (last == nullptr || row.connected_ms > last->connected_ms)) last = &row;
    }
  }
  return last == nullptr ? nullptr : &last->certificate;
}

// Returns nothing if the handshakes may be those of a scan. A client without a name cannot be
// recognized when it succeeds, so it is reported only shortly after a rejection.
std::optional<Severity> severity_of(const RejectedFacts& row, const TlsFacts& tls) {
  const bool is_recent = tls.time_ms - row.last_ms <= kMaxPauseOfRetries.count();
  const bool has_retried = row.count >= kMinRetries;
  if (row.cause == "revoked") return Severity::kAdvice;
  if (!row.certificate.fingerprint.empty())
    return is_recent && has_retried ? Severity::kProblem : Severity::kWarning;
  const bool may_be_scan = row.cause == "no_certificate" &&
                           (!has_retried || row.last_ms - row.first_ms < kMaxScanTime.count());
  return is_recent && !may_be_scan ? std::optional(Severity::kWarning) : std::nullopt;
}

bool trusts(const TlsUseFacts& use, const std::string& ca) {
  return std::ranges::contains(use.cas, ca, &CaFacts::id);
}

bool trusts_a_ca_of(const TlsUseFacts& use, const CertificateFacts& certificate) {
  return std::ranges::any_of(certificate.cas, [&](const auto& ca) { return trusts(use, ca); });
}

// If its own file lacks the CA of a certificate, only a file with further CAs can have it.
bool would_reject(const TlsUseFacts& other, const TlsUseFacts& holder) {
  if (other.cas.empty() || holder.cas.empty() || holder.own.fingerprint.empty()) return false;
  if (!other.allowed_names.empty() && !std::ranges::contains(other.allowed_names, holder.own.name))
    return true;
  if (!holder.own.cas.empty()) return !trusts_a_ca_of(other, holder.own);
  return std::ranges::all_of(other.cas, [&](const CaFacts& ca) { return trusts(holder, ca.id); });
}

// Another CA may sign for the client ports, but then for all members.
Findings find_stray_server_certificates(const std::vector<Reporter>& reporters) {
  NameSet strays;
  bool is_any_trusted = false;
  for (const auto& [member, tls] : reporters) {
    const TlsUseFacts* const port = tls.find("client");
    if (port != nullptr && !port->own.fault.empty()) strays.insert(label_of(member));
    is_any_trusted |= port != nullptr && !port->own.cas.empty();
  }
  if (strays.empty() || !is_any_trusted) return {};
  return {{.severity = Severity::kWarning,
           .text = text::format("Unlike the other members' certificates, that of the client port "
                                "of {} is not valid by its CA file. Clients with the same file "
                                "cannot connect there.",
                                some_of(strays)),
           .manual = kRotationSection}};
}

Findings compare_revocations(const std::vector<Reporter>& reporters, std::string_view use) {
  std::map<std::string, NameSet> members_by_list;
  for (const auto& [member, tls] : reporters) {
    if (const TlsUseFacts* const port = tls.find(use))
      members_by_list[port->revocations].insert(label_of(member));
  }
  if (members_by_list.size() < 2) return {};
  std::vector<std::string> groups;
  for (const auto& [list, members] : members_by_list)
    groups.push_back((list.empty() ? "none on " : "one list on ") + some_of(members));
  return {{.text = text::format("The {} ports differ in their revoked certificates: {}. So some "
                                "members still accept a revoked one.",
                                use, base::join(groups, "; ")),
           .manual = kRevocationSection}};
}

Findings compare_ca_files(const std::vector<Reporter>& reporters, std::string_view use) {
  std::map<std::pair<std::string, std::string>, NameSet> members_by_ca;
  NameSet all;
  for (const auto& [member, tls] : reporters) {
    const TlsUseFacts* const port = tls.find(use);
    if (port == nullptr || port->cas.empty()) continue;
    all.insert(label_of(member));
    for (const CaFacts& ca : port->cas) {
      if (ca.is_root) members_by_ca[{ca.name, ca.id}].insert(label_of(member));
    }
  }
  Findings findings;
  for (const auto& [ca, trusting] : members_by_ca) {
    NameSet others = all;
    std::erase_if(others, [&](const std::string& name) { return trusting.contains(name); });
    if (others.empty() || findings.size() == kMaxNamed) continue;
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = text::format("The CA {} is in the {} CA file of {}, but not in that of {}. Give "
                              "all members the same file before you change any certificate.",
                              quoted_if_odd(ca.first), use, some_of(trusting), some_of(others)),
         .manual = kRotationSection});
  }
  return findings;
}

Severity severity_of_older_cas(const Facts& facts, const std::vector<Reporter>& reporters) {
  for (const Reporter& reporter : reporters) {
    for (const TlsUseFacts& use : reporter.tls.uses) {
      const auto is_new = [&](const CaFacts& ca) {
        return facts.time_s - ca.valid_from_s < kMaxRotationTime.count();
      };
      if (use.cas.size() > 1 && std::ranges::any_of(use.cas, is_new)) return Severity::kWarning;
    }
  }
  return Severity::kAdvice;
}

NameSet members_with_older_ca(const Facts& facts, const std::vector<Reporter>& reporters) {
  NameSet members;
  for (const auto& [member, tls] : reporters) {
    if (std::ranges::any_of(tls.uses, [](const auto& use) { return use.own.has_older_ca; }))
      members.insert(label_of(member));
    for (const MemberFacts& other : facts.members) {
      const CertificateFacts* const shown = last_shown_by(other, tls);
      if (shown != nullptr && shown->has_older_ca)
        members.insert(label_of(other) + " (at its last handshake)");
    }
  }
  return members;
}

// Returns why the peer port accepts clients; an empty text if it does not.
std::string gap_in_peer_port(const TlsFacts& tls, const NameSet& fingerprints_of_members) {
  const TlsUseFacts* const clients = tls.find("client");
  const TlsUseFacts* const peers = tls.find("peer");
  if (clients == nullptr || peers == nullptr || clients->cas.empty()) return {};
  if (!peers->verifies) return "it has no ETCD_PEER_TRUSTED_CA_FILE";
  const auto is_shared = [&](const CaFacts& ca) { return trusts(*peers, ca.id); };
  if (peers->limits_hostnames || std::ranges::none_of(clients->cas, is_shared)) return {};
  if (peers->allowed_names.empty())
    return "it trusts their CA, and ETCD_PEER_CERT_ALLOWED_CN is not set";
  for (const AcceptedFacts& row : tls.accepted) {
    const CertificateFacts& shown = row.certificate;
    const bool has_name_of_member =
        std::ranges::any_of(tls.uses, [&](const auto& use) { return use.own.name == shown.name; });
    if (row.use == "client" && trusts_a_ca_of(*peers, shown) && !has_name_of_member &&
        std::ranges::contains(peers->allowed_names, shown.name) &&
        !fingerprints_of_members.contains(shown.fingerprint))
      return "ETCD_PEER_CERT_ALLOWED_CN has the name " + quoted_if_odd(shown.name);
  }
  return {};
}

}  // namespace

Findings check_rejected(const Facts& facts) {
  struct Group {
    NameSet holders;
    NameSet members;
  };
  const std::vector<Reporter> reporters = reporters_in(facts);
  const LaterHandshakes later(reporters);
  std::map<std::tuple<Severity, std::string, std::string_view>, Group> groups;
  for (const auto& [member, tls] : reporters) {
    for (const RejectedFacts& row : tls.rejected) {
      const auto severity = severity_of(row, tls);
      const auto* const cause =
          std::ranges::find(kCausesInWords, row.cause, [](const auto& one) { return one.first; });
      const bool has_certificate = !row.certificate.fingerprint.empty();
      if (!severity || cause == kCausesInWords.end()) continue;
      if (has_certificate && later.follow(tls, row, row.last_ms)) continue;
      Group& group = groups[{*severity, row.use, cause->second}];
      group.holders.insert(holder_of(row));
      group.members.insert(label_of(member));
    }
  }
  Findings findings;
  for (const auto& [kind, group] : groups) {
    const auto& [severity, use, cause] = kind;
    findings.push_back(
        {.severity = severity,
         .text = text::format("The {} port of {} has rejected the TLS handshakes of {}: {}.",
                              quoted_if_odd(use), some_of(group.members), some_of(group.holders),
                              cause),
         .commands = list_command(facts),
         .manual = kLockedOutSection});
  }
  return findings;
}

Findings check_client_certificates(const Facts& facts) {
  NameSet untrusted;
  NameSet expiring;
  std::int64_t first_expiry_s = INT64_MAX;
  for (const AcceptedFacts* const client : present_clients(reporters_in(facts))) {
    const std::int64_t expires_s = client->certificate.expires_s;
    if (expires_s - facts.time_s < kCertificateNoticeSeconds) {
      expiring.insert(holder_of(*client));
      first_expiry_s = std::min(first_expiry_s, expires_s);
    } else if (!client->certificate.fault.empty()) {
      untrusted.insert(holder_of(*client));
    }
  }
  Findings findings;
  if (!untrusted.empty()) {
    findings.push_back(
        {.severity = Severity::kWarning,
         .text = text::format("With the present CA files, these clients could not connect again "
                              "with the certificates that they have used: {}. Give them new ones "
                              "before any member restarts. {}",
                              some_of(untrusted), kOnlyConnected),
         .commands = list_command(facts),
         .manual = kRotationSection});
  }
  if (expiring.empty()) return findings;
  findings.push_back(
      {.severity = Severity::kWarning,
       .text = text::format("These clients have connected with certificates that need renewal: "
                            "{}. The first{}",
                            some_of(expiring), expiry_in_words(facts, first_expiry_s)),
       .commands = list_command(facts),
       .manual = kRenewalSection});
  return findings;
}

Findings check_peer_certificates(const Facts& facts) {
  const std::vector<Reporter> reporters = reporters_in(facts);
  std::map<std::string, NameSet> rejecting_by_member;
  for (const auto& [member, tls] : reporters) {
    const TlsUseFacts* const port = tls.find("peer");
    for (const auto& [other, its] : reporters) {
      const auto is_rejected = [&](const TlsUseFacts& use) {
        return use.use != "client" && would_reject(*port, use);
      };
      if (port != nullptr && &other != &member && std::ranges::any_of(its.uses, is_rejected))
        rejecting_by_member[label_of(other)].insert(label_of(member));
    }
    for (const MemberFacts& other : facts.members) {
      const CertificateFacts* const shown = last_shown_by(other, tls);
      if (shown != nullptr && !shown->fault.empty())
        rejecting_by_member[label_of(other) + " (at its last handshake)"].insert(label_of(member));
    }
  }
  Findings findings = find_stray_server_certificates(reporters);
  for (const auto& [member, rejecting] : rejecting_by_member) {
    findings.push_back(
        {.text = text::format("The peer certificate of {} is not valid by the present CA files, "
                              "revocations or allowed names of {}, so new connections fail. "
                              "Correct that before any member restarts.",
                              member, some_of(rejecting)),
         .manual = kRotationSection});
  }
  return findings;
}

Findings check_tls_files(const Facts& facts) {
  const std::vector<Reporter> reporters = reporters_in(facts);
  Findings findings;
  for (const auto& [member, tls] : reporters) {
    const auto broken = std::ranges::find_if(
        tls.uses, [](const TlsUseFacts& use) { return !use.reload_error.empty(); });
    if (broken == tls.uses.end()) continue;
    findings.push_back({.text = text::format("{} could not load its changed TLS files, and could "
                                             "not start with them: {}",
                                             label_of(member), broken->reload_error),
                        .manual = kRenewalSection});
  }
  for (const char* const use : {"client", "peer"}) {
    findings.append_range(compare_ca_files(reporters, use));
    findings.append_range(compare_revocations(reporters, use));
  }
  return findings;
}

Findings check_rotation(const Facts& facts) {
  const std::vector<Reporter> reporters = reporters_in(facts);
  Findings findings;
  const Severity severity = severity_of_older_cas(facts, reporters);
  NameSet clients;
  for (const AcceptedFacts* const client : present_clients(reporters)) {
    if (client->certificate.has_older_ca) clients.insert(holder_of(*client));
  }
  if (!clients.empty()) {
    findings.push_back(
        {.severity = severity,
         .text = text::format("These clients still use certificates of an older CA: {}. If you are "
                              "replacing it, restart them with their new files before the members "
                              "change their certificates. {}",
                              some_of(clients), kOnlyConnected),
         .commands = list_command(facts),
         .manual = kRotationSection});
  }
  const NameSet members = members_with_older_ca(facts, reporters);
  if (members.empty()) return findings;
  findings.push_back(
      {.severity = severity,
       .text = text::format("These members still have certificates of an older CA: {}. If you are "
                            "replacing it, give them new ones after the clients, and before the "
                            "old CA goes.",
                            some_of(members)),
       .manual = kRotationSection});
  return findings;
}

// Without users, each client may do everything through the client port, too.
Findings check_peer_port(const Facts& facts) {
  const std::vector<Reporter> reporters = reporters_in(facts);
  NameSet fingerprints_of_members;
  for (const Reporter& reporter : reporters) {
    for (const TlsUseFacts& use : reporter.tls.uses)
      fingerprints_of_members.insert(use.own.fingerprint);
    for (const AcceptedFacts& row : reporter.tls.accepted) {
      if (row.use == "peer") fingerprints_of_members.insert(row.certificate.fingerprint);
    }
  }
  std::map<std::string, NameSet> members_by_gap;
  for (const auto& [member, tls] : reporters) {
    const std::string gap = gap_in_peer_port(tls, fingerprints_of_members);
    if (!gap.empty()) members_by_gap[gap].insert(label_of(member));
  }
  const bool has_users =
      std::ranges::any_of(reporters, [](const Reporter& one) { return one.tls.has_users; });
  Findings findings;
  for (const auto& [gap, members] : members_by_gap) {
    findings.push_back(
        {.severity = has_users ? Severity::kWarning : Severity::kAdvice,
         .text = text::format("The peer port of {} accepts the certificates of clients: {}. That "
                              "port gives access to all data, regardless of users and roles.",
                              some_of(members), gap),
         .manual = kPeerPortSection});
  }
  return findings;
}

std::vector<std::string> describe_rotation(const Facts& facts) {
  const bool trusts_several = std::ranges::any_of(reporters_in(facts), [](const Reporter& one) {
    const TlsUseFacts* const port = one.tls.find("client");
    return port != nullptr && std::ranges::count_if(port->cas, &CaFacts::is_root) > 1;
  });
  if (!trusts_several) return {};
  return {text::format("The client ports trust several CAs. {}", kOnlyConnected)};
}

}  // namespace etcd::doctor
