// Package neterr recognizes the errors of sockets on all systems. Windows returns the numbers of
// Winsock, which differ from the constants of package syscall.
package neterr

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// winsock has the Windows numbers of errors (winerror.h).
//
//nolint:gochecknoglobals // constants
var winsock = map[syscall.Errno][]syscall.Errno{
	syscall.EACCES:        {10013},
	syscall.EMFILE:        {10024},
	syscall.EAFNOSUPPORT:  {10047},
	syscall.EADDRINUSE:    {10048},
	syscall.EADDRNOTAVAIL: {10049},
	syscall.ENETDOWN:      {10050},
	syscall.ENETUNREACH:   {10051, 1231},
	syscall.ECONNRESET:    {10054, 64},
	syscall.ENOBUFS:       {10055},
	syscall.ECONNREFUSED:  {10061, 1225},
}

// Is reports whether err is one of the errors with these Unix names.
func Is(err error, names ...syscall.Errno) bool { return is(runtime.GOOS, err, names) }

func is(system string, err error, names []syscall.Errno) bool {
	number, ok := errors.AsType[syscall.Errno](err)
	return ok && slices.ContainsFunc(names, func(name syscall.Errno) bool {
		return number == name || system == "windows" && slices.Contains(winsock[name], number)
	})
}
