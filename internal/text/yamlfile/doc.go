// Package yamlfile reads Rollcall's own YAML files: settings, providers, webhooks and contexts.
//
// A file has one document with keys and values. The YAML library decodes it, and refuses unknown and repeated keys.
// Aliases and merge keys apply. Every error has the file and the line. No error of this package quotes a value, because
// the user may have named or pasted a secret by mistake.
package yamlfile
