package main

import (
	"crypto/x509"
	"testing"

	"github.com/stretchr/testify/require"
)

// Package x509 shows that it has fallback roots only by refusing further ones.
func TestRoots_AreBuiltIn(t *testing.T) {
	require.PanicsWithValue(t, "SetFallbackRoots has already been called", func() { x509.SetFallbackRoots(x509.NewCertPool()) })
}
