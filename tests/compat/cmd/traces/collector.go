package main

import (
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"

	export "go.opentelemetry.io/proto/otlp/collector/trace/v1"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
)

type span struct {
	*otlp.Span
	scope, resource string
}

// collector receives spans with OpenTelemetry's own messages and service.
type collector struct {
	export.UnimplementedTraceServiceServer
	server  *grpc.Server
	address string
	mutex   sync.Mutex
	spans   []span
}

func startCollector(address string) (*collector, error) {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return nil, err
	}
	c := &collector{server: grpc.NewServer(), address: listener.Addr().String()}
	export.RegisterTraceServiceServer(c.server, c)
	go func() { _ = c.server.Serve(listener) }()
	return c, nil
}

func (c *collector) Export(_ context.Context, request *export.ExportTraceServiceRequest) (*export.ExportTraceServiceResponse, error) {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	for _, resource := range request.ResourceSpans {
		for _, scope := range resource.ScopeSpans {
			for _, one := range scope.Spans {
				c.spans = append(c.spans, span{one, scope.Scope.GetName(), attributes(resource.Resource.GetAttributes())})
			}
		}
	}
	return &export.ExportTraceServiceResponse{}, nil
}

func (c *collector) received() []span {
	c.mutex.Lock()
	defer c.mutex.Unlock()
	return slices.Clone(c.spans)
}

func attributes(all []*common.KeyValue) string {
	var texts []string
	for _, one := range all {
		value := fmt.Sprintf("%#v", one.Value.Value)
		if one.Key == "server.port" && one.Value.GetIntValue() > 0 {
			value = "a port"
		}
		texts = append(texts, one.Key+"="+strings.TrimPrefix(value, "&v1.AnyValue_"))
	}
	slices.Sort(texts)
	return strings.Join(texts, " ")
}

// describe returns all that two servers must agree on, for the spans of one trace.
func describe(spans []span, trace int) []string {
	names := map[string]string{callersSpan: "the caller"}
	for _, one := range spans {
		names[fmt.Sprintf("%x", one.SpanId)] = one.Name
	}
	var lines []string
	for _, one := range spans {
		if binary.BigEndian.Uint64(one.TraceId) != 0 || binary.BigEndian.Uint64(one.TraceId[8:]) != uint64(trace) {
			continue
		}
		var events []string // The events of etcd++'s own phases are left out.
		for _, event := range one.Events {
			if strings.Contains(event.Name, " raft ") {
				events = append(events, event.Name)
			}
		}
		isTimed := one.StartTimeUnixNano > 1e18 && one.EndTimeUnixNano >= one.StartTimeUnixNano
		lines = append(lines, fmt.Sprintf("%s below %q, %v, timed %v, state %q, %v %q, events %q, {%s} of %s {%s}",
			one.Name, names[fmt.Sprintf("%x", one.ParentSpanId)], one.Kind, isTimed, one.TraceState,
			one.Status.GetCode(), one.Status.GetMessage(), events, attributes(one.Attributes), one.scope, one.resource))
	}
	slices.Sort(lines)
	return lines
}
