// Command rollcall-call is the shortest program that calls a service by name with Rollcall's SDK.
package main

import (
	"context"
	"log"
	"net/http"

	"rollcall/client"
)

func main() {
	cfg := client.DefaultConfig()
	cfg.Servers = []string{"127.0.0.1:8848"}
	c, err := client.New(context.Background(), cfg)
	if err != nil {
		log.Fatal(err)
	}
	web := &http.Client{Transport: c.Transport(nil)}
	answer, err := web.Get("http://orders/hello") //nolint:noctx // the shortest form
	if err != nil {
		log.Fatal(err)
	}
	log.Print(answer.Status, answer.Body.Close())
}
