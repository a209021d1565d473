package main

import (
	"bytes"
	"math/rand"
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// oddity is one way in which an encoding differs from a protobuf library's.
type oddity string

const (
	defaults  oddity = "defaults"   // fields that are present, but zero or empty
	order     oddity = "order"      // fields in any order
	repeats   oddity = "repeats"    // values and members of a oneof that later ones replace
	pieces    oddity = "pieces"     // a sub-message in several pieces
	unknown   oddity = "unknown"    // fields of unknown numbers, groups among them
	wireTypes oddity = "wire-types" // known numbers with another wire type, which count as unknown
	varints   oddity = "varints"    // padding, bools other than 1, enums of more than 32 bits
)

var allOddities = []oddity{defaults, order, repeats, pieces, unknown, wireTypes, varints}

// encoder writes messages so that Go's protobuf reads them unchanged, apart from unknown fields.
type encoder struct {
	rng      *rand.Rand
	oddities []oddity
}

type descriptor = protoreflect.FieldDescriptor

// queue holds encoded fields whose order among each other matters.
type queue [][]byte

func (e encoder) uses(kind oddity) bool {
	return slices.Contains(e.oddities, kind) && e.rng.Intn(4) == 0
}

func (e encoder) encode(message protoreflect.Message) []byte {
	return bytes.Join(e.fields(message), nil)
}

func (e encoder) fields(message protoreflect.Message) queue {
	var queues []queue
	fields := message.Descriptor().Fields()
	for i := range fields.Len() {
		field := fields.Get(i)
		queues = append(queues, e.occurrences(message, field))
		if e.uses(wireTypes) && e.rng.Intn(fields.Len()) == 0 {
			queues = append(queues, queue{e.unknownField(field.Number(), wireTypeOf(field))})
		}
	}
	if e.uses(unknown) {
		queues = append(queues, queue{e.unknownField(protowire.Number(65+e.rng.Intn(1<<20)), -1)})
	}
	if !e.uses(order) {
		return slices.Concat(queues...)
	}
	return e.interleave(queues)
}

func (e encoder) interleave(queues []queue) (all queue) {
	for {
		queues = slices.DeleteFunc(queues, func(q queue) bool { return len(q) == 0 })
		if len(queues) == 0 {
			return all
		}
		next := &queues[e.rng.Intn(len(queues))]
		all, *next = append(all, (*next)[0]), (*next)[1:]
	}
}

// occurrences are all that the wire has of one field, and of the oneof that it is the member of.
func (e encoder) occurrences(message protoreflect.Message, field descriptor) (all queue) {
	value := message.Get(field)
	switch {
	case field.IsList(): // of messages, in all requests
		for i := range value.List().Len() {
			all = append(all, e.bytesField(field.Number(), e.encode(value.List().Get(i).Message())))
		}
		return all
	case !message.Has(field) && (field.HasPresence() || !e.uses(defaults)):
		return nil
	}
	if oneof := field.ContainingOneof(); oneof != nil && e.uses(repeats) {
		if other := oneof.Fields().Get(e.rng.Intn(oneof.Fields().Len())); other != field {
			all = append(all, e.decoy(field), e.decoy(other))
		}
	}
	if field.Message() == nil {
		if e.uses(repeats) {
			all = append(all, e.decoy(field))
		}
		return append(all, e.scalar(field, value))
	}
	rest := e.fields(value.Message())
	for e.uses(pieces) {
		cut := e.rng.Intn(len(rest) + 1)
		all = append(all, e.bytesField(field.Number(), bytes.Join(rest[:cut], nil)))
		rest = rest[cut:]
	}
	return append(all, e.bytesField(field.Number(), bytes.Join(rest, nil)))
}

// decoy is a value for a later occurrence to replace. It would change the request if it counted.
func (e encoder) decoy(field descriptor) []byte {
	switch {
	case field.Message() != nil:
		first := e.decoy(field.Message().Fields().Get(0))
		return e.bytesField(field.Number(), first)
	case wireTypeOf(field) == protowire.BytesType:
		return e.bytesField(field.Number(), []byte("replaced"))
	}
	return e.varintField(field.Number(), 1)
}

func (e encoder) scalar(field descriptor, value protoreflect.Value) []byte {
	var number uint64
	switch value := value.Interface().(type) {
	case string:
		return e.bytesField(field.Number(), []byte(value))
	case []byte:
		return e.bytesField(field.Number(), value)
	case int64:
		number = uint64(value)
	case uint64:
		number = value
	case bool:
		if number = protowire.EncodeBool(value); e.uses(varints) {
			number <<= e.rng.Intn(64)
		}
	case protoreflect.EnumNumber:
		if number = uint64(value); e.uses(varints) {
			number |= e.rng.Uint64() << 32
		}
	}
	return e.varintField(field.Number(), number)
}

func wireTypeOf(field descriptor) protowire.Type {
	switch field.Kind() {
	case protoreflect.BytesKind, protoreflect.StringKind, protoreflect.MessageKind:
		return protowire.BytesType
	}
	return protowire.VarintType
}

// unknownField has any wire type but the given one.
func (e encoder) unknownField(number protowire.Number, not protowire.Type) []byte {
	for {
		switch kind := protowire.Type(e.rng.Intn(6)); kind {
		case not, protowire.EndGroupType:
		case protowire.VarintType:
			return e.varintField(number, e.rng.Uint64())
		case protowire.BytesType:
			return e.bytesField(number, []byte("\xff not UTF-8"))
		case protowire.Fixed32Type:
			return protowire.AppendFixed32(e.tag(number, kind), e.rng.Uint32())
		case protowire.Fixed64Type:
			return protowire.AppendFixed64(e.tag(number, kind), e.rng.Uint64())
		case protowire.StartGroupType:
			return slices.Concat(e.tag(number, kind), e.unknownField(1, -1),
				e.tag(number, protowire.EndGroupType))
		}
	}
}

func (e encoder) varintField(number protowire.Number, value uint64) []byte {
	return slices.Concat(e.tag(number, protowire.VarintType), e.varint(value))
}

func (e encoder) bytesField(number protowire.Number, value []byte) []byte {
	return slices.Concat(e.tag(number, protowire.BytesType), e.varint(uint64(len(value))), value)
}

func (e encoder) tag(number protowire.Number, kind protowire.Type) []byte {
	return e.varint(protowire.EncodeTag(number, kind))
}

func (e encoder) varint(value uint64) []byte {
	encoded := protowire.AppendVarint(nil, value)
	if e.uses(varints) {
		for size := 1 + e.rng.Intn(10); len(encoded) < size; encoded = append(encoded, 0) {
			encoded[len(encoded)-1] |= 0x80
		}
	}
	return encoded
}
