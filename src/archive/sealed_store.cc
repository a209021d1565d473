#include "archive/sealed_store.h"

#include <algorithm>

#include "archive/catalog.h"

namespace etcd::archive {

namespace {

std::string without(std::string name, std::string_view suffix) {
  name.resize(name.size() - suffix.size());
  return name;
}

// Returns the name that the inner store has for the object.
std::string sealed_name(const std::string& name) {
  if (name.ends_with(kNotEncryptedSuffix)) return without(name, kNotEncryptedSuffix);
  return name + std::string(kEncryptedSuffix);
}

// An object for another key is unreadable, unlike an object that the storage refuses to give.
tl::unexpected<Error> cannot_decrypt(const std::string& name, const Error& error) {
  const bool is_for_others = error.code == Errc::kPermissionDenied;
  return fail(Error{is_for_others ? Errc::kUnsupported : error.code,
                    sealed_name(name) + ": " + error.detail, name});
}

void rename_listed(std::vector<StoredObject>& objects) {
  for (StoredObject& object : objects) {
    object.name = object.name.ends_with(kEncryptedSuffix)
                      ? without(std::move(object.name), kEncryptedSuffix)
                      : object.name + std::string(kNotEncryptedSuffix);
  }
  std::ranges::sort(objects, {}, &StoredObject::name);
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
  TRY_ASSIGN(std::string sealed, inner_->get(sealed_name(name)));
  auto content = age_decrypt(std::move(sealed), identities_);
  if (!content) return cannot_decrypt(name, content.error());
  return content;
}

Result<std::string> SealedStore::get_range(const std::string& name, ByteRange range) {
  TRY_ASSIGN(const std::string head, inner_->get_range(sealed_name(name), AgeReader::kHead));
  const auto reader = AgeReader::open(head, identities_);
  if (!reader) return cannot_decrypt(name, reader.error());
  TRY_ASSIGN(std::string sealed, inner_->get_range(sealed_name(name), reader->sealed_range(range)));
  auto content = reader->decrypt(std::move(sealed), range);
  if (!content) return cannot_decrypt(name, content.error());
  return content;
}

bool SealedStore::has_current_key(const std::string& name) {
  const auto head = inner_->get_range(sealed_name(name), AgeReader::kHead);
  return head && AgeReader::open(*head, {identities_.front()});
}

Result<std::vector<StoredObject>> SealedStore::list(const std::string& prefix) {
  TRY_ASSIGN(std::vector<StoredObject> objects, inner_->list(prefix));
  rename_listed(objects);
  return objects;
}

Result<ListingPage> SealedStore::list_after(const std::string& prefix, const std::string& after,
                                            std::size_t enough) {
  TRY_ASSIGN(ListingPage page,
             inner_->list_after(prefix, after.empty() ? after : sealed_name(after), enough));
  rename_listed(page.objects);
  return page;
}

Status SealedStore::remove(const std::string& name) {
  return inner_->remove(sealed_name(name));
}

}  // namespace etcd::archive
