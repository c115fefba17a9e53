package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
)

const scratchPrefix = "run-"

// scratch is the directory for this run's stores and certificates. Its name contains the process
// ID.
var scratch string

// makeScratch creates the scratch directory. It also deletes the directories of interrupted runs,
// whose stores may occupy gigabytes.
func makeScratch(parent string) (string, error) {
	entries, err := os.ReadDir(parent)
	if err != nil {
		return "", fmt.Errorf("-work: %w", err)
	}
	for _, entry := range entries {
		if pid, found := strings.CutPrefix(entry.Name(), scratchPrefix); found && hasEnded(pid) {
			if err := os.RemoveAll(filepath.Join(parent, entry.Name())); err != nil {
				return "", err
			}
		}
	}
	folder := filepath.Join(parent, scratchPrefix+strconv.Itoa(os.Getpid()))
	return folder, os.MkdirAll(folder, 0o700)
}

func hasEnded(pid string) bool {
	_, notNumber := strconv.Atoi(pid)
	_, err := os.Stat("/proc/" + pid)
	return notNumber == nil && os.IsNotExist(err)
}
