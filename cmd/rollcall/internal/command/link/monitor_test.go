package link

import (
	"flag"
	"testing"

	"rollcall/cmd/rollcall/internal/move/link"
	"rollcall/internal/testing/metricstest"
)

var update = flag.Bool("update", false, "rewrite the generated files")

func TestReference_HasAllMetrics(t *testing.T) {
	m := new(monitor)
	m.observe(link.Status{})
	metricstest.Reference(t, "../../../../../docs/reference/metrics.md", "link", *update, m.metrics())
}
