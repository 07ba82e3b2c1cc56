// Package published reads the configurations of a Nacos server as Rollcall must store them. Imports, links and
// migrations copy MCP servers and agents through it, with the code for all other configurations.
//
// # Rules
//
//   - The configurations that Nacos keeps for itself, for skills and for prompts are left out.
//   - Rollcall and Nacos 3.0 to 3.2 store MCP servers and agents in the form of package layout, and serve all of them.
//     They are read as they are.
//   - Nacos 3.3 stores drafts, offline versions, and disabled and private resources in the same groups. Rollcall has
//     no such states and would serve them to every reader, so they are withheld.
//   - Nacos 3.3 stores agents in a form that depends on its compatibility mode. Its A2A API has the form of package
//     layout in every mode, so the configurations of an agent are made from those answers.
//   - If Nacos 3.3 does not tell what is published, no MCP server or agent is listed, and none counts as removed.
//     If it fails to answer about one of them, that applies only to this one.
//
// # Decisions
//
//   - Each list asks Nacos 3.3 about each server and agent, because a change of the scope changes no configuration.
//   - Agents are read by name. Nacos 3.3.2 fails to list all A2A agents of a namespace if one of them is private.
//   - A namespace without such configurations costs no further call.
//
// # Goroutines
//
// There are none.
package published
