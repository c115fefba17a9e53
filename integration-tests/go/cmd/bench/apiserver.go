package main

import (
	"fmt"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// readyGap is the interval between readiness probes of a starting kube-apiserver. Each probe reads
// from the store.
const readyGap = 500 * time.Millisecond

// apiserver is a kube-apiserver that runs without any other Kubernetes component.
type apiserver struct {
	*process
	address string
	own     *authority // the CA that issued its certificate, whether or not -tls is set
}

// startApiserver starts a kube-apiserver and waits until it is ready. It uses the same flags as the
// tests; see cmd/kubecheck for an explanation.
func startApiserver(store *instance, own *authority) (*apiserver, error) {
	address, err := freeAddress()
	if err != nil {
		return nil, err
	}
	host, port, _ := net.SplitHostPort(address)
	key := own.file("server/key.pem")
	command := []string{filepath.Join(*bin, "kube-apiserver"), "--etcd-servers=http://" + store.address,
		"--bind-address=" + host, "--secure-port=" + port,
		"--advertise-address=192.0.2.1", // only recorded in the store, never dialed
		"--tls-cert-file=" + own.file("server/cert.pem"), "--tls-private-key-file=" + key,
		"--service-account-issuer=https://kubernetes.default.svc",
		"--service-account-key-file=" + key, "--service-account-signing-key-file=" + key,
		"--service-cluster-ip-range=10.0.0.0/24", "--authorization-mode=RBAC"}
	if issuer != nil {
		command = append(withHTTPS(command, store.address), "--etcd-cafile="+issuer.file("ca.pem"),
			"--etcd-certfile="+issuer.file("client/cert.pem"), "--etcd-keyfile="+issuer.file("client/key.pem"))
	}
	log := filepath.Join(store.folder, "kube-apiserver.log")
	p, err := start("kube-apiserver", log, command)
	if err != nil {
		return nil, err
	}
	a := &apiserver{p, address, own}
	err = p.await(func() error {
		time.Sleep(readyGap)
		return a.ready()
	})
	if err != nil {
		p.stop(os.Kill)
		text, _ := os.ReadFile(log)
		return nil, fmt.Errorf("kube-apiserver: %w\n%s", err, text[max(len(text)-4096, 0):])
	}
	return a, nil
}

// ready returns an error unless kube-apiserver passes its readiness checks, which include a check
// of the store.
func (a *apiserver) ready() error {
	client := http.Client{Timeout: stopMax, Transport: &http.Transport{TLSClientConfig: a.own.trust, DisableKeepAlives: true}}
	answer, err := client.Get("https://" + a.address + "/readyz")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusOK {
		return fmt.Errorf("kube-apiserver's /readyz: %s", answer.Status)
	}
	return nil
}
