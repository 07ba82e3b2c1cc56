// Package examples holds programs that use package client.
package examples
