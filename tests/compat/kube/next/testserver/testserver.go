// Package testserver replaces the package of this name in a copy of k8s.io/apiserver.
// The original runs Go's etcd inside each test. This one starts the program that the
// variable KUBE_TEST_ETCD names, so that the same tests can judge any server. If
// KUBE_TEST_PROXY is set, the tests reach the server through that program's gRPC proxy.
package testserver

import (
	"fmt"
	"math/rand"
	"net"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.etcd.io/etcd/server/v3/embed"
	"go.uber.org/zap"
	storagetesting "k8s.io/apiserver/pkg/storage/testing"
)

const (
	readyLine      = "ready to serve client requests"
	proxyReadyLine = "started gRPC proxy"
	readyLimit     = time.Minute
	firstPort      = 21_000 // The kernel's ephemeral ports begin at 32768.
	portCount      = 10_000
)

// T is the part of a test or benchmark that this package uses.
type T interface {
	Cleanup(func())
	Fatal(args ...any)
	TempDir() string
}

// RunEtcd starts a server that ends with the test, and returns a client that records
// its calls. The tests change the server's settings through Go etcd's configuration.
func RunEtcd(t T, changes ...func(*embed.Config)) *kubernetes.Client {
	config := embed.NewConfig()
	config.ListenClientUrls = []url.URL{freeURL(t)}
	config.ListenPeerUrls = []url.URL{freeURL(t)}
	for _, change := range changes {
		change(config)
	}
	if os.Getenv("KUBE_TEST_PROXY") == "" {
		start(t, flagsOf(config), readyLine)
	} else {
		startBehindProxy(t, config)
	}

	tlsConfig, err := config.ClientTLSInfo.ClientConfig()
	must(t, err)
	client, err := kubernetes.New(clientv3.Config{
		Endpoints: []string{config.ListenClientUrls[0].String()}, TLS: tlsConfig, Logger: zap.NewNop(),
	})
	must(t, err)
	t.Cleanup(func() { _ = client.Close() })
	recorder := storagetesting.NewKubernetesRecorder(client.Kubernetes)
	client.KV, client.Kubernetes = storagetesting.NewKVRecorder(client.KV, recorder), recorder
	return client
}

// flagsOf has a flag for each setting that a test changes.
func flagsOf(config *embed.Config) []string {
	client, peer := config.ListenClientUrls[0].String(), config.ListenPeerUrls[0].String()
	return []string{
		"--listen-client-urls=" + client,
		"--advertise-client-urls=" + client,
		"--listen-peer-urls=" + peer,
		"--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=default=" + peer,
		"--cert-file=" + config.ClientTLSInfo.CertFile,
		"--key-file=" + config.ClientTLSInfo.KeyFile,
		"--trusted-ca-file=" + config.ClientTLSInfo.TrustedCAFile,
		fmt.Sprint("--quota-backend-bytes=", config.QuotaBackendBytes),
		fmt.Sprint("--watch-progress-notify-interval=", config.WatchProgressNotifyInterval),
	}
}

// startBehindProxy lets a proxy take the server's client URL. TLS ends at the proxy.
func startBehindProxy(t T, config *embed.Config) {
	server := embed.NewConfig()
	server.ListenClientUrls, server.ListenPeerUrls = []url.URL{freeURL(t)}, config.ListenPeerUrls
	server.QuotaBackendBytes = config.QuotaBackendBytes
	server.WatchProgressNotifyInterval = config.WatchProgressNotifyInterval
	start(t, flagsOf(server), readyLine)
	start(t, []string{
		"grpc-proxy", "start",
		"--endpoints=" + server.ListenClientUrls[0].String(),
		"--listen-addr=" + config.ListenClientUrls[0].Host,
		"--cert-file=" + config.ClientTLSInfo.CertFile,
		"--key-file=" + config.ClientTLSInfo.KeyFile,
		"--trusted-ca-file=" + config.ClientTLSInfo.TrustedCAFile,
	}, proxyReadyLine)
}

// start returns once the process has logged `ready`.
func start(t T, flags []string, ready string) {
	folder := t.TempDir()
	log, err := os.Create(filepath.Join(folder, "log"))
	must(t, err)
	defer log.Close()
	flags = append(flags, "--data-dir="+filepath.Join(folder, "data"))
	server := exec.Command(os.Getenv("KUBE_TEST_ETCD"), flags...)
	server.Stderr = log
	server.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, server.Start())
	t.Cleanup(func() {
		_ = server.Process.Kill()
		_ = server.Wait()
	})
	for deadline := time.Now().Add(readyLimit); ; time.Sleep(5 * time.Millisecond) {
		text, err := os.ReadFile(log.Name())
		must(t, err)
		if strings.Contains(string(text), ready) {
			return
		}
		if time.Now().After(deadline) {
			t.Fatal("etcd is not ready:\n" + string(text))
		}
	}
}

var (
	portOrder  = rand.Perm(portCount)
	portsTried atomic.Int64
)

// freeURL does not let the kernel choose: it may return the same port twice in a row, or give it to
// an outgoing connection before the server listens.
func freeURL(t T) url.URL {
	for range portCount {
		address := fmt.Sprint("127.0.0.1:", firstPort+portOrder[portsTried.Add(1)%portCount])
		if listener, err := net.Listen("tcp", address); err == nil {
			must(t, listener.Close())
			return url.URL{Scheme: "http", Host: address}
		}
	}
	t.Fatal("no port is free")
	return url.URL{}
}

func must(t T, err error) {
	if err != nil {
		t.Fatal(err)
	}
}
