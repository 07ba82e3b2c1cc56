package server

import (
	"path/filepath"

	"rollcall/server/internal/access/provider"
)

// newProviders reads the identity providers of the settings.
func (n *Node) newProviders() (*provider.Set, error) {
	configs, err := provider.ReadFile(n.cfg.ProvidersFile)
	if err != nil {
		return nil, err
	}
	return provider.New(configs, provider.KeyDir(filepath.Join(n.cfg.DataDir, "provider-keys")), n.log), nil
}
