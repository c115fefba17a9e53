// Command rulecheck parses PromQL expressions from standard input, one per line, with Prometheus'
// own parser. It prints an error for each expression that is invalid or doesn't return an instant
// vector. It exits with status 1 if there is any such error, or if the input contains no
// expressions.
//
// Given two arguments, a rules file and a scenarios file, it evaluates the rules instead; see
// evaluate.
package main

import (
	"bufio"
	"fmt"
	"os"

	"github.com/prometheus/prometheus/promql/parser"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, "rulecheck:", err)
		os.Exit(1)
	}
}

func run() error {
	if len(os.Args) == 3 {
		return evaluate(os.Args[1], os.Args[2])
	}
	lines := bufio.NewScanner(os.Stdin)
	read, refused := 0, 0
	for lines.Scan() {
		read++
		if err := check(lines.Text()); err != nil {
			refused++
			fmt.Printf("%s\n\t%v\n", lines.Text(), err)
		}
	}
	if err := lines.Err(); err != nil {
		return err
	}
	if read == 0 || refused > 0 {
		return fmt.Errorf("%d of %d expressions refused", refused, read)
	}
	fmt.Printf("%d expressions\n", read)
	return nil
}

func check(text string) error {
	expr, err := parser.ParseExpr(text)
	if err != nil {
		return err
	}
	if expr.Type() != parser.ValueTypeVector {
		return fmt.Errorf("the expression returns a %s instead of an instant vector", expr.Type())
	}
	return nil
}
