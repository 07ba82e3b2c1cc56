// Package server has the commands that run a node and check its settings: server and config.
package server
