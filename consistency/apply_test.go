package consistency_test

import (
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/stretchr/testify/require"

	"rollcall/consistency"
	"rollcall/naming"
)

func changeOf(svc, publisher string, i *naming.Registration, version uint64, remove bool) consistency.Write {
	c := consistency.Write{Datum: consistency.Datum{
		Key: consistency.Key{
			Service:   naming.ServiceKey{Namespace: "public", Group: "g", Name: svc},
			Publisher: publisher, Instance: i.Key(),
		},
		Version: consistency.Version{Time: version}, Instance: i,
	}}
	if remove {
		c.Instance = nil
	}
	return c
}

func TestDataStore_ApplyStoresAndRemoves(t *testing.T) {
	for _, size := range []int{1, 4, 100} { // large batches take another way
		random := rand.New(rand.NewPCG(uint64(size), 2))
		d, model := consistency.NewDataStore(), make(map[consistency.Key]consistency.Datum)
		version := uint64(0)
		for range 300 {
			var batch []consistency.Write
			for range 1 + random.IntN(size) {
				version++
				i := instance("10.0.0."+strconv.Itoa(random.IntN(20)), true, float64(random.IntN(3)))
				c := changeOf("s"+strconv.Itoa(random.IntN(2)), "p"+strconv.Itoa(random.IntN(2)), i, version, random.IntN(3) == 0)
				batch = append(batch, c)
				if model[c.Key] = c.Datum; c.Instance == nil {
					delete(model, c.Key)
				}
			}
			d.Apply(batch)
			datums, _ := d.Datums()
			require.ElementsMatch(t, slices.Collect(maps.Values(model)), datums)
			_, instances := d.Counts()
			require.Equal(t, len(model), instances)
		}
	}
}

func TestDataStore_ApplyGivesOneNoticeForEachService(t *testing.T) {
	d := consistency.NewDataStore()
	heard := make(map[string]int)
	d.Listen(func(c consistency.ServiceChanged) {
		require.Equal(t, 2, d.Stat(c.Service).Instances, "all changes are made before the first notice")
		heard[c.Service.Name]++
	})
	i, j := instance("10.0.0.1", true, 1), instance("10.0.0.2", true, 1)
	var batch []consistency.Write
	for _, svc := range []string{"a", "b", "a", "b", "quiet"} {
		if len(batch) > 1 {
			i = j
		}
		batch = append(batch, changeOf(svc, "p", i, 1, false))
	}
	batch[4].Quiet = true
	d.Apply(batch)
	require.Equal(t, map[string]int{"a": 1, "b": 1}, heard)
	d.Apply(nil)
	require.Len(t, heard, 2)
}
