package input

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// shellVariable matches a path up to the end of the first name in it that has a variable of a shell.
var shellVariable = regexp.MustCompile(`^(.*?)(?:\$[{(]?[A-Za-z_]|%[A-Za-z_]\w+%)[^/\\]*`)

// Resolve applies [resolvePath] to each path in a parsed value. Values of other kinds stay as they are.
func (k Kind) Resolve(name, value string) (_ string, warnings []string, err error) {
	if k == Path {
		return resolvePath(name, value)
	}
	if k != Paths {
		return value, nil, nil
	}
	items := strings.Split(value, ",")
	for n, item := range items {
		prefix, path := SplitNamedPath(item)
		path, doubts, fault := resolvePath(name, path)
		items[n], warnings, err = prefix+path, append(warnings, doubts...), errors.Join(err, fault)
	}
	return strings.Join(items, ","), warnings, err
}

// SplitNamedPath splits NAME=PATH after the equals sign. A name has no separator of paths.
func SplitNamedPath(item string) (prefix, path string) {
	if name, path, ok := strings.Cut(item, "="); ok && !strings.ContainsAny(name, `/\`) {
		return name + "=", path
	}
	return "", item
}

// resolvePath expands ~, and refuses a boolean and a leading variable. If such a path exists as it is written,
// it is kept with a warning: a node may have its data there.
func resolvePath(name, path string) (_ string, warnings []string, err error) {
	if m := shellVariable.FindStringSubmatch(path); m != nil {
		if m[1] == "" && !PathExists(m[0]) {
			return path, nil, fmt.Errorf("%s is %q: variables are not replaced; write the whole path, or ~/ for the home directory", name, path)
		}
		warnings = append(warnings, fmt.Sprintf("%s is %q, which is used as written: variables are not replaced", name, path))
	}
	isBool := slices.Contains([]string{"true", "false", "yes", "no", "on", "off", "none"}, strings.ToLower(path))
	switch expanded, err := ExpandHome(path); {
	case (isBool || expanded != path) && PathExists(path):
		const text = "%s is %q, which exists in the working directory and is used as a path there: write ./%[2]s, or move it"
		return path, append(warnings, fmt.Sprintf(text, name, path)), nil
	case isBool:
		return path, warnings, fmt.Errorf("%s is %q: it must be a path, or empty for none; write ./%[2]s for a file of that name", name, path)
	case err != nil:
		return path, warnings, fmt.Errorf("%s: %w", name, err)
	default:
		return expanded, warnings, nil
	}
}

// PathExists reports whether a file or a directory exists.
func PathExists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// ExpandHome replaces a leading ~, which a shell leaves in files, in quotes and in --flag=~/path.
func ExpandHome(path string) (string, error) {
	rest, ok := strings.CutPrefix(path, "~")
	if !ok {
		return path, nil
	}
	if rest != "" && !os.IsPathSeparator(rest[0]) {
		return "", fmt.Errorf("%q names the home directory of another user: write the whole path, or ./%s", path, path)
	}
	home, err := os.UserHomeDir()
	if err != nil {
		return "", fmt.Errorf("%q begins with ~, but %w: write the whole path", path, err)
	}
	return filepath.Join(home, rest), nil
}
