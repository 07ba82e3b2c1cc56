// Command rollcall is the service registry and its command line.
package main

import "rollcall/cmd/rollcall/internal/command"

// version is set by the build.
var version = ""

func main() { command.Main(version) }
