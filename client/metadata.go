package client

import (
	"math"

	"rollcall/naming"
)

// checkEncoding refuses metadata that is not UTF-8, which package json would alter.
func checkEncoding(metadata map[string]string) error {
	return naming.CheckMetadata(metadata, math.MaxInt)
}
