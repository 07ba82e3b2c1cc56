package client_test

import (
	"net"
	"os"
	"strconv"
	"time"

	"rollcall/internal/problem"

	"rollcall/server"
)

// exampleServer starts a node on 127.0.0.1 for an example, and returns its address once it is ready.
func exampleServer() (addr string, stop func()) {
	dir, err := os.MkdirTemp("", "rollcall-example")
	must(err)
	cfg := server.DefaultConfig()
	cfg.Node, cfg.Bind, cfg.DataDir = "example", "127.0.0.1", dir
	var node *server.Node
	for cfg.Port = 12000 + os.Getpid()%900; node == nil; cfg.Port++ { // clients expect gRPC at the port + 1000
		if node, err = server.New(cfg, "example", problem.NewReporter(nil)); cfg.Port >= 13000 {
			must(err)
		}
		addr = net.JoinHostPort(cfg.Bind, strconv.Itoa(cfg.Port))
	}
	must(node.Start())
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for deadline := time.Now().Add(soon); node.Ready() != nil && time.Now().Before(deadline); {
		<-tick.C
	}
	must(node.Ready())
	return addr, func() {
		must(node.Close())
		must(os.RemoveAll(dir))
	}
}

// must ends an example on an error.
func must(err error) {
	if err != nil {
		panic(err)
	}
}
