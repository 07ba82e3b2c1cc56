//go:build linux

// Command benchtables measures one build of Rollcall in turns with its peers, and writes the tables of
// docs/reference/benchmarks.md and of both READMEs. `make bench-tables` runs it.
//
// The load comes from the clients of package integration and from `rollcall bench`. The value of each run is kept in
// results.json, or with -overload in overload.json. Without -rollcall, the command only writes the tables and the
// picture from these files.
//
// A page marks each generated part with the lines <!-- benchtables: NAME --> and <!-- end -->.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"regexp"
	"runtime/debug"
	"syscall"
)

// The files of the command, relative to the root of the repository.
const (
	resultsFile  = "docs/reference/benchmarks/results.json"
	overloadFile = "docs/reference/benchmarks/overload.json"
	pictureFile  = "docs/reference/benchmarks/ratios.svg"
)

// options are the flags. A peer is a file or a list of addresses; empty: it is not measured.
type options struct {
	root, rollcall, previous    string
	overload                    bool // measure the overload scenes instead of the comparison
	rnacos, nacos, nacosNoDelay string
	runs                        int
	only                        *regexp.Regexp // nil: everything
	measures                    bool           // the command line has more than -root
}

func main() {
	var o options
	flag.StringVar(&o.root, "root", ".", "root `directory` of the repository")
	flag.StringVar(&o.rollcall, "rollcall", "", "the `binary` to measure; without it, the pages are written from "+resultsFile)
	flag.StringVar(&o.rnacos, "rnacos", "", "binary of r-nacos, or host:port of one or three nodes")
	flag.StringVar(&o.nacos, "nacos", "", "nacos-server.jar of Nacos 2, or host:port of one or three nodes")
	flag.StringVar(&o.nacosNoDelay, "nacos-no-delay", "", "host:port of three Nacos nodes without delays; a jar in -nacos provides them")
	flag.BoolVar(&o.overload, "overload", false, "measure the overload scenes instead of the comparison")
	flag.StringVar(&o.previous, "previous", "", "`binary` of the last release, with -only")
	flag.IntVar(&o.runs, "runs", 3, "runs of each measurement")
	flag.Func("only", "measure only what matches a `regexp`, such as 'gRPC.* at Rollcall', and change no file", func(s string) (err error) {
		o.only, err = regexp.Compile(s)
		return err
	})
	flag.Parse()
	o.measures = flag.NArg() > 0
	flag.Visit(func(f *flag.Flag) { o.measures = o.measures || f.Name != "root" })
	debug.SetGCPercent(400) // the clients share the CPUs with the nodes
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	err := run(ctx, o, os.Stderr)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "benchtables:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, o options, progress io.Writer) error {
	path := filepath.Join(o.root, resultsFile)
	if o.overload {
		path = filepath.Join(o.root, overloadFile)
	}
	if o.measures && o.rollcall == "" {
		return errors.New("a measurement needs the binary: add -rollcall bin/rollcall")
	}
	if o.previous != "" && o.only == nil {
		return errors.New("the tables have no place for another release: select measurements with -only")
	}
	if o.rollcall != "" {
		r, err := measure(ctx, o, progress)
		if ctx.Err() != nil {
			return errors.New("interrupted: no file was changed")
		}
		if err != nil {
			return err
		}
		if o.only != nil {
			_, err := io.WriteString(progress, "\n"+measured(r))
			return err
		}
		earlier, err := load(path)
		if err != nil {
			return err
		}
		r.keep(earlier)
		if err := r.save(path); err != nil {
			return err
		}
	}
	return writePages(o, progress)
}

// writePages writes the picture and the tables from the saved results.
func writePages(o options, progress io.Writer) error {
	r, err := load(filepath.Join(o.root, resultsFile))
	if err != nil {
		return err
	}
	if err := writePicture(filepath.Join(o.root, pictureFile), r); err != nil {
		return err
	}
	for _, p := range pages() {
		path := filepath.Join(o.root, p.path)
		text, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		r, err := load(filepath.Join(o.root, p.results))
		if err != nil {
			return err
		}
		filled, err := p.fill(string(text), r)
		if err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(filled), 0o644); err != nil {
			return err
		}
		_, _ = fmt.Fprintln(progress, "wrote", p.path)
	}
	return nil
}
