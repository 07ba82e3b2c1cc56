//go:build linux && !race

package deploy

import (
	"fmt"
	"testing"

	"rollcall/api"
	. "rollcall/integration"
	"rollcall/integration/internal/external"
)

// A reload waits for the seconds in the file delay, and fails if the file fail exists. Both apply once.
const (
	reloadNginx = reloadFaults +
		`nginx -e stderr -c "$PWD/nginx.conf" -s reload && cp conf.d/orders.conf loaded.new && mv loaded.new loaded`
	// On a busy machine, HAProxy needs seconds for its new worker. The port without retries would show that delay.
	reloadHAProxy = reloadFaults + `master=$(cat pid); worker=$(pgrep -nP "$master")
haproxy -c -q -f haproxy.cfg && kill -USR2 "$master" || exit
while test "$(pgrep -nP "$master")" = "$worker"; do sleep 0.05; done
cp haproxy.cfg loaded.new && mv loaded.new loaded`
	reloadFaults = `test ! -e delay || { sleep "$(cat delay)"; rm delay; }
test ! -e fail || { rm fail; exit 1; }
`
)

const upstreams = "conf.d/orders.conf"

// awaitRenderers waits until the service orders has a number of subscribers.
func awaitRenderers(t *testing.T, n *Node, count int) {
	t.Helper()
	Eventually(t, external.RenderWait, func() error {
		var list api.List[api.Subscriber]
		n.Query(t, "GET", "/rollcall/v1/subscribers", Params{"service": "orders"}).JSON(t, &list)
		if len(list.Items) != count {
			return fmt.Errorf("the subscribers are %+v", list.Items)
		}
		return nil
	})
}
