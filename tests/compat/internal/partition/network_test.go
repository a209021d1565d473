package partition

import (
	"errors"
	"io"
	"net"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"
)

// cluster has three members. Each echoes what it receives.
type cluster struct {
	*Network
	members []*Member
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCluster(t *testing.T) cluster {
	echo, err := net.Listen("tcp4", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { _ = echo.Close() })
	go func() {
		for {
			connection, err := echo.Accept()
			if err != nil {
				return
			}
			go func() { _, _ = io.Copy(connection, connection); _ = connection.Close() }()
		}
	}()
	var c cluster
	for _, seconds := range []string{"600", "601", "602"} {
		member := &Member{Address: "127.0.0.1:0", Target: echo.Addr(), Argument: seconds}
		c.members = append(c.members, member)
	}
	c.Network, err = New(c.members)
	must(t, err)
	t.Cleanup(c.Close)
	return c
}

// dial makes a connection, and shares it with a child process that has the argument of a member.
func (c cluster) dial(t *testing.T, from, to int) net.Conn {
	connection, err := net.Dial("tcp4", c.listeners[to].Addr().String())
	must(t, err)
	t.Cleanup(func() { _ = connection.Close() })
	file, err := connection.(*net.TCPConn).File()
	must(t, err)
	defer file.Close()
	child := exec.Command("sleep", c.members[from].Argument)
	child.ExtraFiles = []*os.File{file}
	must(t, child.Start())
	t.Cleanup(func() { _ = child.Process.Kill(); _ = child.Wait() })
	// Passing the socket on has made it blocking, and deadlines would not work.
	must(t, syscall.SetNonblock(int(file.Fd()), true))
	return connection
}

func ping(connection net.Conn, timeout time.Duration) error {
	_ = connection.SetDeadline(time.Now().Add(timeout))
	if _, err := connection.Write([]byte{1}); err != nil {
		return err
	}
	_, err := connection.Read(make([]byte, 1))
	return err
}

func TestSilencesOnlyTheConnectionsOfTheIsolatedMember(t *testing.T) {
	c := newCluster(t)
	incoming, outgoing, other := c.dial(t, 1, 0), c.dial(t, 0, 1), c.dial(t, 2, 1)
	must(t, errors.Join(ping(incoming, time.Minute), ping(outgoing, time.Minute)))

	c.Isolate(c.members[0])
	silenced := map[string]net.Conn{"incoming": incoming, "outgoing": outgoing}
	silenced["new"] = c.dial(t, 0, 2)
	for name, connection := range silenced {
		if err := ping(connection, 300*time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("the %s connection is not silent: %v", name, err)
		}
	}
	must(t, ping(other, time.Minute))
}

func TestClosesOnlyTheConnectionsThatLostBytes(t *testing.T) {
	c := newCluster(t)
	used, idle := c.dial(t, 0, 1), c.dial(t, 0, 2)
	c.Isolate(c.members[0])
	_ = ping(used, time.Second)
	c.Heal()

	_ = used.SetDeadline(time.Now().Add(time.Minute))
	if _, err := used.Read(make([]byte, 1)); err != io.EOF {
		t.Errorf("the connection that lost bytes was not closed: %v", err)
	}
	must(t, ping(idle, time.Minute))
	must(t, ping(c.dial(t, 0, 1), time.Minute))
}
