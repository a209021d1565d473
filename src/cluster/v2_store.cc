#include "cluster/v2_store.h"

#include <map>
#include <vector>

#include "base/json_reader.h"
#include "base/json_writer.h"

namespace etcd::cluster {

namespace {

constexpr std::size_t kHistoryCapacity = 1000;

struct Event {
  std::string_view action;
  std::string path;
  std::string value;
};

// A folder or a file of the store. Paths are a few fixed parts deep.
struct Entry {
  std::uint64_t created = 0;
  bool is_file = false;
  std::string value;
  std::map<std::string, Entry> children;
};

// The store as etcd fills it: each write is one event, and gives the folders that it has to make its own index.
class Store {
 public:
  Store() {
    root_.children["0"];
    root_.children["1"];
  }

  void write(std::string_view action, const std::vector<std::string>& path, std::string value) {
    const std::uint64_t index = events_.size() + 1;
    std::string full_path;
    Entry* entry = &root_;
    for (const std::string& part : path) {
      full_path += '/' + part;
      const auto [child, made] = entry->children.try_emplace(part);
      entry = &child->second;
      if (made) entry->created = index;
    }
    entry->is_file = true;
    entry->value = value;
    events_.push_back({action, std::move(full_path), std::move(value)});
  }

  std::string json() const;

 private:
  static void append_entry(base::JsonWriter& json, const std::string& path, const Entry& entry);
  void append_history(base::JsonWriter& json) const;
  void append_statistics(base::JsonWriter& json) const;

  Entry root_;
  std::vector<Event> events_;
};

void Store::append_entry(base::JsonWriter& json, const std::string& path, const Entry& entry) {
  json.begin_object();
  json.field("Path", path);
  json.field("CreatedIndex", entry.created);
  json.field("ModifiedIndex", entry.created);
  json.field("ExpireTime", "0001-01-01T00:00:00Z");
  json.field("Value", entry.value);
  json.key("Children");
  if (entry.is_file) {
    json.raw("null");
  } else {
    json.begin_object();
    for (const auto& [name, child] : entry.children) {
      json.key(name);
      append_entry(json, (path == "/" ? path : path + "/") + name, child);
    }
    json.end_object();
  }
  json.end_object();
}

void append_event(base::JsonWriter& json, const Event& event, std::uint64_t index) {
  json.begin_object();
  json.field("action", event.action);
  json.key("node");
  json.begin_object();
  json.field("key", event.path);
  json.field("value", event.value);
  json.field("modifiedIndex", index);
  json.field("createdIndex", index);
  json.end_object();
  json.end_object();
}

// The ring of the last 1000 events: `Events` is the whole ring, with null where it is not filled yet.
void Store::append_history(base::JsonWriter& json) const {
  const std::size_t count = events_.size();
  const std::size_t kept = std::min(count, kHistoryCapacity);
  json.begin_object();
  json.key("Queue");
  json.begin_object();
  json.key("Events");
  json.begin_array();
  for (std::size_t place = 0; place < kHistoryCapacity; ++place) {
    std::size_t event = place;  // the newest event that fell on this place
    while (event + kHistoryCapacity < count) event += kHistoryCapacity;
    if (event < count) {
      append_event(json, events_[event], event + 1);
    } else {
      json.raw("null");
    }
  }
  json.end_array();
  json.field("Size", kept);
  json.field("Front", count > kHistoryCapacity ? count % kHistoryCapacity : 0);
  json.field("Back", count % kHistoryCapacity);
  json.field("Capacity", kHistoryCapacity);
  json.end_object();
  json.field("StartIndex", count == 0 ? 0 : count - kept + 1);
  json.field("LastIndex", count);
  json.end_object();
}

void Store::append_statistics(base::JsonWriter& json) const {
  std::uint64_t creates = 0;
  for (const Event& event : events_) creates += event.action == "create" ? 1 : 0;
  json.begin_object();
  const auto zeros = [&](std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) json.field(name, 0);
  };
  json.field("getsSuccess", 0);
  json.field("getsFail", 1);  // etcd first makes sure that the store has no members
  json.field("setsSuccess", events_.size() - creates);
  zeros({"setsFail", "deleteSuccess", "deleteFail", "updateSuccess", "updateFail"});
  json.field("createSuccess", creates);
  zeros({"createFail", "compareAndSwapSuccess", "compareAndSwapFail", "compareAndDeleteSuccess", "compareAndDeleteFail",
         "expireCount", "watchers"});
  json.end_object();
}

std::string Store::json() const {
  base::JsonWriter json;
  json.begin_object();
  json.key("Root");
  append_entry(json, "/", root_);
  json.key("WatcherHub");
  json.begin_object();
  json.key("EventHistory");
  append_history(json);
  json.end_object();
  json.field("CurrentIndex", events_.size());
  json.key("Stats");
  append_statistics(json);
  json.field("CurrentVersion", 2);
  return json.end_object().take();
}

Result<base::JsonReader> v2_child(const base::JsonReader& folder, std::string_view name) {
  TRY_ASSIGN(const base::JsonReader children, folder.object("Children"));
  return children.object(name);
}

}  // namespace

Result<std::vector<Member>> members_in_v2_store(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader store, base::JsonReader::parse(json));
  TRY_ASSIGN(const base::JsonReader root, store.object("Root"));
  TRY_ASSIGN(const base::JsonReader cluster, v2_child(root, "0"));
  TRY_ASSIGN(const base::JsonReader folder, v2_child(cluster, "members"));
  TRY_ASSIGN(const base::JsonReader children, folder.object("Children"));
  std::vector<Member> members;
  for (const std::string& name : children.keys()) {
    TRY_ASSIGN(const base::JsonReader child, children.object(name));
    TRY_ASSIGN(const base::JsonReader attributes, v2_child(child, "raftAttributes"));
    std::string value;
    TRY(attributes.read("Value", value));
    TRY_ASSIGN(Member member, parse_member(value));
    member.id = MemberId(parse_hex_id(name).value_or(0));
    members.push_back(std::move(member));
  }
  return members;
}

std::string v2_store_json(const View& view) {
  Store store;
  for (const Member& member : view.members) {
    const std::string id = to_hex(member.id);
    store.write("create", {"0", "members", id, "raftAttributes"}, raft_attributes_json(member));
    if (!member.client_urls.empty()) store.write("set", {"0", "members", id, "attributes"}, attributes_json(member));
  }
  for (const MemberId id : view.removed) store.write("create", {"0", "removed_members", to_hex(id)}, {});
  if (!view.cluster_version.empty()) store.write("set", {"0", "version"}, view.cluster_version);
  return store.json();
}

}  // namespace etcd::cluster
