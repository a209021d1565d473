// Package partition isolates one member of a cluster that runs on the loopback.
//
// A relay listens at each member's advertised peer address. While a member is isolated, the relays
// drop the bytes of the connections that were dialled to it, and of those that it has dialled.
// The bytes may be encrypted: the kernel says which process has dialled a connection.
// The members must be children of this process. Root is not needed.
package partition

import (
	"net"
	"slices"
	"sync"
	"sync/atomic"
)

// Member says where a member is reached, and how its process is recognized.
type Member struct {
	Address  string   // The advertised peer address, at which the relay listens.
	Target   net.Addr // The address to which the relay forwards.
	Argument string   // A command-line argument that only this member's process has.
}

// Network is the relays of one cluster. Its methods may be called from any goroutine.
type Network struct {
	isolated  atomic.Pointer[Member]
	listeners []net.Listener
	running   sync.WaitGroup

	mutex  sync.Mutex
	links  map[*link]struct{}
	closed bool
}

// link is one relayed connection.
type link struct {
	in, out net.Conn
	to      *Member
	dialler func() []string // The command line of the process that has dialled; nil if unknown.
	broken  atomic.Bool     // Bytes were dropped, so nothing more may be forwarded.
}

// New starts a relay for each member.
func New(members []*Member) (*Network, error) {
	n := &Network{links: map[*link]struct{}{}}
	for _, member := range members {
		listener, err := net.Listen("tcp4", member.Address)
		if err != nil {
			n.Close()
			return nil, err
		}
		n.listeners = append(n.listeners, listener)
		n.running.Go(func() { n.accept(listener, member) })
	}
	return n, nil
}

// Isolate begins a partition between this member and all others. Connections stay open, so the
// members notice only silence.
func (n *Network) Isolate(member *Member) { n.isolated.Store(member) }

// Heal ends the partition, and closes the connections that have lost bytes.
func (n *Network) Heal() {
	n.mutex.Lock()
	defer n.mutex.Unlock()
	n.isolated.Store(nil)
	for l := range n.links {
		if l.broken.Load() {
			l.close()
		}
	}
}

// Close closes all relays and connections, and waits for their goroutines.
func (n *Network) Close() {
	for _, listener := range n.listeners {
		_ = listener.Close()
	}
	n.mutex.Lock()
	n.closed = true
	for l := range n.links {
		l.close()
	}
	n.mutex.Unlock()
	n.running.Wait()
}

func (n *Network) accept(listener net.Listener, member *Member) {
	for {
		in, err := listener.Accept()
		if err != nil {
			return
		}
		n.running.Go(func() { n.relay(in, member) })
	}
}

func (n *Network) relay(in net.Conn, to *Member) {
	out, err := net.Dial(to.Target.Network(), to.Target.String())
	if err != nil {
		_ = in.Close()
		return
	}
	l := &link{in: in, out: out, to: to}
	l.dialler = sync.OnceValue(func() []string { return diallerOf(in) })
	n.mutex.Lock()
	n.links[l] = struct{}{}
	if n.closed {
		l.close()
	}
	n.mutex.Unlock()

	n.running.Go(func() { n.forward(l, l.in, l.out) })
	n.forward(l, l.out, l.in)

	n.mutex.Lock()
	delete(n.links, l)
	n.mutex.Unlock()
}

func (n *Network) forward(l *link, from, to net.Conn) {
	defer l.close()
	buffer := make([]byte, 64*1024)
	for {
		size, err := from.Read(buffer)
		if err != nil {
			return
		}
		if isolated := n.isolated.Load(); isolated != nil && l.touches(isolated) {
			l.broken.Store(true)
		}
		if !l.broken.Load() {
			if _, err := to.Write(buffer[:size]); err != nil {
				return
			}
		} else if n.isolated.Load() == nil {
			return // Heal may have passed this link before it was marked.
		}
	}
}

// touches reports whether member is at one end of the link. An unknown dialler may be that member.
func (l *link) touches(member *Member) bool {
	return l.to == member || l.dialler() == nil || slices.Contains(l.dialler(), member.Argument)
}

func (l *link) close() {
	_ = l.in.Close()
	_ = l.out.Close()
}
