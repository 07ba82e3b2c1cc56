// Package namespace has the command namespace.
package namespace
