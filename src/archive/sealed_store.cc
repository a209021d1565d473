#include "archive/sealed_store.h"

#include <algorithm>

namespace etcd::archive {

namespace {
constexpr std::string_view kSealedSuffix = ".age";
std::string sealed_name(const std::string& name) {
  return name + std::string(kSealedSuffix);
}
}  // namespace

Status SealedStore::put(const std::string& name, std::string_view content) {
  Status stored =
      inner_->put(sealed_name(name), age_encrypt(content, identities_.front().recipient));
  if (stored || stored.error().code != Errc::kExists) return stored;
  // Each encryption gives other bytes, so the storage cannot recognize a repeated put.
  const auto found = get(name);
  return found && *found == content ? Status() : stored;
}

Result<std::string> SealedStore::get(const std::string& name) {
  TRY_ASSIGN(const std::string sealed, inner_->get(sealed_name(name)));
  auto content = age_decrypt(sealed, identities_);
  if (content) return content;
  // What is for another key stays closed, unlike what a storage refuses.
  const bool is_for_others = content.error().code == Errc::kPermissionDenied;
  return fail(is_for_others ? Errc::kUnsupported : content.error().code,
              sealed_name(name) + ": " + content.error().detail);
}

Result<std::vector<StoredObject>> SealedStore::list(const std::string& prefix) {
  TRY_ASSIGN(std::vector<StoredObject> objects, inner_->list(prefix));
  std::erase_if(objects,
                [](const StoredObject& object) { return !object.name.ends_with(kSealedSuffix); });
  for (StoredObject& object : objects)
    object.name.resize(object.name.size() - kSealedSuffix.size());
  std::ranges::sort(objects, {}, &StoredObject::name);
  return objects;
}

Status SealedStore::remove(const std::string& name) {
  return inner_->remove(sealed_name(name));
}

}  // namespace etcd::archive
