package events

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/api"
)

func TestQuery_ChangeOfACheckThatRelease070Recorded_ShowsNoHeaderValueOrQuery(t *testing.T) {
	n := alone(t)
	e := event(api.EventServiceChanged, "web", 1)
	e.Cluster = "DEFAULT"
	e.Old = "checker.headers=X-Site:a b=c|Cookie:******"
	e.New = "checkPort=81 checker.headers=X-Site:d checker.path=/up?code=e f checker.type=HTTP metadata.a=b?c"
	n.addAt(time.Now(), e)
	shown := n.all(t, api.EventQuery{})[0]
	require.Equal(t, "checker.headers=X-Site:******|Cookie:******", shown.Old)
	require.Equal(t, "checkPort=81 checker.headers=X-Site:****** checker.path=/up?****** checker.type=HTTP metadata.a=b?c",
		shown.New)
}
