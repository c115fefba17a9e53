package main

import (
	"fmt"
	"strings"
	"time"
)

// nothing is the placeholder for a value that is missing because the run stopped early.
const nothing = "–"

// soakTable returns a table with a row for each system.
func soakTable(histories []*history) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n", machine())
	fmt.Fprintf(&b, "The load is %d updates per second for %d minutes, on %d keys of %d B, with %d watchers. "+
		"Latencies are p50 / p99 / maximum, "+
		"measured from each request's scheduled time. They exclude the first minute, whose maximum has its own column. "+
		"Event latency is measured from when the update was sent. "+
		"Memory is the resident set size, excluding the database server, with the ratio to etcd in parentheses. "+
		"Unlike anonymous memory, it includes reclaimable pages of mapped files (etcd maps its entire database).",
		*rate, *minutes, *keys, *value, *watchers)
	if *limit > 0 {
		fmt.Fprintf(&b, " Each server ran in a cgroup limited to %d MiB.", *limit)
	}
	b.WriteString("\n\n")
	titles := []string{"", "memory at 1 minute"}
	if *minutes > 15 {
		titles = append(titles, "at 15 minutes")
	}
	titles = append(titles, "at the end", "anonymous at the end", "disk", "updates", "longest in the first minute", "pages of lists", "events at watchers", "refused", "failed")
	if *limit > 0 {
		titles = append(titles, "killed for want of memory")
	}
	fmt.Fprintf(&b, "| %s |\n%s|\n", strings.Join(titles, " | "), strings.Repeat("|---", len(titles)))
	for _, h := range histories {
		etcd := reference(h, histories)
		cells := []string{h.name, memoryCell(h, etcd, 1)}
		if *minutes > 15 {
			cells = append(cells, memoryCell(h, etcd, 15))
		}
		last := h.moments[len(h.moments)-1]
		cells = append(cells, memoryCell(h, etcd, min(*minutes, last.minutes())), fmt.Sprintf("%.0f MiB", last.anonymous), fmt.Sprintf("%.0f MiB", last.disk), latencies(h.total.Updates),
			fmt.Sprintf("%.0f ms", h.warm()), latencies(h.total.Lists), latencies(h.total.Events),
			fmt.Sprint(max(last.Refused, h.total.Refused)), fmt.Sprint(max(last.Errors, h.total.Errors)))
		if *limit > 0 {
			cells = append(cells, fmt.Sprint(h.kills))
		}
		fmt.Fprintf(&b, "| %s |\n", strings.Join(cells, " | "))
	}
	return b.String() + eventTable(histories)
}

// eventTable returns a table with a row for each event on each system, or an empty string if there
// were no events.
func eventTable(histories []*history) string {
	var b strings.Builder
	for _, h := range histories {
		for _, m := range h.marks {
			if b.Len() == 0 {
				fmt.Fprintf(&b, "\nMaximum latencies from the start of an event until %.0f s after its end. "+
					"The maxima for the %.0f s before the event are in parentheses.\n\n"+
					"| | event | at | took | update | page of a list | event at a watcher |\n|---|---|---|---|---|---|---|\n",
					aftermath.Seconds(), before.Seconds())
			}
			fmt.Fprintf(&b, "| %s | %s | %.1f min | %.1f s |", h.name, m.name, m.begin.Sub(h.start).Minutes(), m.end.Sub(m.begin).Seconds())
			for _, of := range []func(moment) answers{
				func(m moment) answers { return m.Updates },
				func(m moment) answers { return m.Lists },
				func(m moment) answers { return m.Events },
			} {
				fmt.Fprintf(&b, " %.0f ms (%.0f) |", h.longest(m.begin, m.end.Add(aftermath), of),
					h.longest(m.begin.Add(-before), m.begin.Add(-time.Second), of))
			}
			b.WriteString("\n")
		}
	}
	return b.String()
}

// reference returns the results of the etcd cluster with the same number of members, or nil if it
// wasn't measured.
func reference(h *history, histories []*history) *history {
	for _, other := range histories {
		if strings.HasPrefix(other.name, "etcd") && other.members == h.members {
			return other
		}
	}
	return nil
}

func memoryCell(h, etcd *history, minute int) string {
	m := h.at(minute)
	if m == nil {
		return nothing
	}
	text := fmt.Sprintf("%.0f MiB", m.memory)
	if etcd != nil && etcd.at(minute) != nil {
		text += fmt.Sprintf(" (%.2f)", m.memory/etcd.at(minute).memory)
	}
	if h.members > 1 {
		text += fmt.Sprintf(", largest member %.0f", m.largest)
	}
	return text
}

// at returns the first data point at or after the given minute, or nil if the run stopped earlier.
func (h *history) at(minute int) *moment {
	for i, m := range h.moments {
		if m.minutes() >= minute {
			return &h.moments[i]
		}
	}
	return nil
}

// minutes returns the number of whole minutes elapsed, allowing for a data point that arrives
// slightly early.
func (m moment) minutes() int { return int(m.Seconds+1) / 60 }

// warm returns the highest update latency in the first minute.
func (h *history) warm() float64 {
	longest := 0.0
	for _, m := range h.moments {
		if m.Seconds < 61 {
			longest = max(longest, m.Updates.MaxMs)
		}
	}
	return longest
}

func latencies(a answers) string {
	if a.Ops == 0 {
		return nothing
	}
	return fmt.Sprintf("%.1f / %.1f / %.0f ms", a.P50Ms, a.P99Ms, a.MaxMs)
}
