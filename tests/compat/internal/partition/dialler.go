package partition

import (
	"encoding/binary"
	"fmt"
	"math"
	"net"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// diallerOf returns the command line of the child process that holds the other end of an accepted
// IPv4 connection, or nil.
//
// All process ids here come from /proc itself, which may belong to an outer PID namespace.
func diallerOf(accepted net.Conn) []string {
	socket := socketName(accepted.RemoteAddr().(*net.TCPAddr), accepted.LocalAddr().(*net.TCPAddr))
	if socket == "" {
		return nil
	}
	// The lists in /proc can skip an entry if they change while they are read.
	for range 2 {
		for _, pid := range children() {
			if holds(pid, socket) {
				return strings.Split(read("/proc/"+pid+"/cmdline"), "\x00")
			}
		}
	}
	return nil
}

// socketName returns the TCP socket with these addresses as /proc/PID/fd names it, or "".
//
// It asks for this one socket, as sock_diag(7) describes. Reading /proc/net/tcp makes the kernel
// walk its whole table of connections, which stalls the relays on a busy machine.
func socketName(local, remote *net.TCPAddr) string {
	type socketID struct { // inet_diag_sockid
		LocalPort, RemotePort [2]byte
		Local, Remote         [16]byte
		Interface             uint32
		Cookie                uint64
	}
	id := socketID{Cookie: math.MaxUint64} // INET_DIAG_NOCOOKIE
	binary.BigEndian.PutUint16(id.LocalPort[:], uint16(local.Port))
	binary.BigEndian.PutUint16(id.RemotePort[:], uint16(remote.Port))
	copy(id.Local[:], local.IP.To4())
	copy(id.Remote[:], remote.IP.To4())
	request := struct { // inet_diag_req_v2
		Header                 unix.NlMsghdr
		Family, Protocol, _, _ uint8
		States                 uint32
		ID                     socketID
	}{Family: unix.AF_INET, Protocol: unix.IPPROTO_TCP, States: math.MaxUint32, ID: id}
	request.Header = unix.NlMsghdr{Type: unix.SOCK_DIAG_BY_FAMILY, Flags: unix.NLM_F_REQUEST}
	request.Header.Len = uint32(binary.Size(request))
	var answer struct { // inet_diag_msg
		Header unix.NlMsghdr
		_      [4]uint8
		_      socketID
		_      [4]uint32
		Inode  uint32
	}
	if askKernel(request, &answer) != nil || answer.Header.Type != unix.SOCK_DIAG_BY_FAMILY {
		return ""
	}
	return fmt.Sprintf("socket:[%d]", answer.Inode)
}

func askKernel(request, answer any) error {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return err
	}
	socket := os.NewFile(uintptr(fd), "sock_diag")
	defer socket.Close()
	if err := binary.Write(socket, binary.NativeEndian, request); err != nil {
		return err
	}
	return binary.Read(socket, binary.NativeEndian, answer)
}

func children() []string {
	var pids []string
	lists, _ := filepath.Glob("/proc/self/task/*/children")
	for _, list := range lists {
		pids = append(pids, strings.Fields(read(list))...)
	}
	return pids
}

func holds(pid, socket string) bool {
	descriptors, _ := filepath.Glob("/proc/" + pid + "/fd/*")
	for _, descriptor := range descriptors {
		if target, _ := os.Readlink(descriptor); target == socket {
			return true
		}
	}
	return false
}

// read returns "" for a file that is gone: a process may exit at any time.
func read(path string) string {
	text, _ := os.ReadFile(path)
	return string(text)
}
