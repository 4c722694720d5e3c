// Operations times single operations on etcd and on Cairn, at a usual size and at ten times that size. Sizes, keys and
// values are drawn from a seed.
//
//	operations [flags] ETCD CAIRN
//
// ETCD and CAIRN are the two launchers; each has its etcdutl beside it. It needs Linux, uses loopback and a temporary
// directory, and runs at most three servers at a time. Rows go to standard error as they are measured, and the sorted
// table to standard output. It exits with 1 if Cairn failed a call or the answers differed.
package main

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"time"
)

var (
	groupPattern = flag.String("groups", "", "run only the groups that match this expression")
	opPattern    = flag.String("only", "", "time only the operations that match this expression")
	warmUp       = flag.Duration("warm", 700*time.Millisecond, "CPU time that Cairn spends on an operation before it is timed")
	roundTime    = flag.Duration("round", 60*time.Millisecond, "CPU time of one round")
	rounds       = flag.Int("rounds", 3, "rounds for each server; they alternate, and the median counts")
	profiles     = flag.String("profile", "", "directory for a flight recording of each operation; needs jcmd on the PATH")
	seed         = flag.Uint64("seed", rand.Uint64N(1<<31), "decides sizes, keys and values")

	launchers [2]string
	work      string
	failed    bool
)

const etcd, cairn = 0, 1

var groups = []struct {
	name string
	run  func()
}{
	{"ranges", ranges}, {"documents", documents}, {"txns", txns}, {"history", history}, {"values", largeValues},
	{"longkeys", longKeys}, {"watches", watches}, {"leases", leases}, {"locks", locks}, {"users", users}, {"jwt", jwt},
	{"gateway", gateway}, {"tls", handshakes}, {"compaction", compaction}, {"stores", stores}, {"proxy", proxy},
	{"calls", everyCall},
}

func main() {
	flag.Parse()
	if flag.NArg() != 2 {
		fmt.Fprintln(os.Stderr, "usage: operations [flags] ETCD CAIRN")
		flag.PrintDefaults()
		os.Exit(2)
	}
	for i := range launchers {
		launchers[i] = must(filepath.Abs(must(exec.LookPath(flag.Arg(i)))))
	}
	work = must(os.MkdirTemp("", "operations"))
	signals := make(chan os.Signal, 1)
	signal.Notify(signals, syscall.SIGINT, syscall.SIGTERM)
	go func() {
		<-signals
		cleanUp()
		os.Exit(2)
	}()
	for _, group := range groups {
		if regexp.MustCompile(*groupPattern).MatchString(group.name) {
			check(os.MkdirAll(work, 0o700))
			attempt("group "+group.name, group.run)
			cleanUp()
		}
	}
	if len(measured) == 0 {
		fmt.Fprintln(os.Stderr, "operations: nothing was measured")
		os.Exit(1)
	}
	printTable(measured)
	if failed {
		os.Exit(1)
	}
}

func cleanUp() {
	for _, s := range started {
		s.kill()
	}
	started = nil
	os.RemoveAll(work)
}

// attempt reports a failure of the step, and lets the run go on.
func attempt(what string, step func()) {
	defer func() {
		if failure := recover(); failure != nil {
			// etcd's proxy sometimes leaves a stream unanswered. That costs a row, and says nothing about Cairn.
			failed = failed || !strings.HasPrefix(fmt.Sprint(failure), names[etcd]+": ")
			fmt.Fprintf(os.Stderr, "FAILED %s: %v\n", what, failure)
			for _, s := range started {
				s.reportExit()
			}
		}
	}()
	step()
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}
