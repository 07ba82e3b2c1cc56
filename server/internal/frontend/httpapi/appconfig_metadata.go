package httpapi

import (
	"errors"

	"rollcall/server/internal/config/appconfig"
)

// describeConfig replaces the description and the tags of a configuration, as far as the request names them.
func (s *Server) describeConfig(q *request) (any, error) {
	k, err := q.configKey()
	if err != nil {
		return nil, err
	}
	tags, err := q.List("configTags")
	if err != nil {
		return nil, q.configFault(err)
	}
	_, err = q.configs.Edit(q.Context(), k, q.configWrite(), func(c *appconfig.Config) error {
		if c.Content == "" {
			return appconfig.ErrMissing
		}
		if description, ok := q.params["desc"]; ok {
			c.Description = description
		}
		if _, ok := q.params["configTags"]; ok {
			c.Tags = tags
		}
		return nil
	})
	if errors.Is(err, appconfig.ErrMissing) {
		return q.missingV3("Config not exist, please publish Config first."), nil
	}
	return true, err
}
