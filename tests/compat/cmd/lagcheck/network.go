package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"time"
)

// network is a proxy before each peer port. It can keep entries and snapshots from the lagging
// member, while heartbeats and forwarded requests pass.
type network struct {
	laggingID      atomic.Uint64
	dropsEntries   atomic.Bool
	holdsSnapshots atomic.Bool
	sawSnapshot    atomic.Bool
	proxies        []*httptest.Server
}

// open starts the proxy before a member's peer port, and returns its URL.
func (n *network) open(member, port int) (string, error) {
	target := &url.URL{Scheme: "http", Host: fmt.Sprintf("127.0.0.1:%d", port)}
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.FlushInterval = -1
	proxy.ErrorLog = log.New(io.Discard, "", 0)
	// A member receives entries in the response to a request of its own.
	proxy.ModifyResponse = func(response *http.Response) error {
		request := response.Request
		if strings.HasPrefix(request.URL.Path, "/raft/stream/msgapp") {
			response.Body = &entryStream{response.Body, n, request.Header.Get("X-Server-From")}
		}
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if member == lagging && r.URL.Path == "/raft" && n.dropsEntries.Load() {
			http.Error(w, "dropped", http.StatusServiceUnavailable)
			return
		}
		if member == lagging && r.URL.Path == "/raft/snapshot" {
			n.sawSnapshot.Store(true)
			waitWhile(&n.holdsSnapshots)
		}
		proxy.ServeHTTP(w, r)
	}))
	n.proxies = append(n.proxies, server)
	return server.URL, nil
}

func (n *network) close() {
	n.dropsEntries.Store(false)
	n.holdsSnapshots.Store(false)
	for _, proxy := range n.proxies {
		proxy.CloseClientConnections()
		proxy.Close()
	}
}

func waitWhile(condition *atomic.Bool) {
	for condition.Load() {
		time.Sleep(5 * time.Millisecond)
	}
}

// entryStream stalls while entries are dropped, and then breaks, so that they never arrive.
type entryStream struct {
	io.ReadCloser
	network  *network
	receiver string // The member's id, in hex.
}

func (s *entryStream) Read(buffer []byte) (int, error) {
	size, err := s.ReadCloser.Read(buffer)
	n := s.network
	if !n.dropsEntries.Load() || s.receiver != fmt.Sprintf("%x", n.laggingID.Load()) {
		return size, err
	}
	waitWhile(&n.dropsEntries)
	return 0, errors.New("dropped")
}
