package main

import (
	"bytes"
	"io"
	"net"
	"os"
	"syscall"
	"time"
	"unsafe"
)

// chunksMax is the maximum number of queued reads per connection. That is 32 MiB, far more than is
// in flight during one round trip.
const chunksMax = 1024

// startRelay forwards connections to a target until the listener is closed. It delays responses by
// the full round-trip time. To a client this is the same as half of the delay in each direction,
// and it needs only half as many timers.
func startRelay(target string, roundTrip time.Duration) (net.Listener, error) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relay(client, target, roundTrip)
		}
	}()
	return listener, nil
}

// relay forwards one connection. On any error, it closes the client's connection.
func relay(client net.Conn, target string, roundTrip time.Duration) {
	defer client.Close()
	server, err := net.Dial("tcp", target)
	if err != nil {
		return
	}
	defer server.Close()
	go func() {
		_, _ = io.Copy(server, client)
		server.Close()
	}()
	copyLater(client, server, roundTrip)
}

// copyLater writes each chunk a fixed delay after it was read. It keeps reading during the delay,
// so that the delay doesn't limit throughput.
func copyLater(to io.Writer, from io.Reader, delay time.Duration) {
	timer, err := newTimer()
	if err != nil {
		return
	}
	defer timer.file.Close()
	type chunk struct {
		data []byte
		due  time.Time
	}
	chunks := make(chan chunk, chunksMax)
	go func() {
		defer close(chunks)
		for buffer := make([]byte, 32<<10); ; {
			n, err := from.Read(buffer)
			if err != nil {
				return
			}
			chunks <- chunk{bytes.Clone(buffer[:n]), time.Now().Add(delay)}
		}
	}()
	for c := range chunks {
		if err == nil {
			err = timer.sleep(time.Until(c.due))
		}
		if err == nil {
			_, err = to.Write(c.data)
		}
	}
}

// timer wraps a Linux timerfd. It is used because time.Sleep can be a millisecond late, and
// nanosleep would block one thread per connection.
type timer struct {
	descriptor uintptr
	file       *os.File
}

func newTimer() (timer, error) {
	const clockMonotonic = 1
	descriptor, _, errno := syscall.Syscall(syscall.SYS_TIMERFD_CREATE, clockMonotonic, syscall.O_NONBLOCK|syscall.O_CLOEXEC, 0)
	if errno != 0 {
		return timer{}, errno
	}
	return timer{descriptor, os.NewFile(descriptor, "timer")}, nil
}

func (t timer) sleep(d time.Duration) error {
	if d <= 0 {
		return nil
	}
	setting := struct{ interval, value syscall.Timespec }{value: syscall.NsecToTimespec(d.Nanoseconds())}
	if _, _, errno := syscall.Syscall6(syscall.SYS_TIMERFD_SETTIME, t.descriptor, 0, uintptr(unsafe.Pointer(&setting)), 0, 0, 0); errno != 0 {
		return errno
	}
	var expirations [8]byte
	_, err := t.file.Read(expirations[:])
	return err
}
