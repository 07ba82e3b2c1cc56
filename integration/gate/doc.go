// Package gate fails when the source tree has lost something that the last release offered.
// Additions pass.
//
//	make gate        compares the tree with the lists in testdata
//	make gate-lists  writes the lists from the commit integration.LastRelease
//
// make gate also runs the manual of the last release: see package manual.
//
// testdata/go has the Go API: one file of declarations for each package that another module can import, and for
// the internal types that those name. They are compared by the rules of apidiff. An internal package may move: see moved.go.
// The files are text, because export data depends on the version of Go.
//
// testdata/interfaces.txt has everything else, one entry on a line. The gate observes the binary and a
// cluster of it, so it does not depend on how the code is organised:
//
//	command   its help differs from that of its parent
//	flag      the command accepts it with this value, also if it is hidden or deprecated
//	key       "config validate" accepts a file with it
//	variable  "config validate" accepts it, or it has its effect on a command
//	route     /openapi.yaml describes it
//	json      an answer or the output of a command has this field, with this type
//	encodes   the Go type has this field in JSON; this covers fields that are omitted when empty
//	metric    a node or the SDK exports it, with this type and label
//
// make gate-lists keeps each entry of earlier releases that the last one still offers, so hidden names remain
// covered. Where releases conflict, the last one applies.
package gate
