package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// sample is one measurement: a rate with latencies, or a single number.
type sample struct{ value, p50, p99 float64 }

// results contains the samples of all rounds, keyed by metric and then by system.
type results map[string]map[string][]sample

func (r results) add(measure, system string, s sample) {
	if r[measure] == nil {
		r[measure] = map[string][]sample{}
	}
	r[measure][system] = append(r[measure][system], s)
}

// settle is how long a server is given to settle before its memory usage is read.
const settle = 10 * time.Second

// warmSeconds is the time limit for each warm-up workload. It is long enough for JIT compilation,
// and keeps a slow store from delaying the run.
const warmSeconds = 12

// loadSeconds is the time limit for each measured workload.
const loadSeconds = 60

func measureRequests(s system, size sizes, r results) error {
	i, ready, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	r.add("ready", s.name, sample{value: ready.Seconds() * 1000})

	if _, err = i.load("fill", "/registry/memory/", 64, 0, size.memoryKeys, 1024); err != nil {
		return err
	}
	time.Sleep(settle)
	memory, err := i.memory()
	if err != nil {
		return err
	}
	r.add("memory", s.name, sample{value: memory})

	if _, err = i.loadFor(warmSeconds, "create,update,get,delete", "/registry/warm/", 64, size.warm, 0, 1024); err != nil {
		return err
	}
	if _, err = i.load("watch", "/registry/warmfan/", 64, size.watched, 0, 1024); err != nil {
		return err
	}
	lines, err := i.load("create,update,get,delete", "/registry/load/", 64, size.ops, 0, 1024)
	if err != nil {
		return err
	}
	for _, line := range lines {
		r.add(line.Workload+"-64", s.name, sample{line.OpsPerSec, line.P50Ms, line.P99Ms})
	}
	for _, clients := range []int{8, 1} {
		id := fmt.Sprintf("create-%d", clients)
		if lines, err = i.load("create", "/registry/"+id+"/", clients, clients*size.lone, 0, 1024); err != nil {
			return err
		}
		r.add(id, s.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
	}
	if lines, err = i.load("watch", "/registry/fan/", 64, size.watched, 0, 1024); err != nil {
		return err
	}
	r.add("watch", s.name, sample{lines[0].OpsPerSec, lines[0].P50Ms, lines[0].P99Ms})
	return nil
}

func measureManyKeys(s system, size sizes, r results) error {
	i, _, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	before, err := i.disk()
	if err != nil {
		return err
	}
	if _, err = i.load("fill", "/registry/many/", 64, 0, size.keys, 512); err != nil {
		return err
	}
	after, err := i.disk()
	if err != nil {
		return err
	}
	r.add("disk", s.name, sample{value: after - before})
	lines, err := i.load("list,count", "/registry/many/", 16, size.reads, 0, 512)
	if err != nil {
		return err
	}
	for _, line := range lines {
		r.add(line.Workload, s.name, sample{line.OpsPerSec, line.P50Ms, line.P99Ms})
	}
	return nil
}

// line is the result that the load command prints for one workload.
type line struct {
	Workload   string  `json:"workload"`
	Errors     int     `json:"errors"`
	OpsPerSec  float64 `json:"opsPerSec"`
	P50Ms      float64 `json:"p50Ms"`
	P99Ms      float64 `json:"p99Ms"`
	FirstError string  `json:"firstError"`
}

// load runs the workloads for at most loadSeconds each. keys is the number of keys that the fill
// workload creates.
func (i *instance) load(workloads, prefix string, clients, n, keys, value int) ([]line, error) {
	return i.loadFor(loadSeconds, workloads, prefix, clients, n, keys, value)
}

func (i *instance) loadFor(seconds int, workloads, prefix string, clients, n, keys, value int) ([]line, error) {
	return i.runLoad("-workloads", workloads, "-prefix", prefix, "-clients", strconv.Itoa(clients), "-n", strconv.Itoa(max(n, 1)), "-keys", strconv.Itoa(keys),
		"-value", strconv.Itoa(value), "-seconds", strconv.Itoa(seconds))
}

// runLoad runs the load command, and returns one result for each workload named by the -workloads
// argument.
func (i *instance) runLoad(arguments ...string) ([]line, error) {
	workloads := arguments[slices.Index(arguments, "-workloads")+1]
	command := i.loadCommand(arguments...)
	var errors bytes.Buffer
	command.Stderr = &errors
	began := time.Now()
	output, err := command.Output()
	if err != nil {
		return nil, fmt.Errorf("load %s: %w\n%s%s", workloads, err, output, errors.String())
	}
	fmt.Fprintf(os.Stderr, "bench:   %s, %.0f s\n", workloads, time.Since(began).Seconds())
	var lines []line
	for scanner := bufio.NewScanner(bytes.NewReader(output)); scanner.Scan(); {
		var l line
		if err := json.Unmarshal(scanner.Bytes(), &l); err != nil {
			return nil, fmt.Errorf("load printed %q: %w", scanner.Text(), err)
		}
		if l.Errors > 0 {
			return nil, fmt.Errorf("%s: %d operations failed; first error: %s", l.Workload, l.Errors, l.FirstError)
		}
		lines = append(lines, l)
	}
	if want := strings.Count(workloads, ",") + 1; len(lines) != want {
		return nil, fmt.Errorf("load %s printed %d lines", workloads, len(lines))
	}
	return lines, nil
}

func (i *instance) loadCommand(arguments ...string) *exec.Cmd {
	arguments = append(arguments, "-endpoint", i.address)
	if issuer != nil {
		arguments = append(arguments, issuer.clientFlags()...)
	}
	command := exec.Command(filepath.Join(*bin, "load"), arguments...)
	command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	return command
}

// memory returns the resident memory of the server process in MiB, excluding any database server.
func (i *instance) memory() (float64, error) { return i.status("VmRSS:") }

// status returns a memory field from the server's /proc/PID/status, in MiB.
func (i *instance) status(name string) (float64, error) {
	kib, err := i.procNumber("status", name)
	return kib / 1024, err
}

// procNumber returns the value of the named field in a file under the server's /proc/PID directory.
func (i *instance) procNumber(file, name string) (float64, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/%s", i.server.command.Process.Pid, file))
	if err != nil {
		return 0, err
	}
	for row := range strings.Lines(string(text)) {
		if fields := strings.Fields(row); len(fields) > 1 && fields[0] == name {
			return strconv.ParseFloat(fields[1], 64)
		}
	}
	return 0, fmt.Errorf("no %s in %s", name, text)
}

// tick is the unit in which Linux reports the CPU time of a process.
const tick = 10 * time.Millisecond

// processor returns the CPU time that the server process has used.
func (i *instance) processor() (time.Duration, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", i.server.command.Process.Pid))
	if err != nil {
		return 0, err
	}
	// Fields are counted from the end of the process name, which may contain spaces. The 12th and
	// 13th are the user and system time.
	fields := strings.Fields(string(text[bytes.LastIndexByte(text, ')')+1:]))
	program, err := strconv.Atoi(fields[11])
	kernel, err2 := strconv.Atoi(fields[12])
	return time.Duration(program+kernel) * tick, errors.Join(err, err2)
}

// collecting returns the server's total garbage collection pause time in seconds. G1 and Go also
// collect concurrently, but neither includes that time.
func (i *instance) collecting() (float64, error) {
	client, scheme := http.Client{Timeout: startMax}, "http://"
	if issuer != nil {
		client.Transport, scheme = &http.Transport{TLSClientConfig: issuer.trust, DisableKeepAlives: true}, "https://"
	}
	response, err := client.Get(scheme + i.address + "/metrics")
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		for _, name := range []string{"jvm_gc_seconds_total ", "go_gc_duration_seconds_sum "} {
			if number, found := strings.CutPrefix(lines.Text(), name); found {
				return strconv.ParseFloat(number, 64)
			}
		}
	}
	return 0, fmt.Errorf("%s/metrics has no garbage collection metric: %s", i.address, response.Status)
}

// wal returns the amount of WAL that PostgreSQL has written, in MiB and in whole segments. Recycled
// segments are renamed before they are used, so the current segment is the most recently modified
// one.
func (i *instance) wal() (float64, error) {
	const segmentMiB, segmentsPerFile = 16, 256
	entries, err := os.ReadDir(filepath.Join(i.data(), "pg_wal"))
	var newest time.Time
	var segments float64
	for _, entry := range entries {
		var timeline, high, low uint32
		_, unnamed := fmt.Sscanf(entry.Name(), "%8x%8x%8x", &timeline, &high, &low)
		if info, gone := entry.Info(); unnamed == nil && gone == nil && info.ModTime().After(newest) {
			newest, segments = info.ModTime(), float64(high*segmentsPerFile+low)
		}
	}
	return segments * segmentMiB, err
}

// disk returns the store's disk usage in MiB, including logs and free space within files.
func (i *instance) disk() (float64, error) {
	var blocks int64
	err := filepath.WalkDir(i.data(), func(path string, entry fs.DirEntry, err error) error {
		if os.IsNotExist(err) {
			return nil // the database deleted the file during the walk
		}
		if err != nil || entry.IsDir() {
			return err
		}
		size, err := diskBytes(path)
		blocks += size
		return err
	})
	return float64(blocks) / (1 << 20), err
}
