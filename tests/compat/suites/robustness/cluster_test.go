//go:build robustness

// Package robustness runs etcd's robustness suite with whole network partitions.
//
// build-robustness.sh compiles these files together with the suite's main_test.go, in which it
// redirects two calls: to startCluster and to runAndCheck. The suite's traffic, faults, model and
// validation are used as they are.
package robustness

import (
	"context"
	"net"
	"net/url"
	"strings"
	"testing"

	"go.etcd.io/etcd/pkg/v3/proxy"
	"go.etcd.io/etcd/tests/v3/framework/e2e"

	"etcdpp/tests/compat/internal/partition"
)

// member is a server of the suite that keeps its log across restarts, and can be isolated.
type member struct {
	e2e.EtcdProcess
	logs        []e2e.LogsExpect      // One log for each start.
	peerProxy   proxy.Server          // Nil if the scenario has no proxies.
	failpoints  *e2e.BinaryFailpoints // Nil if the program has none.
	wasIsolated bool
	isolatedAt  int // The number of log lines before the first partition.
}

func (m *member) Start(ctx context.Context) error {
	err := m.EtcdProcess.Start(ctx)
	if err == nil {
		m.logs = append(m.logs, m.Logs())
	}
	return err
}

func (m *member) PeerProxy() proxy.Server { return m.peerProxy }

func (m *member) Failpoints() *e2e.BinaryFailpoints { return m.failpoints }

func (m *member) logLines() []string {
	var lines []string
	for _, log := range m.logs {
		lines = append(lines, log.Lines()...)
	}
	return lines
}

// isolatingProxy is the suite's proxy, except that a blackhole isolates the member.
// The suite always sets and removes the blackholes of both directions together.
type isolatingProxy struct {
	proxy.Server
	member  *member
	network *partition.Network
	relay   *partition.Member
}

func (p isolatingProxy) BlackholeTx() {
	if !p.member.wasIsolated {
		p.member.wasIsolated, p.member.isolatedAt = true, len(p.member.logLines())
	}
	p.network.Isolate(p.relay)
}
func (p isolatingProxy) UnblackholeTx() { p.network.Heal() }
func (p isolatingProxy) BlackholeRx()   {}
func (p isolatingProxy) UnblackholeRx() {}

// startCluster takes the place of e2e.NewEtcdProcessCluster. Only the server under test must have
// failpoints: beside etcd's last release, which has none, the suite picks another kind of fault.
func startCluster(
	ctx context.Context, t *testing.T, options ...e2e.EPClusterOption,
) (*e2e.EtcdProcessCluster, error) {
	config := e2e.NewConfig(options...)
	cluster, err := startMembers(ctx, t, *config)
	if err != nil || !config.GoFailEnabled {
		return cluster, err
	}
	for _, m := range cluster.Procs {
		if m.Config().ExecPath == e2e.BinPath.Etcd && m.Failpoints() == nil {
			_ = forcestopCluster(cluster)
			t.Fatal("the server has no failpoints: build it with `./dev build gofail etcd`")
		}
	}
	return cluster, nil
}

func startMembers(
	ctx context.Context, t *testing.T, config e2e.EtcdProcessClusterConfig,
) (*e2e.EtcdProcessCluster, error) {
	cluster, err := e2e.InitEtcdProcessCluster(t, &config)
	if err != nil {
		return nil, err
	}
	var members []*member
	for i, process := range cluster.Procs {
		members = append(members, &member{EtcdProcess: process})
		cluster.Procs[i] = members[i]
	}
	if config.PeerProxy {
		if err := startProxies(t, members); err != nil {
			return nil, err
		}
	}
	// The suite would skip a cluster in which any member has no failpoints.
	config.GoFailEnabled = false
	if _, err := e2e.StartEtcdProcessCluster(ctx, t, cluster, &config); err != nil {
		return nil, err
	}
	for _, m := range members {
		if failpoints := m.EtcdProcess.Failpoints(); failpoints != nil && failpoints.Enabled() {
			m.failpoints = failpoints
		}
	}
	return cluster, nil
}

// startProxies builds the way to each member's peer port: a relay that can isolate the member,
// then the suite's proxy, which delays and damages bytes.
func startProxies(t *testing.T, members []*member) error {
	var relays []*partition.Member
	var proxies []proxy.Server
	for _, m := range members {
		config := *m.Config().Proxy
		m.Config().Proxy = nil // The member must not start a proxy of its own.
		socket := &net.UnixAddr{Net: "unix", Name: "@peer-proxy-" + config.From.Port()}
		relays = append(relays, &partition.Member{
			Address:  strings.Replace(config.From.Host, "localhost", "127.0.0.1", 1),
			Target:   socket,
			Argument: "--initial-advertise-peer-urls=" + config.From.String(),
		})
		config.From = url.URL{Scheme: socket.Net, Host: socket.Name}
		server, err := startProxy(t, config)
		if err != nil {
			return err
		}
		proxies = append(proxies, server)
	}
	network, err := partition.New(relays)
	if err != nil {
		return err
	}
	t.Cleanup(network.Close)
	for i, m := range members {
		m.peerProxy = isolatingProxy{proxies[i], m, network, relays[i]}
	}
	return nil
}

func startProxy(t *testing.T, config proxy.ServerConfig) (proxy.Server, error) {
	server := proxy.NewServer(config)
	select {
	case <-server.Ready():
	case err := <-server.Error():
		return nil, err
	}
	t.Cleanup(func() { _ = server.Close() })
	// The proxy stops accepting once 16 errors are unread. Each dial of a stopped member adds one.
	go func() {
		for {
			select {
			case <-server.Error():
			case <-server.Done():
				return
			}
		}
	}()
	return server, nil
}
