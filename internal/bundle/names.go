package bundle

import (
	"fmt"
	"net/url"
	"runtime"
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

// fileName returns the name of the file or folder for a data id or group. The first n bytes are escaped
// in any case.
func fileName(name string, n int, onDisk bool) string {
	if clutter(name) || isMetadata(strings.ToLower(name)) {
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
	return out.String()
}

// plainName reverses [fileName].
func plainName(name string) string {
	if plain, err := url.PathUnescape(name); err == nil {
		return plain
	}
	return name
}
