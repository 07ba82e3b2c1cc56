package main

import (
	"os"

	"github.com/nacos-group/nacos-sdk-go/clients"
	"github.com/nacos-group/nacos-sdk-go/model"
	"github.com/nacos-group/nacos-sdk-go/vo"

	app "rollcall/integration/clients/internal/application"
	"rollcall/integration/clients/internal/story"
)

// runApplication is an application of the fleet; see ../README.md.
func runApplication() {
	param, service := settings(app.Must(story.Servers()), os.Getenv("HOME")), os.Getenv("SERVICE")
	param.ClientConfig.LogLevel = "info"
	configs := app.Must(clients.NewConfigClient(param))
	for _, id := range app.DataIDs() {
		app.Check(configs.ListenConfig(vo.ConfigParam{
			DataId: id, Group: "DEFAULT_GROUP", OnChange: func(_, _, _, content string) { app.Say(id, content) },
		}))
	}
	sdk := app.Must(clients.NewNamingClient(param))
	app.Check(done(sdk.RegisterInstance(vo.RegisterInstanceParam{
		ServiceName: service, Ip: "127.0.0.1", Port: app.Port(), Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
	})))
	listed := func(list []model.SubscribeService, _ error) { // the only error is that the list is empty
		app.SayList(list, func(i model.SubscribeService) (any, bool) { return i.Port, true }) // it is not told the health
	}
	app.Check(sdk.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: listed}))
	app.Serve(func() error {
		_, err := sdk.GetAllServicesInfo(vo.GetAllServiceInfoParam{PageNo: 1, PageSize: 1})
		return err
	})
}
