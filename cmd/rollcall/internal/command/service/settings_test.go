package service_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
	"rollcall/cmd/rollcall/internal/clitest"
	"rollcall/server"
)

func keepEmptyServices(cfg *server.Config) { cfg.EmptyServiceExpiry = time.Hour }

func TestServiceCommands_ChangeSingleSettings(t *testing.T) {
	t.Parallel()
	sh, _ := clitest.Start(t, keepEmptyServices)
	sh.Expect("service set db --metadata a=1", 1, "--create creates it")
	sh.Expect("service set db --create --metadata a="+strings.Repeat("x", 70_000), 2, "the limit is")
	sh.Expect("service get db", 1, "there is no service db")
	sh.Expect("service set db --create --kind persistent --metadata a=1,b=2", 0, "off")
	sh.Expect("service set db --create --kind ephemeral", 1, "other kind")
	sh.Expect("service set db --protect-threshold 50%", 2, "from 0 to 1")
	sh.Expect("checks set db --type none", 0, "has no instance yet")
	sh.Expect("instance register db 127.0.0.1:1 --ephemeral=false --metadata old=1,k=v", 0, "")
	sh.Expect("instance set db 127.0.0.1:1 --healthy=false --metadata old-", 0, "unhealthy, weight 1, metadata k=v\n")

	s := clitest.JSON[api.Service](sh, "service set db --protect-threshold 0.5 --metadata a-")
	require.Equal(t, map[string]string{"b": "2"}, s.Metadata)
	require.Equal(t, []any{api.ServicePersistent, true, 1, 0, 1}, []any{s.Kind, s.Protected, s.Instances, s.Healthy, s.InTraffic})
	sh.Expect("instance list db", 0, "set unhealthy by an operator; protection lists it as healthy")
	require.False(t, clitest.JSON[api.Service](sh, "service set db --protect-threshold off").Protected)
	require.False(t, onlyInstance(t, sh, "db 127.0.0.1:1").InTraffic)
	sh.Expect("instance set db 127.0.0.1:1 --clear", 0, ": healthy")

	sh.Expect("service remove db --yes", 1, "still has instances")
	require.NotContains(t, sh.Expect("instance deregister db 127.0.0.1:1", 0, "deregistered"), "living")
	sh.Expect("service rm db", 2, "--yes")
	sh.Expect("service delete db --yes", 0, "deleted")
	sh.Expect("service get db", 1, "there is no service db")
}

func onlyInstance(t *testing.T, sh clitest.Shell, serviceAndAddress string) api.Instance {
	t.Helper()
	list := clitest.JSON[api.List[api.Instance]](sh, "instance get "+serviceAndAddress)
	require.Len(t, list.Items, 1)
	return list.Items[0]
}
