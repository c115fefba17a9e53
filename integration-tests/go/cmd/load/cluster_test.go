package main

import (
	"testing"
	"time"
)

func TestAClusterHoldsOnlyWithinEveryLimit(t *testing.T) {
	if line := (clusterLine{Latencies: figures{P99Ms: 99, MaxMs: 5000}, BehindMs: 999}); !line.holds() {
		t.Errorf("%+v doesn't hold", line)
	}
	for _, line := range []clusterLine{{Latencies: figures{P99Ms: 100}}, {BehindMs: 1000}, {Failed: 1}, {Skipped: 1}} {
		if line.holds() {
			t.Errorf("%+v holds", line)
		}
	}
}

func TestOnlyOldPodsAreDeleted(t *testing.T) {
	var c cluster
	start := time.Now()
	for _, step := range []struct {
		key     string
		after   time.Duration
		deleted string
	}{{"a", 0, ""}, {"b", *podLife / 2, ""}, {"c", *podLife, "a"}, {"d", *podLife, ""}, {"e", 2 * *podLife, "b"}} {
		old, ended := c.rotate(pod{key: step.key, bound: start.Add(step.after)})
		if ended != (step.deleted != "") || ended && old.key != step.deleted {
			t.Errorf("pod %s: oldest %q, ended %t; want %q", step.key, old.key, ended, step.deleted)
		}
	}
}
