package main

import (
	"io"
	"net"
	"os/exec"
	"path/filepath"
	"testing"
	"time"
)

func TestSyncTakesLonger(t *testing.T) {
	directory := t.TempDir()
	program := filepath.Join(directory, "delay")
	if output, err := exec.Command("go", "build", "-trimpath", "-o", program).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	began := time.Now()
	// The output ends only when the supervisor has ended too.
	output, err := exec.CommandContext(t.Context(), program, "-sync=300ms", "-from=127.0.0.1:0", "-to=127.0.0.1:0",
		"sync", program).CombinedOutput()
	if took := time.Since(began); err != nil || took < 300*time.Millisecond {
		t.Fatalf("%v after %v: %s", err, took, output)
	}
}

func TestBytesArriveLateAndInOrder(t *testing.T) {
	sender, source := net.Pipe()
	target, receiver := net.Pipe()
	go pass(source, target, 50*time.Millisecond)
	began := time.Now()
	go func() {
		defer sender.Close()
		for _, piece := range []string{"a", "b", "c"} {
			_, _ = sender.Write([]byte(piece))
		}
	}()
	received, err := io.ReadAll(receiver)
	if took := time.Since(began); err != nil || string(received) != "abc" || took < 50*time.Millisecond {
		t.Fatalf("%q, %v after %v", received, err, took)
	}
}
