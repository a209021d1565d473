// Overloaded: one object with a function for each alternative of a std::variant:
// std::visit(Overloaded{[](A) {...}, [](B) {...}}, variant).
#pragma once

namespace etcd::base {

template <typename... Functions>
struct Overloaded : Functions... {
  using Functions::operator()...;
};

}  // namespace etcd::base
