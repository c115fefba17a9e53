package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

var wholeAPI = flag.Bool("api", false, "measure every part of the API; the arguments after -- are passed to the breadth command")

// measureAPI keeps all systems running, so that each operation is timed on all of them in turn.
func measureAPI() error {
	single := slices.DeleteFunc(systems(), isKine)
	all := subjects(single)
	for _, s := range single {
		if s.database {
			all = append(all, instancesOf(s))
		}
	}
	selected, err := choose(all, "etcd", "rowan-sqlite", "rowan-postgres")
	if err != nil {
		return err
	}
	arguments := unlessQuick(nil, []string{"-keys=2500", "-warm=0s", "-for=0s"})
	if issuer != nil {
		arguments = append(arguments, issuer.clientFlags()...)
	}
	arguments = append(arguments, flag.Args()...)
	for _, s := range selected {
		c, err := s.open()
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer c.close()
		arguments = append(arguments, s.name+"="+c.all().address)
	}
	var table strings.Builder
	breadth := exec.Command(filepath.Join(*bin, "breadth"), arguments...)
	breadth.Stdout, breadth.Stderr = io.MultiWriter(&table, os.Stderr), os.Stderr
	err = breadth.Run()
	return errors.Join(err, report(machine()+"\n\n"+table.String()))
}

// instancesOf returns three instances of a system, which share one database.
func instancesOf(s system) subject {
	return subject{strings.Replace(s.name, "-postgres", "-instances", 1), func() (*cluster, error) {
		shared, err := openShare(s, equals)
		if err != nil {
			return nil, err
		}
		return &cluster{folder: shared.folder, members: shared.servers, database: &shared.instance}, nil
	}}
}
