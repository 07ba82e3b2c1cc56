package main

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"rollcall/api"
	"rollcall/client"
	"rollcall/internal/address"
	"rollcall/internal/textfile"
	"rollcall/server"
)

// login is a saved token.
type login struct {
	Token   string    `json:"token"`
	Made    time.Time `json:"made,omitzero"`
	Ends    time.Time `json:"ends"`
	Cluster []byte    `json:"cluster,omitempty"` // see client.Identity; empty: the server gave no proof
}

// loginKey returns the key of a saved login: the address at which it was made, after the name of its context.
func loginKey(context, madeAt string) string {
	if context == "" {
		return madeAt
	}
	return context + "@" + madeAt
}

func splitLoginKey(key string) (context, madeAt string) {
	if context, madeAt, ok := strings.Cut(key, "@"); ok {
		return context, madeAt
	}
	return "", key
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
func loginsFile() (string, error) { return userFile("logins.json") }

func userFile(name string) (string, error) {
	dir, err := os.UserConfigDir()
	return filepath.Join(dir, "rollcall", name), err
}

// savedLogins returns the logins that have not ended, by [loginKey].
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

func saveLogins(all map[string]login) error {
	content, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return saveUserFile("logins.json", content)
}

// saveUserFile replaces a file at once, because other commands may be reading it.
func saveUserFile(name string, content []byte) error {
	path, err := userFile(name)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return err
	}
	file, err := os.CreateTemp(filepath.Dir(path), "."+name)
	if err != nil {
		return err
	}
	_, err = file.Write(content)
	if err := errors.Join(err, file.Close()); err != nil {
		return errors.Join(err, os.Remove(file.Name()))
	}
	return os.Rename(file.Name(), path)
}

// token returns the caller's token: the variable ROLLCALL_TOKEN, the token file of the context, the login for
// the server's cluster, or on the server's machine the operator's token. It may be empty. cl must have no token.
func (t *tool) token(ctx context.Context, cl *client.Admin) (string, error) {
	if token := strings.TrimSpace(os.Getenv("ROLLCALL_TOKEN")); token != "" {
		return token, nil
	}
	if !t.asOperator && t.profile != nil && t.profile.TokenFile != "" && slices.Contains(t.servers, t.server) {
		token, err := textfile.Line(t.profile.TokenFile)
		if err != nil {
			return "", fmt.Errorf("token-file of the context %s: %w", t.context, err)
		}
		return strings.TrimSpace(token), nil
	}
	at, err := address.Parse(t.server)
	if err != nil {
		return "", err
	}
	logins, operator := savedLogins(), ""
	if t.asOperator {
		logins = nil
	}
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
	if key := t.loginFor(logins, at, id); key != "" {
		return logins[key].Token, nil
	}
	// A node in a container has an address that is not of this machine.
	itself := id.Operates(operator) && (id.Direct || !ofThisMachine(id.Node.Addr().String()))
	if itself || !strings.Contains(operator, api.ProvenToken) {
		return operator, nil
	}
	return "", nil
}

// loginFor returns the key of the login for a server: that of the context, or else the newest. With the servers
// of a context, logins of other contexts do not count.
func (t *tool) loginFor(logins map[string]login, at address.Server, id client.Identity) (best string) {
	var bestIsOwn bool
	for key, l := range logins {
		context, madeAt := splitLoginKey(key)
		own := context != "" && context == t.context
		if !l.holds(madeAt, at, id) || t.profile != nil && context != "" && !own || bestIsOwn && !own {
			continue
		}
		if best == "" || own && !bestIsOwn || cmp.Or(l.Made.Compare(logins[best].Made), l.Ends.Compare(logins[best].Ends)) > 0 {
			best, bestIsOwn = key, own
		}
	}
	return best
}

// loginContext returns the context that a new login belongs to; empty: none.
func (t *tool) loginContext() string {
	if t.profile == nil {
		return ""
	}
	return t.context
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
