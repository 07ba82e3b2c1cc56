package raftstore

import (
	"rollcall/consistency"
)

// EncodePublish encodes a publication without an author.
func EncodePublish(p consistency.Publication) ([]byte, error) { return encode(publishOperation(p)) }

// EncodeUpdate encodes a change of a record without an author.
func EncodeUpdate(u consistency.Update) ([]byte, error) { return encode(updateOperation(u)) }
