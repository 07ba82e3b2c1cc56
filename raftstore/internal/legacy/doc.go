// Package legacy decodes the log entries and snapshots of the first release (commit 6b4a145)
// into instances and records. It writes nothing.
//
// # Encoding
//
// That release calls its format 3, and also reads its own formats 1 and 2, which lack some
// fields. They are unrelated to the formats 1 and 2 of package raftstore.
//
// A log entry is the format in one byte, a CRC-32C of the rest (from format 2 on), and the
// message Command of legacy.proto. A snapshot or backup has the same frame as a present one:
// the line "rollcall snapshot", a header, records and a SHA-256. Only the field types of the
// header tell them apart; see [IsSnapshot].
//
// # Decisions
//
//   - Each kind of data had a message of its own. It becomes the record that package registry
//     would write. This package spells out the names and JSON fields that it cannot import:
//     they are stored data and do not change.
//   - An override always had a weight and the flag enabled, so the record has both.
//   - Health that an operator had set was stored in the instance, and stays there. It needs no
//     verdict, so all results fit the first format of package raftstore.
//   - Request ids are used to skip repeated writes in the log, and then dropped. Present nodes
//     derive other ids.
package legacy
