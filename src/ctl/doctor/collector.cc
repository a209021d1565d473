#include "ctl/doctor/collector.h"

#include <algorithm>
#include <cstdlib>
#include <list>
#include <map>
#include <utility>

#include "base/clock.h"
#include "base/quota_keys.h"
#include "cli/environment.h"
#include "ctl/doctor/source.h"
#include "doctor/readings.h"
#include "tls/ca_expiry.h"

namespace etcd::doctor {

namespace {

constexpr int kProbes = 20;

// Flags that come from the environment need not be repeated.
std::vector<std::string> connection_flags(const ctl::GlobalOptions& options) {
  std::vector<std::string> flags;
  const auto add = [&](const std::string& name, const std::string& value) {
    if (!value.empty() && std::getenv(cli::variable_name("ETCDCTL", name).c_str()) == nullptr)
      flags.push_back("--" + name + "=" + value);
  };
  add("cacert", options.cacert);
  add("cert", options.cert);
  add("key", options.key);
  add("user", options.user.substr(0, options.user.find(':')));
  add("insecure-transport", options.insecure_transport ? "" : "false");
  add("insecure-skip-tls-verify", options.insecure_skip_tls_verify ? "true" : "");
  return flags;
}

class Collector {
 public:
  Collector(ctl::Session& session, const CollectOptions& options)
      : session_(session), options_(options) {}

  ctl::Answer<Facts> run() {
    TRY(read_first(session_.endpoints()));
    if (std::ranges::none_of(sources_, cluster_of)) TRY(read_first(options_.spare_endpoints));
    choose_cluster();
    list_members();
    // An advertised URL such as localhost:2379 may lead to a stranger, who would get the password.
    const auto is_missing = [this](const client::Member& one) { return source_of(one) == nullptr; };
    if (std::ranges::any_of(members_, is_missing)) TRY(read_first(advertised_urls()));
    for (const client::Member& member : members_) add_member(member);
    TRY(observe());
    for (const auto& [place, source] : examined_) {
      source->describe(facts_.members[place]);
      facts_.members[place].is_hidden_learner = is_hidden_learner(*source);
    }
    look_for_quota_keys();
    note_strays();
    std::ranges::stable_sort(facts_.members, {}, &MemberFacts::name);
    facts_.time_s = base::system_clock().wall_ns() / 1'000'000'000;
    facts_.compares_hashes = options_.compares_hashes;
    facts_.own_ca_expires_s =
        tls::ca_expiry_in({.trusted_ca_file = session_.options().cacert}, facts_.time_s).trusted_s;
    facts_.connection_flags = connection_flags(session_.options());
    return facts_;
  }

 private:
  cli::Outcome wait() {
    if (session_.loop().run_until([&] { return std::ranges::none_of(sources_, &Source::is_busy); }))
      return {};
    return cli::failed(cli::kExitError, "context canceled");
  }

  Source* source_at(const std::string& endpoint) {
    const auto found = std::ranges::find(sources_, endpoint, &Source::endpoint);
    return found == sources_.end() ? nullptr : &*found;
  }

  cli::Outcome read_first(const std::vector<std::string>& endpoints) {
    for (const std::string& endpoint : endpoints) {
      if (source_at(endpoint) != nullptr) continue;
      TRY_ASSIGN(auto client, session_.open_member(endpoint));
      const Duration timeout = options_.timeout.value_or(session_.options().command_timeout);
      sources_.emplace_back(session_, endpoint, std::move(client), timeout).start_first_reading();
    }
    return wait();
  }

  static std::uint64_t cluster_of(const Source& source) {
    return source.first().status ? source.first().status->header.cluster_id : 0;
  }

  bool is_foreign(const Source& source) const {
    return cluster_of(source) != 0 && facts_.cluster_id != 0 &&
           cluster_of(source) != facts_.cluster_id;
  }

  // The cluster is the one that most of the user's endpoints belong to.
  void choose_cluster() {
    std::ptrdiff_t most = 0;
    for (const Source& source : sources_) {
      const std::uint64_t id = cluster_of(source);
      const std::ptrdiff_t count = std::ranges::count(sources_, id, cluster_of);
      if (id == 0 || count <= most) continue;
      most = count;
      facts_.cluster_id = id;
    }
  }

  // The member that has applied the most has the newest list.
  void list_members() {
    std::int64_t most_applied = -1;
    for (const Source& source : sources_) {
      const std::int64_t applied = source.first().state().value_or(MemberState{}).applied;
      if (is_foreign(source) || !source.member_list() || applied <= most_applied) continue;
      most_applied = applied;
      members_ = source.member_list()->members;
    }
    if (!members_.empty()) return;
    for (const Source& source : sources_) {
      if (is_foreign(source) || source.member_id() == 0) continue;
      facts_.member_list_error = source.member_list()
                                     ? "the list is empty"
                                     : reach::with_login_hint(source.member_list().error().text());
      const MetricsPage& page = source.first().metrics;
      list_unnamed(source.member_id());
      for (const Link& link : metrics_of({page, page}).links) list_unnamed(link.peer);
    }
  }

  void list_unnamed(std::uint64_t id) {
    if (std::ranges::count(members_, id, &client::Member::ID) == 0) members_.emplace_back().ID = id;
  }

  std::vector<std::string> advertised_urls() const {
    std::vector<std::string> urls;
    for (const client::Member& member : members_) {
      for (const std::string& url : member.clientURLs) {
        if (session_.check_advertised(url)) urls.push_back(url);
      }
    }
    return urls;
  }

  // An advertised URL is preferred, because the user's endpoint may be a load balancer. A port
  // that speaks only HTTP comes last.
  Source* source_of(const client::Member& member) {
    const auto rank = [&](const Source& source) {
      return std::pair(source.first().status.has_value(),
                       std::ranges::count(member.clientURLs, source.endpoint()) > 0);
    };
    Source* found = nullptr;
    for (Source& source : sources_) {
      if (is_foreign(source) || source.member_id() != member.ID) continue;
      if (found == nullptr || rank(source) > rank(*found)) found = &source;
    }
    return found;
  }

  // The list is older than the last metrics, so a promotion in between does not look like this.
  static bool is_hidden_learner(const Source& source) {
    if (!source.member_list() || source.last().metrics.value("etcd_server_is_learner") != 1.0)
      return false;
    return std::ranges::any_of(source.member_list()->members, [&](const client::Member& listed) {
      return listed.ID == source.member_id() && !listed.isLearner;
    });
  }

  bool has_started_in_another_cluster(const client::Member& member) const {
    const auto has_its_url = [&](const client::Member& other) {
      return !other.clientURLs.empty() &&
             std::ranges::find_first_of(other.peerURLs, member.peerURLs) != other.peerURLs.end();
    };
    return std::ranges::any_of(sources_, [&](const Source& source) {
      return is_foreign(source) && source.member_list() &&
             std::ranges::any_of(source.member_list()->members, has_its_url);
    });
  }

  void add_member(const client::Member& listed) {
    const std::size_t place = facts_.members.size();
    MemberFacts& member = facts_.members.emplace_back(facts_of(listed));
    member.has_started |= !facts_.member_list_error.empty();
    if (Source* const source = source_of(listed)) {
      member.has_started = true;
      member.is_learner |= source->first().metrics.value("etcd_server_is_learner") == 1.0;
      examined_[place] = source;
      return;
    }
    if (!member.has_started && has_started_in_another_cluster(listed)) {
      member.has_started = true;
      member.error = "a member of another cluster has its peer URL";
    }
    for (const std::string& url : listed.clientURLs) {
      member.endpoint = url;
      if (const cli::Outcome allowed = session_.check_advertised(url); !allowed) {
        member.error = allowed.error().text;
        continue;
      }
      Source* const source = source_at(url);
      member.error =
          (is_foreign(*source) ? "another cluster" : "another member") + (" answers at " + url);
      if (source->member_id() == 0) examined_[place] = source;
    }
  }

  cli::Outcome observe() {
    std::map<std::size_t, std::string> earlier_clients;
    for (const auto& [place, source] : examined_)
      earlier_clients[place] = debug_page(place, "/debug/clients");
    const auto begun = std::chrono::steady_clock::now();
    TRY(probe());
    for (const auto& [place, source] : examined_) source->start_last_reading();
    TRY(wait());
    facts_.interval = std::chrono::steady_clock::now() - begun;
    for (const auto& [place, clients] : earlier_clients) read_debug_pages(place, clients);
    return options_.compares_hashes ? hash_all() : cli::Outcome();
  }

  // Reads and probes of the log take turns, so that a read does not wait for a probe.
  cli::Outcome probe() {
    std::vector<Source*> voters;
    for (const auto& [place, source] : examined_) {
      if (source->first().status && !facts_.members[place].is_learner) voters.push_back(source);
    }
    std::ranges::stable_partition(voters,
                                  [](Source* voter) { return voter->first().state()->is_leader; });
    const bool has_answers = std::ranges::any_of(
        examined_, [](const auto& examined) { return !examined.second->first().is_empty(); });
    for (int turn = 0; has_answers && turn < 2 * kProbes; ++turn) {
      if (turn % 2 == 0 && !voters.empty()) voters.front()->probe_log(facts_.probes);
      if (turn % 2 == 1) std::ranges::for_each(voters, &Source::probe_read);
      if (!session_.loop().run_for(options_.interval / (2 * kProbes)))
        return cli::failed(cli::kExitError, "context canceled");
    }
    return {};
  }

  // Returns an empty text, and notes the reason, if the member does not give the page.
  std::string debug_page(std::size_t place, const std::string& target) {
    const Source& source = *examined_[place];
    std::string& error = facts_.members[place].pages_error;
    const auto state = source.first().state();
    if (!state || !error.empty()) return {};
    if (!state->is_etcdpp) error = "it is not etcd++";
    if (error.empty() && !source.first().status) error = source.first().status_error;
    if (!error.empty()) return {};
    auto page = reach::body_of(reach::get_page(source.connection(), {target}));
    if (!page) error = source.endpoint() + ": " + page.error().detail;
    return page ? std::move(*page) : std::string();
  }

  void read_debug_pages(std::size_t place, const std::string& earlier_clients) {
    if (earlier_clients.empty() || !examined_[place]->last().status) return;
    const std::string clients = debug_page(place, "/debug/clients");
    const std::string watches = debug_page(place, "/debug/watches");
    const std::string space = debug_page(place, "/debug/space?format=json");
    MemberFacts& member = facts_.members[place];
    if (!member.pages_error.empty()) return;
    auto pages = debug_pages_of({earlier_clients, clients, watches, space});
    if (pages) member.pages = std::move(*pages);
    if (!pages) member.pages_error = pages.error().detail;
  }

  cli::Outcome hash_all() {
    std::int64_t revision = INT64_MAX;
    for (const auto& [place, source] : examined_) {
      if (const auto& status = source->last().status)
        revision = std::min(revision, status->header.revision);
    }
    for (const auto& [place, source] : examined_) {
      if (source->last().status) source->start_hash(revision);
    }
    return wait();
  }

  // A member that enforces quotas reports them in its pages.
  void look_for_quota_keys() {
    const auto reports = [](const MemberFacts& member) {
      return member.pages && member.metrics && member.metrics->fullest_quota_percent;
    };
    const auto answering = std::ranges::find_if(
        examined_, [](const auto& examined) { return examined.second->last().status.has_value(); });
    if (answering == examined_.end() || std::ranges::any_of(facts_.members, reports)) return;
    client::RangeRequest request = client::range_of_prefix(base::kQuotaKeys);
    request.serializable = request.count_only = true;
    const auto response = answering->second->connection().call(
        request, {.timeout = options_.timeout.value_or(session_.options().command_timeout)});
    facts_.has_quota_keys = response && response->count > 0;
  }

  void note_strays() {
    for (const Source& source : sources_) {
      const bool is_given = std::ranges::count(session_.endpoints(), source.endpoint()) > 0;
      const bool is_of_member = std::ranges::any_of(facts_.members, [&](const MemberFacts& member) {
        return member.id == source.member_id() || member.endpoint == source.endpoint();
      });
      if (is_foreign(source)) {
        facts_.strays.push_back({source.endpoint(), cluster_of(source)});
      } else if (is_given && !is_of_member) {
        const Reading& reading = source.first();
        facts_.strays.push_back(
            {.endpoint = source.endpoint(),
             .error = reading.status ? "a removed member answers there" : reading.status_error,
             .condition = condition_of(reading.metrics)});
      }
    }
  }

  ctl::Session& session_;
  const CollectOptions options_;
  Facts facts_;
  std::vector<client::Member> members_;
  std::list<Source> sources_;
  std::map<std::size_t, Source*> examined_;  // The key is the member's place in `facts_`.
};

}  // namespace

ctl::Answer<Facts> collect(ctl::Session& session, const CollectOptions& options) {
  return Collector(session, options).run();
}

}  // namespace etcd::doctor
