//nolint:gochecknoglobals // the declarations are immutable
package endpoint

import "rollcall/api"

// Nodes.
var (
	ListNodes  = Form[None, api.Nodes]{Method: "GET", Path: "nodes"}
	RemoveNode = Form[NodePath, Text]{Method: "DELETE", Path: "nodes/{node}"}
	Drain      = Form[None, Text]{Method: "POST", Path: "drain"}
	Undrain    = Form[None, Text]{Method: "DELETE", Path: "drain"}
	Leave      = Form[None, Text]{Method: "POST", Path: "leave"}
	GetCA      = Form[None, PEM]{Method: "GET", Path: "ca"}
	Prove      = Form[ProofQuery, api.Proof]{Method: "GET", Path: "proof"}
)

// Backups.
var (
	SaveSnapshot    = Form[SaveQuery, Backup]{Method: "GET", Path: "snapshot"}
	RestoreSnapshot = Form[RestoreQuery, api.Restored]{Method: "POST", Path: "snapshot"}
	ListBackups     = Endpoint[None, None, api.BackupFiles]{Method: "GET", Path: "snapshots"}
	GetBackup       = Endpoint[api.BackupQuery, None, Backup]{Method: "GET", Path: "snapshots/file"}
)

// Endpoints for monitors, outside of [Prefix].
var (
	Livez   = Form[None, Text]{Method: "GET", Path: "/livez"}
	Readyz  = Form[None, Text]{Method: "GET", Path: "/readyz"}
	Metrics = Form[None, Text]{Method: "GET", Path: "/metrics"}
	OpenAPI = Form[None, YAML]{Method: "GET", Path: "/openapi.yaml"}
)

// NodePath names a node by its name or id.
type NodePath struct {
	Node string `path:"node"`
}

// ProofQuery has the parameters of [Prove].
type ProofQuery struct {
	Nonce string `query:"nonce,required"`
}

// SaveQuery has the parameters of [SaveSnapshot].
type SaveQuery struct {
	Stale bool `query:"stale"`
}

// RestoreQuery has the parameters of [RestoreSnapshot].
type RestoreQuery struct {
	DryRun        bool   `query:"dryRun"`
	WithoutSealed bool   `query:"withoutSealed"`
	Plan          string `query:"plan"`
}
