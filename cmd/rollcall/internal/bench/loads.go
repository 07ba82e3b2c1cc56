package bench

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"rollcall/internal/system/redirect"
	"rollcall/internal/text/address"
	"rollcall/internal/wire"
)

// add adds a worker with the default name.
func (l *load) add(call func(context.Context) error) {
	l.workers = append(l.workers, worker{"call", call})
}

// services is the number of services in which one connection registers in turn.
const services = 10

func registerLoad(change bool) func(context.Context, Config) (*load, error) {
	return func(ctx context.Context, cfg Config) (*load, error) {
		return grpcLoad(ctx, cfg, func(c int) func(int) *wire.Payload {
			return func(n int) *wire.Payload {
				version := 0
				if change {
					version = n
				}
				return instanceRequest("registerInstance", fmt.Sprintf("bench-%d-%d", c, n%services), c, version)
			}
		})
	}
}

// persistentLoad registers persistent instances, as clients from 2.3 on do.
func persistentLoad(ctx context.Context, cfg Config) (*load, error) {
	l, err := grpcLoad(ctx, cfg, func(c int) func(int) *wire.Payload {
		return func(n int) *wire.Payload {
			return persistentRequest(fmt.Sprintf("bench-grpc-persistent-%d", c), c, n)
		}
	})
	if err == nil {
		l.kind, l.onDisk = bareGRPCRaft, true
	}
	return l, err
}

func churnLoad(ctx context.Context, cfg Config) (*load, error) {
	return grpcLoad(ctx, cfg, func(c int) func(int) *wire.Payload {
		return func(n int) *wire.Payload {
			typ := "registerInstance"
			if n%2 == 1 {
				typ = "deregisterInstance"
			}
			return instanceRequest(typ, fmt.Sprintf("bench-%d", c), c, n)
		}
	})
}

// filled returns a load on a service with instances of another connection.
func filled(ctx context.Context, cfg Config, prepare func(service string) (*load, error)) (*load, error) {
	const service = "bench-filled"
	holder, err := connect(ctx, cfg.Servers[0])
	if err != nil {
		return nil, err
	}
	if err := holder.must(ctx, batchRequest(service, 0, cfg.Instances, 0)); err != nil {
		holder.close()
		return nil, err
	}
	l, err := prepare(service)
	if err != nil {
		holder.close()
		return nil, err
	}
	l.conns = append(l.conns, holder)
	l.listeners.Go(func() { holder.listen(func([]byte) {}) })
	return l, nil
}

func queryLoad(ctx context.Context, cfg Config) (*load, error) {
	return filled(ctx, cfg, func(service string) (*load, error) {
		request := payload("ServiceQueryRequest", fmt.Sprintf(
			`{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP","cluster":"","healthyOnly":false,"udpPort":0,"module":"naming"}`, service))
		return grpcLoad(ctx, cfg, func(int) func(int) *wire.Payload { return func(int) *wire.Payload { return request } })
	})
}

func subscribeLoad(ctx context.Context, cfg Config) (*load, error) {
	return filled(ctx, cfg, func(service string) (*load, error) {
		l, err := grpcLoad(ctx, cfg, func(int) func(int) *wire.Payload {
			return func(n int) *wire.Payload { return subscribeRequest(service, n%2 == 0) }
		})
		if err != nil {
			return nil, err
		}
		for _, c := range l.conns { // a node closes a connection that does not read its pushes
			l.listeners.Go(func() { c.listen(func([]byte) {}) })
		}
		return l, nil
	})
}

// webLoad returns a load of calls over HTTP, with one worker for each connection.
func webLoad(ctx context.Context, cfg Config, method, path string, next func(c int) func(n int) url.Values) (*load, error) {
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: cfg.Connections, DisableCompression: true}}
	l := &load{kind: bareHTTP, web: web}
	targets := make(map[string]string)
	for _, server := range cfg.Servers {
		_, plain := splitToken(server)
		at, err := address.Parse(plain)
		if err != nil {
			return nil, fmt.Errorf("server is %w", err)
		}
		targets[server] = strings.TrimSuffix(at.String(), address.RootPath) + strings.TrimPrefix(path, address.DefaultPath)
	}
	one := func(ctx context.Context, server string, params url.Values) ([]byte, error) {
		token, _ := splitToken(server)
		target, body := targets[server], ""
		if method == http.MethodGet {
			target += "?" + params.Encode()
		} else {
			body = params.Encode()
		}
		q, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(body))
		if err != nil {
			return nil, err
		}
		if body != "" {
			q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		}
		if token != "" {
			q.Header.Set("Authorization", "Bearer "+token)
		}
		r, err := redirect.Do(web, q)
		if err != nil {
			return nil, err
		}
		defer func() { _ = r.Body.Close() }()
		answer, err := io.ReadAll(r.Body)
		if err == nil && r.StatusCode != http.StatusOK {
			err = fmt.Errorf("%s: %d %.300s", path, r.StatusCode, answer)
		}
		return answer, err
	}
	for c := range cfg.Connections {
		params := next(c)
		n := 0
		l.add(func(ctx context.Context) error {
			n++
			_, err := one(ctx, cfg.Servers[c%len(cfg.Servers)], params(n))
			return err
		})
	}
	var err error
	if l.answer, err = one(ctx, cfg.Servers[0], next(0)(0)); err != nil {
		l.close()
		return nil, err
	}
	return l, nil
}

const instancePath = "/nacos/v1/ns/instance"

func httpRegisterLoad(ephemeral string) func(context.Context, Config) (*load, error) {
	return func(ctx context.Context, cfg Config) (*load, error) {
		l, err := webLoad(ctx, cfg, http.MethodPost, instancePath, func(c int) func(int) url.Values {
			return func(n int) url.Values {
				return url.Values{
					"serviceName": {fmt.Sprintf("bench-%s-%d", ephemeral, c)}, "ip": {fmt.Sprintf("198.18.%d.%d", c>>8&255, c&255)},
					"port": {"8080"}, "ephemeral": {ephemeral}, "metadata": {fmt.Sprintf(`{"v":"%d"}`, n)},
				}
			}
		})
		if err == nil && ephemeral == "false" {
			l.kind, l.onDisk = bareHTTPRaft, true
		}
		return l, err
	}
}

func listLoad(ctx context.Context, cfg Config) (*load, error) {
	return filled(ctx, cfg, func(service string) (*load, error) {
		params := url.Values{"serviceName": {service}}
		return webLoad(ctx, cfg, http.MethodGet, instancePath+"/list", func(int) func(int) url.Values {
			return func(int) url.Values { return params }
		})
	})
}

// beatLoad sends heartbeats, the first of which register the instances.
func beatLoad(ctx context.Context, cfg Config) (*load, error) {
	return webLoad(ctx, cfg, http.MethodPut, instancePath+"/beat", func(c int) func(int) url.Values {
		ip := fmt.Sprintf("198.19.%d.%d", c>>8&255, c&255)
		params := url.Values{
			"serviceName": {"bench-beat"}, "ip": {ip}, "port": {"8080"},
			"beat": {fmt.Sprintf(`{"ip":%q,"port":8080,"serviceName":"DEFAULT_GROUP@@bench-beat","cluster":"DEFAULT","weight":1.0,"metadata":{}}`, ip)},
		}
		return func(int) url.Values { return params }
	})
}

// mixedLoad combines the loads of a whole installation. Of ten connections, three query over
// gRPC, two change their instance, and one subscribes and unsubscribes. Four use HTTP: two send
// heartbeats, one registers, and one queries.
func mixedLoad(ctx context.Context, cfg Config) (*load, error) {
	mixed := new(load)
	var err error
	add := func(name string, share int, prepare preparation) {
		if err != nil {
			return
		}
		own := cfg
		own.Connections = max(1, cfg.Connections*share/10)
		var l *load
		if l, err = prepare(ctx, own); err != nil {
			err = fmt.Errorf("%s: %w", name, err)
			return
		}
		for _, w := range l.workers {
			mixed.workers = append(mixed.workers, worker{name, w.call})
		}
		mixed.parts = append(mixed.parts, l)
	}
	add("query", 3, queryLoad)
	add("register", 2, registerLoad(true))
	add("subscribe", 1, subscribeLoad)
	add("beat", 2, beatLoad)
	add("http-register", 1, httpRegisterLoad("true"))
	add("list", 1, listLoad)
	if err != nil {
		mixed.close()
		return nil, err
	}
	return mixed, nil
}
