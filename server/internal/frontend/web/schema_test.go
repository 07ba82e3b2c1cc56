package web

import (
	"encoding/json"
	"net/netip"
	"reflect"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestSchemaOf_FollowsEncodingJSON(t *testing.T) {
	type Embedded struct {
		Count uint64 `json:"count,omitempty"`
	}
	type tree struct {
		Embedded
		Untagged bool
		Skipped  string            `json:"-"`
		Weight   *float64          `json:"weight"`
		Made     time.Time         `json:"made"`
		Key      []byte            `json:"key"`
		IP       netip.Addr        `json:"ip"`
		Labels   map[string]string `json:"labels"`
		Children []tree            `json:"children"`
	}
	got, err := json.Marshal(SchemaOf(reflect.TypeFor[tree]()))
	require.NoError(t, err)
	require.JSONEq(t, `{"type":"object","properties":{"count":{"type":"integer"},"Untagged":{"type":"boolean"},
		"weight":{"type":"number","nullable":true},"made":{"type":"string","format":"date-time"},"key":{"type":"string","format":"byte"},
		"ip":{"type":"string"},"labels":{"type":"object","additionalProperties":{"type":"string"}},"children":{"type":"array","items":{}}}}`, string(got))
}
