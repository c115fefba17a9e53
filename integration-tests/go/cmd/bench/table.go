package main

import (
	"bufio"
	"debug/buildinfo"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"syscall"
	"time"
)

// row describes one metric in a table.
type row struct{ id, title, unit string }

// measures lists the metrics in table order. For those without latencies, lower is better.
var measures = []row{
	{"create-64", "create, 64 clients", "/s"},
	{"update-64", "update, 64 clients", "/s"},
	{"get-64", "get, 64 clients", "/s"},
	{"delete-64", "delete, 64 clients", "/s"},
	{"create-8", "create, 8 clients", "/s"},
	{"create-1", "create, 1 client", "/s"},
	{"compacted-update-64", "update, 64 clients, a compaction each second", "/s"},
	{"pruned-compacted-update-64", "pruning that is left then", "ms"},
	{"compacted-delete-64", "delete, 64 clients, a compaction each second", "/s"},
	{"pruned-compacted-delete-64", "pruning that is left then", "ms"},
	{"compacted-update-1", "update, 1 client, a compaction each second", "/s"},
	{"list", "list, pages of 500", "/s"},
	{"count", "count of all keys", "/s"},
	{"watch", "events to 100 watchers", "/s"},
	{"memory", "memory of the server", "MiB"},
	{"anonymous", "anonymous memory", "MiB"},
	{"idle-processor", "processor time", "ms/s"},
	{"written", "written to the disk a day", "MiB"},
	{"restore", "restore, from a snapshot or from the archive", "ms"},
	{"disk", "disk", "MiB"},
	{"ready", "start to ready, empty", "ms"},
	{"restart", "restart, until the first read", "ms"},
	{"apiserver-ready", "start of a kube-apiserver", "ms"},
	{"apiserver-peak", "peak anonymous memory in its first minute", "MiB"},
	{"small-create", "the first 20,000 creates of 1 KiB, 64 clients", "/s"},
	{"small-list", "then lists of 10 MB, 1 client", "/s"},
	{"small-peak", "peak anonymous memory during both", "MiB"},
}

func table(selected []system, size sizes, r results) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n", machine())
	fmt.Fprintf(&b, "Values are 1 KiB. The store is preloaded with %d such keys, and memory is measured with those keys stored. "+
		"The list, count and disk rows use %d keys of 512 B. Results are medians of %d rounds; latencies are p50 / p99. "+
		"Ratios to etcd are in parentheses. Every commit is synced to disk; kine over SQLite runs with _synchronous=FULL, "+
		"which is not its default. The database server's memory is not included.\n\n",
		size.memoryKeys, size.keys, *rounds)
	writeRows(&b, selected, r, "etcd")
	return b.String()
}

// report prints a table, and also writes it to the file given by -out.
func report(text string) error {
	fmt.Print(text)
	if *out != "" {
		return os.WriteFile(*out, []byte(text), 0o644)
	}
	return nil
}

// writeRows writes a table with a column for each system. Ratios are relative to the system named
// base.
func writeRows(b *strings.Builder, selected []system, r results, base string) {
	writeHeader(b, namesOf(selected)...)
	for _, m := range measures {
		if r[m.id] != nil {
			writeRow(b, m.title, namesOf(selected), func(name string) string { return cell(r[m.id][name], r[m.id][base], m.unit) })
		}
	}
}

// writeHeader writes a table's header. The first column has no title.
func writeHeader(b *strings.Builder, titles ...string) {
	fmt.Fprintf(b, "| | %s |\n|---|%s\n", strings.Join(titles, " | "), strings.Repeat("---|", len(titles)))
}

// writeRow writes a row that consists of a title and one cell for each system.
func writeRow(b *strings.Builder, title string, names []string, cellOf func(name string) string) {
	cells := []string{title}
	for _, name := range names {
		cells = append(cells, cellOf(name))
	}
	writeCells(b, cells...)
}

func writeCells(b *strings.Builder, cells ...string) {
	fmt.Fprintf(b, "| %s |\n", strings.Join(cells, " | "))
}

func cell(own, base []sample, unit string) string {
	if len(own) == 0 {
		return nothing
	}
	value := median(own, func(s sample) float64 { return s.value })
	text := fmt.Sprintf("%.0f %s", value, unit)
	if unit == "ms/s" {
		text = fmt.Sprintf("%.1f %s", value, unit)
	}
	if unit == "/s" {
		text = fmt.Sprintf("%.0f%s, %.2f / %.2f ms", value, unit,
			median(own, func(s sample) float64 { return s.p50 }), median(own, func(s sample) float64 { return s.p99 }))
	}
	if len(base) > 0 {
		text += fmt.Sprintf(" (%.2f)", value/median(base, func(s sample) float64 { return s.value }))
	}
	return text
}

func median(samples []sample, of func(sample) float64) float64 {
	values := make([]float64, len(samples))
	for i, s := range samples {
		values[i] = of(s)
	}
	slices.Sort(values)
	middle := len(values) / 2
	if len(values)%2 == 1 {
		return values[middle]
	}
	return (values[middle-1] + values[middle]) / 2
}

// machine describes when, on which hardware and with which versions the results were measured.
func machine() string {
	mode := ""
	if *secure {
		mode = " Mutual TLS with RSA 2048."
	}
	if *quick {
		mode += " **This was a quick run, so the results are not meaningful.**"
	}
	rowan := commitOf(*root)
	if *earlier != "" {
		rowan += ", before " + commitOf(*earlier)
	}
	kine := ""
	if *minutes == 0 && !*three && !*keeping && !*console && !*backingUp && !*newcomers && !*smallMachine && !*restart && !*wholeAPI && !*commands {
		kine = "kine " + module("kine") + ", "
	}
	return fmt.Sprintf("Measured %s on %d cores of %s, Linux %s. Rowan %s, etcd %s, %s%s.%s",
		time.Now().UTC().Format(time.DateOnly), runtime.NumCPU(), cpu(), first("uname", "-r"), rowan, module("etcd"), kine,
		first(filepath.Join(*postgres, "postgres"), "--version"), mode)
}

func commitOf(folder string) string {
	return first("git", "-C", folder, "rev-parse", "--short", "HEAD")
}

// first returns the first line of a command's output, or "unknown".
func first(name string, arguments ...string) string {
	output, err := exec.Command(name, arguments...).Output()
	line, _, _ := strings.Cut(strings.TrimSpace(string(output)), "\n")
	if err != nil || line == "" {
		return "unknown"
	}
	return line
}

// module returns the version of the Go module that a binary was built from.
func module(program string) string {
	info, err := buildinfo.ReadFile(filepath.Join(*bin, program))
	if err != nil {
		return "unknown"
	}
	for _, dep := range append(info.Deps, &info.Main) {
		if strings.HasPrefix(info.Path+"/", dep.Path+"/") {
			return dep.Version
		}
	}
	return "unknown"
}

func cpu() string {
	file, err := os.Open("/proc/cpuinfo")
	if err != nil {
		return "unknown"
	}
	defer file.Close()
	for scanner := bufio.NewScanner(file); scanner.Scan(); {
		if name, found := strings.CutPrefix(scanner.Text(), "model name\t: "); found {
			return name
		}
	}
	return "unknown"
}

func diskBytes(path string) (int64, error) {
	var stat syscall.Stat_t
	err := syscall.Lstat(path, &stat)
	if err == syscall.ENOENT {
		return 0, nil
	}
	return stat.Blocks * 512, err
}
