// Command traces sends the same calls to Go's etcd and to the server under test, and compares the
// spans that a collector receives from each. The collector is made of OpenTelemetry's Go packages.
package main

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"google.golang.org/grpc/metadata"

	"etcdpp/tests/compat/internal/client"
	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

const callersSpan = "00000000000000ff"

var paths repo.Paths

func main() {
	paths.AddFlags("traces")
	flag.Parse()
	paths.MustExist()
	results := report.New()
	reference, referenceErr := traceCalls("go", paths.GoEtcd())
	ours, err := traceCalls("ours", paths.Etcd)
	if err := errors.Join(referenceErr, err); err != nil {
		results.Fail("the calls", err.Error())
		os.Exit(results.Close())
	}
	for i, one := range calls() {
		want, got := describe(reference, i+1), describe(ours, i+1)
		if len(want) > 0 && slices.Equal(want, got) {
			results.Pass(one.name, fmt.Sprintf("%d spans", len(got)))
		} else {
			results.Fail(one.name, "\nGo's:\n"+strings.Join(want, "\n")+"\nours:\n"+strings.Join(got, "\n"))
		}
	}
	if len(ours) == len(reference) {
		results.Pass("calls that are not sampled have no spans", "")
	} else {
		results.Fail("calls that are not sampled have no spans", fmt.Sprintf("%d spans, Go's %d", len(ours), len(reference)))
	}
	results.Outcome("a collector that starts late gets the later spans", "", lateCollector())
	os.Exit(results.Close())
}

func startServer(name, binary, collector string, args ...string) (*etcdproc.Server, *client.Raw, error) {
	folder := filepath.Join(paths.Work, name)
	if err := os.RemoveAll(folder); err != nil {
		return nil, nil, err
	}
	server, err := etcdproc.New(etcdproc.Config{
		Binary: binary, DataDir: filepath.Join(folder, "data"), LogPath: filepath.Join(folder, "log"),
		Args: append(args, "--enable-distributed-tracing", "--distributed-tracing-address="+collector,
			"--distributed-tracing-service-name=store", "--distributed-tracing-instance-id=one"),
	})
	if err != nil {
		return nil, nil, err
	}
	if err := server.StartReady(30 * time.Second); err != nil {
		return nil, nil, err
	}
	raw, err := client.NewRaw(server.Endpoint())
	if err != nil {
		_ = server.Kill()
	}
	return server, raw, err
}

// traceCalls makes each call in a trace of its own. The server sends the last spans when it stops.
func traceCalls(name, binary string) ([]span, error) {
	c, err := startCollector("127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	defer c.server.Stop()
	server, raw, err := startServer(name, binary, c.address)
	if err != nil {
		return nil, err
	}
	send := func(one call, parent string) {
		ctx, cancel := client.Timeout(10 * time.Second)
		defer cancel()
		one.run(metadata.AppendToOutgoingContext(ctx, "traceparent", parent, "tracestate", "a=b"), raw.Conn)
	}
	for i, one := range calls() {
		send(one, fmt.Sprintf("00-%032x-%s-01", i+1, callersSpan))
	}
	for _, parent := range []string{"", "malformed", fmt.Sprintf("00-%032x-%s-00", 99, callersSpan)} {
		send(calls()[1], parent)
	}
	raw.Close()
	err = server.Stop()
	return c.received(), err
}

func lateCollector() error {
	port, err := etcdproc.FreePort()
	if err != nil {
		return err
	}
	address := fmt.Sprintf("localhost:%d", port)
	server, raw, err := startServer("late", paths.Etcd, address, "--distributed-tracing-sampling-rate=1000000")
	if err != nil {
		return err
	}
	defer func() { _ = server.Kill() }()
	defer raw.Close()
	ctx, cancel := client.Timeout(time.Minute)
	defer cancel()
	read := func(count int) (err error) {
		for i := 0; i < count && err == nil; i++ {
			_, err = pb.NewKVClient(raw.Conn).Range(ctx, &pb.RangeRequest{Key: []byte("\xff")})
		}
		return err
	}
	if err := read(2000); err != nil {
		return err
	}
	if dropped, _ := server.Metric("etcdpp_trace_spans_dropped_total"); dropped == "" || dropped == "0" {
		return errors.New("no span was counted as dropped")
	}
	c, err := startCollector(address)
	if err != nil {
		return err
	}
	defer c.server.Stop()
	for len(c.received()) <= 2048+512 { // So many may have waited.
		if err := read(100); err != nil {
			return err
		}
		time.Sleep(50 * time.Millisecond)
	}
	ids := map[string]bool{}
	for _, one := range c.received() {
		if ids[string(one.SpanId)] {
			return errors.New("two spans have the same id")
		}
		ids[string(one.SpanId)] = true
	}
	return nil
}
