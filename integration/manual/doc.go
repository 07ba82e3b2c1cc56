// Package manual runs the shell blocks of the READMEs and of the manual, and compares what they print.
//
//	make test-manual                    # all pages
//	make test-manual RUN=/drain.md      # one page; GOTESTFLAGS=-v shows all output
//
// The pages are docs/*.md and docs/*/*.md. They are selected by file name, which must be unique; docs/README.md is
// selected as index, and the reference for a page of docs/operate as reference-NAME. Translations below docs are not
// run: a test in docs requires that they have the same commands. The tutorial needs Java and Maven, and
// mcp.md needs Python.
//
// Each page gets one bash in an empty directory, which is also its home, on a host named n1 that has only
// loopback addresses and its own processes. The commands run in the order of the page.
//
// # Blocks
//
// Each command of a block marked sh or console must exit with 0, or with N if it has the comment
// "# exits with N". In a console block commands begin with "$ ", and the lines after one are all that it
// prints, on both streams. The comparison ignores the amount of white space, and the values of durations,
// times, dates and connection ids. The sign … stands for any text within a line, or alone for any lines.
//
// # Directives
//
// A comment on a line of its own, <!-- test: DIRECTIVE -->, is invisible to readers.
//
//	run COMMAND   runs a command that prepares what the text describes
//	skip REASON   does not run the next block
//	save FILE     writes the next block, of any language, to a file
//	background    starts each command of the next block as in another terminal, and waits for the lines shown
//	eventually    repeats each command of the next block until it does what the page says
//
// testdata/prelude.sh has functions for run, such as node and cluster. A page may have more in
// testdata/<page>.sh. The function application starts a program with the Go SDK. The function production builds the
// cluster of the production guide, on machines that the page reaches with ssh.
// $REPOSITORY is the root of the checkout.
//
// # The last release
//
// TestLastRelease runs the user manual of integration.LastRelease with the present binary, and compares exit codes.
// It also requires that the commands, flags, settings, endpoints and metrics of its reference still exist. The function
// breaks lists the deliberate exceptions.
package manual
