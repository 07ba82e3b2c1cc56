package access

import (
	"crypto/rand"
	"crypto/sha256"
	"time"

	"rollcall/internal/account"

	"rollcall/api"
)

// linkTTL is the time for which a link can be used.
const linkTTL = 10 * time.Minute

// maxLinks limits the unused links of a node, and their sessions. A further one displaces the oldest.
const maxLinks = 100

// digest stands for a token in a table, so that the time of a lookup tells nothing about the token.
type digest = [sha256.Size]byte

func digestOf(token string) digest { return sha256.Sum256([]byte(token)) }

// HasUsers reports whether a user or an application exists.
func (g *Guard) HasUsers() bool { return len(g.records(collectionUsers)) > 0 }

// HasOperatorToken reports whether a caller has sent the token from the data folder. The session of a link has not.
func (g *Guard) HasOperatorToken(c *Caller) bool { return c == g.owner }

// isOperator reports whether a caller has sent the token from the data directory, or has the session of a link.
func (g *Guard) isOperator(c *Caller) bool { return c.Name == account.OperatorName }

// NewLink returns a token for one call of [Guard.BeginLinkSession] at this node. Only the operator may get it.
func (g *Guard) NewLink() (token string, expires time.Time) {
	token, expires = rand.Text(), time.Now().Add(linkTTL)
	g.links.Add(digestOf(token), expires)
	return token, expires
}

// BeginLinkSession exchanges the token of a link for a session of the operator. The session holds from any
// address, but only at this node and until it restarts.
func (g *Guard) BeginLinkSession(link, from string) (Token, api.Session, error) {
	expires, _ := g.links.Peek(digestOf(link))
	if !g.links.Remove(digestOf(link)) || time.Now().After(expires) {
		g.refusals.Add("used or expired link", from)
		g.audit("login", account.OperatorName, from, nil, errToken)
		return Token{}, api.Session{}, errToken
	}
	g.audit("login", account.OperatorName, from, nil, nil)
	token := linkSessionPrefix + rand.Text()
	key, c := digestOf(token), g.operator()
	ofOperator, before := c.find, g.keys()
	c.expires, c.link = time.Now().Add(g.cfg.TokenTTL), &key
	c.find = func() rights {
		now := g.keys()
		replaced := len(before) > 0 && len(now) > 0 && now[0].number > before[len(before)-1].number // at any node
		if replaced || !g.linkSessions.Contains(key) {
			return rights{why: errToken}
		}
		return ofOperator()
	}
	g.linkSessions.Add(key, c)
	return Token{token, g.cfg.TokenTTL, true}, g.Session(c), nil
}

const linkSessionPrefix = "link-"

// EndLinkSession ends a session that a link has begun. It ignores any other caller.
func (g *Guard) EndLinkSession(c *Caller) {
	if c.link != nil {
		g.linkSessions.Remove(*c.link)
	}
}

func (g *Guard) byLinkSession(token string) *Caller {
	if c, ok := g.linkSessions.Get(digestOf(token)); ok {
		return c
	}
	return g.refused(errToken)
}
