package soak

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// A run that is interrupted early has series without samples.
func TestChart_NamesQuantitiesAndNodes(t *testing.T) {
	all := []*series{samplesOf(quantities()[0], func(m float64) float64 { return m }), {quantity: quantities()[0], node: "n3", restarted: true}}
	var svg strings.Builder
	require.NoError(t, writeChart(&svg, all, judged(usualLength)))
	for _, q := range quantities() {
		require.Contains(t, svg.String(), ">"+q.name+"<")
	}
	require.Contains(t, svg.String(), ">n1<")
	require.Contains(t, svg.String(), ">n3, restarted<")
}
