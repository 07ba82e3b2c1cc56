//go:build linux && !race

package migration

import (
	"path/filepath"
	"testing"

	"rollcall/integration/internal/external"
)

func newCallingFleet(t *testing.T, env ...string) *external.CallingFleet {
	t.Helper()
	f := &external.CallingFleet{T: t, Env: make(map[string][]string), Answered: make(map[external.AnsweredCall]int)}
	for client, version := range map[string]string{"spring": "2023.0.3.4", "dubbo": "3.3.6"} {
		f.Env[client] = append(external.InstallClient(t, filepath.Join("clients", client), version), env...)
	}
	add := func(client, service, offers, calls string) {
		f.Members = append(f.Members,
			&external.FleetMember{Client: client, Service: service, Offers: []string{offers}, Calls: []string{calls}})
	}
	// gateway, orders and stock are a chain. The last two are also a cycle, and stock has one instance.
	add("spring", "gateway", "gateway", "orders")
	add("spring", "orders", "orders", "stock")
	add("spring", "orders", "orders", "stock")
	add("spring", "stock", "stock", "orders")
	add("dubbo", "billing", "shop.Billing", "shop.Shipping")
	add("dubbo", "shipping", "shop.Shipping", "shop.Billing")
	return f
}
