# The messages of the API as protobuf classes: for everything that is no hot path, and for tests.
file(GLOB protos CONFIGURE_DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/*.proto)
set(generated ${CMAKE_CURRENT_BINARY_DIR}/generated)
file(MAKE_DIRECTORY ${generated})
set(sources)
foreach(file ${protos})
  get_filename_component(name ${file} NAME_WE)
  set(made ${generated}/proto/${name}.pb.cc ${generated}/proto/${name}.pb.h)
  add_custom_command(OUTPUT ${made}
                     COMMAND protobuf::protoc --proto_path=${CMAKE_SOURCE_DIR}/src --cpp_out=${generated} ${file}
                     DEPENDS ${protos})
  list(APPEND sources ${made})
endforeach()

add_custom_target(proto_sources DEPENDS ${sources})

# Generated code keeps to its own warnings, not to ours.
add_library(etcd_proto STATIC EXCLUDE_FROM_ALL ${sources})
target_compile_options(etcd_proto PRIVATE ${etcd_release_options})
if(ETCD_SANITIZE)  # Optimizing would double the time to compile, and these classes are on no hot path.
  target_compile_options(etcd_proto PRIVATE -O0)
endif()
target_include_directories(etcd_proto SYSTEM PUBLIC ${generated})
target_link_libraries(etcd_proto PUBLIC protobuf Threads::Threads)
set_target_properties(etcd_proto PROPERTIES UNITY_BUILD OFF)  # The generated files repeat names.
