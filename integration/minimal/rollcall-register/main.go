// Command rollcall-register is the shortest program that registers with Rollcall's SDK.
package main

import (
	"context"
	"log"

	"rollcall/client"
	"rollcall/naming"
)

func main() {
	cfg := client.DefaultConfig()
	cfg.Servers = []string{"127.0.0.1:8848"}
	c, err := client.New(context.Background(), cfg)
	if err != nil {
		log.Fatal(err)
	}
	err = c.Register(context.Background(), naming.ServiceKey{Name: "orders"}, naming.NewInstance("127.0.0.1", 8080))
	if err != nil {
		log.Fatal(err)
	}
	select {}
}
