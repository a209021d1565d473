// BucketTickets: the witness's tickets in a bucket. Each change is a PUT with If-Match.
//
// Unlike S3Store, it never drops a condition that the storage rejects, and never retries a
// creation that may have taken effect.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "s3/client.h"
#include "s3/dependencies.h"
#include "s3/target.h"
#include "s3/uploader.h"
#include "ticket/store.h"

namespace etcd::s3 {

class BucketTickets : public ticket::Store {
 public:
  // Makes no request. Errors: kInvalid if the target or the CA file is not usable.
  static Result<std::unique_ptr<ticket::Store>> open(Target target,
                                                     const Dependencies& dependencies);

  Status create(const ticket::Name& name) override;
  Result<ticket::Ticket> read(const ticket::Name& name) override;
  Status swap(const ticket::Name& name, const std::string& version, MemberId winner) override;
  Status advance(const ticket::Name& name, const ticket::Ticket& won,
                 std::uint64_t counter) override;
  Status remove(const ticket::Name& name) override;

 private:
  // How If-Match carries the ETag. HTTP demands the quotes, but Ceph answers 412 to them.
  // The alignment lets clang change the atomic without a call to libatomic.
  struct alignas(2) EtagForm {
    bool is_bare;
    bool has_worked;
  };

  BucketTickets(Target target, Dependencies dependencies, std::string ca_file);

  // Writes `next` if the ticket still has next.version.
  Status replace(const ticket::Name& name, const ticket::Ticket& next);
  Status replace_in_form(const ticket::Name& name, const ticket::Ticket& next, EtagForm form);
  Status check_change(const Client::Outcome& outcome) const;
  tl::unexpected<Error> failed(const Client::Outcome& outcome) const;

  const Target target_;
  const Dependencies dependencies_;
  Client client_;
  Uploader uploader_{target_, client_, dependencies_.logger};
  std::atomic<EtagForm> etag_form_{{.is_bare = false, .has_worked = false}};
};

// Opens the storage of --witness: s3://bucket/prefix, or a directory. The store uses nothing that
// could be destroyed before it, so a call that hangs may be left behind on a thread.
// It makes no request. Errors: kInvalid.
Result<std::shared_ptr<ticket::Store>> open_tickets(const std::string& location);

}  // namespace etcd::s3
