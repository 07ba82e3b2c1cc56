package keydiff

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/internal/config/passwords"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
)

func TestCompare_MasksTheArgumentOfAnUnchangedFlag(t *testing.T) {
	side := func(password, port string) Side {
		content := "containers:\n- args: [--password, " + password + ", --port, " + port + "]\n"
		return Side{naming.ServiceKey{Name: "pod.yaml"}, &appconfig.Version{Content: content}}
	}
	got, err := New().Compare(t.Context(), [2]Side{side("Kettle", "80"), side("Teapot", "81")}, false)
	require.NoError(t, err)
	const different = api.ComparedDifferent
	require.Equal(t, []api.ComparedKey{
		{Key: "containers[0].args[1]", State: different, Here: passwords.Mask, There: passwords.Mask, Secret: true},
		{Key: "containers[0].args[3]", State: different, Here: "80", There: "81"},
	}, got.Items)
}
