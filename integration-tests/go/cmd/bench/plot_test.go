package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestAxesEndPastWhatTheyShow(t *testing.T) {
	for _, high := range []float64{1. / 60, 1, 7, 60, 332, 999, 1500} {
		if marks := even(high); marks[0] != 0 || marks[len(marks)-1] < high || len(marks) > 9 {
			t.Errorf("up to %g: %g", high, marks)
		}
	}
	if marks := powers(0, 1951); !slices.Equal(marks, []float64{.1, 1, 10, 100, 1000, 10000}) {
		t.Errorf("powers: %g", marks)
	}
}

func TestFilesOfSeveralRunsAreOnePlot(t *testing.T) {
	folder := t.TempDir()
	var paths []string
	for _, name := range []string{"etcd", "rowan-sqlite"} {
		path := filepath.Join(folder, name+".csv")
		r, err := createRows(path)
		if err != nil {
			t.Fatal(err)
		}
		for second := 10.; second <= 30; second += 10 {
			if err := r.write(name, moment{Seconds: second, memory: 7 * second, Updates: answers{MaxMs: 3}}); err != nil {
				t.Fatal(err)
			}
		}
		r.file.Close()
		paths = append(paths, path)
	}
	histories, err := readHistories(paths)
	if err != nil {
		t.Fatal(err)
	}
	if len(histories) != 2 || histories[1].name != "rowan-sqlite" || len(histories[1].moments) != 3 || histories[1].moments[2].memory != 210 {
		t.Errorf("%+v", histories)
	}
}

func TestSecondsWithoutAnAnswerAreDrawn(t *testing.T) {
	if text := plot(soakPanels, []*history{{name: "none"}, {name: "stalled", moments: make([]moment, 2)}}); strings.Contains(text, "NaN") {
		t.Error(text)
	}
}
