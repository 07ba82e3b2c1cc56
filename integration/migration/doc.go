// Package migration tests links between registries, the drift between them, and the move of applications from Nacos.
package migration
