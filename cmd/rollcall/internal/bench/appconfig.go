package bench

import (
	"context"
	"crypto/rand"
	"fmt"
	"hash/crc32"
	"sync/atomic"
	"time"

	"rollcall/internal/wire"
)

const (
	// configGroup has the configurations of all scenarios. Their names are fixed, so that repeated runs
	// leave one history for each.
	configGroup = "ROLLCALL_BENCH"
	// configBytes is the size of a content.
	configBytes = 4 << 10
	// configsPerClient is the number of configurations that a client reads.
	configsPerClient = 20
)

// sampleYAML returns settings such as those of a Spring application, in at least configBytes.
func sampleYAML() string {
	b := []byte("clients:\n")
	for n := 0; len(b) < configBytes; n++ {
		sum := crc32.ChecksumIEEE(b) // real values differ, which limits their compression
		b = fmt.Appendf(b, `  service-%d:
    url: "http://service-%[1]d.shop.example:%d/api/v2"
    key: %08x
    timeout: %dms
    enabled: true
    pool: # connections
      min-idle: 2
      max-active: %d
    zones:
      - zone-a
      - zone-b
`, n, 8000+sum%1000, sum, 100+sum%900, 8+sum%56)
	}
	return string(b)
}

// configSet is a number of configurations with new contents. Only their first line differs.
type configSet struct {
	prefix   string
	run      string // makes the contents differ from those of an earlier run
	rest     []byte // of each content, as a JSON string without its opening quote
	versions atomic.Int64
}

func newConfigSet(prefix string) *configSet {
	return &configSet{prefix: prefix, run: rand.Text()[:8], rest: wire.AppendString(nil, sampleYAML())[1:]}
}

// name returns the JSON fields that identify a configuration.
func (s *configSet) name(n int) string {
	return fmt.Sprintf(`"dataId":"%s-%d.yaml","group":%q,"tenant":""`, s.prefix, n, configGroup)
}

// publish returns a request with a new content, and a text that only this content has.
func (s *configSet) publish(n int) (request *wire.Payload, mark string) {
	mark = fmt.Sprintf("# version %s-%d.", s.run, s.versions.Add(1))
	return payload(wire.TypeConfigPublish, fmt.Sprintf(
		`{"headers":{},%s,"content":"%s\n%s,"additionMap":{"type":"yaml"},"module":"config"}`, s.name(n), mark, s.rest)), mark
}

func (s *configSet) query(n int) *wire.Payload {
	return payload(wire.TypeConfigQuery, `{"headers":{},`+s.name(n)+`,"module":"config"}`)
}

// listen returns the request of a client that has the first configurations with these checksums.
func (s *configSet) listen(checksums ...string) *wire.Payload {
	b := []byte(`{"headers":{},"listen":true,"configListenContexts":[`)
	for n, sum := range checksums {
		if n > 0 {
			b = append(b, ',')
		}
		b = fmt.Appendf(b, `{%s,"md5":%q}`, s.name(n), sum)
	}
	return payload(wire.TypeConfigListen, string(b)+`],"module":"config"}`)
}

// create publishes the first configurations, and waits until each server has them. The load removes
// them when it is closed.
func (s *configSet) create(ctx context.Context, cfg Config, count int) (*load, error) {
	conns, err := connectAll(ctx, cfg.Servers, len(cfg.Servers))
	if err != nil {
		return nil, err
	}
	defer closeAll(conns) // they would count against a server's limit for one address
	l := &load{cleanUp: func() { s.remove(ctx, cfg.Servers[0], count) }}
	marks := make([]string, count)
	for n := 0; n < count && err == nil; n++ {
		var request *wire.Payload
		request, marks[n] = s.publish(n)
		err = conns[0].must(ctx, request)
	}
	for n := 0; n < count*len(conns) && err == nil; n++ {
		err = conns[n/count].await(ctx, s.query(n%count), marks[n%count])
	}
	if err != nil {
		l.close()
		return nil, fmt.Errorf("publish a configuration in the group %s: %w", configGroup, err)
	}
	return l, nil
}

// remove removes the first configurations, also after the end of ctx. The next run replaces those that it leaves.
func (s *configSet) remove(ctx context.Context, server string, count int) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), setupTime)
	defer cancel()
	c, err := connect(ctx, server)
	if err != nil && pause(ctx, time.Second) { // the server may still count the connections of the load
		c, err = connect(ctx, server)
	}
	if err != nil {
		return
	}
	defer c.close()
	for n := range count {
		_ = c.must(ctx, payload(wire.TypeConfigRemove, `{"headers":{},`+s.name(n)+`,"module":"config"}`))
	}
}

// withConfigs returns a load on the first configurations of a set.
func withConfigs(ctx context.Context, cfg Config, s *configSet, count int, prepare func() (*load, error)) (*load, error) {
	created, err := s.create(ctx, cfg, count)
	if err != nil {
		return nil, err
	}
	l, err := prepare()
	if err != nil {
		created.close()
		return nil, err
	}
	l.parts = append(l.parts, created)
	return l, nil
}

// publishLoad has each connection change a configuration of its own.
func publishLoad(ctx context.Context, cfg Config) (*load, error) {
	s := newConfigSet("publish")
	l, err := withConfigs(ctx, cfg, s, cfg.Connections, func() (*load, error) {
		return grpcLoad(ctx, cfg, func(c int) func(int) *wire.Payload {
			return func(int) *wire.Payload {
				request, _ := s.publish(c)
				return request
			}
		})
	})
	if err == nil {
		l.kind, l.onDisk = bareGRPCRaft, true
	}
	return l, err
}

// readLoad has each connection read the same configurations in turn.
func readLoad(ctx context.Context, cfg Config) (*load, error) {
	s := newConfigSet("read")
	var requests [configsPerClient]*wire.Payload
	for n := range requests {
		requests[n] = s.query(n)
	}
	return withConfigs(ctx, cfg, s, len(requests), func() (*load, error) {
		return grpcLoad(ctx, cfg, func(c int) func(int) *wire.Payload {
			return func(n int) *wire.Payload { return requests[(c+n)%len(requests)] }
		})
	})
}
