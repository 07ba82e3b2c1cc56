// Pod is an application for the tests on Kubernetes. It uses the Nacos Go SDK, and is set up by variables:
//
//	SERVICE          registers this service, with the port 8080
//	FLAW             late: registers 20 s after its port is open; broken: answers 500; crash: exits after 5 s
//	CALLS            calls this service 20 times a second, without retries, and prints a line for each result
//	LOGIN_PASSWORD   the token of the user checkout
package main

import (
	"context"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/util"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

const port = 8080

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	var servers []constant.ServerConfig
	for n := range 3 {
		servers = append(servers, *constant.NewServerConfig(fmt.Sprintf("rollcall-%d.rollcall-peers", n), 8848))
	}
	config := &constant.ClientConfig{
		Username: "checkout", Password: os.Getenv("LOGIN_PASSWORD"),
		LogDir: "/tmp", CacheDir: "/tmp", NotLoadCacheAtStart: true,
	}
	registry, err := clients.NewNamingClient(vo.NacosClientParam{ServerConfigs: servers, ClientConfig: config})
	check(err)
	if service := os.Getenv("SERVICE"); service != "" {
		provide(registry, service, os.Getenv("FLAW"))
	}
	for tick := time.Tick(50 * time.Millisecond); ctx.Err() == nil; <-tick {
		if target := os.Getenv("CALLS"); target != "" {
			go func() { log.Print(call(ctx, registry, target)) }()
		}
	}
}

func provide(registry naming_client.INamingClient, service, flaw string) {
	answer := func(w http.ResponseWriter, _ *http.Request) {
		if flaw == "broken" {
			w.WriteHeader(http.StatusInternalServerError)
		}
	}
	server := &http.Server{Addr: fmt.Sprint(":", port), Handler: http.HandlerFunc(answer), ReadHeaderTimeout: time.Minute}
	go func() { check(server.ListenAndServe()) }()
	switch flaw {
	case "late":
		<-time.After(20 * time.Second)
	case "crash":
		time.AfterFunc(5*time.Second, func() { os.Exit(1) })
	}
	_, err := registry.RegisterInstance(vo.RegisterInstanceParam{
		ServiceName: service, Ip: util.LocalIP(), Port: port, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
	})
	check(err)
}

func call(ctx context.Context, registry naming_client.INamingClient, service string) string {
	i, err := registry.SelectOneHealthyInstance(vo.SelectOneHealthInstanceParam{ServiceName: service})
	if err != nil {
		return "failed: " + err.Error()
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	url := "http://" + net.JoinHostPort(i.Ip, fmt.Sprint(i.Port)) + "/work"
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, http.NoBody)
	check(err)
	request.Close = true // net/http would repeat a call on a connection that has just ended
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "failed: " + err.Error()
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "failed: " + response.Status
	}
	return "served"
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}
