package main

import (
	"time"
	"unsafe"

	"golang.org/x/sys/unix"
)

// notification and response are struct seccomp_notif and struct seccomp_notif_resp.
type (
	notification struct {
		id   uint64
		rest [72]byte
	}
	response struct {
		id    uint64
		value int64
		errno int32
		flags uint32
	}
)

// interceptSyncs makes the syncs of this thread and its descendants wait for an answer on the returned file. Other
// calls do not leave the kernel, whereas a tracer such as strace also stops threads that do not sync.
func interceptSyncs() int {
	const load, jump, give = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, unix.BPF_JMP | unix.BPF_JEQ, unix.BPF_RET
	filter := []unix.SockFilter{
		{Code: load},
		{Code: jump, K: unix.SYS_FSYNC, Jt: 3},
		{Code: jump, K: unix.SYS_FDATASYNC, Jt: 2},
		{Code: jump, K: unix.SYS_MSYNC, Jt: 1},
		{Code: give, K: unix.SECCOMP_RET_ALLOW},
		{Code: give, K: unix.SECCOMP_RET_USER_NOTIF},
	}
	check(unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0))
	// A signal must not restart a call that has waited, and the filter must not turn on costly mitigations.
	const flags = unix.SECCOMP_FILTER_FLAG_NEW_LISTENER | unix.SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV |
		unix.SECCOMP_FILTER_FLAG_SPEC_ALLOW
	file, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, flags,
		uintptr(unsafe.Pointer(&unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]})))
	if errno != 0 {
		check(errno)
	}
	return int(file)
}

// delaySyncs lets each sync go on after the delay. It returns when no process has the filter any more.
func delaySyncs(file int, delay time.Duration) {
	for {
		events := []unix.PollFd{{Fd: int32(file), Events: unix.POLLIN}}
		if _, err := unix.Poll(events, -1); err == unix.EINTR {
			continue
		}
		if events[0].Revents&unix.POLLIN == 0 {
			return
		}
		// Both calls fail if the thread has been killed meanwhile.
		var call notification
		if ioctl(file, unix.SECCOMP_IOCTL_NOTIF_RECV, unsafe.Pointer(&call)) {
			due := time.Now().Add(delay)
			go func() {
				sleepUntil(due)
				ioctl(file, unix.SECCOMP_IOCTL_NOTIF_SEND,
					unsafe.Pointer(&response{id: call.id, flags: unix.SECCOMP_USER_NOTIF_FLAG_CONTINUE}))
			}()
		}
	}
}

func ioctl(file int, request uintptr, argument unsafe.Pointer) bool {
	for {
		if _, _, errno := unix.Syscall(unix.SYS_IOCTL, uintptr(file), request, uintptr(argument)); errno != unix.EINTR {
			return errno == 0
		}
	}
}
