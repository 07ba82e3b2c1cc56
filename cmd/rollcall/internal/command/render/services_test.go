//go:build unix

package render_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

func (f *fixture) registerIn(name string, i naming.Instance) {
	require.NoError(f.t, f.provider.Register(f.t.Context(), naming.ServiceKey{Name: name}, i))
}

func TestRender_ServicesFollowsNewAndRemovedOnes(t *testing.T) {
	f := start(t)
	f.registerIn("shop-cart", at(1))
	f.registerIn("billing", at(2))
	f.registerIn("shop-a;b", at(3))
	p := f.follow(f.write("template", `{{range services "shop-*"}}{{.}}={{range instances .}}{{.Port}}{{end}} {{end}}`))
	f.await("loaded", "shop-cart=1 ")
	require.Contains(t, p.Notes(), `the service "shop-a;b" is left out`)

	f.registerIn("shop-ads", at(4))
	f.await("loaded", "shop-ads=4 shop-cart=1 ")
	f.registerIn("shop-ADS", at(5))
	f.awaitNote(p, `"shop-ADS" is left out: it differs from shop-ads only in case`)

	// Other files may refer to the upstream of a service that has lost its instances.
	f.OK("service", "set", "shop-cart", "--create")
	require.NoError(t, f.provider.Deregister(t.Context(), naming.ServiceKey{Name: "shop-cart"}, at(1)))
	f.await("loaded", "shop-ads=4 shop-cart= ")
	f.OK("service", "remove", "shop-cart", "--yes")
	f.await("loaded", "shop-ads=4 ")

	require.NoError(t, p.Stop().Err)
	content, _ := f.once(`{{services}}`)
	require.Equal(t, "[billing shop-ads]", content)
}

func TestRender_ATemplateWithoutAKnownServiceLeavesTheFile(t *testing.T) {
	f := start(t)
	f.register(at(1))
	f.publish("text")
	f.once(addresses)
	for _, template := range []string{
		`{{instances "ordres"}}`,
		`{{instances "orders" "other"}}`,
		`{{config "shop.txt"}}{{instances "ordres"}}{{instances "biling"}}`,
		`{{services "ordres*"}}`,
	} {
		f.Expect("render --once "+f.write("template", template)+" "+f.path("file"), 1, "has none of the services")
		require.Equal(t, "127.0.0.1:1 ", f.read("file"), template)
	}

	content, notes := f.once(addresses + `{{instances "biling"}}`)
	require.Equal(t, "127.0.0.1:1 []", content)
	require.Contains(t, notes, "biling: the namespace public has no such service")
	f.Expect("render --once "+f.write("template", `{{instances "biling"}}`)+" "+f.path("file"), 1, "biling")

	f.OK("service", "set", "biling", "--create")
	content, _ = f.once(`{{instances "biling"}}`)
	require.Equal(t, "[]", content)
	f.OK("service", "remove", "biling", "--yes")
	content, _ = f.once(`{{instances "biling"}}!`)
	require.Equal(t, "[]!", content, "the file was made from this service before")
}

func TestRender_DrainNamesAFailingRenderer(t *testing.T) {
	f := start(t)
	f.registerProcesses(at(1), at(2))
	p := f.follow(f.write("template", addresses+`{{if eq (len (instances "orders")) 1}}bad{{end}}`))
	f.awaitConfirmed()
	f.OK("instance", "drain", "orders", "127.0.0.1:1", "--wait=0")
	f.awaitNote(p, "the new file was withdrawn")
	f.Expect("instance drain orders 127.0.0.1:1 --wait=2s --settle 0s", 1, "cannot keep their files current")
}
