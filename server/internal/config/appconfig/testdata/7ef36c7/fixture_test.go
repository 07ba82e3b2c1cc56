package appconfig

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/stretchr/testify/require"

	"rollcall/naming"
)

// TestWriteFixture writes store.json. Copy this file to server/internal/config/appconfig of commit 7ef36c7, and run it there.
func TestWriteFixture(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const limit = 32 << 10
		r, random := newRecords(), rand.New(rand.NewPCG(1, 2))
		s := start(t, r, limit)
		key := func(name string) naming.ServiceKey {
			return naming.ServiceKey{Namespace: "public", Group: "g", Name: name}
		}
		publish := func(name string, c Config, lines, versions int) {
			for range lines {
				c.Content += fmt.Sprintf("key%x=%x\n", random.Uint32(), random.Uint64())
			}
			for n := range versions {
				next := c
				next.Content += fmt.Sprintln("version =", n)
				require.NoError(t, s.Set(t.Context(), key(name), next, ""))
			}
		}
		publish("odd", Config{App: strings.Repeat("a", 300), DataKey: "two\nlines"}, 1, 2)
		publish("removed", Config{}, 60, 6)
		require.NoError(t, s.Remove(t.Context(), key("removed"), "", ""))
		for n := range 8 {
			publish(fmt.Sprint("changed", n), Config{}, 60, 7)
		}
		for n := 0; s.size < limit*95/100; n++ {
			publish(fmt.Sprint("single", n), Config{}, 60, 1)
		}

		type config struct {
			Name  string
			Value []byte
			MD5   []string // of the present content, if there is one, and of the history
		}
		var configs []config
		for _, record := range r.Records(naming.ServiceKey{}, Collection) {
			k := keyOf(record.Name)
			versions, err := s.History(k)
			require.NoError(t, err)
			if present, _ := s.Get(t.Context(), k); present != nil {
				versions = append([]Config{*present}, versions...)
			}
			c := config{Name: k.Name, Value: record.Value}
			for _, v := range versions {
				c.MD5 = append(c.MD5, v.MD5())
			}
			configs = append(configs, c)
		}
		text, err := json.MarshalIndent(map[string]any{"Limit": limit, "Size": s.size, "Configs": configs}, "", "\t")
		require.NoError(t, err)
		require.NoError(t, os.WriteFile("store.json", append(text, '\n'), 0o600))
	})
}
