package main

import (
	"fmt"
	"log"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// The decoder knows these types by name, because they have their own JSON encoders.
var specialTypes = []string{
	"meta.v1.Time", "meta.v1.MicroTime", "meta.v1.FieldsV1",
	"api.resource.Quantity", "util.intstr.IntOrString", "pkg.runtime.RawExtension",
}

var scalarTypes = map[reflect.Kind]string{
	reflect.String: "string", reflect.Bool: "bool", reflect.Int32: "int", reflect.Int64: "int",
}

// messages maps the name of a type to the rows of its fields.
type messages map[string][]string

func writeSchema() {
	all := messages{}
	fmt.Println("// Generated from k8s.io/api by `./dev console schema`. DO NOT EDIT.")
	fmt.Println("// decoder.js describes the format.")
	fmt.Println("\n/** @type {Record<string, string>} */\nexport const kinds = {")
	for _, kind := range storedKinds() {
		fmt.Printf("  '%s': '%s',\n", kindName(kind), all.describe(reflect.TypeOf(newObject(kind))))
	}
	fmt.Println("};\n\n/** @type {Record<string, string>} */\nexport const messages = {")
	for _, name := range slices.Sorted(maps.Keys(all)) {
		fmt.Printf("  '%s': '%s',\n", name, strings.Join(all[name], ", "))
	}
	fmt.Println("};")
}

// describe returns the schema's name of a type, and adds the messages that it needs.
func (all messages) describe(t reflect.Type) string {
	switch {
	case t.Kind() == reflect.Pointer:
		return all.describe(t.Elem())
	case scalarTypes[t.Kind()] != "":
		return scalarTypes[t.Kind()]
	case t.Kind() == reflect.Slice && t.Elem().Kind() == reflect.Uint8:
		return "bytes"
	case t.Kind() == reflect.Slice:
		return "[]" + all.describe(t.Elem())
	case t.Kind() == reflect.Map:
		return "{}" + all.describe(t.Elem())
	case t.Kind() != reflect.Struct:
		log.Fatalf("the decoder does not support %v", t)
	}
	path := strings.Split(t.PkgPath(), "/")
	name := strings.Join(append(path[len(path)-2:], t.Name()), ".")
	if slices.Contains(specialTypes, name) {
		return t.Name()
	}
	if _, hasEncoder := reflect.PointerTo(t).MethodByName("MarshalJSON"); hasEncoder {
		log.Fatalf("the decoder does not know the JSON encoder of %v", t)
	}
	if _, isKnown := all[name]; !isKnown {
		all[name] = nil // A type may contain itself.
		all[name] = all.fieldRows(t)
	}
	return name
}

func (all messages) fieldRows(t reflect.Type) (rows []string) {
	for field := range t.Fields() {
		wire := strings.Split(field.Tag.Get("protobuf"), ",")
		if len(wire) < 2 {
			continue // The envelope has the fields of TypeMeta.
		}
		options := strings.Split(field.Tag.Get("json"), ",")
		name := options[0]
		if name == "" && field.Anonymous {
			name = "..."
		} else if name == "" {
			name = field.Name
		}
		rows = append(rows, fmt.Sprintf("%s %s%s %s", wire[1], name, mark(field.Type, options[1:]), all.describe(field.Type)))
	}
	return rows
}

// mark says what Go's JSON has for a field without a value.
func mark(t reflect.Type, options []string) (marks string) {
	if t.Kind() == reflect.Pointer {
		marks = "*"
	}
	if !slices.Contains(options, "omitzero") && (!slices.Contains(options, "omitempty") || t.Kind() == reflect.Struct) {
		marks += "!"
	}
	return marks
}
