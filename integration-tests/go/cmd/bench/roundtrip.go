package main

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"net"
	"time"
)

// pingGap is the interval between round-trip measurements.
const pingGap = 20 * time.Millisecond

// roundTrip returns the median time, in milliseconds, that PostgreSQL takes to respond to a Sync
// message. It measures until the context is done.
func roundTrip(ctx context.Context, address string) (float64, error) {
	connection, err := net.Dial("tcp", address)
	if err != nil {
		return 0, err
	}
	defer connection.Close()
	const startup = "\x00\x03\x00\x00user\x00postgres\x00\x00" // protocol 3.0
	if err := exchange(connection, append(binary.BigEndian.AppendUint32(nil, uint32(4+len(startup))), startup...)); err != nil {
		return 0, err
	}
	var took []float64
	for len(took) == 0 || ctx.Err() == nil {
		time.Sleep(pingGap)
		began := time.Now()
		if err := exchange(connection, []byte("S\x00\x00\x00\x04")); err != nil {
			return 0, err
		}
		took = append(took, millis(time.Since(began)))
	}
	return middle(took), nil
}

// exchange sends a message, and reads the response up to and including ReadyForQuery.
func exchange(connection net.Conn, message []byte) error {
	_ = connection.SetDeadline(time.Now().Add(stopMax))
	_, err := connection.Write(message)
	var answer []byte
	for buffer := make([]byte, 1024); err == nil && !bytes.HasSuffix(answer, []byte("Z\x00\x00\x00\x05I")); {
		var n int
		n, err = connection.Read(buffer)
		answer = append(answer, buffer[:n]...)
	}
	if err != nil {
		return fmt.Errorf("round trip to PostgreSQL: %w after %q", err, answer)
	}
	return nil
}
