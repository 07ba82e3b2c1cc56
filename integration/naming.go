package integration

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// The paths of the naming API, and the usual timeout.
const (
	V1Instance = "/nacos/v1/ns/instance"
	V1List     = "/nacos/v1/ns/instance/list"
	V1Beat     = "/nacos/v1/ns/instance/beat"
	V1Service  = "/nacos/v1/ns/service"
	V1Services = "/nacos/v1/ns/service/list"
	V1Cluster  = "/nacos/v1/ns/cluster"
	V1Health   = "/nacos/v1/ns/health/instance"
	V1Switches = "/nacos/v1/ns/operator/switches"
	V2Instance = "/nacos/v2/ns/instance"
	V2List     = "/nacos/v2/ns/instance/list"
	V2Service  = "/nacos/v2/ns/service"
	V2Health   = "/nacos/v2/ns/health/instance"
	V3Instance = "/nacos/v3/client/ns/instance"

	// Soon is the timeout for results that usually take milliseconds.
	Soon = 5 * time.Second
)

// NewService returns a service that no other test uses.
func NewService(t *testing.T) Service {
	t.Helper()
	return Service{Name: UniqueName(t)}
}

// NewNamespace returns a service in a namespace of its own, for tests that count
// services.
func NewNamespace(t *testing.T) Service {
	t.Helper()
	return Service{Namespace: UniqueName(t), Name: "svc-a"}
}

// At are the parameters of an instance of the service.
func (s Service) At(ip string, port any) Params {
	return s.Params().With(Params{"ip": ip, "port": fmt.Sprint(port)})
}

// MetadataJSON turns pairs into the text of the metadata parameter.
func MetadataJSON(t *testing.T, pairs ...string) string {
	t.Helper()
	m := map[string]string{}
	for n := 0; n < len(pairs); n += 2 {
		m[pairs[n]] = pairs[n+1]
	}
	text, err := json.Marshal(m)
	require.NoError(t, err)
	return string(text)
}

// BeatTimes is metadata with the three times of heartbeats, in milliseconds.
func BeatTimes(t *testing.T, interval, timeout, remove time.Duration) string {
	t.Helper()
	ms := func(d time.Duration) string { return strconv.FormatInt(d.Milliseconds(), 10) }
	return MetadataJSON(t, "preserved.heart.beat.interval", ms(interval),
		"preserved.heart.beat.timeout", ms(timeout), "preserved.ip.delete.timeout", ms(remove))
}

// RequireOK requires the answer of a successful v1 write.
func RequireOK(t *testing.T, r Response) {
	t.Helper()
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	require.Equal(t, "ok", r.Body)
}

// RequireResultOK requires the answer of a successful v2 or v3 write.
func RequireResultOK(t *testing.T, r Response) {
	t.Helper()
	require.Equal(t, http.StatusOK, r.Status, r.Body)
	result := r.Result(t)
	require.Zero(t, result.Code, r.Body)
	require.JSONEq(t, `"ok"`, string(result.Data), r.Body)
}

// Register registers over HTTP v1.
func Register(t *testing.T, n *Node, p Params) {
	t.Helper()
	RequireOK(t, n.Do(t, http.MethodPost, V1Instance, p))
}

// Deregister deregisters over HTTP v1.
func Deregister(t *testing.T, n *Node, p Params) {
	t.Helper()
	RequireOK(t, n.Do(t, http.MethodDelete, V1Instance, p))
}

// Update updates over HTTP v1.
func Update(t *testing.T, n *Node, p Params) {
	t.Helper()
	RequireOK(t, n.Do(t, http.MethodPut, V1Instance, p))
}

// List lists over HTTP v1.
func List(t *testing.T, n *Node, p Params) ServiceInfo {
	t.Helper()
	resp := n.Do(t, http.MethodGet, V1List, p)
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	var info ServiceInfo
	resp.JSON(t, &info)
	require.NotNil(t, info.Hosts, "hosts must be an array: %s", resp.Body)
	return info
}

// ListV2 lists over HTTP v2.
func ListV2(t *testing.T, n *Node, p Params) ServiceInfo {
	t.Helper()
	resp := n.Do(t, http.MethodGet, V2List, p)
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	result := resp.Result(t)
	require.Zero(t, result.Code, resp.Body)
	var info ServiceInfo
	require.NoError(t, json.Unmarshal(result.Data, &info))
	require.NotNil(t, info.Hosts, "hosts must be an array: %s", resp.Body)
	return info
}

// RequireHosts requires exactly these ip:port in the service's list over HTTP.
func RequireHosts(t *testing.T, n *Node, s Service, addrs ...string) {
	t.Helper()
	require.ElementsMatch(t, addrs, List(t, n, s.Params()).Addrs())
}

// OnlyHost requires that the list has one host, and returns it.
func OnlyHost(t *testing.T, info ServiceInfo) Host {
	t.Helper()
	require.Len(t, info.Hosts, 1, "hosts %v", info.Addrs())
	return info.Hosts[0]
}

// InstanceDetail is the answer of the detail calls of v1.
type InstanceDetail struct {
	Service     string            `json:"service"`
	IP          string            `json:"ip"`
	Port        int               `json:"port"`
	ClusterName string            `json:"clusterName"`
	Weight      float64           `json:"weight"`
	Healthy     bool              `json:"healthy"`
	InstanceID  string            `json:"instanceId"`
	Metadata    map[string]string `json:"metadata"`
}

// Detail asks for one instance over HTTP v1.
func Detail(t *testing.T, n *Node, p Params) InstanceDetail {
	t.Helper()
	resp := n.Do(t, http.MethodGet, V1Instance, p)
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	var d InstanceDetail
	resp.JSON(t, &d)
	return d
}

// BeatAnswer is the answer to a heartbeat.
type BeatAnswer struct {
	Code     int   `json:"code"`
	Interval int64 `json:"clientBeatInterval"`
	Light    bool  `json:"lightBeatEnabled"`
}

// Beat sends a beat over HTTP v1; without a parameter beat it is a light one.
func Beat(t *testing.T, n *Node, p Params) BeatAnswer {
	t.Helper()
	resp := n.Do(t, http.MethodPut, V1Beat, p)
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	require.Contains(t, resp.Body, "clientBeatInterval")
	var a BeatAnswer
	resp.JSON(t, &a)
	return a
}

// FullBeat is the text of the parameter beat.
func FullBeat(t *testing.T, f Fields) string {
	t.Helper()
	text, err := json.Marshal(f)
	require.NoError(t, err)
	return string(text)
}

// CreateService creates a service of ephemeral instances with a settings record.
func CreateService(t *testing.T, n *Node, s Service, more Params) {
	t.Helper()
	RequireResultOK(t, n.Do(t, http.MethodPost, V2Service, s.Params().With(Params{"ephemeral": "true"}).With(more)))
}

// ServiceNames lists the names of a namespace and group over HTTP v1.
func ServiceNames(t *testing.T, n *Node, s Service) []string {
	t.Helper()
	p := s.Params().With(Params{"pageNo": "1", "pageSize": "100000"})
	delete(p, "serviceName")
	resp := n.Do(t, http.MethodGet, V1Services, p)
	require.Equal(t, http.StatusOK, resp.Status, resp.Body)
	var body struct {
		Count int      `json:"count"`
		Doms  []string `json:"doms"`
	}
	resp.JSON(t, &body)
	require.Len(t, body.Doms, body.Count)
	return body.Doms
}

// HostsAre is a condition for eventually and always.
func HostsAre(t *testing.T, n *Node, s Service, addrs ...string) func() error {
	t.Helper()
	return func() error {
		got := List(t, n, s.Params()).Addrs()
		if fmt.Sprint(got) != fmt.Sprint(ServiceInfo{Hosts: HostsOf(addrs)}.Addrs()) {
			return fmt.Errorf("hosts %v, want %v", got, addrs)
		}
		return nil
	}
}

// HostsOf turns ip:port into hosts.
func HostsOf(addrs []string) []Host {
	hosts := make([]Host, 0, len(addrs))
	for _, a := range addrs {
		at := strings.LastIndexByte(a, ':')
		port, _ := strconv.Atoi(a[at+1:])
		hosts = append(hosts, Host{IP: a[:at], Port: port})
	}
	return hosts
}

// Has returns a condition: the list has exactly these ip:port.
func Has(addrs ...string) func(ServiceInfo) bool {
	want := fmt.Sprint(ServiceInfo{Hosts: HostsOf(addrs)}.Addrs())
	return func(s ServiceInfo) bool { return fmt.Sprint(s.Addrs()) == want }
}

// Subscriber returns a connection with one subscription, after its first push.
func Subscriber(t *testing.T, n *Node, s Service, clusters string) *Conn {
	t.Helper()
	c := Connect(t, n.GRPCAddr())
	c.Subscribe(t, s, clusters)
	c.NextPush(t, Soon)
	return c
}

// NextExceptDetection is [Conn.Next] without the requests with which a node checks an idle connection at any time.
func (c *Conn) NextExceptDetection(tb testing.TB, timeout time.Duration) Message {
	tb.Helper()
	deadline := time.Now().Add(timeout)
	for {
		if m := c.Next(tb, time.Until(deadline)); m.Type != "ClientDetectionRequest" {
			return m
		}
	}
}

// Beating sends a beat every interval until the test ends. longest is the longest time
// that the node may have been without one so far.
func Beating(t *testing.T, n *Node, interval time.Duration, p Params) (longest func() time.Duration) {
	t.Helper()
	done, ended := make(chan struct{}), make(chan struct{})
	var mu sync.Mutex
	last, most := time.Now(), time.Duration(0)
	longest = func() time.Duration {
		mu.Lock()
		defer mu.Unlock()
		most = max(most, time.Since(last))
		return most
	}
	go func() {
		defer close(ended)
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for {
			sent := time.Now()
			_, _ = n.TryRaw(http.MethodPut, V1Beat, "", p.Encode())
			longest() // the node may have received the previous heartbeat at once, and this one only now
			mu.Lock()
			last = sent
			mu.Unlock()
			select {
			case <-done:
				return
			case <-tick.C:
			}
		}
	}()
	t.Cleanup(func() {
		close(done)
		<-ended
	})
	return longest
}

// Persistent are the parameters of a persistent instance.
func Persistent(p Params) Params { return p.With(Params{"ephemeral": "false"}) }

// CreateNamespace creates a namespace through the API of the Nacos console.
func (n *Node) CreateNamespace(id string) error {
	r, err := n.TryRaw(http.MethodPost, "/nacos/v1/console/namespaces", "customNamespaceId="+id+"&namespaceName=n", "")
	if err == nil && (r.Status != http.StatusOK || string(r.Body) != "true") {
		err = fmt.Errorf("%d %s", r.Status, r.Body)
	}
	return err
}
