package appconfig

import (
	"encoding/json"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"rollcall/internal/config/contents"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
	"rollcall/server/internal/cluster/datakey"
	"rollcall/server/internal/config/gray"
)

func (r *records) legacyCount() (n int) {
	for _, record := range r.Records(naming.ServiceKey{}, Collection) {
		if isLegacy(record.Value) {
			n++
		}
	}
	return n
}

func TestLegacy_IsConvertedWithTheFirstWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 64<<20)
		s.storeLegacy(t, id("a"), "1", "2", "3", "4", "5", "6", "7")
		s.storeLegacy(t, id("removed"), "1", "")
		time.Sleep(10 * 24 * time.Hour)
		require.Equal(t, 2, r.legacyCount(), "a node that only starts can go back")
		before := [][]string{s.story(t, id("a")), s.story(t, id("removed"))}
		require.Equal(t, [][]string{
			{"6 changed 7", "5 changed 6", "4 changed 5", "3 changed 4", "2 changed 3", "1 changed 2"}, {"2 removed ", "1 created 1"},
		}, before)

		s.publish(t, id("b"), Write{}, "1")
		time.Sleep(29 * 24 * time.Hour)
		require.Zero(t, r.legacyCount())
		after := [][]string{s.story(t, id("a")), s.story(t, id("removed"))}
		require.Equal(t, before, after)

		other := startWith(t, r, newKeys(r, "another authority"), DefaultLimits())
		require.Equal(t, before[0], other.story(t, id("a")))
	})
}

// Versions can take more room apart than in one record.
func TestLegacy_RecordAboveTheSizeOfAWriteIsConvertedInSteps(t *testing.T) {
	if testing.Short() {
		t.Skip("slow with the race detector")
	}
	synctest.Test(t, func(t *testing.T) {
		r := newRecords()
		s := start(t, r, 64<<20)
		value := legacyValue{Config{Content: "3"}, []Config{{Content: noise(1200 << 10)}, {Content: noise(1200 << 10)}}}
		text, err := json.Marshal(value)
		require.NoError(t, err)
		c, err := s.legacyCipher()
		require.NoError(t, err)
		key, checksum := recordKey(id("a")), gray.SumOf("3")
		sealed := c.Seal(nil, nil, append(checksum[:], make([]byte, 8)...), []byte(key.Name))
		require.NoError(t, r.persistent.Update(t.Context(), consistency.Update{
			RecordKey: key, Value: c.Seal(sealed, nil, contents.Compress(text), []byte(key.Name)),
		}))

		s.publish(t, id("a"), Write{}, "4")
		require.Equal(t, []string{"4 changed 4", "3 changed 3", "2 changed " + value.History[0].Content, "1 created " + value.History[1].Content}, s.story(t, id("a")))
	})
}

func TestReplaceKey_WhileClientsWrite_LosesNothing(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		const configs, versions = 100, 5
		s.publish(t, id("first"), Write{}, "1", "2")
		former := r.Record(consistency.DataKeyRecord()).Value
		var wg sync.WaitGroup
		for n := range configs {
			wg.Go(func() {
				for v := range versions {
					time.Sleep(time.Duration(n) * 100 * time.Microsecond)
					s.publish(t, id(fmt.Sprint(n)), Write{}, fmt.Sprint(v))
				}
			})
		}
		for range 2 {
			wg.Go(func() {
				time.Sleep(12 * time.Millisecond)
				require.NoError(t, s.ReplaceKey(t.Context()))
			})
		}
		wg.Wait()
		key := r.Record(consistency.DataKeyRecord()).Value
		require.Len(t, key, datakey.Size)
		require.NotEqual(t, former, key)
		require.Equal(t, []string{"2 changed 2", "1 created 1"}, s.story(t, id("first")))
		for n := range configs {
			require.Len(t, s.story(t, id(fmt.Sprint(n))), versions)
		}
		all := append(r.Records(naming.ServiceKey{}, Collection), r.Records(naming.ServiceKey{}, CollectionVersions)...)
		readable, _ := Readable(all, former, nil)
		require.Empty(t, readable)
		readable, _ = Readable(all, key, nil)
		require.Equal(t, all, readable)
	})
}

func TestReplaceKey_Interrupted_AnotherNodeCompletesIt(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		s.publish(t, id("a"), Write{}, "1", "2", "3")
		s.publish(t, id("large"), Write{}, noise(2*groupBytes), noise(2*groupBytes), noise(2*groupBytes))
		var writes atomic.Int64
		r.before = func(consistency.Update) error {
			if writes.Add(1) > 2 {
				return errors.New("killed")
			}
			return nil
		}
		require.ErrorContains(t, s.ReplaceKey(t.Context()), "killed")
		s.cancel() // ends its maintenance
		synctest.Wait()
		r.before = nil
		other := start(t, r, 1<<20)
		require.Len(t, r.Record(consistency.DataKeyRecord()).Value, 2*datakey.Size)
		require.Len(t, other.story(t, id("a")), 3)
		time.Sleep(cleanInterval + time.Minute)
		require.Len(t, r.Record(consistency.DataKeyRecord()).Value, datakey.Size)
		require.Equal(t, []string{"3 changed 3", "2 changed 2", "1 created 1"}, other.story(t, id("a")))
	})
}

func TestReplaceKey_ManyRecords_ShareWritesAndSurviveAConflict(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, r *records) {
		for n := range 100 {
			s.publish(t, id(fmt.Sprint(n)), Write{}, "1", "2")
		}
		former, writes := r.Record(consistency.DataKeyRecord()).Value, r.writes.Load()
		var overtaken atomic.Bool
		r.before = func(u consistency.Update) error {
			if u.Untracked && u.Collection == Collection && !overtaken.Swap(true) {
				s.publish(t, id("7"), Write{}, "3")
			}
			return nil
		}
		require.NoError(t, s.ReplaceKey(t.Context()))
		require.Less(t, r.writes.Load()-writes, int64(10))
		require.Equal(t, []string{"3 changed 3", "2 changed 2", "1 created 1"}, s.story(t, id("7")))
		all := append(r.Records(naming.ServiceKey{}, Collection), r.Records(naming.ServiceKey{}, CollectionVersions)...)
		readable, _ := Readable(all, former, nil)
		require.Empty(t, readable)
	})
}
