package grpcapi

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"rollcall/naming"
	"rollcall/server/internal/access"
)

// The ID of a copy has a mark of the user who has registered it. The mark travels with the instance, so every node
// knows the owner, also after the loss of the connection's node.

var ownerMark = regexp.MustCompile(`#by-[0-9a-f]{16}` + naming.CopySuffix + `$`)

// ownerSuffix returns the end of the IDs of a caller's copies.
func ownerSuffix(caller *access.Caller) string {
	if caller.Name == "" {
		return naming.CopySuffix
	}
	sum := sha256.Sum256([]byte(caller.Name))
	return fmt.Sprintf("#by-%x%s", sum[:8], naming.CopySuffix)
}

// withOwner marks a copy as that of a caller. It returns any other instance unchanged.
func withOwner(i *naming.Registration, caller *access.Caller) *naming.Registration {
	if !i.IsCopy() {
		return i
	}
	return i.With(func(c *naming.Registration) {
		c.ID = strings.TrimSuffix(i.ID, naming.CopySuffix) + ownerSuffix(caller)
	})
}

// mayReplace reports whether an instance is a copy that a caller has registered, or that has no owner.
func mayReplace(caller *access.Caller, i *naming.Registration) bool {
	owner := ownerMark.FindString(i.ID)
	return i.IsCopy() && (owner == "" || owner == ownerSuffix(caller))
}
