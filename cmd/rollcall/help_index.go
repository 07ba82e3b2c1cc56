package main

import (
	"slices"

	"github.com/spf13/cobra"
)

// rootHelp leads from the questions of an operator to their commands.
const rootHelp = `Rollcall is a service registry for unmodified Nacos clients. This program is the server and its command line tool.

Is everything all right? If not, what do I do?   rollcall status
Which instances are unhealthy, and why?          rollcall explain SERVICE
Why did an instance vanish?                      rollcall explain SERVICE IP:PORT
What has happened lately?                        rollcall events --since 15m
Take an instance out of traffic, and wait        rollcall instance drain SERVICE IP:PORT --wait
Put it back                                      rollcall instance undrain SERVICE IP:PORT
Change its weight or metadata                    rollcall instance set SERVICE IP:PORT --weight 5
Who subscribes to a service?                     rollcall subscribers SERVICE
Who calls a service, and what does it call?      rollcall graph SERVICE
Which service has this IP?                       rollcall explain IP
Do all nodes agree?                              rollcall node compare
List namespaces, or create one                   rollcall namespace list, rollcall namespace create ID
Who changed a configuration?                     rollcall appconfig history DATAID --all
Roll back a configuration                        rollcall appconfig rollback DATAID
Who changed anything else?                       rollcall audit
What uses the memory?                            rollcall status

Commands call the nodes of --server or ROLLCALL_SERVER, of the context, or the node of this machine.
They prove who you are with ROLLCALL_TOKEN, a login, or the data folder of that node.

A command exits with 0 if it did all that was asked, with 1 if it failed, matched nothing or did
only a part, and with 2 after a mistake in the command line.`

// groupCommands puts each command of the root under the heading of its task.
func groupCommands(root *cobra.Command) {
	for _, group := range []struct {
		title    string
		commands []string
	}{
		{"Find out what is wrong:", []string{"status", "console", "explain", "events", "audit", "checks", "watch"}},
		{"Services and their callers:", []string{"service", "instance", "subscribers", "clients", "graph", "namespace", "appconfig"}},
		{"Run a cluster:", []string{"server", "config", "secret", "node", "snapshot", "switch", "healthcheck", "bench"}},
		{"Access:", []string{"login", "logout", "whoami", "user", "role", "token", "auth", "ca"}},
		{"This tool:", []string{"context", "completion", "version", "help"}},
	} {
		root.AddGroup(&cobra.Group{ID: group.title, Title: group.title})
		for _, c := range root.Commands() {
			if slices.Contains(group.commands, c.Name()) {
				c.GroupID = group.title
			}
		}
	}
}
