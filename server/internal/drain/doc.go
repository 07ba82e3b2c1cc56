// Package drain takes instances out of traffic, and waits until no subscriber has them ([Waiter]).
package drain
