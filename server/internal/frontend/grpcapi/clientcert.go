package grpcapi

import (
	"time"

	"rollcall/server/internal/access"
)

// checkCertificate returns an error if a call lacks a client certificate that it needs. Open calls need none, because
// SDKs show the text of a refusal only once they are connected.
func (c *call) checkCertificate(token string) error {
	if c.certificateCheck == nil || c.permission == access.Open {
		return nil
	}
	err := c.certificateCheck(token, access.Attempt{Permission: c.permission, From: c.from, Agent: c.agent()})
	if err == nil {
		return nil
	}
	refusedBefore := c.uncertified.Swap(true)
	if !refusedBefore { // the next connection may have a renewed certificate
		time.AfterFunc(setupTimeout, func() { _ = c.raw.Close() })
	}
	return err
}
