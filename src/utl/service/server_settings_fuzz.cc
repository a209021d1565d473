// Any text is a file of variables, a unit, a pod's manifest or an error.
#include <cstdint>
#include <string>

#include "base/check.h"
#include "base/testing/crash_fs.h"
#include "config/static_pod.h"
#include "utl/service/server_command.h"
#include "utl/service/service_unit.h"
#include "utl/service/variables_file.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd;
  const std::string text(reinterpret_cast<const char*>(data), size);
  for (const auto syntax : {utl::VariablesSyntax::kShell, utl::VariablesSyntax::kSystemd}) {
    utl::Variables variables;
    (void)utl::read_variables(text, syntax, variables);
  }
  if (const auto pod = config::read_static_pod("kind: Pod\nspec:\n " + text))
    (void)pod->value_or(config::StaticPod{}).on_host("/var/lib/etcd");
  base::CrashFs disk;
  const auto unit = disk.open("/etcd.service", base::OpenMode::kCreate);
  CHECK(unit && (*unit)->pwrite(0, "[Service]\nExecStart=" + text));
  if (auto service = utl::read_service_unit(disk, "/etcd.service", "host"))
    (void)utl::unwrap_server_command(disk, *service);
  return 0;
}
