package protocol

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	. "rollcall/integration"
	"rollcall/integration/wire"
)

// The life of a gRPC connection.

// runChild is a client in a process of its own: it registers an instance and
// waits to be killed.
func runChild(job string) int {
	addr, service, _ := strings.Cut(job, " ")
	c, err := TryConnect(addr)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	reply, err := c.TryRegister(Service{Name: service}, Instance("10.0.0.1", 8080))
	if err != nil || reply.ErrorCode != 0 {
		fmt.Fprintln(os.Stderr, err, reply.Body)
		return 1
	}
	<-c.Ended()
	return 0
}

func TestConnection_ClientKilled(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	for name, live := range map[string]func(t *testing.T, s Service) (die func()){
		"process killed": func(t *testing.T, s Service) func() {
			t.Helper()
			cmd := exec.CommandContext(context.Background(), os.Args[0])
			cmd.Env = append(os.Environ(), childEnv+"="+n.GRPCAddr()+" "+s.Name)
			cmd.Stderr = os.Stderr
			cmd.SysProcAttr = ChildAttr()
			require.NoError(t, cmd.Start())
			return func() {
				require.NoError(t, cmd.Process.Kill())
				_ = cmd.Wait()
			}
		},
		"reset": func(t *testing.T, s Service) func() {
			t.Helper()
			c := Connect(t, n.GRPCAddr())
			c.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
			return func() { c.Abort(t) }
		},
		"closed": func(t *testing.T, s Service) func() {
			t.Helper()
			c := Connect(t, n.GRPCAddr())
			c.Batch(t, s, Instance("10.0.0.1", 8080)).OK(t)
			return c.Close
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			Within(t, Secs(2), func() time.Duration {
				s := NewService(t)
				sub := Subscriber(t, n, s, "")
				die := live(t, s)
				sub.PushUntil(t, Secs(30), Has("10.0.0.1:8080"))
				began := time.Now()
				die()
				sub.PushUntil(t, Soon, Has())
				Eventually(t, Soon, HostsAre(t, n, s))
				return time.Since(began)
			})
		})
	}
}

// provider is a client that registers one instance in each of its services and
// does so again over a new connection whenever it lost the old one, as SDKs do.
type provider struct {
	addr     string
	services []Service
	port     int
	stop     chan struct{}
	wg       sync.WaitGroup
}

func startProvider(t *testing.T, addr string, services []Service, port int) *provider {
	t.Helper()
	p := &provider{addr: addr, services: services, port: port, stop: make(chan struct{})}
	p.wg.Go(p.run)
	t.Cleanup(func() {
		close(p.stop)
		p.wg.Wait()
	})
	return p
}

func (p *provider) run() {
	for {
		c, err := TryConnect(p.addr)
		if err == nil && p.registerAll(c) == nil {
			select {
			case <-c.Ended():
			case <-p.stop:
				c.Close()
				return
			}
		}
		if c != nil {
			c.Close()
		}
		select {
		case <-time.After(100 * time.Millisecond):
		case <-p.stop:
			return
		}
	}
}

func (p *provider) registerAll(c *Conn) error {
	for _, s := range p.services {
		reply, err := c.TryRegister(s, Instance("10.0.0.1", p.port))
		if err != nil {
			return err
		}
		if reply.ErrorCode != 0 {
			return fmt.Errorf("register: %s", reply.Body)
		}
	}
	return nil
}

func TestConnection_EveryoneComesBackAfterARestart(t *testing.T) {
	Simulate(t, func(t *testing.T) {
		const connections, servicesEach = 20, 100
		n := StartNode(t)
		services := make([]Service, servicesEach)
		for i := range services {
			services[i] = Service{Name: "svc-" + strconv.Itoa(i)}
		}
		for i := range connections {
			startProvider(t, n.GRPCAddr(), services, 1000+i)
		}
		complete := func() error {
			total := 0
			for _, s := range services {
				info := List(t, n, s.Params())
				seen := map[string]bool{}
				for _, h := range info.Hosts {
					if seen[h.Addr()] {
						return fmt.Errorf("%s twice in %s", h.Addr(), s.Name)
					}
					seen[h.Addr()] = true
				}
				total += len(info.Hosts)
			}
			if total != connections*servicesEach {
				return fmt.Errorf("%d instances", total)
			}
			return nil
		}
		Eventually(t, Secs(30), complete)
		seed := rand.Uint64()
		t.Logf("seed %d", seed)
		random := rand.New(rand.NewPCG(seed, 0))
		for round := range 3 {
			Pause(t, time.Duration(random.IntN(1500))*time.Millisecond)
			if random.IntN(2) == 0 || round == 2 {
				KillWithoutJournal(t, n)
			} else {
				n.Stop(t)
			}
			n.Restart(t)
		}
		Eventually(t, Secs(15), complete)
		Always(t, Secs(3), complete)
	})
}

func TestConnection_GarbageOnTheGRPCPort(t *testing.T) {
	t.Parallel()
	n := SharedNode(t)
	s := NewService(t)
	c := Connect(t, n.GRPCAddr())
	c.Register(t, s, Instance("10.0.0.1", 8080)).OK(t)
	c.Subscribe(t, s, "")
	c.NextPush(t, Soon)

	json := []byte(`{"headers":{},"module":"internal"}`)
	for name, garbage := range map[string]struct {
		message any
		code    int
	}{
		"unknown type":        {&wire.Payload{Type: "NoSuchRequest", Body: json}, 302},
		"no type":             {&wire.Payload{Body: json}, 302},
		"no metadata":         {&wire.Payload{NoMetadata: true, Body: json}, 302},
		"nothing at all":      {[]byte{}, 302},
		"a response":          {&wire.Payload{Type: "InstanceResponse", Body: json}, 302},
		"a full class name":   {&wire.Payload{Type: "com.alibaba.nacos.api.naming.remote.request.InstanceRequest", Body: json}, 302},
		"a peer's request":    {&wire.Payload{Type: "DistroDataRequest", Body: json}, 302},
		"empty body":          {&wire.Payload{Type: "InstanceRequest"}, 502},
		"no JSON":             {&wire.Payload{Type: "InstanceRequest", Body: []byte("{bad")}, 502},
		"binary":              {&wire.Payload{Type: "InstanceRequest", Body: []byte{0, 1, 2, 0xff, 0xfe}}, 502},
		"null":                {&wire.Payload{Type: "InstanceRequest", Body: []byte("null")}, 502},
		"an array":            {&wire.Payload{Type: "InstanceRequest", Body: []byte("[]")}, 502},
		"a text":              {&wire.Payload{Type: "SubscribeServiceRequest", Body: []byte(`"x"`)}, 502},
		"a number":            {&wire.Payload{Type: "BatchInstanceRequest", Body: []byte("7")}, 502},
		"an empty object":     {&wire.Payload{Type: "InstanceRequest", Body: []byte("{}")}, 400},
		"empty batch object":  {&wire.Payload{Type: "BatchInstanceRequest", Body: []byte("{}")}, 400},
		"wrong field types":   {&wire.Payload{Type: "InstanceRequest", Body: []byte(`{"serviceName":{},"groupName":[],"instance":7}`)}, 502},
		"null instance":       {&wire.Payload{Type: "InstanceRequest", Body: []byte(`{"serviceName":"x","groupName":"g","namespace":"n","type":"registerInstance","instance":null}`)}, 400},
		"null in a batch":     {&wire.Payload{Type: "BatchInstanceRequest", Body: []byte(`{"serviceName":"x","groupName":"g","namespace":"n","type":"batchRegisterInstance","instances":[null]}`)}, 400},
		"deeply nested":       {&wire.Payload{Type: "InstanceRequest", Body: []byte(strings.Repeat(`{"a":`, 9000) + "1" + strings.Repeat("}", 9000))}, 400},
		"no JSON health":      {&wire.Payload{Type: "HealthCheckRequest", Body: []byte("{bad")}, 502},
		"invalid UTF-8 names": {&wire.Payload{Type: "InstanceRequest", Body: []byte("{\"serviceName\":\"\xff\xfe\",\"groupName\":\"g\",\"namespace\":\"n\",\"type\":\"registerInstance\",\"instance\":{\"ip\":\"10.0.0.1\",\"port\":1}}")}, 400},
	} {
		for range 100 {
			reply, err := c.Invoke(garbage.message)
			require.NoError(t, err, name)
			require.Equal(t, garbage.code, reply.ErrorCode, "%s: %s %s", name, reply.Type, reply.Body)
			require.NotEqual(t, 200, reply.ResultCode, "%s: %s", name, reply.Body)
			require.False(t, reply.Success, name)
		}
		require.True(t, c.Alive(), name)
	}

	// Bytes that are no protobuf at all fail the call, not the connection.
	for range 100 {
		_, err := c.Invoke([]byte{0xff, 0xff, 0xff, 0xff, 0x7f, 1, 2, 3})
		if err == nil {
			continue // an error answer is fine, too
		}
		require.True(t, c.Alive())
	}

	// On the stream nothing is answered and nothing breaks.
	for range 100 {
		c.Send(t, "NoSuchRequest", "{bad")
		c.Send(t, "", "")
		c.Send(t, "NotifySubscriberResponse", "{bad")
		c.Send(t, "NotifySubscriberResponse", Fields{"requestId": "no number", "resultCode": "x"})
		c.Send(t, "ConnectionSetupRequest", "{bad")
	}
	require.Equal(t, []string{"10.0.0.1:8080"}, c.List(t, s, "", false).Addrs())
	Register(t, n, s.At("10.0.0.2", 8080))
	c.PushUntil(t, Soon, Has("10.0.0.1:8080", "10.0.0.2:8080"))

	// Before the setup everything but the server check is refused with 301, or 302
	// when the type is unknown. Each call waits a moment for the setup.
	bare := Dial(t, n.GRPCAddr())
	for range 10 {
		reply, err := bare.Invoke(&wire.Payload{Type: "InstanceRequest", Body: []byte("{bad")})
		require.NoError(t, err)
		require.Equal(t, 301, reply.ErrorCode, reply.Body)
		reply, err = bare.Invoke(&wire.Payload{NoMetadata: true})
		require.NoError(t, err)
		require.Equal(t, 302, reply.ErrorCode, reply.Body)
	}
	require.Zero(t, bare.Call(t, "ServerCheckRequest", Fields{}).ErrorCode)

	// Anything but HTTP/2 is dropped, and the port keeps working.
	for _, text := range []string{"GET / HTTP/1.1\r\nHost: x\r\n\r\n", "\x00\x01\x02\x03", "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\ngarbage", strings.Repeat("A", 100_000)} {
		var dialer net.Dialer
		raw, err := dialer.DialContext(t.Context(), "tcp", n.GRPCAddr())
		require.NoError(t, err)
		_, _ = raw.Write([]byte(text))
		require.NoError(t, raw.Close())
	}
	Connect(t, n.GRPCAddr()).Register(t, s, Instance("10.0.0.3", 8080)).OK(t)
	require.True(t, c.Alive())
	require.Equal(t, []string{"10.0.0.1:8080", "10.0.0.2:8080", "10.0.0.3:8080"}, c.List(t, s, "", false).Addrs())
}
