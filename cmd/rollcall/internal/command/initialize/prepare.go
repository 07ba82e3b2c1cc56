package initialize

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"go.yaml.in/yaml/v4"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/cmd/rollcall/internal/settings"
	"rollcall/consistency/peernet"
	"rollcall/internal/text/textfile"
)

const (
	settingsFile = "rollcall.yaml"
	// recordFile is a copy of the settings that the script installed last. It tells a setting that the operator has
	// removed on the workstation from one that somebody has added on the machine.
	recordFile = "installed.yaml"
)

// PrepareNode returns the hidden command with which install.sh reads files on a machine. Users keep that script, so
// later releases must accept the same steps.
func PrepareNode() *cobra.Command {
	return cli.Plain(cli.Spec{
		Name:   "prepare-node",
		Args:   []cli.Arg{{Name: "INSTALLED"}, {Name: "RECEIVED"}, {Name: "STEP"}, cli.Arg{Name: "LINE"}.Optional().Repeated()},
		Short:  "Compare the installed files of a node with those that install.sh has sent",
		Hidden: true,
		Run: func(c *cobra.Command, args []string) error {
			m := machine{installed: args[0], received: args[1]}
			switch step := args[2]; step {
			case "state":
				state, err := m.state()
				c.Print(state)
				return err
			case "install":
				return m.install(args[3:])
			case "apply":
				return m.apply()
			case "guard":
				return m.guard()
			default:
				return cli.Usagef("STEP is %q: it must be state, install, apply or guard", step)
			}
		},
	})
}

// machine has the directory with a node's settings and secret, and a temporary one with those of the workstation. Its
// methods write only to the subdirectory files of the latter, from which the script installs them.
type machine struct{ installed, received string }

// state returns "empty" for a machine without data, "member" for one with data and one of the received secrets, and
// "foreign" for other data.
func (m machine) state() (string, error) {
	used, err := hasData(filepath.Join(m.installed, settingsFile))
	if err != nil {
		return "", fmt.Errorf("cannot tell whether the node has data: %w", err)
	}
	own, errOwn := readSecrets(m.installed)
	received, errReceived := readSecrets(m.received)
	if err := errors.Join(errOwn, errReceived); err != nil {
		return "", err
	}
	shared := slices.ContainsFunc(own, func(s peernet.Secret) bool { return slices.Contains(received, s) })
	switch {
	case used && shared:
		return "member", nil
	case used:
		return "foreign", nil
	case len(own) > 0 && !shared: // its volume may only be unmounted
		return "", fmt.Errorf("%s has none of the secrets in your file: check the host, or move that file away if it is not needed",
			filepath.Join(m.installed, "secret"))
	}
	return "empty", nil
}

// hasData looks into the data directory of a settings file. Faults of other settings do not matter.
func hasData(path string) (bool, error) {
	_, values, err := readSettings(path, path)
	dir, _ := values["data-dir"].(string)
	if !filepath.IsAbs(dir) {
		return false, errors.Join(err, fmt.Errorf("%s must be valid YAML with an absolute data-dir: correct it on the machine", path))
	}
	if _, err = os.Lstat(filepath.Join(dir, "raft")); errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return true, err
}

// readSecrets returns none for a directory without the file.
func readSecrets(dir string) ([]peernet.Secret, error) {
	path := filepath.Join(dir, "secret")
	text, err := textfile.ASCII(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	secrets, err := peernet.ParseSecrets([]byte(text))
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return secrets, nil
}

// readSettings returns the valid values of a file, also beside an error.
func readSettings(name, path string) (text string, values map[string]any, err error) {
	if text, err = textfile.Read(path); err == nil {
		values, err = settings.Parse(name, text)
	}
	return text, values, err
}

// values returns the valid settings in an installed file, so that new settings can replace a faulty one.
func (m machine) values(name string) map[string]any {
	_, values, _ := readSettings(name, filepath.Join(m.installed, name))
	return values
}

// install prepares the settings of a node that has not joined a cluster. The lines override the received ones.
func (m machine) install(lines []string) error {
	overrides, err := settings.Parse("LINE", strings.Join(lines, "\n"))
	if err != nil {
		return err
	}
	next, err := m.merge(overrides, "node", "advertise")
	startsEmpty := overrides["bootstrap-expect"] != nil && next["await-restore"] == nil
	if err == nil && startsEmpty && m.values(settingsFile)["await-restore"] == true {
		return fmt.Errorf("this machine has belonged to a cluster, and --new would start an empty one: use --restore, "+
			"or remove await-restore from %s", filepath.Join(m.installed, settingsFile))
	}
	return err
}

// apply prepares the new settings of a member. It refuses those that would detach the node from its data, or silently
// drop a setting.
func (m machine) apply() error {
	next, err := m.merge(make(map[string]any), "node", "advertise", "bootstrap-expect", "await-restore")
	if err != nil {
		return err
	}
	var errs []error
	current, recorded := m.values(settingsFile), m.values(recordFile)
	for _, key := range []string{"cluster", "node", "data-dir"} {
		if current[key] != next[key] {
			errs = append(errs, fmt.Errorf("%s differs from that in %s, but must not change on a node with data: "+
				"correct your file, or replace the machine", key, filepath.Join(m.installed, settingsFile)))
		}
	}
	for _, key := range slices.Sorted(maps.Keys(current)) {
		if current[key] != nil && next[key] == nil && recorded[key] == nil {
			errs = append(errs, fmt.Errorf("%s is set in %s, and would be lost: add it to your file, or remove it on the machine",
				key, filepath.Join(m.installed, settingsFile)))
		}
	}
	return errors.Join(errs...)
}

// merge prepares the received settings with some overrides, and returns the resulting values. The keys in own keep
// their installed values, unless the received file sets them.
func (m machine) merge(overrides map[string]any, own ...string) (map[string]any, error) {
	text, next, err := readSettings("your "+settingsFile, filepath.Join(m.received, settingsFile))
	if err != nil {
		return nil, err
	}
	if dir, _ := next["data-dir"].(string); !filepath.IsAbs(dir) {
		return nil, fmt.Errorf("your %s: data-dir is %q: it must be an absolute path, such as /var/lib/rollcall", settingsFile, dir)
	}
	current := m.values(settingsFile)
	for _, key := range own {
		if current[key] != nil && next[key] == nil {
			overrides[key] = current[key]
		}
	}
	maps.Copy(next, overrides)
	return next, errors.Join(m.write(settingsFile, text, overrides), m.write(recordFile, text, nil))
}

// guard prepares the installed settings with await-restore, unless they set it.
func (m machine) guard() error {
	path := filepath.Join(m.installed, settingsFile)
	text, values, err := readSettings(path, path)
	if err != nil {
		return err
	}
	return m.write(settingsFile, text, map[string]any{"await-restore": values["await-restore"] != false})
}

// write stores valid settings with other values for some top-level keys. It keeps the comments.
func (m machine) write(name, text string, overrides map[string]any) error {
	var document, added yaml.Node
	if err := errors.Join(yaml.Unmarshal([]byte(text), &document), added.Encode(overrides)); err != nil {
		return err
	}
	if len(document.Content) == 0 {
		return fmt.Errorf("%s has no settings", name)
	}
	var kept []*yaml.Node
	for pair := range slices.Chunk(document.Content[0].Content, 2) {
		if _, replaced := overrides[pair[0].Value]; !replaced {
			kept = append(kept, pair...)
		}
	}
	document.Content[0].Content = slices.Concat(kept, added.Content)
	content, err := yaml.Marshal(&document)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(m.received, "files", name), content, 0o600)
}
