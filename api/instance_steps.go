package api

import "time"

// MaxStepInstances is the number of instances that the steps of one request can name.
const MaxStepInstances = 1000

// InstanceSteps is the body of POST /rollcall/v1/instances/steps, which changes instances of any services. All steps
// are checked before the first write, and one refusal refuses the request.
//
// The writes end drains first, then change values, then drain, and deregister last. After a failure, the later kinds
// are skipped, so that no instance leaves traffic before another has returned. The error is then an [InstancesError].
// Results have the order of the request.
type InstanceSteps struct {
	Steps []InstanceStep `json:"steps"`
	Force bool           `json:"force,omitempty"` // accept that the drains harm callers
}

// InstanceStep is one change of some instances, which no other step may name. Change can be combined with Undrain or
// Drain.
type InstanceStep struct {
	Instances  []StepInstance  `json:"instances"`
	Undrain    bool            `json:"undrain,omitempty"`
	Change     *InstanceChange `json:"change,omitempty"`
	Drain      *StepDrain      `json:"drain,omitempty"`
	Deregister bool            `json:"deregister,omitempty"`
}

// StepInstance names an instance as GET /rollcall/v1/instances lists it.
type StepInstance struct {
	ServiceName
	Address string `json:"address"`
	Cluster string `json:"cluster"`
	// IfDrainedSince makes the request a conflict unless the instance has the drain that began at this time.
	IfDrainedSince time.Time `json:"ifDrainedSince,omitzero"`
}

// StepDrain has the options of a [DrainQuery]. The step does not wait for the callers.
type StepDrain struct {
	For    string `json:"for,omitempty"`
	Reason string `json:"reason,omitempty"`
	Keep   bool   `json:"keep,omitempty"` // the result of an instance that keeps its drain is unchanged
}
