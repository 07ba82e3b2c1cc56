// Package textfile reads the text files that people write: settings, secrets, passwords,
// certificates and the contents of configurations.
//
// A byte order mark selects UTF-8 or UTF-16; a file without one is UTF-8. The package guesses no
// other encoding, and never decodes the content of a configuration. Each error names the file, and
// the error of a file that cannot be opened wraps that of the system.
package textfile
