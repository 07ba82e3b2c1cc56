// Package cli has what all commands share.
package cli
