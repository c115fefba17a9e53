package main

import "testing"

func TestOnlyEtcdctlsLastLineIsTheVerdict(t *testing.T) {
	for output, want := range map[string]check{
		"PASS: Throughput is 997 writes/s\nPASS: Slowest request took 0.250000s\nPASS: Stddev is 0.002s\nPASS\n":          {true, true, 250, 997},
		"FAIL: Throughput too low: 812 writes/s\nSlowest request took too long: 4.500000s\nPASS: Stddev is 0.09s\nFAIL\n": {true, false, 4500, 812},
		"etcdctl: signal: killed\n": {},
	} {
		if got := parseCheck(output); got != want {
			t.Errorf("%q: got %+v; want %+v", output, got, want)
		}
	}
}
