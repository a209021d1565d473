// What went wrong in OpenSSL, in the words of Go's crypto/tls: operators' alerts and etcd's tests look for those.
#pragma once

#include <string>

namespace etcd::tls {

// The oldest error in this thread's queue, which is emptied; `tls: internal error` if there is none.
std::string take_error();
// Whether that error is an alert from the other end. The queue stays as it is.
bool has_received_alert();

}  // namespace etcd::tls
