package initialize

import (
	"crypto/rand"
	"embed"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"text/template"

	"rollcall/internal/account"

	"go.yaml.in/yaml/v4"

	"rollcall/cmd/rollcall/internal/cli"
	"rollcall/consistency/peernet"
	"rollcall/deploy"
)

//go:embed templates
var templates embed.FS

// writeDirectory creates a directory that only its owner can read. It appears with all its files, or not at all.
func writeDirectory(dir string, p plan) error {
	draft, err := os.MkdirTemp(filepath.Dir(dir), "."+p.Name)
	if err != nil {
		return cli.NotCreated(dir, err)
	}
	err = writeFiles(draft, p)
	if err == nil {
		err = os.Rename(draft, dir)
	}
	if err != nil {
		return errors.Join(cli.NotCreated(dir, err), os.RemoveAll(draft))
	}
	return nil
}

func writeFiles(dir string, p plan) error {
	files := map[string]string{
		"secret":           peernet.NewSecret() + "\n",
		"password":         newPassword() + "\n",
		"prometheus-token": "", // the shell keeps the mode when it fills the file
		"alerts.yaml":      deploy.Alerts,
	}
	for _, name := range []string{"rollcall.yaml", "install.sh", "prometheus.yml"} {
		var text strings.Builder
		if err := render(&text, name, p); err != nil {
			return err
		}
		files[name] = text.String()
	}
	for name, content := range files {
		mode := fs.FileMode(0o600)
		if name == "install.sh" {
			mode = 0o700
		}
		if err := os.WriteFile(filepath.Join(dir, name), []byte(content), mode); err != nil {
			return err
		}
	}
	return os.Mkdir(filepath.Join(dir, "files"), 0o700)
}

func newPassword() string {
	for {
		if password := rand.Text(); account.CheckPassword("admin", password) == nil { // it may contain a common word
			return password
		}
	}
}

func render(w io.Writer, name string, p plan) error {
	functions := template.FuncMap{"join": strings.Join, "yaml": yamlLine}
	t, err := template.New(name).Funcs(functions).ParseFS(templates, "templates/"+name)
	if err != nil {
		return err
	}
	return t.Execute(w, p)
}

// yamlLine returns a text or a list as one line of YAML, with quotes where they are needed.
func yamlLine(value any) (string, error) {
	var node yaml.Node
	if err := node.Encode(value); err != nil {
		return "", err
	}
	node.Style |= yaml.FlowStyle
	line, err := yaml.Marshal(&node)
	return strings.TrimSpace(string(line)), err
}
