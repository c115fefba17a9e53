package main

import (
	"context"
	"regexp"
	"slices"

	"mvdan.cc/sh/v3/interp"
)

// letters matches several one-letter flags combined after a single dash, such as -rf.
var letters = regexp.MustCompile(`^-[A-Za-z]{2,}$`)

// separated lists the commands whose implementation doesn't accept combined flags.
var separated = []string{"cat", "cp", "ls", "mkdir", "mv", "rm", "touch"}

// flags translates the conventional flags that scripts use into the ones that the command
// implementations accept.
func flags(next interp.ExecHandlerFunc) interp.ExecHandlerFunc {
	return func(ctx context.Context, args []string) error {
		return next(ctx, translate(args))
	}
}

// translate replaces -rf with -r -f, and chmod's -R with --recursive.
func translate(args []string) []string {
	program := args[0]
	translated := []string{program}
	for i, arg := range args[1:] {
		switch {
		case arg == "--":
			return append(translated, args[1+i:]...)
		case program == "chmod" && arg == "-R":
			translated = append(translated, "--recursive")
		case slices.Contains(separated, program) && letters.MatchString(arg):
			for _, letter := range arg[1:] {
				translated = append(translated, "-"+string(letter))
			}
		default:
			translated = append(translated, arg)
		}
	}
	return translated
}
