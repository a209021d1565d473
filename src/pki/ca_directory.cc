#include "pki/ca_directory.h"

#include <algorithm>

#include "base/go_text.h"
#include "base/hex.h"
#include "base/url.h"
#include "text/format.h"

namespace etcd::pki {

namespace {

constexpr const char* kCaKeyFile = "ca.key";
constexpr const char* kNewCaKeyFile = "new-ca.key";
constexpr const char* kRecordsFolder = "issued";
constexpr std::string_view kCertificateEnding = ".crt";

std::string pem_of_all(const std::vector<Certificate>& certificates) {
  std::string text;
  for (const Certificate& certificate : certificates) text += certificate.pem();
  return text;
}

// The file may also have a chain, or the key.
Result<std::string> with_first_certificate(std::string file, const Certificate& certificate) {
  constexpr std::string_view kEnd = "-----END CERTIFICATE-----";
  const std::size_t begin = file.find("-----BEGIN CERTIFICATE-----");
  const std::size_t end = file.find(kEnd, begin);
  if (end == std::string::npos) return fail(Errc::kInvalid, "save it as UTF-8");
  return file.replace(begin, end + kEnd.size() - begin, base::trimmed(certificate.pem()));
}

std::string set_aside(const std::string& name) {
  return text::format("{}/{}.{}", kRecordsFolder, name, base::to_hex(secret_bytes(4)));
}

tl::unexpected<Error> in_file(const Tree& tree, const std::string& path, const Error& error) {
  return fail(Errc::kInvalid, base::join_path(tree.directory(), path) + ": " + error.detail);
}

}  // namespace

Result<CaDirectory> CaDirectory::create(Tree& tree, const Period& period) {
  const std::string key = new_key();
  TRY(tree.create_key(kCaKeyFile, key));
  tree.write(kCaFile, Authority::create(key, period.now).certificate().pem());
  return open(tree, period);
}

Result<CaDirectory> CaDirectory::open(Tree& tree, const Period& period) {
  CaDirectory directory(tree, period);
  TRY(directory.read_authorities());
  if (tree.has(kRevokedFile)) {
    TRY_ASSIGN(const std::string der, tree.read(kRevokedFile));
    auto revocations = read_revocations(der);
    if (!revocations) return in_file(tree, kRevokedFile, revocations.error());
    directory.revocations_ = std::move(*revocations);
  }
  for (const std::string& entry : tree.names()) TRY(directory.read_holder(entry));
  return directory;
}

Result<std::vector<Certificate>> CaDirectory::read_file(const std::string& path) const {
  TRY_ASSIGN(const std::string bytes, tree_->read(path));
  auto certificates = read_certificates(bytes);
  if (!certificates) return in_file(*tree_, path, certificates.error());
  return certificates;
}

Status CaDirectory::read_authorities() {
  TRY_ASSIGN(trusted_, read_file(kCaFile));
  const auto read_authority = [&](const char* path) -> Result<Authority> {
    TRY_ASSIGN(const std::string key, tree_->read(path));
    auto found = Authority::find(trusted_, key);
    if (found) return found;
    return fail(found.error().code, in_file(*tree_, path, found.error()).value().detail);
  };
  if (tree_->has(kNewCaKeyFile)) {
    TRY_ASSIGN(new_ca_, read_authority(kNewCaKeyFile));
  }
  auto ca = read_authority(kCaKeyFile);
  if (ca) ca_ = std::move(*ca);
  if (!ca && (!new_ca_ || ca.error().code != Errc::kNotExist)) return fail(ca.error());
  return {};
}

// Files and folders that belong to another CA are left alone.
Status CaDirectory::read_holder(const std::string& entry) {
  const bool is_file = entry.ends_with(kCertificateEnding);
  Holder holder{is_file ? entry.substr(0, entry.rfind('.')) : entry, !is_file, {}};
  std::vector<std::string> paths = {is_file ? entry : entry + '/' + entry + ".crt"};
  if (!is_file) {
    const std::vector<std::string> present = tree_->paths_in(entry);
    if (!std::ranges::contains(present, paths.front())) return {};
    const std::string of_operator = text::format("{}/{}.crt", entry, kOperatorName);
    if (entry != kOperatorName && std::ranges::contains(present, of_operator))
      paths.push_back(of_operator);
  }
  for (const std::string& path : paths) {
    TRY_ASSIGN(const auto certificates, read_file(path));
    const Certificate& first = certificates.front();
    if (first.is_ca || issuer_of(first) == nullptr || revocations_.contains(first.serial)) break;
    holder.files.push_back({path, first});
  }
  if (!holder.files.empty()) holders_.push_back(std::move(holder));
  return {};
}

const Authority* CaDirectory::issuer_of(const Certificate& certificate) const {
  for (const auto* ca : {&ca_, &new_ca_}) {
    if (*ca && (*ca)->has_issued(certificate)) return &**ca;
  }
  return nullptr;
}

// During a rotation, the new CA is only known to be trusted once its step has been taken.
const Authority& CaDirectory::issuer_for_new(bool is_member) const {
  const bool has_switched = new_ca_ && std::ranges::any_of(holders_, [&](const Holder& holder) {
                              return (holder.is_member() || !is_member) &&
                                     new_ca_->has_issued(holder.files.front().certificate);
                            });
  return has_switched || !ca_ ? *new_ca_ : *ca_;
}

Result<Holder*> CaDirectory::find(const std::string& name) {
  const auto found = std::ranges::find(holders_, name, &Holder::name);
  if (found != holders_.end()) return &*found;
  return fail(Errc::kKeyNotFound, text::format("{} has no current certificate with the name {}",
                                               tree_->directory(), base::go_quote(name)));
}

// The files are named issued/SERIAL-NAME.crt.
void CaDirectory::record(const std::string& name, const Certificate& certificate) {
  tree_->write(text::format("{}/{}-{}.crt", kRecordsFolder, certificate.serial, name),
               certificate.pem());
}

Result<std::vector<ListedCertificate>> CaDirectory::read_records() const {
  // Two files may have the same certificate.
  std::map<std::pair<std::string, std::string>, ListedCertificate> by_name_and_serial;
  const auto add_row = [&](const std::string& name, const Certificate& certificate,
                           const char* state) {
    if (certificate.expires <= period_.now) state = "expired";
    if (revocations_.contains(certificate.serial)) state = "revoked";
    by_name_and_serial.try_emplace({name, certificate.serial}, name,
                                   certificate.may_serve ? "member" : "client", state, certificate);
  };
  for (const Holder& holder : holders_) {
    for (const Holder::File& file : holder.files) add_row(holder.name, file.certificate, "valid");
  }
  for (const std::string& path : tree_->paths_in(kRecordsFolder)) {
    if (!path.ends_with(kCertificateEnding)) continue;
    TRY_ASSIGN(const auto certificates, read_file(path));
    const std::string name = path.substr(path.find('-') + 1);
    add_row(name.substr(0, name.rfind('.')), certificates.front(), "replaced");
  }
  std::vector<ListedCertificate> rows;
  for (auto& [key, row] : by_name_and_serial) rows.push_back(std::move(row));
  return rows;
}

Result<std::vector<ListedCertificate>> CaDirectory::list() const {
  TRY_ASSIGN(auto rows, read_records());
  std::erase_if(
      rows, [&](const ListedCertificate& row) { return issuer_of(row.certificate) == nullptr; });
  std::ranges::sort(rows, {}, [](const ListedCertificate& row) {
    return std::tie(row.name, row.certificate.common_name, row.state, row.certificate.expires);
  });
  std::vector<ListedCertificate> all;
  for (const Certificate& ca : trusted_)
    all.push_back({"ca", "ca", ca.expires <= period_.now ? "expired" : "valid", ca});
  all.append_range(rows);
  return all;
}

void CaDirectory::write_revocations() {
  const Authority& issuer = ca_ ? *ca_ : *new_ca_;
  tree_->write(kRevokedFile, issuer.revocation_list(revocations_, period_.now));
}

void CaDirectory::hand_out(Holder& holder) {
  holder.is_affected = true;
  if (!holder.has_folder) return;
  tree_->write(holder.name + '/' + kCaFile, pem_of_all(trusted_));
  if (!holder.is_member()) return;
  if (!tree_->has(kRevokedFile)) write_revocations();
  tree_->write(holder.name + '/' + kRevokedFile, tree_->read(kRevokedFile).value());
}

Status CaDirectory::add(const std::string& name,
                        const std::vector<std::pair<std::string, Subject>>& subjects) {
  TRY(check_name(name));
  if (find(name) || tree_->has(name)) {
    return fail(Errc::kExists,
                text::format("{} has the name {} already; renew its certificate, or revoke it to "
                             "get a new key",
                             tree_->directory(), name));
  }
  Holder holder{name, true, {}};
  for (const auto& [stem, subject] : subjects) {
    const std::string key = new_key();
    const std::string path = name + '/' + stem;
    const Authority& issuer = issuer_for_new(!subject.hosts.empty());
    TRY_ASSIGN(Certificate certificate, issuer.issue(subject, key, period_));
    record(name, certificate);
    TRY(tree_->create_key(path + ".key", key));
    tree_->write(path + ".crt", certificate.pem());
    holder.files.push_back({path + ".crt", std::move(certificate)});
  }
  hand_out(holders_.emplace_back(std::move(holder)));
  return {};
}

Status CaDirectory::add_member(const Host& host) {
  Subject member{std::string(kMemberCommonName), host.addresses};
  for (const char* own : {"localhost", "127.0.0.1", "::1"}) {
    if (!std::ranges::contains(member.hosts, own)) member.hosts.emplace_back(own);
  }
  const std::string root(kOperatorName);
  return add(host.name, {{host.name, member}, {root, {root}}});
}

Status CaDirectory::add_client(const std::string& name) {
  TRY_ASSIGN(const auto rows, read_records());
  const auto former = std::ranges::find(rows, name, &ListedCertificate::name);
  const bool has_user = former != rows.end() && former->kind == "client" &&
                        former->certificate.common_name != kOperatorName &&
                        check_name(former->certificate.common_name);
  return add(name, {{name, {has_user ? former->certificate.common_name : name}}});
}

Status CaDirectory::reissue(Holder& holder, Holder::File& file, const Authority& issuer) {
  auto& [path, certificate] = file;
  record(holder.name, certificate);
  TRY_ASSIGN(certificate, issuer.renew(certificate, period_));
  record(holder.name, certificate);
  TRY_ASSIGN(std::string old_text, tree_->read(path));
  auto new_text = with_first_certificate(std::move(old_text), certificate);
  if (!new_text) return in_file(*tree_, path, new_text.error());
  tree_->write(path, std::move(*new_text));
  return {};
}

Status CaDirectory::renew(const std::string& name) {
  TRY_ASSIGN(Holder* const holder, find(name));
  for (Holder::File& file : holder->files)
    TRY(reissue(*holder, file, *issuer_of(file.certificate)));
  hand_out(*holder);
  return {};
}

// Connections outlast a rotation, so the certificates of a former CA may still be in use.
Status CaDirectory::revoke(const std::string& name) {
  const auto holder = find(name);
  TRY_ASSIGN(const auto rows, read_records());
  if (!std::ranges::contains(rows, name, &ListedCertificate::name)) return fail(holder.error());
  for (const ListedCertificate& row : rows) {
    if (row.name != name) continue;
    record(name, row.certificate);
    revocations_.emplace(row.certificate.serial, period_.now);
  }
  write_revocations();
  if (holder && (*holder)->has_folder) tree_->move(name, set_aside(name));
  std::erase_if(holders_, [&](const Holder& one) { return one.name == name; });
  for (Holder& other : holders_) {
    if (other.is_member()) hand_out(other);
  }
  return {};
}

Status CaDirectory::check_has_new_ca(bool of_members) const {
  std::vector<std::string> names;
  for (const Holder& holder : holders_) {
    const auto is_old = [&](const Holder::File& file) {
      return file.certificate.may_serve == of_members && !new_ca_->has_issued(file.certificate);
    };
    if (std::ranges::any_of(holder.files, is_old)) names.push_back(holder.name);
  }
  if (names.empty()) return {};
  return fail(Errc::kInvalid,
              text::format("the old CA still signs for {}; take the step '{}' first",
                           base::join(names, ", "), of_members ? "members" : "clients"));
}

// ca.crt changes first. So after a crash, the new key is still found, and the step can be repeated.
Status CaDirectory::finish_rotation() {
  std::erase_if(trusted_, [&](const Certificate& one) {
    return ca_ && one.public_key == ca_->certificate().public_key;
  });
  tree_->write(kCaFile, pem_of_all(trusted_));
  if (tree_->has(kCaKeyFile)) tree_->move(kCaKeyFile, set_aside(kCaKeyFile));
  tree_->move(kNewCaKeyFile, kCaKeyFile);
  ca_ = std::exchange(new_ca_, std::nullopt);
  if (tree_->has(kRevokedFile)) write_revocations();
  for (Holder& holder : holders_) hand_out(holder);
  return {};
}

Status CaDirectory::rotate(RotationStep step) {
  using enum RotationStep;
  if (!new_ca_ && step != kTrust)
    return fail(Errc::kInvalid, "no rotation is under way; begin with the step 'trust'");
  if (!new_ca_) {
    const std::string key = new_key();
    new_ca_ = Authority::create(key, period_.now);
    trusted_.push_back(new_ca_->certificate());
    tree_->write(kCaFile, pem_of_all(trusted_));
    TRY(tree_->create_key(kNewCaKeyFile, key));
  }
  if (step > kClients) TRY(check_has_new_ca(false));
  if (step > kMembers) TRY(check_has_new_ca(true));
  if (step == kFinish) return finish_rotation();
  for (Holder& holder : holders_) {
    if (step == kTrust && holder.is_member()) hand_out(holder);
    for (Holder::File& file : holder.files) {
      if (step != (file.certificate.may_serve ? kMembers : kClients)) continue;
      if (!new_ca_->has_issued(file.certificate)) TRY(reissue(holder, file, *new_ca_));
      hand_out(holder);
    }
  }
  return {};
}

}  // namespace etcd::pki
