// Command nacos-call is the shortest program that calls a service by name with nacos-sdk-go.
package main

import (
	"fmt"
	"log"
	"net/http"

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
	i, err := c.SelectOneHealthyInstance(vo.SelectOneHealthInstanceParam{ServiceName: "orders"})
	if err != nil {
		log.Fatal(err)
	}
	answer, err := http.Get(fmt.Sprintf("http://%s:%d/hello", i.Ip, i.Port)) //nolint:noctx // the shortest form
	if err != nil {
		log.Fatal(err)
	}
	log.Print(answer.Status, answer.Body.Close())
}
