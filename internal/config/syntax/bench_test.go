package syntax

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"
)

// BenchmarkCheck_YAML reports the time of a check of 4 KB relative to that of the parser alone, in turns.
func BenchmarkCheck_YAML(b *testing.B) {
	text := []byte("clients:\n")
	for n := 0; len(text) < 4<<10; n++ {
		text = fmt.Appendf(text, "  service-%d:\n    url: \"http://shop.example:80/api\"\n    enabled: true\n"+
			"    pool: # connections\n      max-active: 20\n    zones:\n      - zone-a\n", n)
	}
	content := string(text)
	var checking, parsing time.Duration
	for b.Loop() {
		began := time.Now()
		fault := Check("yaml", content)
		between := time.Now()
		err := yaml.Load(text, new(yaml.Node))
		checking, parsing = checking+between.Sub(began), parsing+time.Since(between)
		require.Nil(b, fault)
		require.NoError(b, err)
	}
	b.ReportMetric(float64(checking)/float64(parsing), "ratio")
}

// BenchmarkCheck_UnusualYAML checks 4 KB that end in something which the parser does not read as it stands.
func BenchmarkCheck_UnusualYAML(b *testing.B) {
	for _, c := range []struct{ name, end string }{
		{"template", "version: @project.version@\n"},
		{"unindented", "hosts: [\na,\nb\n]\n"},
		{"broken", "a: &名 @x@\nb: {c:[1]}\nd: \"x\"#c\ne: [\n"},
	} {
		content := numbered("service-%d:\n  url: http://shop.example/api\n", 100) + c.end
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				_ = Check("yaml", content)
			}
		})
	}
}
