// Reads the small XML documents that S3 and STS respond with. The reader is strict: document types,
// comments and CDATA, which S3 does not use, are errors. It is pure.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::s3 {

struct XmlElement {
  std::string_view parent;  // This name is empty for the root element.
  std::string_view name;
  std::string text;  // It is decoded. Only the text after the last child element counts.
};

// Calls `visit` at the end of each element, so children come before their parent. Errors: kCorrupt,
// and the first error of `visit`.
Status read_xml(std::string_view document, const std::function<Status(XmlElement&)>& visit);

}  // namespace etcd::s3
