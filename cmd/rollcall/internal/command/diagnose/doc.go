// Package diagnose has the commands that show what happens and why: explain, events, audit, subscribers, clients,
// graph and console.
package diagnose
