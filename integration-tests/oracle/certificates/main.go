// Command certificates generates chains, keys and revocation lists with random features, and gives etcd's verdict on each.
//
//	certificates SEED DIRECTORY
//
// It first writes valid.crt and valid.key, for the side that is not in question. Then it reads commands:
//
//	next       writes the files of a case, and prints it as one line of JSON
//	dial PORT  connects to that port on loopback, and presents the certificates of the case if they are asked for
//
// The port of a case presents them as a server. The verdicts come from real handshakes with etcd's own listener and
// client configuration. No name server is asked.
package main

import (
	"bufio"
	"context"
	"crypto/ecdsa"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"io"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
)

const patience = time.Minute

type verdicts struct {
	Features     []string `json:"features"`
	Port         int      `json:"port"`
	Host         string   `json:"host"`
	AllowedName  string   `json:"allowedName"`
	AllowedHost  string   `json:"allowedHost"`
	Revocations  bool     `json:"revocations"`
	ServesWithIt bool     `json:"servesWithIt"`
	AsClient     bool     `json:"asClient"`
	AsPeer       bool     `json:"asPeer"`
	AsServer     bool     `json:"asServer"`
}

func main() {
	net.DefaultResolver = &net.Resolver{PreferGo: true, Dial: func(context.Context, string, string) (net.Conn, error) {
		return nil, errors.New("no name server")
	}}
	g := newGenerator(uint64(must(strconv.ParseInt(os.Args[1], 10, 64))))
	directory := os.Args[2]
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotAfter: time.Now().Add(24 * time.Hour)}
	template.Subject.CommonName = "valid"
	write(directory, "valid.crt", encode(must(x509.CreateCertificate(nil, template, template, g.keys[5].Public(), g.keys[5]))))
	write(directory, "valid.key", pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: must(x509.MarshalPKCS8PrivateKey(g.keys[5]))}))

	var presenting *tls.Config
	var server net.Listener
	for commands := bufio.NewScanner(os.Stdin); commands.Scan(); {
		if port, isDial := strings.CutPrefix(commands.Text(), "dial "); isDial {
			go isGreeted("127.0.0.1:"+port, presenting)
			continue
		}
		if server != nil {
			_ = server.Close()
		}
		made := g.next()
		own := tls.Certificate{Certificate: made.chain, PrivateKey: made.key}
		presenting = &tls.Config{
			Certificates:         []tls.Certificate{own},
			GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &own, nil },
			InsecureSkipVerify:   true,
			MaxVersion:           choose(g, "version", []uint16{tls.VersionTLS13, tls.VersionTLS12}),
		}
		if key, isEC := made.key.(*ecdsa.PrivateKey); isEC && key.Params().BitSize == 224 {
			// etcd takes this curve only with TLS 1.2, and Cairn never; see docs/reference/differences.md.
			presenting.MaxVersion = tls.VersionTLS13
		}
		server = tls.NewListener(listen(), presenting)
		go greet(server)
		if err := json.NewEncoder(os.Stdout).Encode(judge(g, made, directory, presenting, server.Addr())); err != nil {
			panic(err)
		}
	}
}

func judge(g *generator, made files, directory string, presenting *tls.Config, server net.Addr) verdicts {
	result := verdicts{Port: server.(*net.TCPAddr).Port, Host: "localhost", Revocations: made.revocations != nil}
	if g.sometimes(0.5, "dialled", "other host") {
		result.Host = choose(g, "dialled", []string{"127.0.0.1", "127.0.0.1", "::1", "a.test", "A.TEST.", "b.a.test", "etcd_1", "-a.test"})
	}
	verifying := transport.TLSInfo{
		CertFile:      filepath.Join(directory, "valid.crt"),
		KeyFile:       filepath.Join(directory, "valid.key"),
		TrustedCAFile: write(directory, "ca.crt", encode(made.bundle...)),
	}
	if result.Revocations {
		verifying.CRLFile = write(directory, "list.crl", made.revocations)
	}
	if g.sometimes(0.1, "allowed", "common name") {
		result.AllowedName = choose(g, "allowed", []string{"leaf", "leaf", "first", "l"})
		verifying.AllowedCNs = []string{result.AllowedName}
	} else if g.sometimes(0.1, "allowed", "host") {
		result.AllowedHost = choose(g, "allowed", append(hosts[:6:6], "127.0.0.1", "[::1]", "a b.test"))
		verifying.AllowedHostnames = []string{result.AllowedHost}
	}
	result.AsPeer = admits(verifying, presenting)
	verifying.SkipClientSANVerify = true
	result.AsClient = admits(verifying, presenting)
	if dialling, err := verifying.ClientConfig(); err == nil {
		dialling.ServerName = result.Host
		result.AsServer = isGreeted(server.String(), dialling)
	}
	own := transport.TLSInfo{CertFile: write(directory, "own.crt", encode(made.chain...)), KeyFile: write(directory, "own.key", made.keyFile)}
	result.ServesWithIt = admits(own, presenting)
	result.Features = g.features
	return result
}

// admits tells whether etcd starts a listener with these files, and serves the client.
func admits(info transport.TLSInfo, client *tls.Config) bool {
	listener, err := transport.NewListenerWithOpts("127.0.0.1:0", "https", transport.WithTLSInfo(&info))
	if err != nil {
		return false
	}
	defer func() { _ = listener.Close() }()
	go greet(listener)
	return isGreeted(listener.Addr().String(), client)
}

func listen() net.Listener { return must(net.Listen("tcp", "127.0.0.1:0")) }

func greet(listener net.Listener) {
	for {
		connection, err := listener.Accept()
		if err != nil {
			return
		}
		go func() {
			_ = connection.SetDeadline(time.Now().Add(patience))
			if _, err := connection.Write([]byte{1}); err == nil {
				_, _ = io.Copy(io.Discard, connection)
			}
			_ = connection.Close()
		}()
	}
}

func isGreeted(address string, config *tls.Config) bool {
	connection, err := tls.DialWithDialer(&net.Dialer{Timeout: patience}, "tcp", address, config)
	if err != nil {
		return false
	}
	defer func() { _ = connection.Close() }()
	_ = connection.SetDeadline(time.Now().Add(patience))
	_, err = connection.Read(make([]byte, 1))
	return err == nil
}

func encode(certificates ...[]byte) []byte {
	var file []byte
	for _, certificate := range certificates {
		file = append(file, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})...)
	}
	return file
}

func write(directory, name string, content []byte) string {
	path := filepath.Join(directory, name)
	if err := os.WriteFile(path, content, 0o600); err != nil {
		panic(err)
	}
	return path
}
