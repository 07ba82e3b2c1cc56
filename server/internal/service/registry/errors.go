package registry

import (
	"fmt"

	"rollcall/naming"
)

// serviceError returns the error for a request that does not fit the state of a service. The text
// continues the name of the service.
func serviceError(fault naming.Fault, rule naming.Rule, field string, svc naming.ServiceKey, text string) *naming.InvalidError {
	text = fmt.Sprintf("service %s in group %s of namespace %s %s", svc.Name, svc.Group, svc.Namespace, text)
	return &naming.InvalidError{Fault: fault, Field: field, Rule: rule, Service: svc, Text: text}
}

// instanceError is like serviceError, for a request that names an instance.
func instanceError(fault naming.Fault, rule naming.Rule, field string, svc naming.ServiceKey, k naming.InstanceKey, text string) *naming.InvalidError {
	err := serviceError(fault, rule, field, svc, text)
	err.Instance = k
	return err
}

// valueError returns the error for a value that breaks a rule. The text continues the value.
func valueError(fault naming.Fault, rule naming.Rule, field, value, text string) *naming.InvalidError {
	predicate := fmt.Sprintf("is %q: %s", naming.Clip(value), text)
	return &naming.InvalidError{Fault: fault, Field: field, Rule: rule, Value: value, Text: field + " " + predicate, Predicate: predicate}
}
