// Package embed stands in for etcd's package of that name, as far as Kubernetes' storage tests use it. It starts the
// program that CAIRN_BIN names as a process. A test that needs another setting fails to compile, so none is ignored.
package embed

import (
	"bufio"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	"go.uber.org/zap"
)

const (
	readyLine   = "ready to serve client requests"
	logLinesMax = 50
)

// Config has the settings of a server. A zero value leaves the server's default.
type Config struct {
	Name                        string
	Dir                         string
	InitialCluster              string
	ListenClientUrls            []url.URL
	AdvertiseClientUrls         []url.URL
	ListenPeerUrls              []url.URL
	AdvertisePeerUrls           []url.URL
	UnsafeNoFsync               bool
	QuotaBackendBytes           int64
	WatchProgressNotifyInterval time.Duration
	ClientTLSInfo               noTLS
	// ZapLoggerBuilder receives the errors in the server's log.
	ZapLoggerBuilder *zap.Logger
}

type noTLS struct{}

// ClientConfig returns no configuration: these tests use no TLS.
func (noTLS) ClientConfig() (*tls.Config, error) { return nil, nil }

// NewConfig returns the default settings.
func NewConfig() *Config { return &Config{Name: "default", ZapLoggerBuilder: zap.NewNop()} }

// NewZapLoggerBuilder returns the value for Config.ZapLoggerBuilder.
func NewZapLoggerBuilder(logger *zap.Logger) *zap.Logger { return logger }

// InitialClusterFromName describes a cluster that has only this server.
func (c *Config) InitialClusterFromName(name string) string {
	return name + "=" + strings.Join(texts(c.AdvertisePeerUrls), ","+name+"=")
}

func (c *Config) flags() []string {
	flags := []string{
		"--name=" + c.Name,
		"--data-dir=" + c.Dir,
		"--initial-cluster=" + c.InitialCluster,
		"--listen-client-urls=" + strings.Join(texts(c.ListenClientUrls), ","),
		"--advertise-client-urls=" + strings.Join(texts(c.AdvertiseClientUrls), ","),
		"--listen-peer-urls=" + strings.Join(texts(c.ListenPeerUrls), ","),
		"--initial-advertise-peer-urls=" + strings.Join(texts(c.AdvertisePeerUrls), ","),
		fmt.Sprint("--unsafe-no-fsync=", c.UnsafeNoFsync),
	}
	if c.QuotaBackendBytes != 0 {
		flags = append(flags, fmt.Sprint("--quota-backend-bytes=", c.QuotaBackendBytes))
	}
	if c.WatchProgressNotifyInterval != 0 {
		flags = append(flags, fmt.Sprint("--watch-progress-notify-interval=", c.WatchProgressNotifyInterval))
	}
	return flags
}

func texts(urls []url.URL) []string {
	var all []string
	for _, u := range urls {
		all = append(all, u.String())
	}
	return all
}

// Etcd is a server process. It is safe for concurrent use.
type Etcd struct {
	// Server is this value itself; etcd divides the methods among three types.
	Server *Etcd

	config   *Config
	command  *exec.Cmd
	stopping atomic.Bool
	ready    chan struct{}
	ended    chan struct{}
	failure  chan error
}

// StartEtcd starts a server, and returns when it is ready, has ended, or has had a minute for either.
func StartEtcd(config *Config) (*Etcd, error) {
	program := os.Getenv("CAIRN_BIN")
	if program == "" {
		return nil, errors.New("CAIRN_BIN must name the server")
	}
	command := exec.Command(program, config.flags()...)
	// A test that panics or exceeds its time does not clean up.
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	log, err := command.StderrPipe()
	if err != nil {
		return nil, err
	}
	command.Stdout = command.Stderr
	if err := command.Start(); err != nil {
		return nil, err
	}
	e := &Etcd{
		config:  config,
		command: command,
		ready:   make(chan struct{}),
		ended:   make(chan struct{}),
		failure: make(chan error, 1),
	}
	e.Server = e
	go e.follow(log)
	select {
	case <-e.ready:
		return e, nil
	case err := <-e.failure:
		return nil, err
	case <-time.After(time.Minute):
		e.Close()
		return nil, fmt.Errorf("%s is not ready after a minute", program)
	}
}

// follow reads the log until the process ends.
func (e *Etcd) follow(log io.Reader) {
	defer close(e.ended)
	defer close(e.failure)
	var tail []string
	ready := false
	for lines := bufio.NewReader(log); ; {
		line, err := lines.ReadString('\n')
		tail = append(tail[max(0, len(tail)+1-logLinesMax):], line)
		if !ready && strings.Contains(line, readyLine) {
			ready = true
			close(e.ready)
		}
		if strings.Contains(line, `"level":"error"`) {
			e.config.ZapLoggerBuilder.Error(line)
		}
		if err != nil {
			break
		}
	}
	err := e.command.Wait()
	if !e.stopping.Load() {
		e.failure <- fmt.Errorf("%s has ended (%v):\n%s", e.command.Path, err, strings.Join(tail, ""))
	}
}

// ReadyNotify returns a channel that is closed when the server is ready.
func (e *Etcd) ReadyNotify() <-chan struct{} { return e.ready }

// Err returns a channel that delivers an error if the server ends by itself, and is closed when it has ended.
func (e *Etcd) Err() <-chan error { return e.failure }

// Cluster returns this value itself.
func (e *Etcd) Cluster() *Etcd { return e }

// ClientURLs returns the advertised URLs.
func (e *Etcd) ClientURLs() []string { return texts(e.config.AdvertiseClientUrls) }

// Stop is the same as Close.
func (e *Etcd) Stop() { e.Close() }

// Close kills the server and waits for its end. No test uses its data afterwards.
func (e *Etcd) Close() {
	e.stopping.Store(true)
	// Fails only if the process has ended.
	_ = e.command.Process.Kill()
	<-e.ended
}
