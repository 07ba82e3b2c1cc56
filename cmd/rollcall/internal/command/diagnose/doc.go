// Package diagnose has the commands that show what happens and why: explain, events, audit, subscribers, clients,
// graph and console.
//
// # Goroutines
//
// events --watch follows the server's stream in one goroutine, which ends with the command.
package diagnose
