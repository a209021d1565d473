#include "utl/recover/own_writes.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/url.h"
#include "bolt/read_file.h"
#include "datadir/stored_state.h"
#include "mvcc/key_value.h"
#include "utl/past/cluster_past.h"

namespace etcd::utl {

namespace {

constexpr std::chrono::seconds kFirstAnswerTimeout{3};

class KeyComparison {
 public:
  KeyComparison(const mvcc::ReadView& own, client::Client& cluster, OwnWrites& found)
      : own_(own),
        cursor_(own.index().seek("", own.revision())),
        cluster_(cluster),
        found_(found) {}

  // Walks through the keys of both sides in their order.
  Status run() {
    Status compared;
    TRY(read_past_prefix(cluster_, "", found_.cluster_revision,
                         [&](const client::KeyValue& theirs) {
                           if (compared) compared = compare_up_to(theirs);
                         }));
    TRY(compared);
    while (cursor_.valid()) TRY(take_own_key(nullptr));
    return {};
  }

 private:
  Status compare_up_to(const client::KeyValue& theirs) {
    while (cursor_.valid() && cursor_.key() < theirs.key) TRY(take_own_key(nullptr));
    if (cursor_.valid() && cursor_.key() == theirs.key) return take_own_key(&theirs);
    ++found_.only_in_cluster;
    return {};
  }

  Status take_own_key(const client::KeyValue* theirs) {
    const auto state = cursor_.history().state(own_.revision());
    cursor_.next();
    if (!state) {
      found_.only_in_cluster += theirs != nullptr ? 1 : 0;
      return {};
    }
    TRY_ASSIGN(const std::string_view record, own_.read(*state));
    TRY_ASSIGN(const mvcc::KeyValue own, mvcc::decode_key_value(record));
    const bool is_bump = own.key.empty();
    if (is_bump || (theirs != nullptr && theirs->value == own.value)) return {};
    TRY_ASSIGN(const bool is_shared, is_in_history(own));
    if (is_shared) return {};
    found_.keys.push_back({std::string(own.key), own.mod_revision, theirs != nullptr});
    found_.compacted += own.mod_revision <= compacted_ ? 1 : 0;
    return {};
  }

  // The cluster may have had the write, and changed or deleted the key afterwards.
  Result<bool> is_in_history(const mvcc::KeyValue& own) {
    if (own.mod_revision > found_.cluster_revision || own.mod_revision <= compacted_) return false;
    const auto past = cluster_.call(client::RangeRequest{.key = std::string(own.key),
                                                         .range_end = {},
                                                         .revision = own.mod_revision.value,
                                                         .serializable = true});
    if (past) return !past->kvs.empty() && past->kvs.front().value == own.value;
    if (past.error().kind() != client::ErrorKind::kCompacted)
      return fail(Errc::kIo, past.error().text());
    compacted_ = own.mod_revision;
    return false;
  }

  const mvcc::ReadView& own_;
  mvcc::IndexCursor cursor_;
  client::Client& cluster_;
  OwnWrites& found_;
  Revision compacted_;  // The cluster has compacted at least this revision.
};

std::vector<std::string> endpoints_of_others(std::vector<std::string> urls,
                                             const cluster::View& view, MemberId self) {
  for (const cluster::Member& member : view.members) {
    for (const std::string& url : member.client_urls) {
      if (member.id == self) {
        std::erase(urls, url);
      } else if (std::ranges::count(urls, url) == 0) {
        urls.push_back(url);
      }
    }
  }
  return urls;
}

// The first read is linearizable, so only a member with a quorum answers.
Result<OwnWrites> compare_with_cluster(const mvcc::ReadView& own,
                                       const std::vector<std::string>& urls,
                                       reach::Connector& connector) {
  std::vector<std::string> failures;
  for (const std::string& url : urls) {
    const auto cluster = connector.open_client({url});
    if (!cluster) {
      if (!std::ranges::contains(failures, cluster.error().text))
        failures.push_back(cluster.error().text);
      continue;
    }
    const auto now =
        (*cluster)->call(client::RangeRequest{.key = std::string(1, '\0'), .range_end = {}},
                         {.timeout = kFirstAnswerTimeout});
    if (!now) {
      failures.push_back(url + ": " + now.error().text());
      continue;
    }
    OwnWrites found{.own_revision = own.revision(),
                    .cluster_revision = Revision(now->header.revision),
                    .endpoint = url};
    TRY(KeyComparison(own, **cluster, found).run());
    return found;
  }
  return fail(Errc::kIo,
              (urls.empty() ? "the files name no other member" : base::join(failures, "; ")) +
                  ". Give --endpoints, and the certificates and the user that etcdctl needs");
}

}  // namespace

// A fenced server takes no entries, but it may still be writing earlier ones to its db.
Result<OwnWrites> find_own_writes(base::FileSystem& files, const datadir::Paths& paths,
                                  ClusterAccess& access) {
  const auto connector = access.open();
  if (!connector) return fail(Errc::kInvalid, connector.error().text);
  OwnWrites found;
  const auto compare = [&](const bolt::ReadTx& db) -> Status {
    TRY_ASSIGN(auto state, datadir::StoredState::open(db));
    const Status read = state.read_wal(files, paths.wal, paths.snap);
    TRY(state.replay(datadir::StoredState::Until::kEnd));
    const auto urls = endpoints_of_others(
        (*connector)->endpoints(), *state.machine().cluster_view(), state.log().metadata.member);
    TRY_ASSIGN(found, compare_with_cluster(*state.machine().publish(), urls, **connector));
    if (!read) found.wal_failure = describe(read.error());
    return {};
  };
  TRY(bolt::read_file_in_use(files, paths.db, compare));
  return found;
}

}  // namespace etcd::utl
