// Command go is a subscriber with a slow first callback, for TestRuntimes_FirstListInGo. It reads these commands from
// the standard input, and prints each answer after the word "result":
//
//	subscribe SERVICE [OTHER]  answers "called" from the first callback, which has subscribed to OTHER by then.
//	                           The next line lets that callback go on, and is answered with "done".
//	event SERVICE              answers with the ports that the last finished callback has got
package main

import (
	"bufio"
	"fmt"
	"log"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

type subscriber struct {
	sdk        naming_client.INamingClient
	lastEvents sync.Map // ports, by service
}

func main() {
	server, home := netip.MustParseAddrPort(os.Getenv("SERVERS")), os.Getenv("HOME")
	sdk, err := clients.NewNamingClient(vo.NacosClientParam{
		ClientConfig:  constant.NewClientConfig(constant.WithCacheDir(home), constant.WithLogDir(home)),
		ServerConfigs: []constant.ServerConfig{*constant.NewServerConfig(server.Addr().String(), uint64(server.Port()))},
	})
	if err != nil {
		log.Fatal(err)
	}
	s := &subscriber{sdk: sdk}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.Fields(lines.Text())
		if words[0] == "event" {
			ports, _ := s.lastEvents.Load(words[1])
			answer(ports)
			continue
		}
		<-s.subscribe(words[1], func() {
			for _, other := range words[2:] {
				s.subscribe(other, func() {})
			}
			answer("called")
			lines.Scan()
		})
		answer("done")
	}
}

// subscribe calls delay at the start of the first callback. It closes the channel at the end of that callback.
func (s *subscriber) subscribe(service string, delay func()) <-chan struct{} {
	var called atomic.Bool
	finished := make(chan struct{})
	callback := func(instances []model.Instance, _ error) {
		if !called.Swap(true) {
			defer close(finished)
			delay()
		}
		var ports []uint64
		for _, instance := range instances {
			ports = append(ports, instance.Port)
		}
		slices.Sort(ports)
		s.lastEvents.Store(service, ports)
	}
	if err := s.sdk.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: callback}); err != nil {
		log.Fatal(err)
	}
	return finished
}

func answer(value any) { _, _ = fmt.Fprintln(os.Stdout, "result", value) }
