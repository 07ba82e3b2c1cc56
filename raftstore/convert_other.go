//go:build !unix

package raftstore

// lockFolder does nothing: this system cannot lock a folder.
func lockFolder(string) (unlock func(), err error) { return func() {}, nil }
