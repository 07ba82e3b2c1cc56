// Package render keeps a file current for a program that has no SDK, such as nginx.
//
// A renderer is a plain client, so it also works with Nacos. It works in rounds. Each round executes the template,
// which subscribes to whatever it asks for. It then replaces the file, runs the reload command, and confirms the lists
// and configurations that it has used.
//
// # Invariants
//
//   - The file is written only when a server has answered for every input. There is no other cache.
//   - A reader of the file sees one whole version. A version whose reload has not succeeded is replaced by the previous
//     one, at the next start if the process is killed.
//   - A round is confirmed only if the file has its content under each name, and in a mount of it; see inode.go.
//   - The nodes know every instance that the program may have, so a drain waits for the reload. Until the first
//     reload, the program may have any.
//   - The client listens with the checksum of the content that the program has accepted, and with none while new
//     content is being loaded.
//   - Addresses and metadata are untrusted input, and root often reads the file. So a template gets no
//     character from an instance that could end a directive, and no instance that would make a proxy refuse the file.
//
// # Decisions
//
//   - The reload command is also the check. A separate check would need a staged copy of the program's whole
//     configuration.
//   - Templates get only functions that read the registry. A library of functions would give them the environment.
//   - A drain must not empty the file, and a template can leave out instances with an if. So the renderer reports the
//     selections of the template, and also looks for the addresses in the result; see dependencies.go.
//   - An empty list is rendered, unless no service is known; see names.go. The previous list would send traffic to a
//     drained instance.
//
// # Goroutines
//
// [Run] makes all rounds. The callbacks of the client only store what they receive. Host names are looked up
// concurrently within a round. One goroutine reads the output of each reload command, and of any daemon that it starts.
package render
