package console

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"rollcall/integration"
)

// behindBasicAuth returns the address of nginx before a node. It wants the user ops with the password gate.
func behindBasicAuth(t *testing.T, n *integration.Node) string {
	t.Helper()
	l, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	require.NoError(t, l.Close())
	address, dir := l.Addr().String(), t.TempDir()
	config := fmt.Sprintf(`daemon off; master_process off; pid pid; events {}
		http {
			access_log off; client_body_temp_path .; proxy_temp_path .; fastcgi_temp_path .; uwsgi_temp_path .; scgi_temp_path .;
			server {
				listen %s; auth_basic staff; auth_basic_user_file users;
				location / { proxy_pass http://%s; proxy_set_header Host $http_host; proxy_set_header X-Forwarded-For $remote_addr; }
				location = /favicon.ico { return 204; } # browsers request it for pages without an icon, such as /livez
			}
		}`, address, n.Addr())
	for name, content := range map[string]string{"nginx.conf": config, "users": "ops:{PLAIN}gate\n"} {
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(content), 0o600))
	}
	nginx := exec.CommandContext(t.Context(), "nginx", "-e", "stderr", "-p", dir, "-c", "nginx.conf")
	nginx.Stderr = t.Output()
	require.NoError(t, nginx.Start())
	t.Cleanup(func() { _ = nginx.Wait() }) // reports the signal
	require.Eventually(t, func() bool {
		c, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		return err == nil && c.Close() == nil
	}, patience, 25*time.Millisecond)
	return address
}

// The browser gets the proxy's password once, so every step fails that makes it ask again.
func TestServing_BehindBasicAuthOfNginx(t *testing.T) {
	t.Parallel()
	n := integration.StartNode(t)
	password := n.AddUser(t, "anna", "ROLE_ADMIN")
	address := behindBasicAuth(t, n)
	b := newTab(t, "http://"+address+"/console/")
	b.do(chromedp.Navigate("http://ops:gate@" + address + "/livez"))
	b.visit("services")
	b.sees("Welcome to Rollcall")
	b.fill("User", "anna")
	b.fill("Password", "not the password")
	b.click("Log in")
	b.sees("The user or the password is wrong")

	b.logIn("anna", password)
	b.sees("No services yet")
	register(t, n, "orders", 8080, nil)
	b.sees("orders")

	n.RequireTool(t, "auth", "rotate", "--now")
	register(t, n, "orders-new", 8080, nil)
	b.sees("Your session has ended")
	b.logIn("anna", password)
	b.sees("orders-new")

	b.click("anna")
	b.click("Log out")
	b.sees("Welcome to Rollcall")
	require.NotContains(t, b.text(), "orders")
}
