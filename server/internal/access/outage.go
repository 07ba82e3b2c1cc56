package access

// stranded reports whether an SDK cannot replace its token, because its directory went down before the token expired
// and is still down.
func (g *Guard) stranded(c *Caller) bool {
	if c.terms.LoginName == "" || c.session != "" {
		return false
	}
	since, down := g.providers.DownSince(c.identity().Provider)
	return down && since.Before(c.expires)
}

// despiteOutage accepts an expired token for reads and registrations while it is stranded, if this node has seen it
// before. HTTP clients would otherwise lose their instances and subscriptions. In all other cases it returns c.
func (g *Guard) despiteOutage(c *Caller, r Request) *Caller {
	if r.Permission != Publish && r.Permission != ReadService && r.Permission != ReadConfig {
		return c
	}
	if c.rights().why.Reason != ReasonExpired {
		return c
	}
	if owner, known := g.logins.Peek(r.Credentials.Token); known && g.stranded(owner) {
		return owner
	}
	return c
}
