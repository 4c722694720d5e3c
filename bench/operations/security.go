package main

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/ed25519"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"go.etcd.io/etcd/api/v3/authpb"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

func (s *server) login(name string) string {
	return must(s.Authenticate(withToken(ctx, ""), &pb.AuthenticateRequest{Name: name, Password: "secret"})).Token
}

func (s *server) permit(role, prefix string) {
	must(s.RoleGrantPermission(ctx, &pb.AuthRoleGrantPermissionRequest{Name: role,
		Perm: &authpb.Permission{PermType: authpb.Permission_READWRITE, Key: []byte(prefix), RangeEnd: prefixEnd(prefix)}}))
}

func (s *server) enableUsers() {
	for _, name := range []string{"root", "app"} {
		must(s.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Password: "secret"}))
		must(s.RoleAdd(ctx, &pb.AuthRoleAddRequest{Name: name}))
		must(s.UserGrantRole(ctx, &pb.AuthUserGrantRoleRequest{User: name, Role: name}))
	}
	s.permit("app", "/app/")
	s.put([]byte("/app/key"), text(1, 100))
	must(s.AuthEnable(ctx, &pb.AuthEnableRequest{}))
	s.token = s.login("root")
}

func (p pair) timeCalls(what string, size any) {
	tokens := [2]string{p[etcd].login("app"), p[cairn].login("app")}
	p.read("200 gets, "+what, size, often(func(s *server) int {
		return len(must(s.Range(withToken(ctx, tokens[s.kind]), &pb.RangeRequest{Key: []byte("/app/key")})).Kvs)
	}))
	p.write("200 puts, "+what, size, 0, often(func(s *server) int {
		must(s.Put(withToken(ctx, tokens[s.kind]), &pb.PutRequest{Key: []byte("/app/key")}))
		return 1
	}))
}

// The size is the number of permissions of one role, or of users.
func users() {
	p := startPair(nil)
	p.each((*server).enableUsers)
	logIn := func(s *server) int { return min(1, len(s.login("app"))) }
	p.read("repeated login", 1, logIn)
	p.time(op{name: "first login with a password", size: 1, call: logIn, calls: 4, prepare: func(s *server) {
		must(s.UserChangePassword(ctx, &pb.AuthUserChangePasswordRequest{Name: "app", Password: "secret"}))
	}})
	have := 0
	for _, n := range sizes(100) {
		p.each(func(s *server) {
			parallel(n-have, 8, func(i int) { s.permit("app", string(key("/p/", have+i))) })
		})
		have = n
		p.timeCalls("simple token, role with permissions", n)
		p.write("grant to a role with permissions", n, 0, func(s *server) int { s.permit("app", "/app/"); return 0 })
		p.read("get of a role with permissions", n, func(s *server) int {
			return len(must(s.RoleGet(ctx, &pb.AuthRoleGetRequest{Role: "app"})).Perm)
		})
	}
	p.each((*server).kill)
	p, have = startPair(nil), 0
	p.each((*server).enableUsers)
	add := func(s *server, name string) {
		must(s.UserAdd(ctx, &pb.AuthUserAddRequest{Name: name, Options: &authpb.UserAddOptions{NoPassword: true}}))
	}
	for _, n := range sizes(100) {
		p.each(func(s *server) { parallel(n-have, 8, func(i int) { add(s, string(key("user", have+i))) }) })
		have = n
		p.write("add and delete a user among users", n, 0, func(s *server) int {
			add(s, "guest")
			must(s.UserDelete(ctx, &pb.AuthUserDeleteRequest{Name: "guest"}))
			return 0
		})
		p.read("user list", n, func(s *server) int { return len(must(s.UserList(ctx, &pb.AuthUserListRequest{})).Users) })
	}
}

func newKey(algorithm string) crypto.Signer {
	if algorithm[0] == 'R' {
		return must(rsa.GenerateKey(rand.Reader, 2048))
	}
	if algorithm == "EdDSA" {
		_, private, err := ed25519.GenerateKey(rand.Reader)
		return must(private, err)
	}
	return must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
}

func writePem(name, kind string, der []byte) string {
	name = filepath.Join(work, name)
	check(os.WriteFile(name, pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der}), 0o600))
	return name
}

func jwt() {
	for _, algorithm := range []string{"RS256", "ES256", "EdDSA"} {
		signer := newKey(algorithm)
		p := startPair(nil, "--bcrypt-cost=4", fmt.Sprintf("--auth-token=jwt,sign-method=%s,ttl=1h,priv-key=%s,pub-key=%s", algorithm,
			writePem("jwt.key", "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(signer))),
			writePem("jwt.pub", "PUBLIC KEY", must(x509.MarshalPKIXPublicKey(signer.Public())))))
		p.each((*server).enableUsers)
		p.read("repeated login, JWT "+algorithm, 1, func(s *server) int { return min(1, len(s.login("app"))) })
		p.timeCalls("JWT "+algorithm, 1)
		p.each((*server).kill)
	}
}

// certificates returns the settings of a client and the flags of a member, for mutual TLS.
func certificates(algorithm string) (*tls.Config, []string) {
	caKey, leafKey := newKey(algorithm), newKey(algorithm)
	from, to := time.Now().Add(-time.Hour), time.Now().AddDate(1, 0, 0)
	ca := &x509.Certificate{SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "ca"}, NotBefore: from, NotAfter: to,
		IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign}
	ca = must(x509.ParseCertificate(must(x509.CreateCertificate(rand.Reader, ca, ca, caKey.Public(), caKey))))
	leaf := must(x509.CreateCertificate(rand.Reader, &x509.Certificate{SerialNumber: big.NewInt(2),
		Subject: pkix.Name{CommonName: "leaf"}, NotBefore: from, NotAfter: to, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		KeyUsage:    x509.KeyUsageDigitalSignature,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}, ca, leafKey.Public(), caKey))
	roots := x509.NewCertPool()
	roots.AddCert(ca)
	return &tls.Config{RootCAs: roots, Certificates: []tls.Certificate{{Certificate: [][]byte{leaf}, PrivateKey: leafKey}}},
		[]string{"--client-cert-auth", "--trusted-ca-file=" + writePem("ca.crt", "CERTIFICATE", ca.Raw),
			"--cert-file=" + writePem("leaf.crt", "CERTIFICATE", leaf),
			"--key-file=" + writePem("leaf.key", "PRIVATE KEY", must(x509.MarshalPKCS8PrivateKey(leafKey)))}
}

// The size is the number of connections that are made at the same time.
func handshakes() {
	for _, algorithm := range []string{"RSA", "ECDSA"} {
		config, flags := certificates(algorithm)
		p := startPair(config, flags...)
		for _, n := range sizes(5) {
			p.read("new mutual TLS connections with a get, "+algorithm, n, func(s *server) int {
				return parallel(n, n, func(int) {
					conn := s.dial()
					defer conn.Close()
					must(pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("none")}))
				})
			})
		}
		p.read("new mutual TLS connection for /health, "+algorithm, 1, func(s *server) int {
			client := &http.Client{Timeout: callTimeout, Transport: &http.Transport{TLSClientConfig: s.tls.Clone(), DisableKeepAlives: true}}
			return drain(client.Get(s.url() + "/health"))
		})
		p.each((*server).kill)
	}
}
