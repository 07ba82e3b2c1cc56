// Package migrate has the command migrate.
package migrate
