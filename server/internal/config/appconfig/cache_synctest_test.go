package appconfig

import (
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

// served returns the encoded content of a configuration, and counts how often it was encoded.
func (s *Store) served(t *testing.T, k naming.ServiceKey, encodings *int) string {
	t.Helper()
	v, err := s.GetFor(t.Context(), k, Client{})
	require.NoError(t, err)
	return string(v.EncodedContent(func(b []byte, content string) []byte {
		*encodings++
		return append(b, strings.ToUpper(content)...)
	}))
}

func (s *Store) cachedBytes() int {
	s.catchUp()
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.cache.bytes
}

func TestGetFor_EncodesOnceForEachVersion(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		encodings := 0
		for n, content := range []string{"one", "two"} {
			s.publish(t, id("a"), Write{}, content)
			for range 3 {
				require.Equal(t, strings.ToUpper(content), s.served(t, id("a"), &encodings))
				runtime.GC()
			}
			require.Equal(t, n+1, encodings)
		}
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		require.Zero(t, s.cachedBytes(), "replaced and removed contents")
	})
}

func TestCache_HasOnlyWhatClientsRead_WithinItsBound(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		const count = cacheBytes>>21 + 1
		content, encodings := strings.Repeat("X", 1<<20), 0
		for n := range count {
			s.publish(t, id(fmt.Sprint(n)), Write{}, content)
			require.Len(t, s.content(t, id(fmt.Sprint(n))), len(content))
		}
		require.Zero(t, s.cachedBytes())
		for n := range count {
			s.served(t, id(fmt.Sprint(n)), &encodings)
			s.served(t, id("0"), &encodings)
		}
		require.Equal(t, count, encodings, "the one that is read often has stayed")
		require.Positive(t, s.cachedBytes())
		require.LessOrEqual(t, s.cachedBytes(), cacheBytes)
	})
}

func TestCache_CountsTheRealSizeOfEncodings(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		const growth = 6 // of a control character in JSON
		content, encodings := strings.Repeat("X", 1<<20), 0
		read := func(n int) {
			v, err := s.GetFor(t.Context(), id(fmt.Sprint(n)), Client{})
			require.NoError(t, err)
			v.EncodedContent(func(b []byte, content string) []byte {
				encodings++
				return append(b, strings.Repeat(content, growth)...)
			})
		}
		const count = cacheBytes/(growth<<20) + 1
		for n := range count {
			s.publish(t, id(fmt.Sprint(n)), Write{}, content)
			read(n)
		}
		read(0)
		require.Equal(t, count+1, encodings, "the first one had to go")
		require.LessOrEqual(t, s.cachedBytes(), cacheBytes)
		for n := range count {
			require.NoError(t, s.Remove(t.Context(), id(fmt.Sprint(n)), Write{}))
		}
		require.Zero(t, s.cachedBytes())
	})
}

func TestCached_SimultaneousReaders_ShareOneDecoding(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		var decodings, encodings atomic.Int64
		var readers sync.WaitGroup
		got := make([]string, 20)
		for n := range got {
			readers.Go(func() {
				record := consistency.Record{Value: []byte("content"), Version: 1}
				versions, _ := s.cached(cacheKey{id("a"), 1}, record, nil, func(r consistency.Record) ([]*Version, error) {
					decodings.Add(1)
					time.Sleep(time.Second)
					return []*Version{{Config: Config{Content: string(r.Value)}}}, nil
				})
				got[n] = string(versions[0].EncodedContent(func(b []byte, content string) []byte {
					encodings.Add(1)
					return append(b, content...)
				}))
			})
		}
		readers.Wait()
		require.Equal(t, slices.Repeat([]string{"content"}, len(got)), got)
		require.EqualValues(t, 1, decodings.Load())
		require.EqualValues(t, 1, encodings.Load())
	})
}
