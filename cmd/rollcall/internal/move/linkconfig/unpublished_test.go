package linkconfig_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/cmd/rollcall/internal/move/linkconfig"
	"rollcall/internal/ai/layout"
	"rollcall/naming"
)

func TestTask_BeforeItsFirstList_TakesNoFixedAddressAsPublished(t *testing.T) {
	t.Parallel()
	task := linkconfig.NewTask(linkconfig.Config{Follow: true, Problems: newTable()}, "public")
	require.True(t, task.Unpublished(layout.ServerService("public", "draft", "1.0.0")))
	require.False(t, task.Unpublished(naming.ServiceKey{Namespace: "public", Group: naming.DefaultGroup, Name: "db"}))
}
