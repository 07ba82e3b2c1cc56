package appconfig

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"log/slog"
	"math"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

const day = 24 * time.Hour

// legacyStore has the records that release 7ef36c7 wrote, and its answers.
type legacyStore struct {
	Limit, Size int64
	Configs     []struct {
		Name  string
		Value []byte
		MD5   []string // the newest first
	}
}

func loadLegacyStore(t *testing.T, r *records) (old legacyStore) {
	t.Helper()
	text, err := os.ReadFile("testdata/7ef36c7/store.json")
	require.NoError(t, err)
	require.NoError(t, json.Unmarshal(text, &old))
	for _, c := range old.Configs {
		require.NoError(t, r.Update(t.Context(), consistency.Update{RecordKey: recordKey(id(c.Name)), Value: c.Value}))
	}
	return old
}

// checksums returns those of the contents of all versions, the newest first.
func (s *Store) checksums(t *testing.T, name string) (out []string) {
	t.Helper()
	history, err := s.History(id(name))
	require.NoError(t, err)
	for _, described := range history {
		v, err := s.Version(t.Context(), id(name), described.Number)
		require.NoError(t, err)
		if v.measure(); v.HasContent() {
			out = append(out, v.Checksum)
		}
	}
	return out
}

// restorable returns the numbers of the previous versions of the main content, the newest first.
func (s *Store) restorable(t *testing.T, name string) (out []int64) {
	t.Helper()
	history, err := s.History(id(name))
	require.NoError(t, err)
	for _, v := range Restorable(history) {
		out = append(out, v.Number)
	}
	return out
}

func (s *Store) storedBytes() int64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.size
}

func counting(n int) (contents []string) {
	for k := range n {
		contents = append(contents, fmt.Sprint(k+1))
	}
	return contents
}

func TestUpgrade_NearlyFullStoreKeepsItsHistory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		old := loadLegacyStore(t, r)
		require.GreaterOrEqual(t, old.Size, old.Limit*95/100)
		var log bytes.Buffer
		s := New(r, newKeys(r, "a"), Limits{Bytes: old.Limit}, problem.NewReporter(slog.New(slog.NewTextHandler(&log, nil))), nil)
		r.persistent.Listen(s.Changed)
		s.Reload()
		stop := runtest.Start(t, s.Run)
		time.Sleep(time.Minute)

		s.publish(t, id("odd"), Write{}, "starts the conversion")
		time.Sleep(time.Minute)
		require.Zero(t, r.legacyCount())
		require.Greater(t, s.storedBytes(), 2*old.Limit)
		live, _ := s.Usage()
		require.LessOrEqual(t, live, old.Size, "the conversion leaves as much space for publications as there was")
		s.publish(t, id("new"), Write{}, "1", "2", "3")
		s.publish(t, id("changed0"), Write{}, "1")

		verify := func(removed bool) {
			for _, c := range old.Configs {
				switch got := s.checksums(t, c.Name); {
				case c.Name == "removed" && !removed:
					require.Empty(t, got, "7ef36c7 also forgets it after 30 days")
				case c.Name == "odd":
					require.Equal(t, c.MD5, got[1:])
				case c.Name == "changed0" && !removed:
					require.Equal(t, c.MD5[:5], got[1:], "the publication has pushed the oldest out of the five, as in 7ef36c7")
				case c.Name == "changed0":
					require.Equal(t, c.MD5, got[1:])
				default:
					require.Equal(t, c.MD5, got, c.Name)
				}
			}
		}
		time.Sleep(29 * day)
		verify(true)
		time.Sleep(31 * day)
		verify(false)
		stop()
		s.log.Table.Refresh()
		require.Equal(t, 1, strings.Count(log.String(), "level=WARN"))
		require.Contains(t, log.String(), "--appconfig-limit")
	})
}

func TestRetention_OnlyExplicitLimitsApplyToTheNewestFive(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		limits Limits
		grays  int // that follow eight main contents
		want   []int64
	}{
		"default":                   {Limits{}, 0, []int64{7, 6, 5, 4, 3}},
		"default, many releases":    {Limits{}, 120, []int64{7, 6, 5, 4, 3}},
		"explicit age":              {Limits{Age: 30 * day}, 0, nil},
		"never":                     {Limits{Age: math.MaxInt64}, 0, []int64{7, 6, 5, 4, 3, 2, 1}},
		"two versions":              {Limits{Versions: 2}, 0, []int64{7, 6}},
		"explicit count":            {Limits{Versions: 100}, 0, []int64{7, 6, 5, 4, 3}},
		"explicit count, releases":  {Limits{Versions: 100}, 120, nil},
		"both, as DefaultLimits is": {DefaultLimits(), 0, nil},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				r := newRecords()
				c.limits.Bytes = 1 << 20
				s := startWith(t, r, newKeys(r, "a"), c.limits)
				s.publish(t, id("a"), Write{}, counting(8)...)
				s.publish(t, id("a"), Write{Rule: Rule{Tag: "t"}}, counting(c.grays)...)
				require.LessOrEqual(t, len(s.story(t, id("a"))), 2+100+5)
				time.Sleep(31 * day)
				require.Equal(t, c.want, s.restorable(t, "a"))
				require.Len(t, r.Records(naming.ServiceKey{}, CollectionVersions), 1+min(c.grays, 1)+len(c.want))
			})
		})
	}
}

func TestRetention_RemovedConfigurationKeepsFiveForThirtyDays(t *testing.T) {
	t.Parallel()
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		s.publish(t, id("a"), Write{}, counting(6)...)
		time.Sleep(31 * day)
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		time.Sleep(29 * day)
		require.Equal(t, []int64{6, 5, 4, 3, 2}, s.restorable(t, "a"))
		time.Sleep(2 * day)
		require.Empty(t, s.story(t, id("a")))
		require.Zero(t, s.storedBytes())
	})
}

// A node of release 8d5923b writes heads without the kinds of their versions.
func TestRetention_HeadWithoutKinds_GrayVersionsDisplaceNoMainVersion(t *testing.T) {
	t.Parallel()
	for _, cause := range []string{"age", "count", "space"} {
		bubble(t, func(t *testing.T, s *Store, r *records) {
			gray := Write{Rule: Rule{Tag: "t"}}
			s.publish(t, id("a"), Write{}, counting(6)...)
			s.publish(t, id("a"), gray, counting(101)...)
			c, err := s.load(id("a"))
			require.NoError(t, err)
			h := head{Last: c.Last, ModifiedMs: c.ModifiedMs, Live: c.Live}
			for _, f := range c.Former {
				h.Former = append(h.Former, former{Number: f.Number, Size: f.Size, EndedMs: f.EndedMs})
			}
			ring, err := s.keyring()
			require.NoError(t, err)
			require.NoError(t, r.Update(t.Context(), ring.seal(recordKey(id("a")), h.pack())))

			switch cause {
			case "age":
				time.Sleep(31 * day)
				require.Len(t, s.story(t, id("a")), 2+5)
			case "count":
				s.publish(t, id("a"), gray, "one more")
			case "space":
				start(t, r, 4*smallest).Reload()
				time.Sleep(2 * cleanInterval)
				require.Less(t, len(s.story(t, id("a"))), 20)
			}
			require.Equal(t, []int64{5, 4, 3, 2, 1}, s.restorable(t, "a"), cause)
		})
	}
}

func TestLimit_BoundsProtectedVersions_AndRemovalFreesThem(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const limit = 64 << 10
		s := start(t, newRecords(), limit)
		var err error
		for n := 0; err == nil; n++ { // small configurations with large previous versions
			require.Less(t, n, 20)
			for _, content := range []string{noise(40 << 10), noise(40 << 10), noise(40 << 10), "small"} {
				if err == nil {
					err = s.set(t, id(fmt.Sprint(n)), Config{Content: content}, "")
				}
			}
		}
		require.ErrorAs(t, err, new(*FullError))
		require.ErrorContains(t, err, "protected previous versions")
		require.LessOrEqual(t, s.storedBytes(), int64(8*limit))
		require.Equal(t, []int64{3, 2, 1}, s.restorable(t, "0"))
		large := func(c *Config) error { c.Content = noise(40 << 10); return nil }
		require.NoError(t, s.Remove(t.Context(), id("0"), Write{}))
		require.NoError(t, s.Remove(t.Context(), id("1"), Write{}))
		_, err = s.Import(t.Context(), []Item{{Key: id("new"), Edit: large}}, Overwrite, Write{})
		require.NoError(t, err)

		s.publish(t, id("mistake"), Write{}, "1")
		require.NoError(t, s.Remove(t.Context(), id("mistake"), Write{}))
		require.Equal(t, []int64{1}, s.restorable(t, "mistake"), "a removal can be undone in a store above its limit")
	})
}

func TestStoredValues_AboveNewerLimits_PassUnchanged(t *testing.T) {
	t.Parallel()
	bubble(t, func(t *testing.T, s *Store, r *records) {
		loadLegacyStore(t, r)
		stored, err := s.Get(t.Context(), id("odd"))
		require.NoError(t, err)
		odd := func(content string) Config { return Config{Content: content, App: stored.App, DataKey: stored.DataKey} }
		require.ErrorContains(t, s.set(t, id("other"), odd("1"), ""), "encryptedDataKey")
		require.ErrorContains(t, s.set(t, id("odd"), Config{Content: "1", App: stored.App + "a"}, ""), "appName has 301")
		require.ErrorContains(t, s.set(t, id("odd"), odd(" "), ""), "content is blank")

		require.NoError(t, s.set(t, id("odd"), odd("1"), ""))
		_, err = s.Edit(t.Context(), id("odd"), Write{}, func(c *Config) error { c.Content = "2"; return nil })
		require.NoError(t, err)
		_, err = s.Set(t.Context(), id("odd"), odd("gray"), Write{Rule: Rule{Tag: "t"}})
		require.NoError(t, err)

		source, err := s.Version(t.Context(), id("odd"), stored.Number)
		require.NoError(t, err)
		for _, want := range []Effect{EffectCreated, EffectUnchanged} {
			outcomes, err := s.Import(t.Context(), []Item{{Key: id("clone"), Edit: func(c *Config) error {
				c.CreatedMs, c.ModifiedMs = source.CreatedMs, source.ModifiedMs
				require.Equal(t, want == EffectUnchanged, *c == source.Config, "callers compare with ==")
				*c = source.Config
				return nil
			}}}, Overwrite, Write{})
			require.NoError(t, err)
			require.Equal(t, want, outcomes[0].Effect)
		}

		require.NoError(t, s.Remove(t.Context(), id("odd"), Write{}))
		require.NoError(t, s.set(t, id("odd"), odd("again"), ""))
	})
}

func TestRetention_AboveTheLimit_ARemovalCanBeUndone_AndALowerCountAppliesSoon(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := startWith(t, r, newKeys(r, "a"), Limits{Bytes: 1 << 20})
		for _, name := range []string{"a", "b", "c", "d"} {
			for range 6 {
				random := make([]byte, 150_000)
				_, _ = rand.Read(random) // it has no error
				s.publish(t, id(name), Write{}, base64.StdEncoding.EncodeToString(random))
			}
		}
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		time.Sleep(2 * cleanInterval)
		require.Contains(t, s.restorable(t, "a"), int64(6))

		restarted := startWith(t, r, newKeys(r, "a"), Limits{Bytes: 1 << 20, Versions: 1})
		restarted.Reload()
		time.Sleep(time.Minute)
		require.LessOrEqual(t, len(restarted.restorable(t, "b")), 1)
	})
}
