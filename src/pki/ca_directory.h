// CaDirectory: a CA and the certificates that it has issued, in the directory of `etcdutl init` or
// in any other with a ca.crt and a ca.key. docs/internals/formats.md lists the files.
//
// It keeps no state beside these files, so the step of a rotation follows from the certificates.
// Owner: one command. All changes go to the Tree, which the command saves.
// Errors: kKeyNotFound for an unknown name; kExists; kInvalid, with the file or the remedy.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "pki/names.h"
#include "pki/tree.h"
#include "pki/x509.h"

namespace etcd::pki {

inline constexpr const char* kCaFile = "ca.crt";
inline constexpr const char* kRevokedFile = "revoked.crl";

// A member or a client: the folder NAME, or the single file NAME.crt that another tool has made.
struct Holder {
  struct File {
    std::string path;
    Certificate certificate;
  };
  std::string name;
  bool has_folder = false;
  std::vector<File> files;  // The first is NAME.crt. A host also has the operator's certificate.

  bool is_affected = false;  // It must get its files, even if an earlier command has written them.

  bool is_member() const { return files.front().certificate.may_serve; }
};

struct ListedCertificate {
  std::string name;
  std::string_view kind;   // "ca", "member" or "client"
  std::string_view state;  // "valid", "expired", "revoked", or "replaced", which is still valid
  Certificate certificate;
};

enum class RotationStep : std::uint8_t { kTrust, kClients, kMembers, kFinish };

class CaDirectory {
 public:
  // `period` is the validity of new certificates. `tree` must outlive the result.
  static Result<CaDirectory> create(Tree& tree, const Period& period);
  static Result<CaDirectory> open(Tree& tree, const Period& period);

  // Those that are not revoked, by name.
  const std::vector<Holder>& holders() const { return holders_; }
  Result<std::vector<ListedCertificate>> list() const;

  Status add_member(const Host& host);
  // After a revocation, the name gets its former common name, which is the client's user.
  Status add_client(const std::string& name);
  // The keys and the issuers stay.
  Status renew(const std::string& name);
  // Revokes the earlier certificates of that name, too, and sets its folder aside. It may be
  // repeated.
  Status revoke(const std::string& name);
  // A step may be repeated. It fails if an earlier one is incomplete.
  Status rotate(RotationStep step);

 private:
  CaDirectory(Tree& tree, const Period& period) : tree_(&tree), period_(period) {}

  Result<std::vector<Certificate>> read_file(const std::string& path) const;
  Status read_authorities();
  Status read_holder(const std::string& entry);
  Result<std::vector<ListedCertificate>> read_records() const;
  Result<Holder*> find(const std::string& name);
  const Authority* issuer_of(const Certificate& certificate) const;
  const Authority& issuer_for_new(bool is_member) const;

  Status add(const std::string& name, const std::vector<std::pair<std::string, Subject>>& subjects);
  Status reissue(Holder& holder, Holder::File& file, const Authority& issuer);
  void record(const std::string& name, const Certificate& certificate);
  void write_revocations();
  void hand_out(Holder& holder);
  Status check_has_new_ca(bool of_members) const;
  Status finish_rotation();

  Tree* tree_;
  Period period_;
  std::vector<Certificate> trusted_;
  // The old CA is missing only if the last step of a rotation was interrupted.
  std::optional<Authority> ca_;
  std::optional<Authority> new_ca_;
  Revocations revocations_;
  std::vector<Holder> holders_;
};

}  // namespace etcd::pki
