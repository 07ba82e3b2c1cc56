package main

import (
	"bufio"
	"cmp"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	app "rollcall/integration/clients/internal/application"
	"rollcall/integration/clients/internal/story"
)

// runMember serves and calls with the SDK's default settings; see ../README.md.
func runMember() {
	home, service, port := os.Getenv("HOME"), os.Getenv("SERVICE"), os.Getenv("PORT")
	listener := app.Must(new(net.ListenConfig).Listen(context.Background(), "tcp", "127.0.0.1:"+port))
	answer := func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, port) }
	go func() { app.Check(http.Serve(listener, http.HandlerFunc(answer))) }()

	param := settings(app.Must(story.Servers()), home)
	param.ClientConfig = constant.NewClientConfig(constant.WithLogDir(home), constant.WithCacheDir(home))
	sdk := app.Must(clients.NewNamingClient(param))
	public := app.Must(strconv.ParseUint(cmp.Or(os.Getenv("PUBLIC_PORT"), port), 10, 16))
	app.Check(done(sdk.RegisterInstance(vo.RegisterInstanceParam{
		ServiceName: service, Ip: "127.0.0.1", Port: public, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
	})))
	app.Say("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		go keepCalling(sdk, lines.Text())
	}
	app.Check(done(sdk.DeregisterInstance(vo.DeregisterInstanceParam{
		ServiceName: service, Ip: "127.0.0.1", Port: public, Ephemeral: true,
	})))
}

func keepCalling(sdk naming_client.INamingClient, target string) {
	for range time.Tick(100 * time.Millisecond) {
		if port, err := call(sdk, target); err != nil {
			app.Say("failed", target, err)
		} else {
			app.Say("ok", target, string(port))
		}
	}
}

func call(sdk naming_client.INamingClient, target string) (port []byte, err error) {
	instance, err := sdk.SelectOneHealthyInstance(vo.SelectOneHealthInstanceParam{ServiceName: target})
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	url := fmt.Sprintf("http://%s:%d/port", instance.Ip, instance.Port)
	request := app.Must(http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody))
	request.Close = true // net/http repeats a GET that fails on a reused connection
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}
