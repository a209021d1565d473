#include "member/lifecycle/root_user.h"

#include <chrono>
#include <utility>

#include "api/auth/secret_bytes.h"
#include "auth/bcrypt.h"
#include "auth/request.h"
#include "base/base64.h"
#include "base/check.h"
#include "config/value_file.h"

namespace etcd::member {

namespace {

constexpr std::chrono::milliseconds kRootRetryPause{500};

}  // namespace

Result<std::string> read_root_password(base::FileSystem& files, const std::string& path) {
  const auto refuse = [&](const std::string& why) {
    return fail(Errc::kInvalid, "cannot use --root-password-file " + path + ": " + why);
  };
  auto password = config::read_one_line(files, path);
  if (!password) return refuse(describe(password.error()));
  if (password->empty()) return refuse("it is empty");
  const auto hash = auth::bcrypt_hash(*password, auth::kMinBcryptCost, {});
  if (!hash) return refuse(describe(hash.error()));
  return password;
}

void RootUser::begin(std::function<void()> done) {
  done_ = std::move(done);
  jobs_.post([this] { begin_round(); });
}

void RootUser::begin_round() {
  node_.read_barrier(
      jobs_.then([this](const Status& passed) { passed ? take_step() : retry(passed.error()); }));
}

// A root without a password logs in by its certificate, and cannot be given one.
void RootUser::take_step() {
  using enum node::RequestKind;
  const auto users = node_.auth_view();
  const auth::UserView* const root = users->find_user(auth::kRootUser);
  if (root == nullptr) {
    const std::string hash = hashed_password();
    return propose(kAuthUserAdd, auth::encode(auth::UserAddRequest{auth::kRootUser, {}, {}, hash}),
                   *users);
  }
  if (!root->no_password && !auth::bcrypt_matches(root->password_hash, options_.password)) {
    const std::string hash = hashed_password();
    return propose(kAuthUserChangePassword,
                   auth::encode(auth::UserChangePasswordRequest{auth::kRootUser, {}, hash}),
                   *users);
  }
  if (!root->is_root)
    return propose(kAuthUserGrantRole,
                   auth::encode(auth::UserGrantRoleRequest{auth::kRootUser, auth::kRootRole}),
                   *users);
  if (!users->enabled()) return propose(kAuthEnable, {}, *users);
  if (root->no_password) logger_.warn("the user root was added without a password, and keeps none");
  if (has_proposed_) logger_.info("set up the user root from --root-password-file");
  done_();
}

void RootUser::propose(node::RequestKind kind, std::string request, const auth::View& users) {
  has_proposed_ = true;
  proposer_->propose({.kind = kind,
                      .request = base::SharedBytes(std::move(request)),
                      .done = jobs_.then([this](const Result<base::Rope>& applied) {
                        applied ? begin_round() : retry(applied.error());
                      }),
                      .who = {std::string(auth::kRootUser), users.revision()}});
  proposer_->submit();
}

void RootUser::retry(const Error& error) {
  logger_.info("waiting to set up the user root", {base::LogField(error)});
  jobs_.after(kRootRetryPause, [this] { begin_round(); });
}

std::string RootUser::hashed_password() const {
  const auto hash = auth::bcrypt_hash(options_.password, options_.bcrypt_cost,
                                      api::secret_bytes<std::tuple_size_v<auth::BcryptSalt>>());
  CHECK(hash.has_value());
  return base::base64_encode(*hash);
}

}  // namespace etcd::member
