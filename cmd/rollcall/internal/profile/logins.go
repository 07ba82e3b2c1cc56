package profile

import (
	"bytes"
	"encoding/json"
	"os"
	"strings"
	"time"

	"rollcall/internal/admin"
	"rollcall/internal/text/address"
)

// Login is a saved token.
type Login struct {
	Token   string    `json:"token"`
	Made    time.Time `json:"made,omitzero"`
	Ends    time.Time `json:"ends"`
	Cluster []byte    `json:"cluster,omitempty"` // see admin.Identity; empty: the server gave no proof
	Direct  bool      `json:"direct,omitempty"`  // it was made at a node, and not through a proxy
}

// LoginKey returns the key of a saved login: the address at which it was made, after the name of its context.
func LoginKey(context, madeAt string) string {
	if context == "" {
		return madeAt
	}
	return context + "@" + madeAt
}

// SplitLoginKey is the inverse of [LoginKey].
func SplitLoginKey(key string) (context, madeAt string) {
	if context, madeAt, ok := strings.Cut(key, "@"); ok {
		return context, madeAt
	}
	return "", key
}

// Holds reports whether a login that was made at one address may be sent to the server at another. A proxy
// looks like a stranger that passes on the proof of a node, so the user must have logged in through it.
func (l Login) Holds(madeAt string, at address.Server, id admin.Identity) bool {
	if len(l.Cluster) == 0 {
		return SameServer(madeAt, at)
	}
	return bytes.Equal(l.Cluster, id.Cluster) && (id.Direct || SameServer(madeAt, at))
}

// Replaces reports whether commands use a new login wherever they have used an older one, which was made at an address.
func (l Login) Replaces(older Login, madeAt string, at address.Server) bool {
	sameCluster := len(l.Cluster) > 0 && bytes.Equal(l.Cluster, older.Cluster)
	return SameServer(madeAt, at) || (sameCluster && older.Direct)
}

// SameServer reports whether an address, as it was typed, means a server.
func SameServer(text string, b address.Server) bool {
	a, err := address.Parse(text)
	place := func(s address.Server) address.Server {
		if s.Host == "localhost" {
			s.Host = "127.0.0.1"
		}
		return address.Server{Host: s.Host, Port: s.Port, Path: s.Root()}
	}
	return err == nil && place(a) == place(b)
}

// LoginsFile is where the command line keeps its logins.
func (s Store) LoginsFile() (string, error) { return s.Path("logins.json") }

// Logins returns the logins that have not ended, by [LoginKey].
func (s Store) Logins() map[string]Login {
	all := s.read[map[string]Login]("logins.json")
	out := make(map[string]Login)
	for at, l := range all {
		if time.Now().Before(l.Ends) {
			out[at] = l
		}
	}
	return out
}

// read returns the content of a JSON file. A missing or broken file holds no login.
func (s Store) read[T any](name string) (content T) {
	if path, err := s.Path(name); err == nil {
		if b, err := os.ReadFile(path); err == nil {
			_ = json.Unmarshal(b, &content)
		}
	}
	return content
}

// SaveLogins replaces the file of logins.
func (s Store) SaveLogins(all map[string]Login) error {
	content, err := json.Marshal(all)
	if err != nil {
		return err
	}
	return s.save("logins.json", content)
}
