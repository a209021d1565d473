# etcd_join(VARIABLE): replaces a list of source files by fewer that include them. Most of a
#   compiler's time goes into headers and templates, which the files of a room share. Names without
#   linkage have to differ within a room for that: tools/check_names. (UNITY_BUILD of CMake includes
#   files by their absolute path, so that no two clones could share what they have compiled.)
option(ETCD_JOIN "Compile several source files of a room at once" ON)
# Large groups make a build from nothing faster, and a build after a change slower. Only the preset
# `edit` has small groups, so that all whole builds share what ccache has stored.
set(ETCD_JOIN_MOST 48 CACHE STRING "How many source files at most")
math(EXPR etcd_join_least "${ETCD_JOIN_MOST} / 2")

if(ETCD_JOIN)
  # A local variable may have a name that another file of the room uses.
  target_compile_options(etcd_flags INTERFACE -Wno-shadow)
  if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)
    # GCC takes an included source file for a header, whose classes other files would see as well.
    target_compile_options(etcd_flags INTERFACE -Wshadow=local -Wno-subobject-linkage)
  endif()
endif()

function(etcd_join variable)
  if(NOT ETCD_JOIN)
    return()
  endif()
  set(joined "")
  set(group "")
  foreach(file ${${variable}})
    get_source_file_property(own_definitions ${file} COMPILE_DEFINITIONS)
    if(own_definitions)
      list(APPEND joined ${file})
      continue()
    endif()
    cmake_path(ABSOLUTE_PATH file)
    file(RELATIVE_PATH path ${CMAKE_SOURCE_DIR} ${file})
    list(APPEND group ${path})
    # A digest of the name says where a group ends, so that a new file changes few other groups.
    list(LENGTH group count)
    string(MD5 digest ${path})
    if(count EQUAL ETCD_JOIN_MOST OR (count GREATER_EQUAL etcd_join_least AND digest MATCHES "^[0-3]"))
      etcd_write_group()
    endif()
  endforeach()
  etcd_write_group()
  set(${variable} ${joined} PARENT_SCOPE)
endfunction()

# Of the function above: writes a file that includes `group`, with the name of its first member.
macro(etcd_write_group)
  if(group)
    list(GET group 0 name)
    string(REPLACE "/" "_" name ${name})
    list(TRANSFORM group REPLACE "(.+)" "#include \"\\1\"\n")
    string(CONCAT text ${group})
    file(CONFIGURE OUTPUT joined/${name} CONTENT "${text}" @ONLY)
    list(APPEND joined ${CMAKE_CURRENT_BINARY_DIR}/joined/${name})
    set(group "")
  endif()
endmacro()
