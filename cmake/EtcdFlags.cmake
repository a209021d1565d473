# The warnings are for our own code; library headers are SYSTEM includes and stay out of it.
add_library(etcd_flags INTERFACE)
target_include_directories(etcd_flags INTERFACE ${CMAKE_SOURCE_DIR}/src ${CMAKE_SOURCE_DIR})
target_compile_options(etcd_flags INTERFACE -Wall -Wextra -Wshadow -Wconversion $<$<BOOL:${ETCD_WERROR}>:-Werror>
                       -fno-omit-frame-pointer)
if(CMAKE_CXX_COMPILER_ID STREQUAL GNU)  # whose warning depends on what it inlines, and is often wrong
  target_compile_options(etcd_flags INTERFACE -Wno-error=maybe-uninitialized)
  # The compiler collects its garbage at 1 GiB instead of 256 MiB, which saves time in large units.
  add_compile_options(--param=ggc-min-heapsize=524288 --param=ggc-min-expand=100)
endif()
if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
  target_compile_options(etcd_flags INTERFACE -fsigned-char)  # as on x86-64
endif()

set(ETCD_SANITIZE "" CACHE STRING "Sanitizers for the whole build: empty, 'address,undefined' or 'thread'")
option(ETCD_EVERY_CHECK "UBSan also makes the checks that are slow to compile" OFF)
option(ETCD_PLANTS "Bugs can be switched on, for the simulator to find (src/base/plant.h)" OFF)
option(ETCD_FAILPOINTS "etcd's failpoints and their HTTP endpoint, for etcd's own tests (src/base/failpoint.h)" OFF)
option(ETCD_FUZZ "Build the libFuzzer targets (clang only)" OFF)
option(ETCD_COVERAGE "Record which lines run (clang only)" OFF)

# What users run checks its stack and the bounds that the compiler knows, and marks where calls may
# arrive. Source files are named as seen from the tree's top, so that every clone makes the same bytes.
set(etcd_release_options "")
if(CMAKE_BUILD_TYPE STREQUAL Release)
  set(etcd_release_options -fstack-protector-strong -U_FORTIFY_SOURCE -D_FORTIFY_SOURCE=2
      -ffile-prefix-map=${CMAKE_SOURCE_DIR}/= -ffile-prefix-map=../../=)
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL aarch64)
    list(APPEND etcd_release_options -mbranch-protection=standard)
  elseif(CMAKE_SYSTEM_PROCESSOR STREQUAL x86_64)
    list(APPEND etcd_release_options -fcf-protection=full)
  endif()
endif()

# Profile-guided optimization, for GCC. Both steps must use one build directory, since the profile
# identifies functions by their paths. ccache cannot tell one profile from another, and is not used.
set(ETCD_PGO "" CACHE STRING "Empty, 'generate' or 'use'")
if(ETCD_PGO)
  add_compile_options(-fprofile-${ETCD_PGO}=${CMAKE_SOURCE_DIR}/build/profile
                      -fprofile-prefix-path=${CMAKE_BINARY_DIR})
endif()
if(ETCD_PGO STREQUAL generate)
  add_compile_options(-fprofile-update=atomic -g0)
  add_link_options(-fprofile-generate -Wl,--undefined=__gcov_dump)
elseif(ETCD_PGO STREQUAL use)
  # Code that the training has not run is optimized as usual, not for size.
  add_compile_options(-flto -fprofile-partial-training -fprofile-correction -Wno-missing-profile)
  add_link_options(-flto=auto)
endif()

if(ETCD_PLANTS)
  add_compile_definitions(ETCD_PLANTS)
endif()
if(ETCD_FAILPOINTS)
  add_compile_definitions(ETCD_FAILPOINTS)
endif()
if(ETCD_SANITIZE)
  add_compile_options(-fsanitize=${ETCD_SANITIZE} -fno-sanitize-recover=all)
  add_link_options(-fsanitize=${ETCD_SANITIZE})
  if(ETCD_SANITIZE MATCHES undefined AND NOT ETCD_EVERY_CHECK)
    # These checks stand at every access to a member and at all arithmetic on pointers, and more than
    # double the time that the build takes. ASan stops at most of the pointers that they would report.
    add_compile_options(-fno-sanitize=null,alignment,object-size,vptr,pointer-overflow)
  endif()
endif()
if(ETCD_FUZZ)
  add_compile_options(-fsanitize=fuzzer-no-link,address,undefined -fno-sanitize-recover=all)
  add_link_options(-fsanitize=address,undefined)
endif()
if(ETCD_COVERAGE)
  # The scenes kill their members, so the records are in a mapped file and not written at the exit.
  # Each record is a flag instead of a counter, so that processes can share the file without locks.
  add_compile_options(-fprofile-instr-generate=${CMAKE_BINARY_DIR}/profiles/%m.profraw
                      -fprofile-continuous -fcoverage-mapping -mllvm -enable-single-byte-coverage)
  add_link_options(-fprofile-instr-generate)
endif()
if(ETCD_FUZZ OR ETCD_COVERAGE)
  # GCC's warnings are the standard. clang has others, some of them about libstdc++'s headers.
  target_compile_options(etcd_flags INTERFACE -w)
endif()
