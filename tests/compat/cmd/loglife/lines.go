package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sort"
	"strings"
)

// lines are the kinds of lines of a log, by level, logger and message, in which what differs from run to run is
// replaced ("X elected leader X at term N").
type lines map[string]*kind

// kind is how lines of one kind look.
type kind struct {
	fields map[string]bool            // each way in which the names of the fields follow each other
	forms  map[string]map[string]bool // of the values, by field
}

// Every line has these; the logger and the message are in the kind's name.
var common = map[string]bool{"level": true, "ts": true, "caller": true, "logger": true, "msg": true, "stacktrace": true}

func (l lines) add(log string) error {
	for _, text := range strings.Split(log, "\n") {
		if !strings.HasPrefix(text, "{") {
			continue // what a process says before it has a logger, or as it dies
		}
		fields, err := decode(text)
		if err != nil {
			return fmt.Errorf("%w: %s", err, text)
		}
		l.addLine(fields)
	}
	if len(l) == 0 {
		return errors.New("there is no line of JSON")
	}
	return nil
}

type field struct {
	name  string
	value any
}

// decode keeps the order of the fields.
func decode(text string) ([]field, error) {
	decoder := json.NewDecoder(bytes.NewReader([]byte(text)))
	decoder.UseNumber()
	if _, err := decoder.Token(); err != nil {
		return nil, err
	}
	var fields []field
	for decoder.More() {
		name, err := decoder.Token()
		if err != nil {
			return nil, err
		}
		var value any
		if err := decoder.Decode(&value); err != nil {
			return nil, err
		}
		fields = append(fields, field{name.(string), value})
	}
	return fields, nil
}

func (l lines) addLine(fields []field) {
	head := map[string]string{}
	var names []string
	for _, one := range fields {
		if text, isText := one.value.(string); isText && common[one.name] {
			head[one.name] = text
		} else if !slices.Contains(addedFields[head["msg"]], one.name) {
			names = append(names, one.name)
		}
	}
	name := strings.TrimSpace(head["level"] + " " + head["logger"] + " " + pattern(head["msg"]))
	known := l[name]
	if known == nil {
		known = &kind{map[string]bool{}, map[string]map[string]bool{}}
		l[name] = known
	}
	known.fields[strings.Join(names, " ")] = true
	for _, one := range fields {
		if !common[one.name] {
			known.addForm(one)
		}
	}
}

func (k *kind) addForm(one field) {
	if k.forms[one.name] == nil {
		k.forms[one.name] = map[string]bool{}
	}
	k.forms[one.name][form(one.value)] = true
}

// In a message, what differs from run to run.
var changing = []struct {
	what *regexp.Regexp
	by   string
}{
	{regexp.MustCompile(`\b[0-9a-f]{13,16}\b`), "X"},
	{regexp.MustCompile(`\b[0-9]+\b`), "N"},
	{regexp.MustCompile(`X(,X)+`), "X"},
	{regexp.MustCompile(`\(X( X)+\)`), "(X)"},
}

func pattern(message string) string {
	for _, one := range changing {
		message = one.what.ReplaceAllString(message, one.by)
	}
	return message
}

// In the order in which they are tried.
var textForms = []struct {
	name string
	like *regexp.Regexp
}{
	{"empty", regexp.MustCompile(`^$`)},
	{"id", regexp.MustCompile(`^([0-9a-f]{13,16}|0)$`)},
	{"duration", regexp.MustCompile(`^([0-9.]+(ns|µs|ms|s|m|h))+$`)},
	{"size", regexp.MustCompile(`^[0-9.]+ [kMGT]?B$`)},
	{"version", regexp.MustCompile(`^[0-9]+\.[0-9]+\.[0-9]+$`)},
	{"minor version", regexp.MustCompile(`^[0-9]+\.[0-9]+$`)},
	{"URL", regexp.MustCompile(`^https?://`)},
	{"address", regexp.MustCompile(`^[0-9.]+:[0-9]+$`)},
	{"path", regexp.MustCompile(`^/`)},
	{"time", regexp.MustCompile(`^20[0-9-]+T`)},
	{"Go struct", regexp.MustCompile(`^\{`)},
}

// form says how a value is written, not what it is.
func form(value any) string {
	switch value := value.(type) {
	case json.Number:
		return "number"
	case bool:
		return "bool"
	case []any:
		return "list"
	case string:
		for _, one := range textForms {
			if one.like.MatchString(value) {
				return one.name
			}
		}
		return "text"
	}
	return fmt.Sprintf("%T", value)
}

// differences tells of the lines that reference has and ours lacks, or writes in another way.
func differences(reference, ours lines) error {
	var all []error
	for _, name := range sorted(reference) {
		reason, isLeftOut := reasonOf(name)
		switch own := ours[name]; {
		case own == nil && !isLeftOut:
			all = append(all, fmt.Errorf("missing: %s {%s}", name, strings.Join(sorted(reference[name].fields), " | ")))
		case own != nil && isLeftOut && !reason.byChance:
			all = append(all, fmt.Errorf("ours has this line, which leftOut names: %s", name))
		case own != nil:
			all = append(all, unlike(name, reference[name], own)...)
		}
	}
	return errors.Join(all...)
}

func unlike(name string, reference, ours *kind) []error {
	var all []error
	for fields := range ours.fields {
		if !reference.fields[fields] {
			all = append(all, fmt.Errorf("other fields: %s {%s}, and Go's {%s}", name, fields,
				strings.Join(sorted(reference.fields), " | ")))
		}
	}
	for field, forms := range ours.forms {
		for one := range forms {
			if known := reference.forms[field]; known != nil && !known[one] && !(one == "empty" && known["text"]) {
				all = append(all, fmt.Errorf("another form: %s: %q is %s, and Go's %s", name, field, one,
					strings.Join(sorted(known), " or ")))
			}
		}
	}
	return all
}

func onlyIn(one, other lines) []string {
	var names []string
	for _, name := range sorted(one) {
		if other[name] == nil {
			names = append(names, name)
		}
	}
	return names
}

func sorted[Value any](set map[string]Value) []string {
	names := make([]string, 0, len(set))
	for name := range set {
		names = append(names, name)
	}
	sort.Strings(names)
	return names
}
