package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	startMax = 5 * time.Minute
	stopMax  = time.Minute
)

// process is a server process, with a channel that receives its exit status.
type process struct {
	command *exec.Cmd
	ended   chan error
}

func start(name, log string, arguments []string) (*process, error) {
	file, err := os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	command := exec.Command(arguments[0], arguments[1:]...)
	// When it uses a database server, Rowan writes a state file to its working directory.
	command.Dir = filepath.Dir(log)
	command.Stdout, command.Stderr = file, file
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := command.Start(); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	p := &process{command: command, ended: make(chan error, 1)}
	go func() { p.ended <- command.Wait() }()
	return p, nil
}

func (p *process) stop(signal os.Signal) {
	_ = p.command.Process.Signal(signal)
	select {
	case <-p.ended:
	case <-time.After(stopMax):
		_ = p.command.Process.Kill()
		<-p.ended
	}
}

// instance is a running system, together with its directory, database and cgroup.
type instance struct {
	system    system
	folder    string
	address   string
	url       string // the database's URL
	dbAddress string
	db        *process
	server    *process
	group     *memoryGroup // set only with -memory
}

// open creates an empty store and starts the system on it. ready is the startup time.
func open(s system) (i *instance, ready time.Duration, err error) {
	folder, err := os.MkdirTemp(scratch, s.name+"-")
	if err != nil {
		return nil, 0, err
	}
	i = &instance{system: s, folder: folder}
	if err := os.Mkdir(i.data(), 0o700); err != nil {
		return nil, 0, err
	}
	if s.database {
		if err := i.startPostgres(); err != nil {
			i.close()
			return nil, 0, err
		}
	}
	if ready, err = i.startServer(); err != nil {
		i.close()
		return nil, 0, err
	}
	return i, ready, nil
}

func (i *instance) data() string { return filepath.Join(i.folder, "data") }

// startPostgres starts a PostgreSQL server with the default settings, so every commit is flushed to
// disk.
func (i *instance) startPostgres(flags ...string) error {
	database := i.data()
	prefix := []string{}
	if os.Geteuid() == 0 {
		prefix = append(prefix, "unshare", "--user") // PostgreSQL refuses to run as root
	}
	initdb := append(prefix, filepath.Join(*postgres, "initdb"), "-D", database, "-U", "postgres", "-A", "trust")
	if output, err := exec.Command(initdb[0], initdb[1:]...).CombinedOutput(); err != nil {
		return fmt.Errorf("initdb: %w\n%s", err, output)
	}
	address, err := freeAddress()
	if err != nil {
		return err
	}
	_, port, _ := net.SplitHostPort(address)
	i.dbAddress, i.url = address, postgresURL(address)
	command := append(prefix, filepath.Join(*postgres, "postgres"), "-D", database, "-p", port, "-c", "unix_socket_directories=")
	i.db, err = start("postgres", filepath.Join(i.folder, "postgres.log"), append(command, flags...))
	if err != nil {
		return err
	}
	return i.db.await(func() error {
		text, err := os.ReadFile(filepath.Join(i.folder, "postgres.log"))
		if err == nil && !strings.Contains(string(text), "database system is ready to accept connections") {
			err = fmt.Errorf("postgres is not ready:\n%s", text)
		}
		return err
	})
}

func postgresURL(address string) string {
	return "postgres://postgres@" + address + "/postgres?sslmode=disable"
}

// startServer starts the system on its existing data, and waits until it responds to a read.
func (i *instance) startServer() (time.Duration, error) {
	var err error
	if i.address, err = freeAddress(); err != nil {
		return 0, err
	}
	began := time.Now()
	if err := i.launch(); err != nil {
		return 0, err
	}
	err = i.awaitServing()
	return time.Since(began), err
}

// launch starts the server process without waiting for it, because a quorum member only serves once
// enough other members are running.
func (i *instance) launch() (err error) {
	command := i.system.command(i.data(), i.address, i.url)
	if *flooding {
		command = slices.Concat(command, floodFlags(i.system))
	}
	if issuer != nil {
		command = issuer.serve(i.system, command, i.address)
	}
	if *limit > 0 {
		if i.group == nil {
			if i.group, err = newMemoryGroup(i.system.name, *limit); err != nil {
				return err
			}
		}
		command = i.group.enter(command)
	}
	i.server, err = start(i.system.name, filepath.Join(i.folder, "server.log"), command)
	return err
}

// awaitServing waits until the server responds to a read.
func (i *instance) awaitServing() error {
	err := i.server.await(func() error {
		// Probe with plain TCP first, because gRPC backs off for a second or more after a refused
		// connection, which would inflate the startup time.
		connection, err := net.DialTimeout("tcp", i.address, time.Second)
		if err != nil {
			return err
		}
		connection.Close()
		return i.read()
	})
	if err != nil {
		text, _ := os.ReadFile(filepath.Join(i.folder, "server.log"))
		err = fmt.Errorf("%w\n%s", err, text)
	}
	return err
}

func (i *instance) dial() (*clientv3.Client, error) {
	config := clientv3.Config{Endpoints: []string{i.address}, Logger: zap.NewNop()}
	if issuer != nil {
		config.TLS = issuer.trust
	}
	return clientv3.New(config)
}

func (i *instance) read() error {
	c, err := i.dial()
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), startMax)
	defer cancel()
	_, err = c.Get(ctx, "/registry/ready")
	return err
}

func (p *process) await(ready func() error) error {
	for deadline := time.Now().Add(startMax); ; time.Sleep(5 * time.Millisecond) {
		err := ready()
		if err == nil {
			return nil
		}
		select {
		case end := <-p.ended:
			p.ended <- end
			return fmt.Errorf("ended: %v; %w", end, err)
		default:
		}
		if time.Now().After(deadline) {
			return err
		}
	}
}

// end returns an error if the server has exited unexpectedly.
func (i *instance) end() error {
	select {
	case end := <-i.server.ended:
		i.server.ended <- end
		return fmt.Errorf("the server exited: %v", end)
	default:
		return nil
	}
}

func (i *instance) stopServer() {
	if i.server != nil {
		i.server.stop(syscall.SIGTERM)
		i.server = nil
	}
}

func (i *instance) close() {
	i.stopServer()
	if i.group != nil {
		i.group.remove()
	}
	if i.db != nil {
		i.db.stop(syscall.SIGINT)
	}
	os.RemoveAll(i.folder)
}

func freeAddress() (string, error) {
	addresses, err := freeAddresses(1)
	if err != nil {
		return "", err
	}
	return addresses[0], nil
}

// freeAddresses returns count distinct addresses that are not in use.
func freeAddresses(count int) ([]string, error) {
	var addresses []string
	for range count {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return nil, err
		}
		defer listener.Close()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}
