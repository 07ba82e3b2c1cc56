package account

// Roles that exist without being created.
const (
	RoleAdmin    = "ROLE_ADMIN" // everything; the command line also calls it admin
	RoleOperator = "operator"   // everything but users, namespaces, backups and membership
	RoleMonitor  = "monitor"    // reads what operators read, but no content of configurations
	RoleReader   = "reader"     // reads all services and configurations
	RoleWriter   = "writer"     // reads and writes them
)

// BuiltIn describes the permissions of a role that exists without being created; empty for other roles.
func BuiltIn(role string) string {
	return map[string]string{
		RoleAdmin:    "everything",
		RoleOperator: "everything but users, namespaces, backups and membership",
		RoleMonitor:  "read all services, nodes, connections, problems and metrics, but no content of configurations",
		RoleReader:   "read all services and configurations",
		RoleWriter:   "read and write all services and configurations",
	}[role]
}

// BuiltInRule returns the rule that a built-in role has in all namespaces.
func BuiltInRule(role string) (r Rule, ok bool) {
	write := role == RoleAdmin || role == RoleOperator || role == RoleWriter
	kind := "*"
	if role == RoleMonitor {
		kind = KindNaming
	}
	return Rule{namespace: "*", group: "*", kind: kind, name: "*", read: true, write: write}, BuiltIn(role) != ""
}
