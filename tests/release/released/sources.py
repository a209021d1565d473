"""Reads the names that operators depend on from the C++ sources: log lines, metrics, variables.

Most log lines need a fault to appear, so they are read from the calls of the logger. The reader
knows no C++ but brackets, and follows names to their definitions by their spelling. It misses a
message that a function returns, and fields that the logging function gets as a parameter. It does
not see whether a call is reached; tests/compat/cmd/loglife does, for etcd's lines.
"""

import itertools
import re
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path

TOKEN = re.compile(
    r"""//[^\n]*|/\*.*?\*/            # comments
      | R"(\w*)\(.*?\)\1"             # raw strings
      | "(?:\\.|[^"\\\n])*"(?:\s*"(?:\\.|[^"\\\n])*")*
      | \d[\w']*|'(?:\\.|[^'\\])+'|\w+|->|::|\n\}|\S""",
    re.VERBOSE | re.DOTALL,
)
END_OF_DEFINITION = "\n}"  # a closing brace in the first column
OPENING = {"(", "{", "["}
CLOSING = {")", "}", "]", END_OF_DEFINITION}
LEVELS = {"debug", "info", "warn", "error", "fatal"}
FIELD_TYPES = {"Fields", "LogField"}
TEXT_TYPES = {"char", "string", "string_view", "auto"}
KEY = re.compile(r"[A-Za-z][\w .-]*")


def text_of(token: str) -> str | None:
    """The contents of a string literal, or of several adjacent ones."""
    if not token.startswith('"'):
        return None
    return "".join(re.findall(r'"((?:\\.|[^"\\])*)"', token))


class Source:
    """One file as tokens. Places are indexes of tokens."""

    def __init__(self, path: Path) -> None:
        found = (match.group() for match in TOKEN.finditer(path.read_text()))
        self.tokens = [token for token in found if not token.startswith(("//", "/*"))]

    @cached_property
    def partners(self) -> dict[int, int]:
        """The place of the closing bracket for that of each opening one."""
        partners, unclosed = {}, []
        for place, token in enumerate(self.tokens):
            if token in OPENING:
                unclosed.append(place)
            elif token in CLOSING and unclosed:
                partners[unclosed.pop()] = place
        return partners

    def outer(self, places: range) -> Iterator[int]:
        """The places that are not inside brackets."""
        place = places.start
        while place < places.stop:
            yield place
            place = self.partners.get(place, place) + 1

    def split(self, places: range, separators: str) -> list[range]:
        cuts = [place for place in self.outer(places) if self.tokens[place] in set(separators)]
        bounds = zip([places.start - 1, *cuts], [*cuts, places.stop], strict=True)
        return [range(before + 1, end) for before, end in bounds] if places else []

    def arguments(self, bracket: int) -> list[range]:
        return self.split(range(bracket + 1, self.partners[bracket]), ",")

    def bracket_around(self, place: int) -> int:
        return next(each for each in self.earlier(place) if self.partners.get(each, 0) > place)

    def statement(self, start: int) -> range:
        """From a place to the end of its statement, or of the brackets around it."""
        rest = self.outer(range(start, len(self.tokens)))
        return range(start, next(p for p in rest if self.tokens[p] in CLOSING | {";"}))

    def earlier(self, place: int) -> Iterator[int]:
        """The places before this one in the same function or class, nearest first."""
        while place > 0 and self.tokens[place - 1] != END_OF_DEFINITION:
            place -= 1
            yield place

    def calls(self, name: str) -> Iterator[int]:
        """The places of the brackets that follow this name."""
        for place, token in enumerate(self.tokens):
            if token == name and self.tokens[place + 1] == "(":
                yield place + 1

    def is_declaration(self, place: int, types: set[str]) -> bool:
        before = [token for token in self.tokens[max(place - 2, 0) : place] if token not in "&*"]
        return bool(before) and before[-1] in types


@dataclass(frozen=True)
class LogLine:
    level: str
    message: str  # with {} for what is filled in
    fields: frozenset[str]


def raft_notes(source: Source) -> Iterator[LogLine]:
    """raft has no logger. Its lines are note(level, format, values...), without fields."""
    for call in source.calls("note"):
        arguments = source.arguments(call)
        if len(arguments) > 1 and (text := text_of(source.tokens[arguments[1].start])):
            level = source.tokens[arguments[0][-1]].removeprefix("k").lower()
            yield LogLine(level, re.sub(r"%[lz]*[a-z]|\{:\w+\}", "{}", text), frozenset())


class Module:
    """The files of one folder of src/."""

    def __init__(self, folder: Path) -> None:
        paths = [*sorted(folder.rglob("*.cc")), *sorted(folder.rglob("*.h"))]
        self.sources = [
            Source(path)
            for path in paths
            if not path.stem.endswith(("_test", "_fuzz", "_bench"))
            and "testing" not in path.relative_to(folder).parts
        ]

    def log_lines(self) -> Iterator[LogLine]:
        for source in self.sources:
            yield from raft_notes(source)
            for level in LEVELS:
                for call in source.calls(level):
                    arguments = source.arguments(call)
                    if source.tokens[call - 2] not in (".", "->") or not arguments:
                        continue
                    keys = frozenset(k for each in arguments[1:] for k in self.keys(source, each))
                    for message in self.texts(source, arguments[0]):
                        yield LogLine(level, message, keys)

    def texts(self, source: Source, places: range, depth: int = 0) -> Iterator[str]:
        """The texts that an expression of literals, names, + and ?: can have."""
        for branch in source.split(places, "?:"):
            parts = [self.values(source, part, depth) for part in source.split(branch, "+")]
            for combination in itertools.product(*(values or ["{}"] for values in parts)):
                if (text := "".join(combination)).strip("{}"):
                    yield text

    def values(self, source: Source, places: range, depth: int) -> list[str]:
        """Those of a literal, of a local variable, or that the module passes for a parameter."""
        if len(places) != 1 or depth > 2:
            return []
        token = source.tokens[places.start]
        if (text := text_of(token)) is not None:
            return [text]
        for place in source.earlier(places.start):
            if source.tokens[place] != token or not source.is_declaration(place, TEXT_TYPES):
                continue
            if source.tokens[place + 1] == "=":
                return list(self.texts(source, source.statement(place + 2), depth + 1))
            if source.tokens[place + 1] not in (",", ")"):
                return []
            bracket = source.bracket_around(place)
            number = next(n for n, each in enumerate(source.arguments(bracket)) if place in each)
            return [
                text
                for caller in self.sources
                for call in caller.calls(source.tokens[bracket - 1])
                for argument in caller.arguments(call)[number : number + 1]
                for text in self.texts(caller, argument, depth + 1)
            ]
        return []

    def keys(self, source: Source, places: range, depth: int = 0) -> Iterator[str]:
        """The keys of the fields that these places make or name."""
        tokens = source.tokens
        for place in places:
            token = tokens[place]
            if (text := text_of(token)) is not None:
                begins_field = tokens[place - 1] == "{" or (
                    tokens[place - 1] == "("
                    and not {"LogField", "emplace_back"}.isdisjoint(tokens[place - 4 : place])
                )
                if begins_field and tokens[place + 1] == "," and KEY.fullmatch(text):
                    yield text
            elif token in ("LogField", "emplace_back") and tokens[place + 1] == "(":
                if len(source.arguments(place + 1)) == 1:
                    yield "error"  # LogField(const Error&)
            elif token.isidentifier() and depth < 3:
                for other, definition in self.definitions(source, place):
                    yield from self.keys(other, definition, depth + 1)

    def definitions(self, source: Source, use: int) -> Iterator[tuple[Source, range]]:
        """The body of the function, or the statements that fill the variable, with this name."""
        name = source.tokens[use]
        if source.tokens[use + 1] == "(":
            found = self.field_functions.get(name, [])
            yield from [each for each in found if each[0] is source] or found
            return
        is_member = name in self.field_members
        statements = []
        for place in range(len(source.tokens)) if is_member else source.earlier(use):
            if source.tokens[place] != name:
                continue
            if source.is_declaration(place, FIELD_TYPES | {"auto"}):
                is_parameter = source.tokens[place + 1] in (",", ")")
                statements += [] if is_parameter else [source.statement(place + 1)]
                yield from ((source, statement) for statement in statements)
                return
            if source.tokens[place + 1] in (".", "="):
                statements.append(source.statement(place + 1))
            elif source.tokens[place + 1] in ("(", "{"):  # in a constructor's initializers
                statements.append(range(place + 1, source.partners[place + 1]))
            elif source.tokens[place + 1] == ")" and not is_member:  # append_to(..., fields)
                call = source.bracket_around(place)
                if source.tokens[call - 1] == "back_inserter":
                    statements.append(source.arguments(source.bracket_around(call))[0])
                else:
                    statements.append(range(call - 1, call))
        if is_member:
            yield from ((source, statement) for statement in statements)

    @cached_property
    def field_members(self) -> set[str]:
        return {
            token
            for source in self.sources
            for place, token in enumerate(source.tokens)
            if token.endswith("_") and source.is_declaration(place, FIELD_TYPES)
        }

    @cached_property
    def field_functions(self) -> dict[str, list[tuple[Source, range]]]:
        """The bodies of the functions that return fields, or append to a list of them."""
        functions: dict[str, list[tuple[Source, range]]] = {}
        for source in self.sources:
            tokens = source.tokens
            for bracket, end in source.partners.items():
                body = end + (2 if tokens[end + 1 : end + 2] == ["const"] else 1)
                if tokens[bracket] != "(" or tokens[body] != "{":
                    continue
                start = bracket - (3 if tokens[bracket - 2] == "::" else 1)
                appends = tokens[end - 3 : end - 1] == ["Fields", "&"]
                if source.is_declaration(start, {"void"} if appends else FIELD_TYPES):
                    inside = range(body, source.partners[body])
                    functions.setdefault(tokens[bracket - 1], []).append((source, inside))
        return functions


class Tree:
    """The product's sources in a checkout."""

    def __init__(self, root: Path) -> None:
        self.modules = [Module(path) for path in sorted((root / "src").iterdir()) if path.is_dir()]

    def log_lines(self) -> set[LogLine]:
        return {line for module in self.modules for line in module.log_lines()}

    def literals(self, pattern: str) -> set[str]:
        """The string literals that match as a whole."""
        tokens = {t for module in self.modules for source in module.sources for t in source.tokens}
        return {text for text in map(text_of, tokens) if text and re.fullmatch(pattern, text)}
