package main

import (
	"os"
	"testing"
)

func TestTheChartOfTheReadmeHasTheFiguresOfTheManual(t *testing.T) {
	table, _ := os.ReadFile("../../../../docs/performance.md")
	shown, _ := os.ReadFile("../../../../docs/performance.svg")
	if drawn, err := bars(string(table)); err != nil || drawn != string(shown) {
		t.Errorf("draw docs/performance.svg again with --bars: %v", err)
	}
}

func TestATableWithoutRatesIsRefused(t *testing.T) {
	if _, err := bars("| | etcd | rowan |\n| create, 64 clients | 1/s | fails |\n"); err == nil {
		t.Error("no error")
	}
}
