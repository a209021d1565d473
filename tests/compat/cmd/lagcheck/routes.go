package main

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	_ "go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	_ "go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/dynamicpb"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/etcdproc"
)

// A route begins a call. The function that it returns reads the next response.
type route func(context.Context, call, protoreflect.MethodDescriptor) (receiver, error)
type receiver func(*dynamicpb.Message) error

func grpcRoute(connection *grpc.ClientConn) route {
	return func(ctx context.Context, c call, m protoreflect.MethodDescriptor) (receiver, error) {
		kind := &grpc.StreamDesc{ServerStreams: true, ClientStreams: m.IsStreamingClient()}
		stream, err := connection.NewStream(ctx, kind, "/"+c.method())
		unsent := strings.Split(c.requests, "\n")
		// Each request waits for the response to the previous one.
		return func(response *dynamicpb.Message) error {
			if len(unsent) > 0 {
				request := dynamicpb.NewMessage(m.Input())
				if err := protojson.Unmarshal([]byte(unsent[0]), request); err != nil {
					return err
				}
				if err := stream.SendMsg(request); err != nil {
					return err
				}
				unsent = unsent[1:]
			}
			return stream.RecvMsg(response)
		}, err
	}
}

func jsonRoute(endpoint string) route {
	return func(ctx context.Context, c call, m protoreflect.MethodDescriptor) (receiver, error) {
		url, body := "http://"+endpoint+"/v3/"+c.url, strings.NewReader(c.requests)
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, body)
		if err != nil {
			return nil, err
		}
		request.Close = true
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			return nil, err
		}
		context.AfterFunc(ctx, func() { _ = answer.Body.Close() })
		decoder := json.NewDecoder(answer.Body)
		return func(response *dynamicpb.Message) error {
			var text json.RawMessage
			if err := decoder.Decode(&text); err != nil {
				return err
			}
			var streamed struct{ Result json.RawMessage }
			if json.Unmarshal(text, &streamed) == nil && streamed.Result != nil {
				text = streamed.Result
			}
			if err := protojson.Unmarshal(text, response); err != nil {
				return fmt.Errorf("%w: %s", err, text)
			}
			return nil
		}, nil
	}
}

// startProxy runs `etcd grpc-proxy` or `etcd gateway` before the endpoint.
func startProxy(binary, command, endpoint, folder string) (address string, stop func(), err error) {
	port, err := etcdproc.FreePort()
	if err != nil {
		return "", nil, err
	}
	log, err := os.Create(filepath.Join(folder, command+".log"))
	if err != nil {
		return "", nil, err
	}
	defer log.Close()
	address = fmt.Sprintf("127.0.0.1:%d", port)
	proxy := exec.Command(binary, command, "start", "--endpoints="+endpoint,
		"--listen-addr="+address)
	proxy.Dir, proxy.Stdout, proxy.Stderr = folder, log, log
	proxy.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := proxy.Start(); err != nil {
		return "", nil, err
	}
	return address, func() { _, _ = proxy.Process.Kill(), proxy.Wait() }, nil
}

// askAll asks the lagging member by each route. The proxies are new, so their caches are empty.
func (l *life) askAll(binary, folder string, isInStep bool) (fields, error) {
	endpoint := l.Members[lagging].Endpoint()
	routes := map[string]route{"json": jsonRoute(endpoint)}
	names := []string{"grpc", "json", "grpc-proxy", "gateway"}
	for _, name := range []string{"grpc", "grpc-proxy", "gateway"} {
		address := endpoint
		if name != "grpc" {
			proxy, stop, err := startProxy(binary, name, endpoint, folder)
			if err != nil {
				return nil, err
			}
			defer stop()
			address = proxy
		}
		if err := eventually(func() error { return dial(address) }); err != nil {
			return nil, err
		}
		raw, err := client.NewRaw(address)
		if err != nil {
			return nil, err
		}
		defer raw.Close()
		routes[name] = grpcRoute(raw.Conn)
	}
	// The writes come last, because they change what Status is compared with.
	batches := [][]call{localCalls}
	if l.Members[l.leader].Running() {
		batches = append(batches, forwardedCalls)
	}
	if isInStep {
		batches = append(batches, l.callsInStep())
	}
	found := fields{}
	for _, calls := range batches {
		for _, name := range names {
			for _, c := range calls {
				if slices.Contains(c.unsupported(), name) {
					continue
				}
				if err := l.ask(found, name, routes[name], c); err != nil {
					return nil, fmt.Errorf("%s %s: %w", name, c.name, err)
				}
			}
		}
	}
	return found, nil
}

func (l *life) ask(into fields, name string, by route, c call) error {
	fullName := protoreflect.FullName(strings.Replace(c.method(), "/", ".", 1))
	found, err := protoregistry.GlobalFiles.FindDescriptorByName(fullName)
	if err != nil {
		return err
	}
	method := found.(protoreflect.MethodDescriptor)
	ctx, cancel := client.Timeout(20 * time.Second)
	defer cancel()
	receive, err := by(ctx, c, method)
	for i := 0; i < c.responses && err == nil; i++ {
		response := dynamicpb.NewMessage(method.Output())
		if err = receive(response); err == nil {
			l.collect(into, fmt.Sprintf("%s %s #%d", name, c.name, i+1), response, false)
		}
	}
	return err
}

func dial(address string) error {
	connection, err := net.Dial("tcp", address)
	if err != nil {
		return err
	}
	return connection.Close()
}
