// Package api holds the types of Rollcall's own HTTP API, /rollcall/v1. A node writes them as JSON,
// and package client reads them. Fields are added, never removed or renamed.
//
// The package imports only the standard library and package naming.
package api
