package naming

import "strings"

// Namespace is an operator's record of a namespace. Services may live in a namespace
// that nobody recorded.
type Namespace struct {
	ID, Name, Description string
	Production            *bool // nil: unmarked
}

// maxNamespaceText bounds the name and the description of a namespace, in
// characters (http.md 1.7).
const maxNamespaceText = 256

// CheckNamespaceName refuses a display name with one of @#$%^&* in it, or over 256
// long.
func CheckNamespaceName(s string) error {
	const field = "namespaceShowName"
	if textLen(s) > maxNamespaceText {
		return tooLong(field, textLen(s), maxNamespaceText)
	}
	if strings.ContainsAny(s, "@#$%^&*") {
		return illegal(field, s, "have none of the characters @#$%^&*")
	}
	return nil
}

// CheckNamespaceDescription refuses a description over 256 long.
func CheckNamespaceDescription(s string) error {
	if textLen(s) > maxNamespaceText {
		return tooLong("namespaceDesc", textLen(s), maxNamespaceText)
	}
	return nil
}

// Quiet reports whether the namespace is marked as not production, which turns its problems into notices.
func (n Namespace) Quiet() bool { return n.Production != nil && !*n.Production }
