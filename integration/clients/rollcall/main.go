// Command rollcall is an application of the fleet with Rollcall's SDK; see ../README.md.
package main

import (
	"context"
	"log/slog"
	"os"
	"strings"

	"rollcall/client"
	app "rollcall/integration/clients/internal/application"
	"rollcall/naming"
)

func main() {
	ctx, cfg, service := context.Background(), client.DefaultConfig(), naming.ServiceKey{Name: os.Getenv("SERVICE")}
	cfg.Servers, cfg.Logger = strings.Split(os.Getenv("SERVERS"), ","), slog.Default()
	sdk := app.Must(client.New(ctx, cfg))
	for _, id := range app.DataIDs() {
		app.Must(sdk.WatchConfig(ctx, client.ConfigKey{DataID: id}, func(c client.AppConfig) { app.Say(id, c.Content) }))
	}
	app.Check(sdk.Register(ctx, service, naming.NewInstance("127.0.0.1", int(app.Port()))))
	app.Must(sdk.Subscribe(ctx, service, naming.Filter{}, func(c client.Change) {
		app.SayList(c.Service.Instances, func(i *naming.Instance) (any, bool) { return i.Port, i.Healthy })
	}))
	app.Serve(func() error {
		_, _, err := sdk.Services(ctx, "", 1, 1)
		return err
	})
}
