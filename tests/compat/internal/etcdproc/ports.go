package etcdproc

import (
	"errors"
	"fmt"
	"math/rand"
	"net"
	"sync"
)

var (
	portsMutex sync.Mutex
	// Tools run side by side. Each holds an abstract socket for every port that it has picked.
	portLocks []net.Listener
)

// FreePort picks a port on which nobody listens. It lies below the range from
// which the kernel picks ports for outgoing connections, so that it is still free
// when a server comes back after a restart.
func FreePort() (int, error) {
	portsMutex.Lock()
	defer portsMutex.Unlock()
	for range 1000 {
		port := 10_000 + rand.Intn(9_900)
		lock, err := net.Listen("unix", fmt.Sprintf("@etcdpp-port-%d", port))
		if err != nil {
			continue
		}
		portLocks = append(portLocks, lock)
		listener, err := net.Listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			continue
		}
		_ = listener.Close()
		return port, nil
	}
	return 0, errors.New("no free port between 10000 and 19900")
}
