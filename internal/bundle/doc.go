// Package bundle reads and writes sets of configurations as Nacos's zip, and as a folder of the same layout:
// one file GROUP/DATAID for each configuration, and an optional file of metadata beside the groups.
//
// [ReadZip], [ReadFolder] and [Open] check a whole source before they return it, and keep no contents.
// A [Writer] streams. The rules for names and attributes belong to the store, and are not checked here.
//
// # Decisions
//
//   - Nacos ignores unknown keys of an item in .metadata.yml, and unknown lines of .meta.yml. They carry the
//     attributes that its own exports lack.
//   - A name that cannot be a file name, such as "..", is written with percent escapes. No valid name has a
//     percent sign, so readers decode every name.
//   - Files that end in .bak or .orig are configurations, because people publish such data ids.
package bundle
