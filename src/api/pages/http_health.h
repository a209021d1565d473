// HttpHealth: /health, /livez and /readyz with their checks, for load balancers and the kubelet. Bodies and codes are etcd's.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "api/context.h"
#include "rpc/http.h"

namespace etcd::api {

// A page as its handler makes it: called with the answer once, on the loop of the request.
using HttpAnswer = base::UniqueFunction<void(rpc::HttpResponse)>;

class HttpHealth {
 public:
  // Must outlive it.
  explicit HttpHealth(Context& context);

  // False if the path is none of these pages. On a loop's thread.
  bool serve(const rpc::HttpRequest& request, HttpAnswer& answer);

 private:
  enum class Check : std::uint8_t { kCorruption, kSerializableRead, kLinearizableRead, kNonLearner };
  struct NamedCheck {
    std::string name;
    Check check;
  };
  struct Page {
    std::string path;  // "/readyz/non_learner"
    std::string type;  // "readyz"
    std::vector<NamedCheck> checks;
    bool may_exclude;
  };
  struct Query {
    std::set<std::string> excluded;
    bool is_serializable;
    bool is_verbose;
  };

  rpc::Task<> health(Query query, HttpAnswer answer);
  rpc::Task<> run_checks(const Page& page, Query query, HttpAnswer answer);
  // These return what is wrong, or an empty string.
  rpc::Task<std::string> health_reason(const Query& query);
  std::string alarm_reason(const std::set<std::string>& excluded) const;
  rpc::Task<std::string> fault_of(Check check);

  Context& context_;
  std::vector<Page> pages_;
};

}  // namespace etcd::api
