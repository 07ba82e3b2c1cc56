// Package application has the input and output of the fleet's applications in Go; see ../../README.md.
package application

import (
	"bufio"
	"fmt"
	"log"
	"os"
	"strconv"
	"strings"
)

// Must returns value, or ends the process if there is an error.
func Must[T any](value T, err error) T {
	Check(err)
	return value
}

// Check ends the process if there is an error.
func Check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Port returns the port to register.
func Port() uint64 { return Must(strconv.ParseUint(os.Getenv("PORT"), 10, 16)) }

// DataIDs returns the configurations to listen to.
func DataIDs() []string { return strings.Split(os.Getenv("DATA_IDS"), ",") }

// Say prints a line with one unbuffered write, so that lines have the order of the SDK's callbacks.
func Say(words ...any) { _, _ = fmt.Fprintln(os.Stdout, words...) }

// SayList prints the ports of the healthy instances.
func SayList[T any](list []T, read func(T) (port any, healthy bool)) {
	words := []any{"list"}
	for _, instance := range list {
		if port, healthy := read(instance); healthy {
			words = append(words, port)
		}
	}
	Say(words...)
}

// Serve reports that the application is ready, and makes a query for each line of the standard input.
func Serve(query func() error) {
	Say("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		if err := query(); err != nil {
			Say("failed", err)
		}
	}
}
