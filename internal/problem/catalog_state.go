package problem

import (
	"time"
)

// The faults in the state of a node. Package verdict judges that state too, because older commands read it.
var (
	NoLeader = define(Kind{
		Name: "no-leader", Code: "node-no-leader", Delay: 3 * time.Second, // an election takes less
		Unless: []string{"node-no-leader", "no-leader", "no-quorum", "node-read-only"},
		Log:    "this node has no leader", Ended: "this node has a leader again",
		Text: "no contact with a leader on {nodes}[: {detail}]",
		Fix:  "check the Raft ports and the disks of the nodes",
	})
	LogUnusable = define(Kind{
		Name: "log-unusable", Code: "node-read-only", Unless: []string{"node-read-only"},
		Log: "this node cannot use its log", Ended: "this node can use its log again",
		Text: "{nodes} cannot write to the log[: {detail}]",
		Fix:  "free disk space on {nodes}; for a damaged log, see docs/operate/failures.md",
	})
	Undecryptable = define(Kind{
		Name: "undecryptable", Code: "undecryptable", Unless: []string{"undecryptable"},
		Log: "stored data cannot be decrypted", Ended: "all stored data can be decrypted again",
		Text: "{nodes} cannot decrypt stored data",
		Fix:  "{detail}",
	})
	SecretFaulty = define(Kind{
		Name: "secret-faulty", Code: "node-secret", Unless: []string{"node-secret"},
		Log: "the secrets need attention", Ended: "the secrets are in order again",
		Text: "{nodes}[: {detail}]",
		Fix:  "correct the secret file on {nodes}",
	})
)
