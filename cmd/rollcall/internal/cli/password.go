package cli

import (
	"errors"
	"os"
	"strings"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/internal/text/textfile"
)

// ReadPassword reads a password from a file, from standard input if the file is -, or without a file from
// the terminal. It is never empty.
func (e *Env) ReadPassword(c *cobra.Command, file, prompt string) (string, error) {
	terminal := e.In == os.Stdin && e.Terminals.In
	switch {
	case file != "" && file != "-":
		return textfile.Line(file)
	case file == "-" && !terminal:
		return textfile.LineFrom("standard input", c.InOrStdin())
	case !terminal:
		return "", Usagef("this is no terminal to ask for the password: name a file with --password-file, or - for standard input")
	}
	c.PrintErr(prompt)
	b, err := term.ReadPassword(int(os.Stdin.Fd()))
	c.PrintErrln()
	if err == nil && len(b) == 0 {
		err = errors.New("the password is empty")
	}
	return string(b), err
}

// ReadNewPassword is readPassword with a warning about blanks at the ends, which an editor does not show.
func (e *Env) ReadNewPassword(c *cobra.Command, file string) (string, error) {
	password, err := e.ReadPassword(c, file, "new password: ")
	if err == nil && password != strings.TrimSpace(password) {
		c.PrintErrln("warning: the password begins or ends with a space, which clients must send too; " +
			"if that is not meant, set it again with `rollcall user password`")
	}
	return password, err
}

// PasswordFlag adds --password-file.
func PasswordFlag(c *cobra.Command, into *string) {
	StringFlag(c.Flags(), input.Path, into, "password-file", "", "file with the password as its only line; -: standard input; empty: ask")
}
