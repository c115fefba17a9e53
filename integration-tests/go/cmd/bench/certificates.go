package main

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"
)

// keyBits is the size of the RSA keys that kubeadm generates.
const keyBits = 2048

// authority is a CA that issues three certificates: server, peer and client. Each is stored in a
// directory of the same name.
type authority struct {
	folder string
	own    *x509.Certificate
	key    *rsa.PrivateKey
	trust  *tls.Config // the TLS configuration for clients, including the client certificate
	serial int64
}

// issuer is the CA for mutual TLS. It is nil unless -tls is set.
var issuer *authority

func newAuthority() (*authority, error) {
	folder, err := os.MkdirTemp(scratch, "certificates-")
	if err != nil {
		return nil, err
	}
	a := &authority{folder: folder}
	if a.key, err = rsa.GenerateKey(rand.Reader, keyBits); err != nil {
		return nil, err
	}
	a.own = &x509.Certificate{Subject: pkix.Name{CommonName: "bench"}, IsCA: true, BasicConstraintsValid: true,
		KeyUsage: x509.KeyUsageCertSign}
	encoded, err := a.sign(a.own, a.key)
	if err != nil {
		return nil, err
	}
	if a.own, err = x509.ParseCertificate(encoded); err != nil {
		return nil, err
	}
	err = errors.Join(os.WriteFile(a.file("ca.pem"), block("CERTIFICATE", encoded), 0o600), a.issue("client"), a.issue("peer"), a.renew())
	if err != nil {
		return nil, err
	}
	client, err := tls.LoadX509KeyPair(a.file("client/cert.pem"), a.file("client/key.pem"))
	a.trust = &tls.Config{RootCAs: x509.NewCertPool(), Certificates: []tls.Certificate{client}}
	a.trust.RootCAs.AddCert(a.own)
	return a, err
}

func (a *authority) file(name string) string { return filepath.Join(a.folder, name) }

func (a *authority) sign(template *x509.Certificate, key *rsa.PrivateKey) ([]byte, error) {
	a.serial++
	template.SerialNumber = big.NewInt(a.serial)
	template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(30*24*time.Hour)
	return x509.CreateCertificate(rand.Reader, template, a.own, &key.PublicKey, a.key)
}

// renew replaces the servers' certificate.
func (a *authority) renew() error { return a.issue("server") }

// issue writes a certificate and its key atomically, in the same way as a Kubernetes volume: by
// replacing a symbolic link to their directory.
func (a *authority) issue(name string) error {
	key, err := rsa.GenerateKey(rand.Reader, keyBits)
	if err != nil {
		return err
	}
	certificate, err := a.sign(&x509.Certificate{Subject: pkix.Name{CommonName: name},
		IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)}, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageKeyEncipherment,
		// etcd's gateway connects to its own server as a client, using the server's certificate.
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth}}, key)
	if err != nil {
		return err
	}
	encoded, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return err
	}
	serial := strconv.FormatInt(a.serial, 10)
	folder := a.file(serial)
	return errors.Join(os.Mkdir(folder, 0o700),
		os.WriteFile(filepath.Join(folder, "cert.pem"), block("CERTIFICATE", certificate), 0o600),
		os.WriteFile(filepath.Join(folder, "key.pem"), block("PRIVATE KEY", encoded), 0o600),
		os.Symlink(serial, a.file("next")), os.Rename(a.file("next"), a.file(name)))
}

func block(kind string, content []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: content})
}

// serve returns a server's command line with mutual TLS enabled for clients.
func (a *authority) serve(s system, command []string, address string) []string {
	certificate, key := a.file("server/cert.pem"), a.file("server/key.pem")
	command = append(withHTTPS(command, address), "--trusted-ca-file="+a.file("ca.pem"))
	if isKine(s) {
		return append(command, "--server-cert-file="+certificate, "--server-key-file="+key)
	}
	return append(command, "--cert-file="+certificate, "--key-file="+key, "--client-cert-auth")
}

// join returns a member's command line with mutual TLS enabled for peers.
func (a *authority) join(command, peers []string) []string {
	for _, peer := range peers {
		command = withHTTPS(command, peer)
	}
	return append(command, "--peer-cert-file="+a.file("peer/cert.pem"), "--peer-key-file="+a.file("peer/key.pem"),
		"--peer-trusted-ca-file="+a.file("ca.pem"), "--peer-client-cert-auth")
}

func withHTTPS(command []string, address string) []string {
	var secured []string
	for _, argument := range command {
		secured = append(secured, strings.ReplaceAll(argument, "http://"+address, "https://"+address))
	}
	return secured
}

// clientFlags returns the TLS flags, which are the same for the load generator and etcdctl.
func (a *authority) clientFlags() []string {
	return []string{"--cacert=" + a.file("ca.pem"), "--cert=" + a.file("client/cert.pem"), "--key=" + a.file("client/key.pem")}
}

// shownAt reports whether the server presents the latest certificate on new connections.
func (a *authority) shownAt(address string) (bool, error) {
	connection, err := tls.Dial("tcp", address, a.trust)
	if err != nil {
		return false, err
	}
	defer connection.Close()
	return connection.ConnectionState().PeerCertificates[0].SerialNumber.Int64() == a.serial, nil
}
