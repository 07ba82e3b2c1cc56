// Package merge combines two edits of one configuration. Its functions are pure.
//
// # By key
//
// YAML, JSON, properties and TOML are divided into entries that keep their text, with comments and formatting. Entries
// are matched by name, so equal lines in different sections cannot be confused, and a conflict is as small as the key
// that both sides have changed. A value in the brackets of YAML or TOML is one entry.
//
// The items of a list are matched by position for as long as no side has added, removed or moved one. After that they
// are matched by their first key, or else by their text. If such items repeat, the rest of the list is one conflict.
//
// The result is then read with the parser of its format, and must have exactly the changes of both sides. That can
// fail through an alias, or a key with two spellings. The entries of such keys become conflicts too.
//
// # By line
//
// Other texts, and those that cannot be parsed, are merged by line. Two changes are separate only if a line stands
// between them that occurs once in each version. A repeated line is no evidence of a place.
package merge
