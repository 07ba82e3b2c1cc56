//go:build linux

package main

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/tidwall/gjson"

	"rollcall/integration"
	"rollcall/internal/workload"
)

const (
	instancePath = "/nacos/v1/ns/instance"
	configsPath  = "/nacos/v1/cs/configs"
	callTime     = 20 * time.Second
)

// node makes the calls that all servers have in common.
type node struct {
	host    string
	port    int
	web     *http.Client
	process *process // nil: this command has not started it
}

func newNode(host string, port int) *node {
	transport := &http.Transport{MaxIdleConnsPerHost: connections, DisableCompression: true}
	return &node{host: host, port: port, web: &http.Client{Transport: transport, Timeout: callTime}}
}

// nodeAt returns the node at an address for which [isAddress] is true.
func nodeAt(addr string) *node {
	host, port, _ := net.SplitHostPort(addr)
	number, _ := strconv.Atoi(port)
	return newNode(host, number)
}

func (n *node) addr() string     { return net.JoinHostPort(n.host, strconv.Itoa(n.port)) }
func (n *node) grpcAddr() string { return net.JoinHostPort(n.host, strconv.Itoa(n.port+grpcOffset)) }

// checkPorts returns an error if another program listens at the node's addresses, and would be measured instead.
func (n *node) checkPorts(ctx context.Context) error {
	for _, addr := range []string{n.addr(), n.grpcAddr()} {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", addr)
		if err != nil {
			return fmt.Errorf("it needs the address %s: %w", addr, err)
		}
		_ = l.Close()
	}
	return nil
}

// uniqueName returns a name for a service or a configuration that no earlier run has used.
func uniqueName(prefix string) string { return prefix + "-" + strings.ToLower(rand.Text()[:6]) }

// clientIP returns the address of the ephemeral instances of client k, from the range for benchmarks.
func clientIP(k int) string { return fmt.Sprintf("198.18.%d.%d", k/250, 1+k%250) }

func (n *node) get(ctx context.Context, path string, params url.Values) ([]byte, error) {
	return n.call(ctx, http.MethodGet, path, params)
}

// call returns the body of an answer with the status 200.
func (n *node) call(ctx context.Context, method, path string, params url.Values) ([]byte, error) {
	target, form := "http://"+n.addr()+path, params.Encode()
	if method == http.MethodGet || method == http.MethodDelete {
		target, form = target+"?"+form, ""
	}
	request, err := http.NewRequestWithContext(ctx, method, target, strings.NewReader(form))
	if err != nil {
		return nil, err
	}
	if form != "" {
		request.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	response, err := n.web.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s %s at %s: %s: %.300s", method, path, n.addr(), response.Status, body)
	}
	return body, err
}

// expect makes a call whose answer must contain a text.
func (n *node) expect(ctx context.Context, method, path string, params url.Values, text string) error {
	body, err := n.call(ctx, method, path, params)
	if err == nil && !bytes.Contains(body, []byte(text)) {
		err = fmt.Errorf("%s %s at %s: the answer lacks %s: %.300s", method, path, n.addr(), text, body)
	}
	return err
}

func (n *node) ready(ctx context.Context) error {
	return n.expect(ctx, http.MethodGet, "/nacos/v1/ns/operator/metrics", nil, `"UP"`)
}

// checkPeer returns an error unless the node is ready, and is another server than Rollcall, which has the same default port.
func (n *node) checkPeer(ctx context.Context) error {
	defer n.web.CloseIdleConnections()
	if n.expect(ctx, http.MethodGet, "/openapi.yaml", nil, "/rollcall/v1/") == nil {
		return errors.New("that is a Rollcall node")
	}
	return n.ready(ctx)
}

// publish publishes a configuration whose content is its name.
func (n *node) publish(ctx context.Context, name string) error {
	return n.expect(ctx, http.MethodPost, configsPath, url.Values{"dataId": {name}, "group": {"bench"}, "content": {name}}, "true")
}

func (n *node) hasPublished(ctx context.Context, name string) error {
	return n.expect(ctx, http.MethodGet, configsPath, url.Values{"dataId": {name}, "group": {"bench"}}, name)
}

// instanceParams describes an ephemeral instance. It needs no heartbeats for ten minutes, so that it does not expire
// during this measurement or the next.
func instanceParams(service, ip string) url.Values {
	return url.Values{
		"serviceName": {"DEFAULT_GROUP@@" + service}, "ip": {ip}, "port": {"8080"},
		"metadata": {`{"preserved.heart.beat.timeout":"600000","preserved.ip.delete.timeout":"600000"}`},
	}
}

func (n *node) register(ctx context.Context, params url.Values) error {
	return n.expect(ctx, http.MethodPost, instancePath, params, "ok")
}

// lists returns an error unless a service has so many instances, all healthy and with the weight.
func (n *node) lists(ctx context.Context, service string, instances int, weight float64) error {
	list, err := n.get(ctx, instancePath+"/list", url.Values{"serviceName": {service}})
	if err != nil {
		return err
	}
	hosts, right := gjson.GetBytes(list, "hosts").Array(), 0
	for _, h := range hosts {
		if h.Get("healthy").Bool() && h.Get("weight").Num == weight {
			right++
		}
	}
	if len(hosts) != instances || right != instances {
		return fmt.Errorf("%s lists %d instances of %s instead of %d, of which %d are healthy and have the weight %g",
			n.addr(), len(hosts), service, instances, right, weight)
	}
	return nil
}

// client is a gRPC connection. It does not accept gzip.
type client struct{ *integration.Conn }

func (n *node) connect() (client, error) {
	conn, err := integration.TryConnect(n.grpcAddr(), integration.WithCallTime(callTime))
	if err != nil {
		return client{}, fmt.Errorf("connect to %s: %w", n.grpcAddr(), err)
	}
	return client{conn}, nil
}

// ask makes a call about a service, with more fields in JSON, and returns the answer if it reports a success.
func (c client) ask(kind, service, fields string) ([]byte, error) {
	const format = `{"headers":{},"namespace":"public","serviceName":%q,"groupName":"DEFAULT_GROUP",%s,"module":"naming"}`
	answer, err := c.TryCallRaw(kind, fmt.Appendf(nil, format, service, fields))
	if err == nil && !bytes.Contains(answer, []byte(`"resultCode":200`)) {
		err = fmt.Errorf("%s of %s: %.300s", kind, service, answer)
	}
	return answer, err
}

func (c client) register(service, ip string) error {
	return c.change("registerInstance", service, ip, workload.Spring(service, 0))
}

func (c client) deregister(service, ip string) error {
	return c.change("deregisterInstance", service, ip, workload.Spring(service, 0))
}

func (c client) change(kind, service, ip, metadata string) error {
	_, err := c.ask("InstanceRequest", service, `"type":"`+kind+`","instance":{"ip":"`+ip+`","port":8080,`+
		`"weight":1.0,"healthy":true,"enabled":true,"ephemeral":true,"clusterName":"DEFAULT","metadata":`+metadata+`}`)
	return err
}

func (c client) subscribe(service string) error {
	_, err := c.ask("SubscribeServiceRequest", service, `"subscribe":true,"clusters":""`)
	return err
}

// query returns the number of instances in the answer. It does not decode them, to leave the CPUs to the nodes.
func (c client) query(service string) (int, error) {
	answer, err := c.ask("ServiceQueryRequest", service, `"cluster":"","healthyOnly":false,"udpPort":0`)
	return bytes.Count(answer, []byte(`"ip":`)), err
}
