// Package monitor tests what Rollcall reports: status, conditions, incidents, events, explanations, webhooks and
// alerts, and the demo that shows them.
package monitor
