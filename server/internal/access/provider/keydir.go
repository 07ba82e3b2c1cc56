package provider

import (
	"os"
	"path/filepath"

	"rollcall/internal/system/durable"
)

// KeyDir is a directory that implements [KeyStore].
type KeyDir string

func (dir KeyDir) path(name string) string { return filepath.Join(string(dir), name+".json") }

// Read returns the content of a file.
func (dir KeyDir) Read(name string) ([]byte, error) { return os.ReadFile(dir.path(name)) }

// Write replaces a file.
func (dir KeyDir) Write(name string, content []byte) error {
	return durable.WriteFile(dir.path(name), content)
}
