package main

import (
	"context"
	"flag"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var commands = flag.Bool("commands", false, "measure the duration of the commands, with 10,000 and 1,000,000 keys")

// lost is the prefix of a fiftieth of the keys that fillRandomKeys writes.
const lost = "/registry/configmaps/ns-01"

// step is something to time, and the title of its row.
type step struct {
	title string
	run   func() error
}

func program(title, path string, arguments ...string) step {
	return step{title, func() error {
		if output, err := exec.Command(path, arguments...).CombinedOutput(); err != nil {
			return fmt.Errorf("%w\n%s", err, output[max(0, len(output)-2000):])
		}
		return nil
	}}
}

func measureCommands(size sizes) error {
	var titles, counts []string
	took := map[string]map[string]string{}
	for _, keys := range []int{max(1000, size.million/100), size.million} {
		count := fmt.Sprintf("%d keys", keys)
		counts, titles, took[count] = append(counts, count), nil, map[string]string{}
		err := runCommands(keys, func(steps ...step) error {
			for _, s := range steps {
				began := time.Now()
				if err := s.run(); err != nil {
					return fmt.Errorf("%s: %w", s.title, err)
				}
				titles, took[count][s.title] = append(titles, s.title), fmt.Sprintf("%.2f s", time.Since(began).Seconds())
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\nValues are 512 B, and a fiftieth of the keys is deleted. Each command runs once, on SQLite.\n\n", machine())
	writeHeader(&b, counts...)
	for _, title := range titles {
		writeRow(&b, title, counts, func(count string) string { return took[count][title] })
	}
	return report(b.String())
}

// runCommands fills a store that has a history and a backup, and passes the commands to timed:
// first those that need the server, and then those that need it stopped.
func runCommands(keys int, timed func(...step) error) error {
	i, _, err := open(system{"rowan-sqlite", false, func(data, address, database string) []string {
		// With a quota, status would report that the load is about to fill the store.
		return append(backedUp.command(data, address, database), "--history-retention=24h", "--quota-backend-bytes=-1")
	}})
	if err != nil {
		return err
	}
	defer i.close()
	if err := i.fillAndDelete(keys); err != nil {
		return err
	}
	rowan, etcdutl := launcher(*root), filepath.Join(*bin, "etcdutl")
	path := func(name string) string { return filepath.Join(i.folder, name) }
	url := "http://" + i.address
	err = timed(
		program("`status`", rowan, "status", "--endpoints="+url),
		step{"the console's first page", func() error { return search(url+"/v3/history/resources", object{}) }},
		program("`history` of a namespace", rowan, "history", lost+"0/", "--endpoints="+url),
		program("`deleted`", rowan, "deleted", "/registry/", "--since=1h", "--endpoints="+url),
		program("`undelete`", rowan, "undelete", lost, "--prefix", "--write", "--endpoints="+url),
		program("`import` from a server", rowan, "import", "--from="+url, "--data-dir="+path("imported")))
	if err != nil {
		return err
	}
	i.stopServer()
	return timed(
		program("`export`", rowan, "export", path("snapshot"), "--data-dir="+i.data()),
		program("`restore` of a snapshot", rowan, "restore", path("snapshot"), "--data-dir="+path("restored")),
		program("`etcdutl snapshot restore`", etcdutl, "snapshot", "restore", path("snapshot"), "--data-dir="+path("etcd")),
		program("`restore` of an archive", rowan, "restore", archiveOf(i.data()), "--data-dir="+path("recovered")),
		program("`backup verify`", rowan, "backup", "verify", archiveOf(i.data())),
		program("`copy`", rowan, "copy", "sqlite://"+filepath.Join(i.data(), "rowan.db"), "sqlite://"+path("copy.db")))
}

// fillAndDelete leaves the deleted keys in the history, and waits for the backup to catch up.
func (i *instance) fillAndDelete(keys int) error {
	if err := i.fillRandomKeys(keys); err != nil {
		return err
	}
	client, err := i.dial()
	if err != nil {
		return err
	}
	defer client.Close()
	deleted, err := client.Delete(context.Background(), lost, clientv3.WithPrefix())
	if err != nil {
		return err
	}
	if _, err := client.Compact(context.Background(), deleted.Header.Revision, clientv3.WithCompactPhysical()); err != nil {
		return err
	}
	time.Sleep(backupInterval)
	return nil
}
