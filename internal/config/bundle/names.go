package bundle

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// key names a configuration.
type key struct{ group, dataID string }

func (k key) String() string { return k.group + "/" + k.dataID }

// clutter reports whether a file or folder belongs to an operating system, an editor, a version control
// system, or to the volume of Kubernetes (..data).
func clutter(name string) bool {
	name = strings.ToLower(name)
	switch name {
	case "__macosx", ".ds_store", "thumbs.db", "desktop.ini", "lost+found", ".svn", ".hg", ".idea", ".vscode", ".editorconfig":
		return true
	case "..":
		return false
	}
	around := func(prefix, suffix string) bool {
		return strings.HasPrefix(name, prefix) && strings.HasSuffix(name, suffix)
	}
	return around("._", "") || around("..", "") || around(".git", "") ||
		around("", "~") || around("#", "#") || around(".#", "") || around(".", ".swp") || around(".", ".swo")
}

// toolFolder reports whether a folder is hidden, as .circleci is, or was added by jar.
func toolFolder(name string) bool {
	return strings.HasPrefix(name, ".") && name != ".." && !strings.Contains(name, "%") || name == "META-INF"
}

func hasClutter(path string) bool { return slices.ContainsFunc(strings.Split(path, "/"), clutter) }

// ignores reports whether a path is no configuration unless the metadata has an item for it.
func (o Options) ignores(path string) bool {
	parts := strings.Split(path, "/")
	return hasClutter(path) || slices.ContainsFunc(parts[:len(parts)-1], func(p string) bool { return toolFolder(p) && !o.knownGroup(p) })
}

// maxFileName is the length in bytes that common file systems allow.
const maxFileName = 255

// shortName returns the file name for a name that is too long for one. It is no valid escape of any name.
func shortName(name string) string {
	sum := sha256.Sum256([]byte(name))
	return fmt.Sprintf("%%%%%s-%x", url.QueryEscape(name[:min(len(name), 40)]), sum[:12])
}

// fileName returns the name of the file or folder for a data id or group. The first n bytes are escaped
// in any case.
func fileName(name string, n int, onDisk bool) string {
	device := onDisk && runtime.GOOS == "windows" && !filepath.IsLocal(name) // such as NUL
	if device || clutter(name) || isMetadata(strings.ToLower(name)) {
		n = max(n, 1)
	}
	dropsLastDot := onDisk || name == "." || name == ".." // Windows does so
	var out strings.Builder
	for i, c := range []byte(name) {
		switch {
		case i < n, c < ' ', c == '/', c == '\\', c == '%',
			c == '.' && i == len(name)-1 && dropsLastDot,
			c == ':' && onDisk && runtime.GOOS == "windows":
			fmt.Fprintf(&out, "%%%02X", c)
		default:
			out.WriteByte(c)
		}
	}
	if onDisk && out.Len() > maxFileName {
		return shortName(name)
	}
	return out.String()
}

// plainName reverses [fileName].
func plainName(name string) string {
	if plain, err := url.PathUnescape(name); err == nil {
		return plain
	}
	return name
}
