// Command nacos-register is the shortest program that registers with nacos-sdk-go.
package main

import (
	"log"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func main() {
	servers := []constant.ServerConfig{*constant.NewServerConfig("127.0.0.1", 8848)}
	c, err := clients.NewNamingClient(vo.NacosClientParam{ServerConfigs: servers})
	if err != nil {
		log.Fatal(err)
	}
	_, err = c.RegisterInstance(vo.RegisterInstanceParam{ServiceName: "orders", Ip: "127.0.0.1", Port: 8080, Weight: 1, Enable: true, Healthy: true, Ephemeral: true})
	if err != nil {
		log.Fatal(err)
	}
	select {}
}
