package access

// Permission is what a caller must be allowed to do to make a request. The zero value is
// no permission: an entry of a request table that has it is incomplete.
type Permission string

// Permissions of services and configurations apply to the one that the request names, or to a group or
// pattern.
const (
	Open          Permission = "open"          // anyone, without a login
	LoggedIn      Permission = "logged in"     // any user, and callers without a login that have some permission
	ReadService   Permission = "service read"  // read services and their instances, subscribe
	WriteService  Permission = "service write" // change services, and instances of others
	Publish       Permission = "publish"       // as WriteService, for the routine of clients: register, deregister, heartbeat
	ReadConfig    Permission = "configuration read"
	WriteConfig   Permission = "configuration write"
	ReadOperator  Permission = "operator read"  // see nodes, clients, connections, metrics
	ReadIDs       Permission = "id read"        // see the generator of instance ids, which Nacos shows to no mere reader
	WriteOperator Permission = "operator write" // change switches, log levels, connections
	Admin         Permission = "admin"          // users, namespaces, backups, cluster membership
)

// Writes reports whether requests with this permission change something.
func (p Permission) Writes() bool { return p == Publish || p.Audited() }

// Audited reports whether requests with this permission are in the audit log.
func (p Permission) Audited() bool {
	return p == WriteService || p == WriteConfig || p == WriteOperator || p == Admin
}
