// A program that reaches etcd only through the shared library of plugin.cc.
extern "C" bool put_through_plugin(const char* endpoint);

int main(int, char** argv) {
  return put_through_plugin(argv[1]) ? 0 : 1;
}
