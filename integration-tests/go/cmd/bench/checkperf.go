package main

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// checkMax is the timeout for a check, in case the server stops responding. etcdctl writes for a
// minute, and then cleans up for at most 30 s.
const checkMax = 2 * time.Minute

var (
	slowestLine    = regexp.MustCompile(`Slowest request took (?:too long: )?([0-9.]+)s`)
	throughputLine = regexp.MustCompile(`Throughput (?:is|too low:) ([0-9]+) writes/s`)
)

// check is the result of etcdctl check perf. Its measurements are set only if the check finished.
type check struct {
	finished, passed           bool
	slowestMs, writesPerSecond float64
}

// checkPerf runs etcdctl check perf and returns its output without the progress bar. A failed check
// is returned as a result, not as an error.
func checkPerf(endpoints string) (string, error) {
	arguments := []string{"check", "perf", "--load=m", "--endpoints=" + endpoints, "--dial-timeout=30s"}
	if issuer != nil {
		arguments = append(arguments, issuer.clientFlags()...)
	}
	ctx, cancel := context.WithTimeout(context.Background(), unlessQuick(checkMax, 6*time.Second))
	defer cancel()
	command := exec.CommandContext(ctx, filepath.Join(*bin, "etcdctl"), arguments...)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// On timeout, etcdctl is interrupted instead of killed, so that it still prints its results.
	command.Cancel, command.WaitDelay = func() error { return command.Process.Signal(os.Interrupt) }, 10*time.Second
	output, err := command.Output()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		_, reason, _ := strings.Cut(string(failed.Stderr), "Error: ")
		return string(output) + reason + "etcdctl: " + failed.Error() + "\n", nil
	}
	if errors.Is(err, context.DeadlineExceeded) {
		err = nil
	}
	return string(output), err
}

func parseCheck(output string) check {
	slowest, throughput := slowestLine.FindStringSubmatch(output), throughputLine.FindStringSubmatch(output)
	if slowest == nil || throughput == nil {
		return check{}
	}
	slowestSeconds, _ := strconv.ParseFloat(slowest[1], 64)
	writes, _ := strconv.ParseFloat(throughput[1], 64)
	return check{true, strings.HasSuffix(output, "\nPASS\n"), slowestSeconds * 1000, writes}
}
