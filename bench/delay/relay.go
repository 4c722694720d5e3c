package main

import (
	"bytes"
	"net"
	"time"
)

// piecesMax bounds what is under way in one direction, at up to 64 KiB for each piece.
const piecesMax = 256

// relay passes connections on, and delays their bytes in each direction. Not every kernel has netem.
func relay(from, to string, delay time.Duration) {
	listener, err := net.Listen("tcp", from)
	check(err)
	for {
		client, err := listener.Accept()
		check(err)
		go func() {
			server, err := net.Dial("tcp", to)
			if err != nil {
				client.Close()
				return
			}
			go pass(client, server, delay)
			pass(server, client, delay)
		}()
	}
}

// pass closes the target when the source has ended, which also ends the other direction.
func pass(source, target net.Conn, delay time.Duration) {
	type piece struct {
		due   time.Time
		bytes []byte
	}
	pieces := make(chan piece, piecesMax)
	go func() {
		defer close(pieces)
		for buffer := make([]byte, 64<<10); ; {
			length, err := source.Read(buffer)
			if err != nil {
				return
			}
			pieces <- piece{time.Now().Add(delay), bytes.Clone(buffer[:length])}
		}
	}()
	defer target.Close()
	for next := range pieces {
		sleepUntil(next.due)
		_, _ = target.Write(next.bytes) // The other direction notices that the target has gone.
	}
}
