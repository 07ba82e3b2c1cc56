// Package textfile reads the text files that people write: settings, secrets, passwords,
// certificates and the contents of configurations.
//
// A byte order mark selects UTF-8, UTF-16 or UTF-32; a file without one is UTF-8. The package
// never guesses another encoding and never replaces a character. Each error names the file, and
// the error of a file that cannot be opened wraps that of the system.
package textfile
