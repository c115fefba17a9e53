package main

import (
	"bytes"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var console = flag.Bool("console", false, "measure the latency of console requests on a store with 1,000,000 keys")

// The number of namespaces that the keys are spread over, and the number of times that each view is
// requested.
const namespaces, repeats = 20, 15

type object = map[string]any

func podsOf(namespace int) string { return fmt.Sprintf("/registry/pods/team-%02d/", namespace) }

// measureConsole prints how long the server takes to return the first rows of each console view.
func measureConsole(size sizes) error {
	i, _, err := open(rowanWith("rowan-sqlite", "--history-retention=24h"))
	if err != nil {
		return err
	}
	defer i.close()
	past, key, err := i.fillWithPast(size.million / namespaces)
	if err != nil {
		return err
	}
	at, deleted, changed := object{"revision": past}, object{"namespace": "team-20"}, object{"namespace": "team-10"}
	quiet := object{"namespace": "team-05"}
	// The console's Changes and Deleted views hide these keys.
	var noise [][]byte
	for _, resource := range []string{"events", "leases", "masterleases", "peerserverleases"} {
		noise = append(noise, []byte("/registry/"+resource+"/"))
	}
	calm := func(filter object) object {
		all := object{"without_prefixes": noise}
		maps.Copy(all, filter)
		return all
	}
	var text strings.Builder
	fmt.Fprintf(&text, "%s\n\nThe store has %d keys. Each view is requested %d times.\n\n| view | first | median | longest |\n|---|---|---|---|\n",
		machine(), size.million, repeats)
	for _, view := range []struct {
		title, path string
		request     object
	}{
		{"store", "resources", object{}},
		{"keys", "range", page(nil)},
		{"keys of a namespace", "range", page(object{"filter": changed})},
		{"keys with a text that none has", "range", page(object{"filter": object{"containing": []byte("nowhere"), "ignore_case": true}})},
		{"a deleted namespace as it was", "range", page(object{"filter": deleted, "at": at})},
		{"changes of a key", "changes", object{"key": key, "limit": 100}},
		{"changes of a key, explained", "changes", object{"key": key, "limit": 100, "explain": true}},
		{"changes", "changes", page(object{"filter": calm(nil)})},
		{"changes of a namespace", "changes", page(object{"filter": calm(changed), "since": at})},
		{"changes of a namespace, explained", "changes", page(object{"filter": calm(changed), "since": at, "explain": true})},
		{"changes of a namespace that has long been quiet", "changes", page(object{"filter": calm(quiet)})},
		{"the chart", "activity", object{}},
		{"deleted", "changes", page(object{"filter": calm(nil), "deletions_only": true, "explain": true})},
		{"deleted in a namespace that lost nothing", "changes", page(object{"filter": calm(quiet), "deletions_only": true, "explain": true})},
	} {
		took, err := timesOf("http://"+i.address+"/v3/history/"+view.path, view.request)
		if err != nil {
			return fmt.Errorf("%s: %w", view.title, err)
		}
		sorted := slices.Sorted(slices.Values(took))
		fmt.Fprintf(&text, "| %s | %.0f ms | %.0f ms | %.0f ms |\n", view.title, took[0], sorted[repeats/2], sorted[repeats-1])
	}
	return report(text.String())
}

// page returns a request for the first page of all keys, with the given fields added.
func page(fields object) object {
	request := object{"key": []byte{0}, "range_end": []byte{0}, "limit": 100}
	maps.Copy(request, fields)
	return request
}

// fillWithPast populates the namespaces, plus an extra one. It then updates the middle namespace,
// deletes the extra one, and compacts. It returns the revision before these changes, and a key in
// the updated namespace.
func (i *instance) fillWithPast(keysEach int) (past int64, key []byte, err error) {
	for namespace := range namespaces + 1 {
		if _, err = i.load("fill", podsOf(namespace), 256, 0, keysEach, 512); err != nil {
			return 0, nil, err
		}
	}
	client, err := i.dial()
	if err != nil {
		return 0, nil, err
	}
	defer client.Close()
	first, err := client.Get(context.Background(), podsOf(namespaces/2), clientv3.WithPrefix(), clientv3.WithLimit(1))
	if err != nil {
		return 0, nil, err
	}
	if _, err = i.load("update", podsOf(namespaces/2), 64, keysEach, 0, 512); err != nil {
		return 0, nil, err
	}
	if _, err = i.load("delete", podsOf(namespaces), 64, keysEach, 0, 512); err != nil {
		return 0, nil, err
	}
	return first.Header.Revision, first.Kvs[0].Key, compact(client, clientv3.WithCompactPhysical())
}

// timesOf requests a view repeatedly, and returns the duration of each request in milliseconds.
func timesOf(url string, request object) ([]float64, error) {
	var took []float64
	for range repeats {
		began := time.Now()
		if err := search(url, maps.Clone(request)); err != nil {
			return nil, err
		}
		took = append(took, millis(time.Since(began)))
	}
	return took, nil
}

// search pages through the results as the console does, until a response contains rows or is the
// last page. If the rows are not on the first page, the console navigates to their page and
// requests it again, so search does too.
func search(url string, request object) error {
	for first := true; ; first = false {
		answer, err := post(url, request)
		if err == nil && answer["rows"] != nil && !first {
			_, err = post(url, request)
		}
		if err != nil || answer["rows"] != nil || answer["more"] == nil {
			return err
		}
		if next := answer["next_key"]; next != nil {
			request["key"] = next
		} else {
			request["before_revision"], request["before_key"] = answer["before_revision"], answer["before_key"]
		}
	}
}

func post(url string, request object) (answer object, err error) {
	body, err := json.Marshal(request)
	if err != nil {
		return nil, err
	}
	response, err := http.Post(url, "application/json", bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s (%v)", response.Status, text, err)
	}
	err = json.Unmarshal(text, &answer)
	return answer, err
}
