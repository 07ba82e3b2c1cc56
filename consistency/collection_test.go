package consistency

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCollection_EmptyValueIsARecord(t *testing.T) {
	c := collection(nil).with("passed", 7, []byte{})
	version, value := c.get("passed")
	require.Equal(t, entry{7, []byte{}}, entry{version, value})

	version, value = c.with("passed", 8, nil).get("passed")
	require.Zero(t, version)
	require.Nil(t, value)
}

// A snapshot is written after the lock of the table has been released.
func TestCollection_ValuesOutliveLaterChanges(t *testing.T) {
	buffer := []byte("old")
	c := collection(nil).with("name", 1, buffer)
	_, read := c.get("name")
	copy(buffer, "new")
	c.with("name", 2, buffer)
	require.Equal(t, "old", string(read))
	require.Equal(t, len(read), cap(read), "an append must not write to shared memory")
}
