// Package bundle reads and writes sets of configurations as Nacos's zip, and as a folder of the same layout:
// one file GROUP/DATAID for each configuration, and an optional file of metadata beside the groups. It also
// reads the table config_info from a MySQL dump of Nacos's database.
//
// [Read], [ReadZip], [ReadFolder] and [Open] check a whole source before they return it. The contents of a dump
// stay in memory, and up to 32 MiB of small files.
// A [Writer] streams. The rules for names and attributes belong to the store, and are not checked here.
//
// # Decisions
//
//   - Nacos ignores unknown keys of an item in .metadata.yml, and unknown lines of .meta.yml. They carry the
//     attributes that its own exports lack.
//   - A name that cannot be a file name, such as "..", is written with percent escapes. No valid name has a
//     percent sign, so readers decode every name. A name that is too long for a file system is replaced by a
//     hash, which readers look up in the metadata.
//   - An item of the metadata is evidence: its file is a configuration even if it looks like clutter or a dump.
//   - The reader of dumps is no SQL engine. It runs the statements that dumps and seed scripts use, and refuses
//     any other statement that could change config_info.
//   - Files that end in .bak or .orig are configurations, because people publish such data ids.
package bundle
