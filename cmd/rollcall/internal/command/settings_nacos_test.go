package command

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestConfigValidate_WarnsOfNacosVariables(t *testing.T) {
	t.Setenv("NACOS_SERVERS", "n1 n2 n3")
	text := executeLine(t, "config validate --bind 127.0.0.1 --data-dir "+t.TempDir(), 0, "warning: NACOS_SERVERS has no effect")
	require.Contains(t, text, "warning: THIS NODE IS STANDALONE")
}
