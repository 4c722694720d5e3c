// Delay runs a server as if it had a slower disk and a network between it and its peers.
//
//	delay -sync 3ms -trip 1ms -from ADDRESS -to ADDRESS COMMAND...
//
// The command replaces this process, so its ID and its CPU time are the server's. A second process delays the syncs,
// relays the connections, and ends with the server. It needs Linux 5.19, and no privileges.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"time"

	"golang.org/x/sys/unix"
)

var (
	syncDelay   = flag.Duration("sync", 0, "how much longer each fsync, fdatasync and msync takes")
	roundTrip   = flag.Duration("trip", 0, "how much longer a round trip through the relay takes")
	from        = flag.String("from", "", "the address at which the relay listens")
	to          = flag.String("to", "", "the address at which the server listens")
	supervising = flag.Bool("supervise", false, "be the second process")
)

func main() {
	flag.Parse()
	if *supervising {
		supervise()
		return
	}
	if flag.NArg() == 0 || *from == "" || *to == "" {
		flag.Usage()
		os.Exit(2)
	}
	program, err := exec.LookPath(flag.Arg(0))
	check(err)
	// The supervisor starts before the filter exists. Otherwise it would inherit the filter, and keep it in use.
	sockets, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	check(err)
	supervisor := exec.Command("/proc/self/exe", append([]string{"-supervise"}, os.Args[1:]...)...)
	supervisor.Stdin, supervisor.Stderr = os.NewFile(uintptr(sockets[1]), "socket"), os.Stderr
	check(supervisor.Start())
	// The filter belongs to this thread, which the command takes over.
	runtime.LockOSThread()
	check(unix.Sendmsg(sockets[0], []byte{0}, unix.UnixRights(interceptSyncs()), nil, 0))
	check(unix.Exec(program, flag.Args(), os.Environ()))
}

func supervise() {
	control := make([]byte, unix.CmsgSpace(4))
	_, length, _, _, err := unix.Recvmsg(unix.Stdin, make([]byte, 1), control, 0)
	check(err)
	message, data, _, err := unix.ParseOneSocketControlMessage(control[:length])
	check(err)
	files, err := unix.ParseUnixRights(&unix.SocketControlMessage{Header: message, Data: data})
	check(err)
	// A goroutine keeps its processor for a while when it sleeps in the kernel, and the others must not wait for that.
	runtime.GOMAXPROCS(16)
	go relay(*from, *to, *roundTrip/2)
	delaySyncs(files[0], *syncDelay)
}

// sleepUntil is more exact than Go's timers, which may be a millisecond late.
func sleepUntil(due time.Time) {
	for left := time.Until(due); left > 0; left = time.Until(due) {
		duration := unix.NsecToTimespec(int64(left))
		_ = unix.Nanosleep(&duration, nil) // After an interruption, the loop sleeps for the rest.
	}
}

func check(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "delay:", err)
		os.Exit(1)
	}
}
