package server

import (
	"os"
	"path/filepath"

	"rollcall/internal/system/durable"
	"rollcall/server/internal/access/provider"
)

// newProviders reads the identity providers of the settings.
func (n *Node) newProviders() (*provider.Set, error) {
	configs, err := provider.ReadFile(n.cfg.ProvidersFile)
	if err != nil {
		return nil, err
	}
	return provider.New(configs, providerKeys(filepath.Join(n.cfg.DataDir, "provider-keys")), n.log), nil
}

// providerKeys is a directory that implements [provider.KeyStore].
type providerKeys string

func (dir providerKeys) path(name string) string { return filepath.Join(string(dir), name+".json") }

func (dir providerKeys) Read(name string) ([]byte, error) { return os.ReadFile(dir.path(name)) }

func (dir providerKeys) Write(name string, content []byte) error {
	return durable.WriteFile(dir.path(name), content)
}
