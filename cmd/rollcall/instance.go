package main

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"rollcall/api"
	"rollcall/client"
	"rollcall/naming"
)

func newInstance() *cobra.Command {
	t := new(tool)
	c := &cobra.Command{
		Use:   "instance",
		Short: "List, change, drain, register and deregister instances",
		Example: `  rollcall instance list orders
  rollcall instance set orders 10.0.0.7:8080 --weight 5`,
	}
	t.flags(c)
	t.readFlags(c)
	t.scopeFlags(c)
	c.AddCommand(newInstanceList(t), newInstanceGet(t), newInstanceSet(t), newInstanceRegister(t), newInstanceDeregister(t))
	c.AddCommand(t.newInstanceDrain(), t.newInstanceUndrain())
	return c
}

func (t *tool) ask(service string) (*client.Admin, naming.ServiceKey, error) {
	svc, err := t.service(service)
	if err != nil {
		return nil, svc, err
	}
	cl, err := t.client()
	return cl, svc, err
}

// invalidAsUsage makes a value that the server has refused a mistake in the command line.
func invalidAsUsage(err error) error {
	if e, ok := errors.AsType[*api.Error](err); ok && e.Code == api.CodeInvalid {
		return usagef("%s", cell{e.Text})
	}
	return err
}

// changedFlag returns the value of an option if the command line has it, and nil otherwise.
func changedFlag[T any](c *cobra.Command, name string, value T) *T {
	if !c.Flags().Changed(name) {
		return nil
	}
	return &value
}

// printResults prints a line for each instance of a successful result, and fails if a result has an error.
func (t *tool) printResults(c *cobra.Command, v any, results api.InstanceResults, line func(api.InstanceResult) string) error {
	var done []api.InstanceResult
	var failures []string
	for _, r := range results.Items {
		if r.Error == nil {
			done = append(done, r)
		} else {
			failures = append(failures, r.Address+": "+r.Error.Error())
		}
	}
	err := t.printList(c, v, namesOf(done, func(r api.InstanceResult) string { return r.Address }), func(w io.Writer) {
		for _, r := range done {
			printf(w, "%s\n", line(r))
		}
	})
	if err != nil || failures == nil {
		return err
	}
	return fmt.Errorf("%d of %d instances have failed:\n%s", len(failures), len(results.Items), strings.Join(failures, "\n"))
}
