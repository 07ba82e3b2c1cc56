// Package console serves the web console, whose built files are part of the binary.
//
// The console is a program in the browser that calls /rollcall/v1 like any other client, so this package
// knows no data and no users. All its URLs are relative: it works behind any prefix of a proxy.
//
// The sources are in ui, which is a module of its own so that `go build` needs neither Node nor esbuild.
// `make console` writes dist, and CI fails if that differs from the committed files. docs/contribute/development.md
// describes the sources.
package console
