package client

import (
	"context"
	"net/http"

	"rollcall/api"
)

// ReplaceConfigKey replaces the data key that encrypts configurations. It returns when all of them and
// their versions have the new key, and the former one is dropped. If the call is interrupted after the
// new key was made, the nodes complete the work. Only Rollcall supports it.
func (c *Admin) ReplaceConfigKey(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, api.MaxKeyReplacement)
	defer cancel()
	_, err := callAPI[struct{}](ctx, c, http.MethodPost, "configs/key", nil, nil)
	return err
}
