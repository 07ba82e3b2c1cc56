package appconfig

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/testing/runtest"

	"rollcall/internal/problem"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/config/gray"
)

func TestStore_WritesOnlyWhatChanges(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "1", Type: "yaml", Tags: "t"}, ""))
		require.NoError(t, s.set(t, id("a"), Config{Content: "1", Type: "yaml"}, ""), "the tags stay")
		require.EqualValues(t, 1, r.writes.Load())
		require.NoError(t, s.set(t, id("a"), Config{Content: "2", Type: "none"}, ""))
		c, err := s.Get(t.Context(), id("a"))
		require.NoError(t, err)
		require.Equal(t, "text t", c.Type+" "+c.Tags)
		require.ErrorIs(t, s.set(t, id("a"), Config{Content: "3"}, "0"), ErrChanged)
		require.NoError(t, s.set(t, id("a"), Config{Content: "3"}, c.MD5()))
		require.NoError(t, s.set(t, id("b"), Config{Content: "3"}, "0"), "nothing is there")

		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		require.EqualValues(t, 5, r.writes.Load())
		require.Empty(t, s.content(t, id("a")))
		require.Equal(t, []string{"4 removed ", "3 changed 3", "2 changed 2", "1 created 1"}, s.story(t, id("a")))
	})
}

// A write that loses a conflict takes a log entry too.
func TestStore_ConcurrentEqualPublicationsWriteOnce(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		errs := make([]error, 100)
		var wg sync.WaitGroup
		for k := range errs {
			wg.Go(func() { errs[k] = s.set(t, id("a"), Config{Content: "1"}, "") })
		}
		wg.Wait()
		require.NoError(t, errors.Join(errs...))
		require.EqualValues(t, 1, r.writes.Load())
	})
}

func TestStore_DefinitionOfAnotherProcessIsUnchanged(t *testing.T) {
	const (
		first  = `{"parameters":{"pid":"1","methods":"greet","bind.port":"20880","bind.ip":"10.0.0.1","timestamp":"5"}}`
		second = `{"parameters":{"pid":"22","methods":"greet","bind.port":"20881","bind.ip":"10.0.0.2","timestamp":"6"}}`
		newer  = `{"parameters":{"pid":"1","methods":"greet,part","bind.port":"20880","bind.ip":"10.0.0.1","timestamp":"5"}}`
		name   = "story.Greeter:::provider:shop"
	)
	for what, c := range map[string]struct{ name, content, ifMD5, want string }{
		"another process": {name, second, "", first},
		"another method":  {name, newer, "", newer},
		"compare-and-set": {name, second, gray.SumOf(first).String(), second},
		"no definition":   {"app.json", second, "", second},
	} {
		bubble(t, func(t *testing.T, s *Store, _ *records) {
			require.NoError(t, s.set(t, id(c.name), Config{Content: first}, ""))
			require.NoError(t, s.set(t, id(c.name), Config{Content: c.content}, c.ifMD5))
			require.Equal(t, c.want, s.content(t, id(c.name)), what)
		})
	}
}

func TestStore_CountersOfManyClients(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		var wg sync.WaitGroup
		for range 5 {
			wg.Go(func() {
				for done := 0; done < 10; {
					before, sum := s.content(t, id("n")), "0"
					if before != "" {
						sum = gray.SumOf(before).String()
					}
					if err := s.set(t, id("n"), Config{Content: before + "x"}, sum); err == nil {
						done++
					} else if !errors.Is(err, ErrChanged) {
						t.Error(err)
						return
					}
				}
			})
		}
		wg.Wait()
		require.Len(t, s.content(t, id("n")), 50)
	})
}

func TestStore_NeverSaysMissingByMistake(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "1"}, ""))
		r.away.Store(true)
		require.Equal(t, "1", s.content(t, id("a")))
		began := time.Now()
		_, err := s.Get(t.Context(), id("b"))
		require.ErrorIs(t, err, consistency.ErrNoLeader)
		require.Equal(t, certainty, time.Since(began), "clients that fail at once ask again at once")
	})
}

func TestStore_SecretsStaySecret(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 1<<20)
		require.NoError(t, s.set(t, id("a"), Config{Content: "password=" + strings.Repeat("x", 100), User: "anna"}, ""))
		value := string(r.Record(recordKey(id("a"))).Value) + string(r.Record(versionKey(id("a"), 1)).Value)
		require.NotContains(t, value, "password")
		require.NotContains(t, value, "anna")
		sum := gray.SumOf("password=" + strings.Repeat("x", 100))
		require.NotContains(t, value, string(sum[:]))
		r.replaceDataKey(t)
		other := New(r, newKeys(r, "a"), DefaultLimits(), problem.NewReporter(nil), nil)
		runtest.Start(t, other.Run)
		_, err := other.Get(t.Context(), id("a"))
		require.ErrorContains(t, err, "another secret")
	})
}

func TestStore_Limits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := start(t, newRecords(), 3*smallest)
		for _, name := range []string{"a", "b", "c"} {
			require.NoError(t, s.set(t, id(name), Config{Content: "1"}, ""))
		}
		err := s.set(t, id("d"), Config{Content: "1"}, "")
		require.ErrorContains(t, err, "--appconfig-limit")
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		for text, c := range map[string]Config{
			"content is blank": {Content: " "}, "desc has 129 characters": {Content: "x", Description: strings.Repeat("x", 129)},
			"config_tags has 6 tags": {Content: "x", Tags: "a,b,c,d,e,f"}, "a tag with too many characters": {Content: "x", Tags: strings.Repeat("x", 65)},
			"the limit is": {Content: strings.Repeat("x", contents.MaxSize+1)},
		} {
			require.ErrorContains(t, s.set(t, id("e"), c, ""), text)
		}
		for _, name := range []string{"", " ", "a/b", "a b", "ä", strings.Repeat("x", 257)} {
			require.Error(t, CheckKey(id(name)), name)
		}
	})
}

func TestStore_ForgetsOldRemovals(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "1"}, ""))
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		time.Sleep(removalMemory - 2*cleanInterval)
		require.NotZero(t, r.Record(recordKey(id("a"))).Version)
		time.Sleep(4 * cleanInterval)
		synctest.Wait()
		require.Zero(t, r.Record(recordKey(id("a"))).Version)
		require.Empty(t, s.entries)
		require.Zero(t, s.size)
	})
}

// All applications of a fleet join one mapping at once, as Dubbo does it.
func TestStore_MappingsAreJoined(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		k := naming.ServiceKey{Namespace: "public", Group: "mapping", Name: "com.acme.Api"}
		began := time.Now()
		var wg sync.WaitGroup
		for n := range 200 {
			wg.Go(func() { require.NoError(t, s.set(t, k, Config{Content: fmt.Sprint("app", n)}, "0")) })
		}
		wg.Wait()
		require.Less(t, time.Since(began), 100*time.Millisecond)
		require.Less(t, r.writes.Load(), int64(5))
		names := strings.Split(s.content(t, k), ",")
		slices.Sort(names)
		require.Len(t, slices.Compact(names), 200)
		writes := r.writes.Load()
		require.NoError(t, s.set(t, k, Config{Content: "app7"}, "0"))
		require.Equal(t, writes, r.writes.Load(), "it is there")
		require.NoError(t, s.set(t, k, Config{Content: "only"}, ""), "an operator replaces all")
		require.Equal(t, "only", s.content(t, k))
	})
}

func TestWatcher_WhatWasNeverHereStays(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		l := s.listener()
		defer l.Close()
		require.False(t, l.has(t, id("a"), "from another server"))
		require.NoError(t, s.set(t, id("a"), Config{Content: "imported"}, ""))
		require.Equal(t, 1, l.told())
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		require.True(t, l.has(t, id("a"), "imported"), "a removal counts")
	})
}

// A restored backup replaces all records at once.
func TestStore_TakesOverWhatIsThere(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		one := start(t, r, 1<<20)
		require.NoError(t, one.set(t, id("a"), Config{Content: "1"}, ""))
		two := start(t, r, 1<<20)
		l := two.listener()
		defer l.Close()
		require.False(t, l.has(t, id("a"), "old"))
		two.Changed(consistency.ServiceChanged{Collection: Collection})
		synctest.Wait()
		require.Equal(t, 1, l.told())
		require.Equal(t, one.size, two.size)
	})
}

// A record that changes while the store loads all records keeps its new value.
func TestStore_AChangeWhileAllIsRead(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "1"}, ""))
		synctest.Wait() // the first write starts maintenance
		r.between = func() {
			r.between = nil
			require.NoError(t, s.set(t, id("a"), Config{Content: "2"}, ""))
		}
		s.Changed(consistency.ServiceChanged{Collection: Collection})
		time.Sleep(time.Second)
		synctest.Wait()
		l := s.listener()
		defer l.Close()
		require.False(t, l.has(t, id("a"), "2"))
	})
}
