package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

var newcomers = flag.Bool("newcomers", false, "measure how long new clients and health probes wait for a busy server")

// crowd is the number of clients that keep the server busy, and also the number that connect
// simultaneously, as when three kube-apiservers restart.
const crowd = 200

// crowds is the number of bursts of new clients that each server receives per round.
const crowds = 5

// waits contains latencies in milliseconds: of the last client in each burst, of the slowest probe
// during each burst, and of probes between bursts.
type waits struct{ last, probeInCrowd, probe []float64 }

func measureNewcomers(size sizes) error {
	// kine has no /livez.
	selected, err := choose(slices.DeleteFunc(systems(), func(s system) bool { return s.database || isKine(s) }))
	if err != nil {
		return err
	}
	all := make([]waits, len(selected))
	for range *rounds {
		for n, s := range selected {
			if err := all[n].measure(s, size); err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
		}
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n\nTimes are median / maximum. Ratios to %s are in parentheses.\n\n", machine(), selected[0].name)
	writeHeader(&text, namesOf(selected)...)
	for _, row := range []struct {
		title string
		of    func(waits) []float64
	}{
		{fmt.Sprintf("first answer of the last of %d new clients", crowd), func(w waits) []float64 { return w.last }},
		{"slowest health probe meanwhile", func(w waits) []float64 { return w.probeInCrowd }},
		{"health probe without new clients", func(w waits) []float64 { return w.probe }},
	} {
		fmt.Fprintf(&text, "| %s |", row.title)
		for _, w := range all {
			values := row.of(w)
			fmt.Fprintf(&text, " %.0f / %.0f ms (%.2f) |", middle(values), slices.Max(values), middle(values)/middle(row.of(all[0])))
		}
		text.WriteString("\n")
	}
	return report(text.String())
}

func middle(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

func (w *waits) measure(s system, size sizes) error {
	i, _, err := open(s)
	if err != nil {
		return err
	}
	defer i.close()
	if _, err := i.loadFor(15, "create", "/warm/", crowd, 10*size.ops, 0, 256); err != nil {
		return err
	}
	busy := i.loadCommand("-workloads", "create", "-prefix", "/busy/", "-clients", strconv.Itoa(crowd), "-n", "2000000", "-value", "256")
	if err := busy.Start(); err != nil {
		return err
	}
	defer func() { _, _ = busy.Process.Kill(), busy.Wait() }()
	for range crowds {
		for range 5 {
			time.Sleep(200 * time.Millisecond)
			took, err := i.probe()
			if err != nil {
				return err
			}
			w.probe = append(w.probe, took)
		}
		if err := w.crowd(i); err != nil {
			return err
		}
	}
	return nil
}

// crowd connects a burst of new clients that each write a key, and runs health probes until all of
// them have received a response.
func (w *waits) crowd(i *instance) error {
	took, failures := make([]float64, crowd), make([]error, crowd+1)
	measured := make(chan struct{})
	defer close(measured)
	var answered sync.WaitGroup
	began := time.Now()
	for n := range crowd {
		answered.Add(1)
		go func() {
			c, err := i.dial()
			if err == nil {
				defer c.Close()
				ctx, cancel := context.WithTimeout(context.Background(), stopMax)
				defer cancel()
				_, err = c.Put(ctx, "/new/"+strconv.Itoa(n), "hello")
			}
			took[n], failures[n] = time.Since(began).Seconds()*1000, err
			answered.Done()
			<-measured
		}()
	}
	done, stop := context.WithCancel(context.Background())
	go func() { answered.Wait(); stop() }()
	slowest := 0.0
	for done.Err() == nil && failures[crowd] == nil {
		var probe float64
		probe, failures[crowd] = i.probe()
		slowest = max(slowest, probe)
	}
	<-done.Done()
	w.last, w.probeInCrowd = append(w.last, slices.Max(took)), append(w.probeInCrowd, slowest)
	return errors.Join(failures...)
}

// probe requests /livez over a new connection, as the kubelet does.
func (i *instance) probe() (float64, error) {
	transport, scheme := &http.Transport{DisableKeepAlives: true}, "http://"
	if issuer != nil {
		transport.TLSClientConfig, scheme = issuer.trust.Clone(), "https://"
	}
	began := time.Now()
	answer, err := (&http.Client{Transport: transport, Timeout: stopMax}).Get(scheme + i.address + "/livez")
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	if _, err = io.Copy(io.Discard, answer.Body); err == nil && answer.StatusCode != http.StatusOK {
		err = fmt.Errorf("/livez: %s", answer.Status)
	}
	return time.Since(began).Seconds() * 1000, err
}
