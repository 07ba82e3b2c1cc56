// Package yamlfile reads Rollcall's own YAML files: settings, providers, webhooks and contexts.
//
// A file has one document with keys and values. Aliases and merge keys apply. A value is read from its text, because
// the types of YAML would turn the name 010 into 8. Every error has the file, the line where it is known, and the next
// step. A syntax error quotes no text, because the user may have named a secret by mistake.
package yamlfile
