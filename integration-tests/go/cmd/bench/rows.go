package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"sync"
)

// rows is a CSV file with one row for each data point of each system. It can be read while it is
// still being written.
type rows struct {
	mutex  sync.Mutex
	file   *os.File
	writer *csv.Writer
}

var columns = []string{"system", "seconds", "memory_mib", "memory_largest_member_mib", "anonymous_mib", "disk_mib",
	"updates", "update_p50_ms", "update_p99_ms", "update_longest_ms", "pages", "page_p50_ms", "page_p99_ms", "page_longest_ms",
	"events", "event_p50_ms", "event_p99_ms", "event_longest_ms", "sent_late_p99_ms", "sent_late_longest_ms", "collecting_s", "refused", "failed"}

func createRows(path string) (*rows, error) {
	file, err := os.Create(path)
	if err != nil {
		return nil, err
	}
	r := &rows{file: file, writer: csv.NewWriter(file)}
	return r, r.writeAll(columns)
}

func (r *rows) write(system string, m moment) error {
	record := []string{system}
	add := func(decimals int, numbers ...float64) {
		for _, n := range numbers {
			record = append(record, strconv.FormatFloat(n, 'f', decimals, 64))
		}
	}
	add(0, m.Seconds, m.memory, m.largest, m.anonymous, m.disk)
	for _, a := range []answers{m.Updates, m.Lists, m.Events} {
		add(0, float64(a.Ops))
		add(2, a.P50Ms, a.P99Ms, a.MaxMs)
	}
	add(2, m.Late.P99Ms, m.Late.MaxMs, m.collecting)
	add(0, float64(m.Refused), float64(m.Errors))
	return r.writeAll(record)
}

// readHistories reads the columns that the plot needs from the given CSV files.
func readHistories(paths []string) ([]*history, error) {
	var histories []*history
	for _, path := range paths {
		file, err := os.Open(path)
		if err != nil {
			return nil, err
		}
		records, err := csv.NewReader(file).ReadAll()
		file.Close()
		if err != nil {
			return nil, fmt.Errorf("%s: %w", path, err)
		}
		for _, record := range records[min(1, len(records)):] {
			number := func(column string) float64 {
				n, failed := strconv.ParseFloat(record[slices.Index(columns, column)], 64)
				err = errors.Join(err, failed)
				return n
			}
			if len(histories) == 0 || histories[len(histories)-1].name != record[0] {
				histories = append(histories, &history{name: record[0]})
			}
			h := histories[len(histories)-1]
			h.moments = append(h.moments, moment{Seconds: number("seconds"), memory: number("memory_mib"), Updates: answers{MaxMs: number("update_longest_ms")}})
			if err != nil {
				return nil, fmt.Errorf("%s: %w", path, err)
			}
		}
	}
	return histories, nil
}

func (r *rows) writeAll(record []string) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	if err := r.writer.Write(record); err != nil {
		return err
	}
	r.writer.Flush()
	return r.writer.Error()
}
