package web

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestError_Body(t *testing.T) {
	before := time.Now()
	encoded := NewError(404, `no "such"`).Body(`/a"b`)
	var body struct {
		Timestamp            string
		Status               int
		Error, Message, Path string
	}
	require.NoError(t, json.Unmarshal(encoded, &body))
	at, err := time.Parse("2006-01-02T15:04:05.000-07:00", body.Timestamp)
	require.NoError(t, err)
	require.WithinDuration(t, before, at, time.Minute)
	require.Equal(t, 404, body.Status)
	require.Equal(t, "Not Found", body.Error)
	require.Equal(t, `no "such"`, body.Message)
	require.Equal(t, `/a"b`, body.Path)
	require.EqualError(t, NewError(400, "text"), "text")
}
