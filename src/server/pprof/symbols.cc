#include "server/pprof/symbols.h"

#include <elf.h>
#include <link.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <span>

#include "base/file.h"

namespace etcd::server::pprof {

namespace {

tl::unexpected<Error> malformed_elf() {
  return fail(Errc::kCorrupt, "the program's file is not valid ELF");
}

Result<std::string_view> slice_of(std::string_view elf, std::uint64_t offset, std::uint64_t size) {
  if (offset > elf.size() || size > elf.size() - offset) return malformed_elf();
  return elf.substr(offset, size);
}

template <typename Entry>
Result<Entry> entry_of(std::string_view table, std::size_t index) {
  TRY_ASSIGN(const std::string_view bytes, slice_of(table, index * sizeof(Entry), sizeof(Entry)));
  Entry entry{};
  std::memcpy(&entry, bytes.data(), bytes.size());
  return entry;
}

struct LoadedObject {
  std::uintptr_t load_address = 0;
  std::uintptr_t code_begin = 0;
  std::uintptr_t code_end = 0;
  std::string name;
};

// The program comes first. The others are the kernel's vDSO and, in test builds, shared libraries.
std::vector<LoadedObject> loaded_objects() {
  std::vector<LoadedObject> objects;
  const auto add = [](dl_phdr_info* info, std::size_t, void* all) {
    LoadedObject object{.load_address = info->dlpi_addr, .name = info->dlpi_name};
    for (const Elf64_Phdr& segment : std::span(info->dlpi_phdr, info->dlpi_phnum)) {
      if (segment.p_type != PT_LOAD || (segment.p_flags & PF_X) == 0) continue;
      object.code_begin = info->dlpi_addr + segment.p_vaddr;
      object.code_end = object.code_begin + segment.p_memsz;
    }
    static_cast<std::vector<LoadedObject>*>(all)->push_back(std::move(object));
    return 0;
  };
  ::dl_iterate_phdr(add, &objects);
  return objects;
}

constexpr const char* kOwnProgram = "/proc/self/exe";

Result<Symbols> read_symbols(const std::string& path, std::uintptr_t load_address) {
  TRY_ASSIGN(const auto file, base::posix_file_system()->open(path, base::OpenMode::kRead));
  TRY_ASSIGN(const std::uint64_t size, file->size());
  TRY_ASSIGN(const auto mapping, file->map(size));
  return Symbols::parse({mapping->data(), size}, load_address);
}

// After an upgrade, the link of the old process ends in " (deleted)". So that process never finds
// the symbols of the new program.
std::string separate_symbols_path() {
  std::error_code ignored;
  return "/usr/lib/debug" + std::filesystem::read_symlink(kOwnProgram, ignored).string() + ".debug";
}

}  // namespace

Result<Symbols> Symbols::of_this_process() {
  const std::vector<LoadedObject> objects = loaded_objects();
  const std::uintptr_t load_address = objects.front().load_address;
  TRY_ASSIGN(Symbols symbols, read_symbols(kOwnProgram, load_address));
  if (symbols.functions_.empty())
    symbols = read_symbols(separate_symbols_path(), load_address).value_or(Symbols());
  for (const LoadedObject& object : std::span(objects).subspan(1)) {
    symbols.add({object.code_begin, object.code_end, symbols.names_.size()});
    symbols.names_ += "[" + object.name.substr(object.name.rfind('/') + 1) + "]" + '\0';
  }
  return symbols;
}

Result<Symbols> Symbols::parse(std::string_view elf, std::uintptr_t load_address) {
  TRY_ASSIGN(const auto header, entry_of<Elf64_Ehdr>(elf, 0));
  if (!elf.starts_with(ELFMAG) || header.e_ident[EI_CLASS] != ELFCLASS64) return malformed_elf();
  TRY_ASSIGN(const auto sections,
             slice_of(elf, header.e_shoff, header.e_shnum * sizeof(Elf64_Shdr)));
  Symbols symbols;
  for (std::size_t number = 0; number < header.e_shnum; ++number) {
    TRY_ASSIGN(const auto section, entry_of<Elf64_Shdr>(sections, number));
    if (section.sh_type != SHT_SYMTAB) continue;
    TRY_ASSIGN(const auto strings, entry_of<Elf64_Shdr>(sections, section.sh_link));
    TRY_ASSIGN(symbols.names_, slice_of(elf, strings.sh_offset, strings.sh_size));
    symbols.names_ += '\0';
    TRY_ASSIGN(const auto table, slice_of(elf, section.sh_offset, section.sh_size));
    for (std::size_t i = 0; i < table.size() / sizeof(Elf64_Sym); ++i) {
      TRY_ASSIGN(const auto symbol, entry_of<Elf64_Sym>(table, i));
      if (ELF64_ST_TYPE(symbol.st_info) != STT_FUNC || symbol.st_size == 0) continue;
      if (symbol.st_name >= symbols.names_.size()) return malformed_elf();
      const std::uintptr_t begin = load_address + symbol.st_value;
      symbols.functions_.push_back({begin, begin + symbol.st_size, symbol.st_name});
    }
    break;
  }
  std::ranges::stable_sort(symbols.functions_, {}, &Function::begin);
  return symbols;
}

void Symbols::add(Function function) {
  functions_.insert(std::ranges::upper_bound(functions_, function.begin, {}, &Function::begin),
                    function);
}

std::string_view Symbols::name_at(std::uintptr_t address) const {
  const auto next = std::ranges::upper_bound(functions_, address, {}, &Function::begin);
  if (next == functions_.begin() || address >= std::prev(next)->end) return {};
  return &names_[std::prev(next)->name_offset];
}

}  // namespace etcd::server::pprof
