#include "cluster/v2_store.h"

#include <algorithm>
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

// Of a record that is missing, it returns an empty member.
Result<Member> v2_member_record(const base::JsonReader& member, std::string_view name) {
  TRY_ASSIGN(const base::JsonReader record, v2_child(member, name));
  std::string value = "{}";
  TRY(record.read("Value", value));
  return parse_member(value);
}

Status read_v2_members(const base::JsonReader& cluster, V2Store& store) {
  TRY_ASSIGN(const base::JsonReader folder, v2_child(cluster, "members"));
  TRY_ASSIGN(const base::JsonReader children, folder.object("Children"));
  for (const std::string& name : children.keys()) {
    TRY_ASSIGN(const base::JsonReader child, children.object(name));
    TRY_ASSIGN(Member member, v2_member_record(child, "attributes"));
    TRY_ASSIGN(Member in_raft, v2_member_record(child, "raftAttributes"));
    member.id = MemberId(parse_hex_id(name).value_or(0));
    member.peer_urls = std::move(in_raft.peer_urls);
    member.is_learner = in_raft.is_learner;
    store.members.push_back(std::move(member));
  }
  TRY_ASSIGN(const base::JsonReader removed, v2_child(cluster, "removed_members"));
  TRY_ASSIGN(const base::JsonReader ids, removed.object("Children"));
  for (const std::string& name : ids.keys())
    store.removed.emplace_back(parse_hex_id(name).value_or(0));
  return {};
}

// A directory has an object of children, and a key has null. JsonReader limits the depth.
Status read_v2_keys(const base::JsonReader& folder, const std::string& path, V2Store& store) {
  TRY_ASSIGN(const base::JsonReader children, folder.object("Children"));
  for (const std::string& name : children.keys()) {
    TRY_ASSIGN(const base::JsonReader child, children.object(name));
    std::string key = path;
    key.append("/").append(name);
    TRY(read_v2_keys(child, key, store));
    if (std::ranges::count(child.keys(), "Children") == 0) store.keys.push_back(std::move(key));
  }
  return {};
}

}  // namespace

Result<V2Store> parse_v2_store(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader document, base::JsonReader::parse(json));
  TRY_ASSIGN(const base::JsonReader root, document.object("Root"));
  V2Store store;
  TRY_ASSIGN(const base::JsonReader cluster, v2_child(root, "0"));
  TRY(read_v2_members(cluster, store));
  TRY_ASSIGN(const base::JsonReader keys, v2_child(root, "1"));
  TRY(read_v2_keys(keys, "", store));
  return store;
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
