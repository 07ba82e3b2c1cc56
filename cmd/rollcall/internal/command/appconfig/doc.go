// Package appconfig has the command appconfig, for the configurations of applications.
//
// Each subcommand has a file of its name. A subcommand that writes wraps its call in [checkingNamespace]. The calls
// for Nacos and for nodes that lack an endpoint are in fallback.go.
package appconfig
