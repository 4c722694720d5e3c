package main

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A row is one operation at one size. Its arrays are indexed by the kind of server.
type row struct {
	Name, Size  string
	Cost, First [2]cost
	Peak, Rise  [2]float64
	Ratios      []float64
}

var measured []row

// An op is timed on a running server.
type op struct {
	name     string
	size     any
	call     func(*server) int // returns a figure that both servers must agree on
	prepare  func(*server)     // runs before each call, and is not timed
	writes   bool              // the work after the answer counts too
	calls    int               // the most calls of the warm-up and of each round
	compacts bool              // the warm-up may compact
}

func wanted(name string) bool { return regexp.MustCompile(*opPattern).MatchString(name) }

func (p pair) read(name string, size any, call func(*server) int) {
	p.time(op{name: name, size: size, call: call})
}

func (p pair) write(name string, size any, calls int, call func(*server) int) {
	p.time(op{name: name, size: size, call: call, writes: true, calls: calls, compacts: calls > 0})
}

func (p pair) time(o op) {
	if !wanted(o.name) {
		return
	}
	attempt(fmt.Sprint(o.name, ", ", o.size), func() {
		r := row{Name: o.name, Size: fmt.Sprint(o.size)}
		var answers [2]int
		var samples [2][]cost
		for kind, s := range p {
			before, peak := anonymousMiB(s.process.Pid), watchMemory(s.process.Pid)
			r.First[kind], answers[kind] = o.run(s, 0)
			r.Peak[kind] = peak()
			r.Rise[kind] = r.Peak[kind] - before
		}
		if answers[etcd] != answers[cairn] {
			failed = true
			fmt.Fprintf(os.Stderr, "DIFFERENT %s: etcd %d, Cairn %d\n", o.name, answers[etcd], answers[cairn])
		}
		if r.First[cairn].CPU < 2*warmUp.Seconds() {
			o.run(p[cairn], *warmUp)
			// The limit of calls keeps the store small. With compactions between, the warm-up can still go on.
			for i, begin := 0, p[cairn].used(); o.compacts && i < 12; i++ {
				if used := p[cairn].used().minus(begin); used.CPU+used.JIT > warmUp.Seconds() {
					break
				}
				p[cairn].compact()
				o.run(p[cairn], *warmUp)
			}
			if o.compacts {
				p[cairn].compact()
				p[cairn].settle()
			}
		}
		defer profile(p[cairn], r)()
		for round := 0; round < *rounds; round++ {
			for kind, s := range p {
				if round > 0 && samples[kind][0].CPU > 1 {
					samples[kind] = append(samples[kind], samples[kind][0])
					continue
				}
				peak := watchMemory(s.process.Pid)
				sample, _ := o.run(s, *roundTime)
				r.Peak[kind] = max(r.Peak[kind], peak())
				samples[kind] = append(samples[kind], sample)
			}
		}
		r.finish(samples)
	})
}

// run calls the operation until the server has used that much CPU, and returns the cost of one call.
func (o op) run(s *server, budget time.Duration) (total cost, answer int) {
	defer func() {
		if failure := recover(); failure != nil {
			panic(fmt.Sprint(names[s.kind], ": ", failure))
		}
	}()
	calls, limit, end := 0, cmp.Or(o.calls, 100_000), time.Now().Add(5*budget+time.Second/2)
	more := func(used cost) bool {
		return calls == 0 || calls < limit && used.CPU+used.JIT*btof(budget == *warmUp) < budget.Seconds() && time.Now().Before(end)
	}
	for more(total) {
		if o.prepare != nil {
			o.prepare(s)
			s.settle()
		}
		before, wall := s.used(), 0.0
		for checked, again := time.Now(), true; again; {
			begin := time.Now()
			answer = o.call(s)
			wall += time.Since(begin).Seconds()
			calls++
			if again = o.prepare == nil && calls < limit && budget > 0; again && time.Since(checked) > 10*time.Millisecond {
				checked, again = time.Now(), more(total.plus(s.used().minus(before)))
			}
		}
		if o.writes {
			s.settle()
		}
		used := s.used().minus(before)
		used.Wall = wall
		total = total.plus(used)
	}
	return total.times(1 / float64(calls)), answer
}

func btof(b bool) float64 {
	if b {
		return 1
	}
	return 0
}

// timeProcess times a step that starts processes of its own. Their JIT compiler counts as CPU.
func timeProcess(name string, size any, step func(kind int) (cost, float64)) {
	if !wanted(name) {
		return
	}
	attempt(fmt.Sprint(name, ", ", size), func() {
		r := row{Name: name, Size: fmt.Sprint(size)}
		var samples [2][]cost
		for range min(*rounds, 2) {
			for kind := range samples {
				used, peak := step(kind)
				samples[kind] = append(samples[kind], cost{CPU: used.CPU + used.JIT, Wall: used.Wall})
				r.Peak[kind], r.First[kind] = max(r.Peak[kind], peak), samples[kind][0]
			}
		}
		r.finish(samples)
	})
}

func tool(kind int, name string, arguments ...string) (cost, float64) {
	command := exec.Command(filepath.Join(filepath.Dir(launchers[kind]), name), arguments...)
	var output strings.Builder
	command.Stdout, command.Stderr, command.Dir = &output, &output, work
	begin := time.Now()
	check(command.Start())
	defer time.AfterFunc(callTimeout, func() { command.Process.Kill() }).Stop()
	peak := watchMemory(command.Process.Pid)
	if err := command.Wait(); err != nil {
		panic(fmt.Sprintf("%s of %s: %v: %s", name, names[kind], err, output.String()))
	}
	state := command.ProcessState
	return cost{CPU: (state.UserTime() + state.SystemTime()).Seconds(), Wall: time.Since(begin).Seconds()}, peak()
}

func profile(s *server, r row) (stop func()) {
	if *profiles == "" {
		return func() {}
	}
	check(os.MkdirAll(*profiles, 0o755))
	name := regexp.MustCompile(`\W+`).ReplaceAllString(r.Name+" "+r.Size, "-") + ".jfr"
	file, pid := must(filepath.Abs(filepath.Join(*profiles, name))), strconv.Itoa(s.process.Pid)
	check(exec.Command("jcmd", pid, "JFR.start", "name=operations", "settings=profile").Run())
	return func() { check(exec.Command("jcmd", pid, "JFR.stop", "name=operations", "filename="+file).Run()) }
}

func (r row) finish(samples [2][]cost) {
	for round := range samples[etcd] {
		r.Ratios = append(r.Ratios, samples[cairn][round].CPU/samples[etcd][round].CPU)
	}
	for kind, all := range samples {
		slices.SortFunc(all, func(a, b cost) int { return cmp.Compare(a.CPU, b.CPU) })
		r.Cost[kind] = all[(len(all)-1)/2]
	}
	measured = append(measured, r)
	fmt.Fprintf(os.Stderr, "%-52s %7s  cpu %7s %7s  x%-6.2f (%.2f-%.2f)  wall %7s %7s  first %6s  jit %6s  MiB %3.0f %3.0f (%+.0f %+.0f)\n",
		r.Name, r.Size, ms(r.Cost[etcd].CPU), ms(r.Cost[cairn].CPU), r.ratio(), slices.Min(r.Ratios), slices.Max(r.Ratios),
		ms(r.Cost[etcd].Wall), ms(r.Cost[cairn].Wall), ms(r.First[cairn].CPU), ms(r.Cost[cairn].JIT),
		r.Peak[etcd], r.Peak[cairn], r.Rise[etcd], r.Rise[cairn])
}

func (r row) ratio() float64 { return r.Cost[cairn].CPU / r.Cost[etcd].CPU }
