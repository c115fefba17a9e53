package main

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOnlyDirectoriesOfExitedRunsAreDeleted(t *testing.T) {
	parent := t.TempDir()
	// Linux never assigns a process ID above 2^22.
	stays := map[string]bool{"run-1": true, "run-notes": true, "9999999": true, "run-9999999": false}
	for name := range stays {
		if err := os.MkdirAll(filepath.Join(parent, name, "data"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := makeScratch(parent); err != nil {
		t.Fatal(err)
	}
	for name, want := range stays {
		if _, err := os.Stat(filepath.Join(parent, name)); (err == nil) != want {
			t.Errorf("%s: %v", name, err)
		}
	}
}
