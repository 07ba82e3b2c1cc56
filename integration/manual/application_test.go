package manual

import (
	"context"
	"crypto/tls"
	"flag"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"rollcall/client"
	"rollcall/internal/text/textfile"
	"rollcall/naming"
)

// applicationName is the name under which the test binary stands for an application of the reader.
const applicationName = "sdk-application"

func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != applicationName {
		_ = flag.Set("test.parallel", "12") // pages wait most of the time; the command line may say otherwise
		m.Run()
		return
	}
	if err := runApplication(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

// runApplication does what its flags say over gRPC, prints "ready", and waits for SIGTERM.
func runApplication() error {
	cfg := client.DefaultConfig()
	servers := flag.String("server", "127.0.0.1:8848", "addresses of the nodes, separated by commas")
	ca := flag.String("ca", "", "file with the CA; empty: no TLS")
	flag.StringVar(&cfg.Username, "username", "", "user or application that logs in")
	flag.StringVar(&cfg.Password, "password", "", "its password or token")
	flag.StringVar(&cfg.Namespace, "namespace", cfg.Namespace, "its namespace")
	flag.StringVar(&cfg.App, "app", "", "name of the application, and of the service that it registers in")
	register := flag.String("register", "", "IP:PORT of its instance")
	subscribe := flag.String("subscribe", "", "service that it calls")
	config := flag.String("config", "", "data id that it listens to")
	label := flag.String("label", "", "KEY=VALUE for gray releases")
	serve := flag.String("serve", "", "IP:PORT at which it answers HTTP with 200, and prints the bodies")
	flag.Parse()
	cfg.Servers = strings.Split(*servers, ",")
	if *ca != "" {
		pool, err := textfile.CertPool("ca", *ca)
		if err != nil {
			return err
		}
		cfg.TLS = &tls.Config{RootCAs: pool, MinVersion: tls.VersionTLS12}
	}
	if key, value, ok := strings.Cut(*label, "="); ok {
		cfg.Labels = map[string]string{key: value}
	}
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	c, err := client.New(ctx, cfg)
	if err != nil {
		return err
	}
	if *serve != "" {
		err = serveOK(ctx, *serve)
	}
	if err == nil && *register != "" {
		var address netip.AddrPort
		if address, err = netip.ParseAddrPort(*register); err == nil {
			err = c.Register(ctx, naming.ServiceKey{Name: cfg.App}, naming.NewInstance(address.Addr().String(), int(address.Port())))
		}
	}
	if err == nil && *subscribe != "" {
		_, err = c.Subscribe(ctx, naming.ServiceKey{Name: *subscribe}, naming.Filter{}, func(client.Change) {})
	}
	if err == nil && *config != "" {
		_, err = c.WatchConfig(ctx, client.ConfigKey{DataID: *config}, func(client.AppConfig) {})
	}
	if err != nil {
		return err
	}
	fmt.Println("ready") //nolint:forbidigo // the output of a program
	<-ctx.Done()
	return c.Close()
}

// serveOK answers all requests at an address until the process ends.
func serveOK(ctx context.Context, address string) error {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", address)
	if err != nil {
		return err
	}
	server := http.Server{ReadHeaderTimeout: time.Minute, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(os.Stdout, r.Body)
		_, _ = io.WriteString(w, "ok\n")
	})}
	go func() { _ = server.Serve(listener) }()
	return nil
}
