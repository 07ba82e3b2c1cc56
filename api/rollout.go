package api

import "time"

// Limits of [RolloutOptions].MinHealthy.
const (
	DefaultRolloutMinHealthy = 30 * time.Second
	MaxRolloutMinHealthy     = 24 * time.Hour
)

// RolloutOptions make a change reach its listeners in steps; see [Rollout].
type RolloutOptions struct {
	// Rollout begins a rollout, and returns at once. Without a listener, the change is published as usual.
	Rollout bool `json:"rollout,omitempty" query:"rollout"`
	// MinHealthy is the time for which the recipients of each step must stay unharmed. Empty: 30s.
	MinHealthy string `json:"minHealthy,omitempty" query:"minHealthy"`
}

// The states of a [Rollout]. The last two are final.
const (
	RolloutRunning     = "running"
	RolloutPromoting   = "promoting"
	RolloutWithdrawing = "withdrawing"
	RolloutFinished    = "finished"
	RolloutWithdrawn   = "withdrawn"
)

// RolloutName is the query of GET /rollcall/v1/config/rollout.
type RolloutName struct {
	ID string `query:"id,required"`
}

// Rollout is a change that goes to one address of each application, then to a quarter of the addresses, and then to
// all. Until then, each of its configurations has it as the gray release beta. To stop or to promote one of these ends
// the whole rollout. It can be read for a day after its end.
type Rollout struct {
	ID      string       `json:"id"`
	State   string       `json:"state"`
	Configs []ConfigName `json:"configs"`
	User    string       `json:"user,omitempty"` // the author
	Started time.Time    `json:"started"`
	Ended   time.Time    `json:"ended,omitzero"`

	Step       int                `json:"step"`       // 1 or 2
	Recipients []RolloutRecipient `json:"recipients"` // of all steps so far
	Addresses  int                `json:"addresses"`  // of all listeners

	MinHealthyMs int64 `json:"minHealthyMs"`
	// LeftMs is the time until the step passes. It is absent while the step waits for something else.
	LeftMs int64 `json:"leftMs,omitempty"`
	// Text says what the step waits for, what a finished rollout has verified, or why it was withdrawn.
	Text        string         `json:"text"`
	TextMessage EncodedMessage `json:"textMessage"`
}

// IsOver reports whether the state is final.
func (r *Rollout) IsOver() bool { return r.State == RolloutFinished || r.State == RolloutWithdrawn }

// RolloutRecipient is an address whose listeners get the change of a [Rollout].
type RolloutRecipient struct {
	Address string `json:"address"`
	Step    int    `json:"step"`
	// Excused is set while it proves nothing, because it is drained, was failing before, or was lost with its node.
	Excused bool `json:"excused,omitempty"`
}
