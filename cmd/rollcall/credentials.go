package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/address"
	"rollcall/server"
)

// login is a saved token.
type login struct {
	Token   string    `json:"token"`
	Made    time.Time `json:"made,omitzero"`
	Ends    time.Time `json:"ends"`
	Cluster []byte    `json:"cluster,omitempty"` // see client.Identity; empty: the server gave no proof
}

// holds reports whether a login that was made at one address may be sent to the server at another. A proxy
// looks like a stranger that passes on the proof of a node, so the user must have logged in through it.
func (l login) holds(madeAt string, at address.Server, id client.Identity) bool {
	if len(l.Cluster) == 0 {
		return sameServer(madeAt, at)
	}
	return bytes.Equal(l.Cluster, id.Cluster) && (id.Direct || sameServer(madeAt, at))
}

func sameServer(text string, b address.Server) bool {
	a, err := address.Parse(text)
	place := func(s address.Server) address.Server {
		if s.Host == "localhost" {
			s.Host = "127.0.0.1"
		}
		return address.Server{Host: s.Host, Port: s.Port, Path: s.Root()}
	}
	return err == nil && place(a) == place(b)
}

// loginsFile is where the command line keeps its logins.
func loginsFile() (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "rollcall", "logins.json"), err
}

// savedLogins returns the logins that have not ended, by the address at which they were made.
func savedLogins() map[string]login {
	var all map[string]login
	if path, err := loginsFile(); err == nil {
		if b, err := os.ReadFile(path); err == nil {
			_ = json.Unmarshal(b, &all) // a broken file holds no login
		}
	}
	out := make(map[string]login)
	for at, l := range all {
		if time.Now().Before(l.Ends) {
			out[at] = l
		}
	}
	return out
}

// saveLogins replaces the file at once, because other commands may be reading it.
func saveLogins(all map[string]login) error {
	path, err := loginsFile()
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), ".logins")
	if err != nil {
		return err
	}
	if err := errors.Join(json.NewEncoder(file).Encode(all), file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), path)
}

// token returns what proves the caller: the variable ROLLCALL_TOKEN, the login for the server's cluster, or on
// the server's machine the operator's token. It may be empty. cl must have no token.
func (t *tool) token(ctx context.Context, cl *client.Admin) (string, error) {
	if token := strings.TrimSpace(os.Getenv("ROLLCALL_TOKEN")); token != "" {
		return token, nil
	}
	at, err := address.Parse(t.server)
	if err != nil {
		return "", err
	}
	logins, operator := savedLogins(), ""
	if ofThisMachine(at.Host) {
		operator = server.OperatorToken(t.dataDir, at.HostPort())
	}
	if len(logins) == 0 && operator == "" {
		return "", nil
	}
	id, err := cl.Identify(ctx)
	if err != nil {
		return "", err
	}
	var newest login
	for madeAt, l := range logins {
		if l.holds(madeAt, at, id) && (newest.Token == "" || cmp.Or(l.Made.Compare(newest.Made), l.Ends.Compare(newest.Ends)) > 0) {
			newest = l
		}
	}
	if newest.Token != "" {
		return newest.Token, nil
	}
	// A node in a container has an address that is not of this machine.
	itself := id.Operates(operator) && (id.Direct || !ofThisMachine(id.Node.Addr().String()))
	if itself || !strings.Contains(operator, api.ProvenToken) {
		return operator, nil
	}
	return "", nil
}

func ofThisMachine(host string) bool {
	ip := net.ParseIP(host)
	if host == "localhost" || ip.IsLoopback() {
		return true
	}
	own, _ := net.InterfaceAddrs() // without them only the loopback counts
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		n, ok := a.(*net.IPNet)
		return ok && n.IP.Equal(ip)
	})
}
