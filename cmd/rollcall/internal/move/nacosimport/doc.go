// Package nacosimport connects to a Nacos server, and copies and follows its configurations.
//
// # Conflicts
//
// An import that follows replaces local content only if the source has had it. The common version is the newest one
// here that was imported, from any address, or that this run has found equal. The content here gives way
//
//   - if it is that of the common version, also after an edit and its undo, or
//   - if the history of the source has it after the common version: the sides became equal while no import ran.
//
// Anything else is a conflict, including a rollback here. It is examined again when a checksum changes at either side.
// A namespace can have copies from several sources, so a copy from an unknown address is removed only if this source
// has had its content.
//
// An MCP server or an agent that has moved from Nacos adds its next version to the index here. That is no conflict
// while the index at Nacos stays the same. An index here never lists a version without its parts: it is not copied if
// one of them is refused, and they are not removed while it stays.
//
// # Goroutines
//
// Each round of an import copies in [importWorkers] goroutines, and waits for them. Only [sourceReaders] of them
// call the source at a time.
package nacosimport
