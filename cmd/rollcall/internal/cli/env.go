package cli

import (
	"io"
	"os"

	"golang.org/x/term"

	"rollcall/cmd/rollcall/internal/input"
	"rollcall/cmd/rollcall/internal/profile"
)

// Env is the environment of a command line.
type Env struct {
	// Commands use these streams through their cobra.Command.
	In        io.Reader
	Out, Err  io.Writer
	Terminals Terminals

	Variables input.Variables
	Profiles  profile.Store
	// PackageConfig is the settings file of a node that a deb or an rpm has installed; empty: none is looked for.
	PackageConfig string
	Version       string // of this program
}

// Terminals says which standard streams are terminals.
type Terminals struct{ In, Out, Err bool }

// ProcessEnv returns the environment of this process. version is that of the build, and may be empty.
func ProcessEnv(version string) *Env {
	isTerminal := func(f *os.File) bool { return term.IsTerminal(int(f.Fd())) }
	if version == "" {
		version = sourceVersion()
	}
	return &Env{
		In: os.Stdin, Out: os.Stdout, Err: os.Stderr,
		Terminals:     Terminals{isTerminal(os.Stdin), isTerminal(os.Stdout), isTerminal(os.Stderr)},
		Variables:     input.ProcessVariables(),
		Profiles:      profile.UserStore(),
		PackageConfig: "/etc/rollcall/rollcall.yaml",
		Version:       version,
	}
}
