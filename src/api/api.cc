#include "api/api.h"

#include <optional>
#include <utility>

#include "api/admission/gate.h"
#include "api/auth/callers.h"
#include "api/auth/key_reloader.h"
#include "api/auth/passwords.h"
#include "api/auth/read_permit.h"
#include "api/auth/tokens.h"
#include "api/calls/methods.h"
#include "api/calls/replies.h"
#include "api/concurrency/election_service.h"
#include "api/concurrency/lock_service.h"
#include "api/context.h"
#include "api/kv/kv.h"
#include "api/kv/range_stream.h"
#include "api/metrics/node_metrics.h"
#include "api/pages/http_pages.h"
#include "api/pages/page_service.h"
#include "api/peers/corruption_checks.h"
#include "api/peers/lease_pages.h"
#include "api/peers/peer_pages.h"
#include "api/quota/prefix_quotas.h"
#include "api/redirect/outage_watch.h"
#include "api/redirect/redirector.h"
#include "api/request_stats.h"
#include "api/requests/recorder.h"
#include "api/requests/slow_reads.h"
#include "api/services/auth_service.h"
#include "api/services/cluster_service.h"
#include "api/services/health_service.h"
#include "api/services/lease_service.h"
#include "api/services/maintenance.h"
#include "api/services/membership_changes.h"
#include "api/watch/watch_service.h"

namespace etcd::api {

namespace {

std::shared_ptr<Tokens> simple_tokens(base::Metrics& metrics, base::Clock& clock, base::Logger& logger) {
  return std::move(*Tokens::open({}, {.metrics = metrics, .clock = clock, .logger = logger}));
}

}  // namespace

// In the order in which they build on each other.
struct Api::Parts {
  Parts(node::Node& node, Options given, const std::vector<rpc::Loop*>& loops,
        base::Metrics& all_metrics, base::Clock& clock, base::Logger& logger)
      : options(std::move(given)),
        watch_metrics(all_metrics),
        lanes(loops, node, options, watch_metrics),
        metrics(all_metrics),
        prefix_quotas(node, options),
        context{node,          options, lanes, metrics, watch_metrics, progress_on_read,
                prefix_quotas, clock,   logger},
        node_metrics(context, all_metrics),
        stats(options.warn_request_ns, clock, logger),
        slow_reads(options.warn_apply_ns, all_metrics, logger),
        recorder(context),
        redirector(context),
        replies(stats, slow_reads, recorder),
        tokens(options.tokens ? options.tokens : simple_tokens(all_metrics, clock, logger)),
        key_reloader(context, tokens),
        callers(context, *tokens),
        read_permits(context, callers),
        gate(context, callers, redirector),
        health(context, gate),
        kv(context),
        lease(context, gate, callers),
        range_streams(context, gate, callers, recorder),
        watches(context, gate, callers, read_permits),
        changes(context, all_metrics),
        elections(context, gate, callers, read_permits, recorder),
        maintenance(context, gate, health),
        passwords(usable_bcrypt_cost(options.bcrypt_cost, logger), options.hash_elsewhere, clock),
        auth(passwords, *tokens),
        pages(context, callers, watches, recorder,
              [this](Names names) { return node_metrics.text(names); }),
        page_service(context, callers, recorder, pages),
        peer_pages(context, changes, callers),
        corruption_checks(context),
        outage_watch(context, [this](node::Outage outage) {
          health.set_outage(outage);
          if (outage == node::Outage::kFenced) end_waiting_calls();
        }) {}

  void end_waiting_calls() {
    watches.stop();
    lease.stop();
    elections.stop();
    for (const auto& lane : lanes.all()) lane->loop().post([&lane] { lane->long_waits.stop(); });
  }

  const Options options;
  const WatchMetrics watch_metrics;
  Lanes lanes;
  ApiMetrics metrics;
  ProgressOnRead progress_on_read;
  PrefixQuotas prefix_quotas;
  Context context;
  NodeMetrics node_metrics;
  RequestStats stats;
  SlowReads slow_reads;
  Recorder recorder;
  Redirector redirector;
  Replies replies;
  const std::shared_ptr<Tokens> tokens;
  KeyReloader key_reloader;
  Callers callers;
  ReadPermits read_permits;
  Gate gate;
  HealthService health;
  Kv kv;
  LeaseService lease;
  RangeStreams range_streams;
  WatchService watches;
  MembershipChanges changes;
  ElectionService elections;
  Maintenance maintenance;
  Passwords passwords;
  AuthService auth;
  HttpPages pages;
  PageService page_service;
  PeerPages peer_pages;
  CorruptionChecks corruption_checks;
  OutageWatch outage_watch;
  std::optional<Methods> methods;
  std::optional<LeasePages> lease_pages;  // once there is a peer port
};

Api::Api(node::Node& node, Options options, std::vector<rpc::Loop*> loops, base::Metrics& metrics, base::Clock& clock, base::Logger& logger)
    : parts_(std::make_unique<Parts>(node, std::move(options), loops, metrics, clock, logger)) {
  // The stages hold on to it, whoever of us goes first.
  node.on_token_events([tokens = parts_->tokens](const auth::TokenEvent& event) { tokens->on_event(event); });
}

// The variables of a task may refer to any service.
Api::~Api() {
  for (const auto& lane : parts_->lanes.all()) lane->tasks.clear();
}

void Api::register_services(rpc::ServiceTable& table) {
  Methods& methods = parts_->methods.emplace(
      table, Methods::Dependencies{parts_->context, parts_->gate, parts_->callers,
                                   parts_->redirector, parts_->replies});
  parts_->kv.register_methods(methods);
  parts_->range_streams.register_methods(methods);
  parts_->watches.register_methods(methods);
  register_lock_service(methods, parts_->recorder);
  parts_->elections.register_methods(methods);
  parts_->lease.register_methods(methods);
  register_cluster_service(methods, parts_->changes);
  parts_->maintenance.register_methods(methods);
  parts_->auth.register_methods(methods);
  parts_->health.register_methods(methods);
  parts_->page_service.register_methods(methods);
}

rpc::HttpHandler Api::http_handler(bool metrics_and_health_only) {
  const Pages pages = metrics_and_health_only ? Pages::kMetricsAndHealth : Pages::kAll;
  return [this, pages](rpc::HttpRequest request, rpc::HttpResponder responder) {
    parts_->pages.serve(pages, std::move(request), std::move(responder));
  };
}

void Api::read_page(const rpc::HttpRequest& request, HttpAnswer done) {
  parts_->pages.read(request, std::move(done));
}

rpc::HttpHandler Api::peer_handler(rpc::Loop& loop) {
  parts_->lease_pages.emplace(parts_->context.node, loop);
  return [this](rpc::HttpRequest request, rpc::HttpResponder responder) {
    if (LeasePages::serves(request.path)) return parts_->lease_pages->serve(request, std::move(responder));
    if (request.path == kJudgePath)
      return std::move(responder).respond(parts_->corruption_checks.serve(request));
    parts_->peer_pages.serve(std::move(request), std::move(responder));
  };
}

void Api::observe(const rpc::Server& server) {
  parts_->node_metrics.observe(server);
  parts_->pages.observe(server);
}

void Api::stop() {
  parts_->health.stop();
  parts_->redirector.stop();
  parts_->recorder.followers().stop();
  parts_->end_waiting_calls();
}

}  // namespace etcd::api
