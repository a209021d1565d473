package main

import (
	"bytes"
	"net"
	"time"
)

// startRelay returns a loopback address that leads to target, with the delay in each direction.
func startRelay(target string, delay time.Duration) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for {
			near := must(listener.Accept())
			far := must(net.Dial("tcp", target))
			go carry(near, far, delay)
			go carry(far, near, delay)
		}
	}()
	return listener.Addr().String()
}

func carry(source, sink net.Conn, delay time.Duration) {
	type piece struct {
		data []byte
		due  time.Time
	}
	pieces := make(chan piece, 4096)
	defer close(pieces)
	go func() {
		defer sink.Close()
		for next := range pieces {
			time.Sleep(time.Until(next.due))
			_, _ = sink.Write(next.data) // The other direction notices a closed connection.
		}
	}()
	buffer := make([]byte, 256<<10)
	for {
		size, err := source.Read(buffer)
		if err != nil {
			return
		}
		pieces <- piece{bytes.Clone(buffer[:size]), time.Now().Add(delay)}
	}
}
