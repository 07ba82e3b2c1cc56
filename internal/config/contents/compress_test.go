package contents

import (
	"bytes"
	"compress/flate"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestCompress_AnySize_IsReadBack(t *testing.T) {
	for _, size := range []int{0, 1, smallText - 1, smallText, 1<<16 + 1} {
		text := strings.Repeat("a", size)
		packed := Compress([]byte(text))
		require.Equal(t, size >= smallText, len(packed) < size, size)
		back, err := Decompress(packed)
		require.NoError(t, err)
		require.Equal(t, text, string(back))
		back, err = io.ReadAll(flate.NewReader(bytes.NewReader(packed)))
		require.NoError(t, err)
		require.Equal(t, text, string(back), "it is plain DEFLATE")
	}
}
