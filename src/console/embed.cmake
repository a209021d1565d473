# cmake -DFILES="PATH NAME;..." -DOUTPUT=FILE -P embed.cmake
#   Writes the definition of embedded_files() of files.h. Each file is compressed without its name
#   and time, so that the build is reproducible.
set(rows "")
foreach(file ${FILES})
  string(REGEX MATCH "^(.+) ([^ ]+)$" matched "${file}")
  set(name ${CMAKE_MATCH_2})
  execute_process(COMMAND gzip -9 --no-name INPUT_FILE ${CMAKE_MATCH_1} OUTPUT_FILE ${OUTPUT}.gz
                  COMMAND_ERROR_IS_FATAL ANY)
  file(READ ${OUTPUT}.gz digits HEX)
  string(REGEX REPLACE "(..)" "\\\\x\\1" bytes ${digits})
  string(APPEND rows "    {\"${name}\", \"${bytes}\"sv},\n")
endforeach()
file(REMOVE ${OUTPUT}.gz)
file(WRITE ${OUTPUT} "#include \"console/files.h\"

std::span<const etcd::console::File> etcd::console::embedded_files() {
  using namespace std::string_view_literals;
  static constexpr File kFiles[] = {
${rows}  };
  return kFiles;
}
")
