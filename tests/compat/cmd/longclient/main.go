// Command longclient is the client that users have: one clientv3 with all endpoints, a watch
// and a session. It puts and gets one key at a fixed rate, and prints a line of JSON for each
// call, each event, and the end of the watch or the session. tests/harness/callers.py judges them.
//
// It makes no further calls once its input has a line, and exits when its input ends.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
	"google.golang.org/grpc"
	"google.golang.org/grpc/peer"
)

var (
	endpoints   = flag.String("endpoints", "", "URLs, separated by commas")
	user        = flag.String("user", "", "NAME:PASSWORD")
	authority   = flag.String("cacert", "", "file with the certificate that signs the members'")
	key         = flag.String("key", "key", "the key to put, get and watch")
	pause       = flag.Duration("pause", 50*time.Millisecond, "between two puts, and two gets")
	timeout     = flag.Duration("timeout", 10*time.Second, "of each call")
	ttl         = flag.Int("ttl", 15, "of the session, in seconds")
	needsLeader = flag.Bool("require-leader", false, "the watch does, and is reopened without one")
)

type line struct {
	Kind   string  `json:"kind"`
	Begun  float64 `json:"begun_s"` // Unix time
	Took   float64 `json:"took_s"`
	Error  string  `json:"error"`
	Member string  `json:"member"` // The address that has got the call's last try.
	Value  string  `json:"value"`
}

var output sync.Mutex

func emit(one line, begun time.Time, err error) {
	one.Begun, one.Took = float64(begun.UnixMicro())/1e6, time.Since(begun).Seconds()
	if err != nil {
		one.Error = err.Error()
	}
	output.Lock()
	defer output.Unlock()
	if err := json.NewEncoder(os.Stdout).Encode(one); err != nil {
		log.Fatal(err)
	}
}

type peerKey struct{}

func notePeer(ctx context.Context, method string, request, response any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	if last, ok := ctx.Value(peerKey{}).(*peer.Peer); ok {
		options = append(options, grpc.Peer(last))
	}
	return invoke(ctx, method, request, response, conn, options...)
}

// The keep-alive times are those of Kubernetes' API server.
func connect() (*clientv3.Client, error) {
	config := clientv3.Config{
		Endpoints:            strings.Split(*endpoints, ","),
		DialTimeout:          time.Minute,
		DialKeepAliveTime:    30 * time.Second,
		DialKeepAliveTimeout: 10 * time.Second,
		DialOptions:          []grpc.DialOption{grpc.WithChainUnaryInterceptor(notePeer)},
		Logger:               zap.NewNop(),
	}
	config.Username, config.Password, _ = strings.Cut(*user, ":")
	if *authority != "" {
		var err error
		if config.TLS, err = (transport.TLSInfo{TrustedCAFile: *authority}).ClientConfig(); err != nil {
			return nil, err
		}
	}
	return clientv3.New(config)
}

// Without the random pause, a client with two endpoints would send all its puts to one of them.
func call(one line, run func(context.Context) error) {
	time.Sleep(rand.N(10 * time.Millisecond))
	begun, last := time.Now(), &peer.Peer{}
	ctx := context.WithValue(context.Background(), peerKey{}, last)
	ctx, cancel := context.WithTimeout(ctx, *timeout)
	defer cancel()
	err := run(ctx)
	if last.Addr != nil {
		one.Member, _, _ = strings.Cut(last.Addr.String(), ":")
	}
	emit(one, begun, err)
}

func follow(client *clientv3.Client) {
	session, err := concurrency.NewSession(client, concurrency.WithTTL(*ttl))
	if err != nil {
		emit(line{Kind: "session"}, time.Now(), err)
	} else {
		go func() {
			<-session.Done()
			emit(line{Kind: "session"}, time.Now(), fmt.Errorf("the session has ended"))
		}()
	}
	ctx := context.Background()
	if *needsLeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	responses := client.Watch(ctx, *key, clientv3.WithCreatedNotify())
	created := <-responses
	go func() {
		err, seen := created.Err(), created.Header.GetRevision()
		for {
			for response := range responses {
				err = response.Err()
				for _, event := range response.Events {
					emit(line{Kind: "event", Value: string(event.Kv.Value)}, time.Now(), nil)
					seen = event.Kv.ModRevision
				}
			}
			if !*needsLeader || !errors.Is(err, rpctypes.ErrNoLeader) {
				break
			}
			time.Sleep(100 * time.Millisecond)
			responses = client.Watch(ctx, *key, clientv3.WithRev(seen+1))
		}
		emit(line{Kind: "watch"}, time.Now(), fmt.Errorf("the watch has ended: %v", err))
	}()
}

func main() {
	flag.Parse()
	client, err := connect()
	if err != nil {
		log.Fatal(err)
	}
	input, stop := bufio.NewReader(os.Stdin), make(chan struct{})
	go func() {
		_, _ = input.ReadString('\n')
		close(stop)
		_, _ = io.Copy(io.Discard, input)
		os.Exit(0)
	}()
	follow(client)
	var calls sync.WaitGroup
	for ticks, serial := time.Tick(*pause), 1; ; serial++ {
		select {
		case <-stop:
			calls.Wait()
			emit(line{Kind: "idle"}, time.Now(), nil)
			select {}
		case <-ticks:
		}
		// A put of an earlier client may be applied late, and must not look like a repeated put.
		value := fmt.Sprintf("%d.%d", os.Getpid(), serial)
		calls.Go(func() {
			call(line{Kind: "put", Value: value}, func(ctx context.Context) error {
				_, err := client.Put(ctx, *key, value)
				return err
			})
		})
		calls.Go(func() {
			call(line{Kind: "get"}, func(ctx context.Context) error {
				_, err := client.Get(ctx, *key)
				return err
			})
		})
	}
}
