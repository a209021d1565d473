package main

import (
	"fmt"
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Terms, indexes and ids differ between two clusters, so they are compared by their meaning.
const (
	old     = "as when the member fell behind"
	current = "as on the leader"
)

func (l *life) meaning(field protoreflect.FieldDescriptor, value protoreflect.Value) string {
	switch field.Name() {
	case "cluster_id":
		if value.Uint() == l.current.Header.ClusterId {
			return current
		}
	case "member_id", "leader":
		if place := slices.Index(l.ids, value.Uint()); place >= 0 {
			return l.Members[place].Name
		}
	case "raft_term", "raftTerm":
		if value.Uint() == l.current.RaftTerm {
			return current
		} else if l.old != nil && value.Uint() == l.old.RaftTerm {
			return old
		}
	case "raftIndex", "raftAppliedIndex":
		if value.Uint() == l.current.RaftIndex {
			return current
		} else if l.old != nil && value.Uint() == l.old.RaftIndex {
			return old
		}
	case "dbSize", "dbSizeInUse":
		if value.Int() > 0 {
			return "above 0"
		}
	}
	return value.String()
}

// collect adds every field of the headers in the message, at any depth, and of a StatusResponse.
func (l *life) collect(into fields, path string, message protoreflect.Message, wantsAll bool) {
	name := message.Descriptor().Name()
	wantsAll = wantsAll || name == "ResponseHeader" || name == "StatusResponse"
	add := func(path string, field protoreflect.FieldDescriptor, value protoreflect.Value) {
		if field.Message() != nil {
			l.collect(into, path, value.Message(), wantsAll)
		} else if wantsAll {
			into[path] = l.meaning(field, value)
		}
	}
	all := message.Descriptor().Fields()
	for i := range all.Len() {
		field := all.Get(i)
		value, below := message.Get(field), fmt.Sprintf("%s.%s", path, field.Name())
		if field.IsList() {
			for j := range value.List().Len() {
				add(fmt.Sprintf("%s[%d]", below, j), field, value.List().Get(j))
			}
		} else if field.Message() == nil || message.Has(field) {
			add(below, field, value)
		}
	}
}
