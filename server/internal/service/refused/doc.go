// Package refused reports refused registrations as conditions. Some SDKs discard the error, so that their
// application runs unregistered.
//
// A refusal ends when its registration succeeds or is withdrawn. Over gRPC it also ends with the connection, and over
// HTTP 15 minutes after the last attempt. Rollcall's own API reports none: its callers show the error.
//
// The package has no state and no goroutines.
package refused
