package main

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path/filepath"
	"time"

	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/report"
)

// An offer is what Go's end of a connection supports, and the key exchange that must result.
type offer struct {
	name    string
	version uint16
	curves  []tls.CurveID // Go's defaults if nil.
	wanted  tls.CurveID
	// Go and etcd++ both send no key for this curve at first, so it takes a second round trip.
	mayRetry bool
}

var offers = []offer{
	{"Go's defaults", tls.VersionTLS13, nil, tls.X25519MLKEM768, false},
	{"only X25519", tls.VersionTLS13, []tls.CurveID{tls.X25519}, tls.X25519, false},
	{"only P-256", tls.VersionTLS13, []tls.CurveID{tls.CurveP256}, tls.CurveP256, true},
	{"TLS 1.2", tls.VersionTLS12, nil, tls.X25519, false},
}

func (o offer) judge(connection *tls.Conn) error {
	defer connection.Close()
	_ = connection.SetDeadline(time.Now().Add(oneHandshake))
	if err := connection.Handshake(); err != nil {
		return err
	}
	state := connection.ConnectionState()
	if state.CurveID != o.wanted {
		return fmt.Errorf("agreed on %v, not on %v", state.CurveID, o.wanted)
	}
	if state.HelloRetryRequest && !o.mayRetry {
		return fmt.Errorf("%v took a second round trip", state.CurveID)
	}
	return nil
}

func (o offer) config(own tls.Certificate) *tls.Config {
	return &tls.Config{
		Certificates:       []tls.Certificate{own},
		InsecureSkipVerify: true,
		MaxVersion:         o.version,
		CurvePreferences:   o.curves,
		NextProtos:         []string{"h2", "http/1.1"},
	}
}

// checkKeyExchanges connects to both ports of a member. Then it lets a member and etcdctl connect.
func (s *stage) checkKeyExchanges(all *report.Report) error {
	own, err := tls.LoadX509KeyPair(s.path("own.pem"), s.path("own.pem"))
	if err != nil {
		return err
	}
	for _, o := range offers {
		err := s.connectToMember(o, own)
		all.Outcome("key exchange of both ports, "+o.name, o.wanted.String(), err)
		err = s.acceptFrom(o, own, s.startMemberWithPeer)
		all.Outcome("key exchange with a peer, "+o.name, o.wanted.String(), err)
		err = s.acceptFrom(o, own, s.startEtcdctl)
		all.Outcome("key exchange of etcdctl, "+o.name, o.wanted.String(), err)
	}
	return nil
}

// startWithAutoTLS starts a member that verifies no certificates, with `peers` beside it.
func (s *stage) startWithAutoTLS(peers string) error {
	clientPort, err := etcdproc.FreePort()
	if err != nil {
		return err
	}
	peerPort, err := etcdproc.FreePort()
	if err != nil {
		return err
	}
	client := fmt.Sprintf("https://127.0.0.1:%d", clientPort)
	peer := fmt.Sprintf("https://127.0.0.1:%d", peerPort)
	return s.start(etcdproc.Config{ClientPort: clientPort, PeerPort: peerPort},
		fmt.Sprint("key-exchange-", clientPort), "--auto-tls", "--peer-auto-tls",
		"--listen-client-urls="+client, "--advertise-client-urls="+client,
		"--listen-peer-urls="+peer, "--initial-advertise-peer-urls="+peer,
		"--initial-cluster=default="+peer+peers)
}

func (s *stage) connectToMember(o offer, own tls.Certificate) error {
	if err := s.startWithAutoTLS(""); err != nil {
		return err
	}
	defer s.stop()
	if err := s.server.WaitReady(readyWithin); err != nil {
		return err
	}
	for _, port := range []int{s.server.ClientPort, s.server.PeerPort} {
		connection, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
		if err != nil {
			return err
		}
		if err := o.judge(tls.Client(connection, o.config(own))); err != nil {
			return fmt.Errorf("port %d: %w", port, err)
		}
	}
	return nil
}

// A dialer starts a program that connects to the URL, and returns the function that stops it.
type dialer func(url string) (stop func(), err error)

func (s *stage) startMemberWithPeer(url string) (func(), error) {
	return s.stop, s.startWithAutoTLS(",peer=" + url)
}

func (s *stage) startEtcdctl(url string) (func(), error) {
	ctx, cancel := context.WithCancel(context.Background())
	go etcdproc.Run(ctx, filepath.Join(filepath.Dir(s.Etcd), "etcdctl"), "--endpoints="+url,
		"--insecure-skip-tls-verify", "get", "key")
	return cancel, nil
}

func (s *stage) acceptFrom(o offer, own tls.Certificate, start dialer) error {
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		return err
	}
	defer listener.Close()
	stop, err := start("https://" + listener.Addr().String())
	defer stop()
	if err != nil {
		return err
	}
	_ = listener.SetDeadline(time.Now().Add(readyWithin))
	connection, err := listener.Accept()
	if err != nil {
		return err
	}
	return o.judge(tls.Server(connection, o.config(own)))
}
