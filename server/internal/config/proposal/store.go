package proposal

import (
	"sync"

	"rollcall/api"
	"rollcall/internal/problem"
	"rollcall/naming"
	"rollcall/server/internal/config/appconfig"
	"rollcall/server/internal/config/delivery"
)

// Accounts are the users and roles of the cluster.
type Accounts interface {
	HasLogins() bool
	Users() []api.User
	Roles() []api.Role
	Changes() uint64 // grows with each change of a user or a role
	// UserMayWrite returns a test of the present permissions of a local user.
	UserMayWrite(name string) func(naming.ServiceKey) bool
}

// Caller is the sender of a request, with the roles and permissions that it has now.
type Caller struct {
	Name string
	// ID is equal for all tokens and sessions of an account; empty: the caller has not logged in.
	ID                string
	Local             bool // it is a user of this cluster, and not of an identity provider
	Admin             bool
	Roles             []string
	MayRead, MayWrite func(naming.ServiceKey) bool
}

func (c Caller) wrote(p *proposal) bool { return c.ID == p.AuthorID }

func (c Caller) sees(p *proposal) bool { return c.wrote(p) || p.all(c.MayRead) }

// Store keeps proposals. Safe for concurrent use.
type Store struct {
	records   appconfig.Records
	configs   *appconfig.Store
	listeners *delivery.Directory
	accounts  Accounts
	log       *problem.Reporter

	mu      sync.Mutex
	decoded map[string]*proposal // by ID; see [Store.decode]
}

// New returns a store that is not started.
func New(records appconfig.Records, configs *appconfig.Store, listeners *delivery.Directory, accounts Accounts,
	log *problem.Reporter,
) *Store {
	s := &Store{
		records: records, configs: configs, listeners: listeners, accounts: accounts,
		log: log.With("component", "proposals"), decoded: make(map[string]*proposal),
	}
	s.log.Table.Watch(s.reportIncomplete)
	s.log.Table.Watch(s.approversProbe())
	return s
}
