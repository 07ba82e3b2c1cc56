// Package settings reads the configuration of a node from flags, variables and a YAML file. The fields and tags of
// server.Config define the settings.
package settings
