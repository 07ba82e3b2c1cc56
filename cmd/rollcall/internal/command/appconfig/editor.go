package appconfig

import (
	"cmp"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/internal/config/bundle"
)

// editorOf returns the command line of the user's editor; empty: there is none.
func editorOf(env *cli.Env) string {
	return cmp.Or(strings.TrimSpace(env.Variables["VISUAL"]), strings.TrimSpace(env.Variables["EDITOR"]))
}

// runEditor returns when the editor has ended. It writes to the terminal of standard error, because standard output may be a pipe.
func runEditor(ctx context.Context, env *cli.Env, path string) error {
	editor := editorOf(env)
	words := []string{"/bin/sh", "-c", editor + ` "$1"`, "sh", path}
	if runtime.GOOS == "windows" { // its command lines have only double quotes, as CSV does
		fields := csv.NewReader(strings.NewReader(editor))
		fields.Comma, fields.TrimLeadingSpace = ' ', true
		given, err := fields.Read()
		if err != nil {
			return fmt.Errorf("the editor %q has a misplaced quote: correct VISUAL or EDITOR", editor)
		}
		words = append(given, path)
	}
	cmd := exec.CommandContext(context.WithoutCancel(ctx), words[0], words[1:]...) // killing it would lose what is not saved
	cmd.Stdin, cmd.Stdout, cmd.Stderr = env.In, env.Err, env.Err
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the editor %q of VISUAL or EDITOR has failed: %w", editor, err)
	}
	return nil
}

var unsafeInFileName = regexp.MustCompile(`[^\w.-]|^\.*$`)

// writeDraft writes the file to be edited. It has a private directory, which also protects the editor's
// backups, and an extension that selects the syntax of the configuration's type.
func writeDraft(env *cli.Env, config api.ConfigState) (path string, err error) {
	const longestName = 100
	name := unsafeInFileName.ReplaceAllString(config.DataID, "_")
	name = name[max(len(name)-longestName, 0):]
	if kind := parseType(config.Type); kind != "" && kind != "text" && kind != bundle.TypeOf(name) {
		name += "." + kind
	}
	dir, err := os.MkdirTemp(env.Variables["TMPDIR"], "rollcall-edit-")
	if err != nil {
		return "", fmt.Errorf("no file for the editor: %w; name a writable directory in TMPDIR", err)
	}
	path = filepath.Join(dir, name)
	if err := os.WriteFile(path, []byte(config.Content), 0o600); err != nil {
		return "", errors.Join(err, os.RemoveAll(dir))
	}
	return path, nil
}
