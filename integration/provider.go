package integration

import "time"

// StartHTTPProvider returns a fleet of one client, which registers ip:80 and sends heartbeats. The caller stops it.
func StartHTTPProvider(nodes []*Node, service, ip string) *Fleet {
	f := newProvider(nodes, service, ip)
	f.wg.Go(func() { f.beat(service, ip) })
	return f
}

// StartGRPCProvider returns a fleet of one client, which connects to the node first and registers ip:80. It calls
// registered with each connection on which that has succeeded. The caller stops it.
func StartGRPCProvider(nodes []*Node, first *Node, service, ip string, registered func(*Conn)) *Fleet {
	f := newProvider(nodes, service, ip)
	client := &grpcClient{setUp: func(c *Conn) (err error) {
		if err = f.register(c, service, ip); err == nil {
			registered(c)
		}
		return err
	}}
	f.wg.Go(func() { f.run(client, first) })
	return f
}

func newProvider(nodes []*Node, service, ip string) *Fleet {
	return &Fleet{
		Redo: time.Second, nodes: nodes, done: make(chan struct{}), unanswered: make(map[string]bool),
		instances: map[string]map[string]bool{service: {ip + ":80": false}},
	}
}
