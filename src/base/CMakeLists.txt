# A program that reads no JSON does not link this file.
set_source_files_properties(json_reader.cc PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
etcd_module(base LIBRARIES crypto TEST_DEPS etcd_base_testing)
target_link_libraries(etcd_base PUBLIC pthread)
if(NOT BUILD_TESTING)
  return()
endif()

# What the tests of other rooms and the simulator put in the place of the machine.
etcd_test_helpers(base testing/crash_contents.cc testing/crash_folder.cc testing/crash_fs.cc testing/script.cc)
