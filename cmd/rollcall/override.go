package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"rollcall/client"
	"rollcall/naming"
)

// warnOfOverride says which values of a registered instance clients do not see. It says nothing if the caller
// may not read the instance.
func warnOfOverride(c *cobra.Command, cl *client.Admin, svc naming.ServiceKey, i naming.Instance) {
	const tries, pause = 5, 200 * time.Millisecond // the node may still show the former registration
	var hidden []string
	for try := range tries {
		if try > 0 {
			select {
			case <-time.After(pause):
			case <-c.Context().Done():
				return
			}
		}
		shown, err := cl.Instance(c.Context(), svc, i.Key())
		if hidden = differences(i, shown); err != nil || len(hidden) == 0 {
			return
		}
	}
	printf(c.ErrOrStderr(), "warning: an operator's override hides what was registered: %s. "+
		"Change it with PUT /nacos/v1/ns/instance, or deregister the instance first\n", strings.Join(hidden, ", "))
}

func differences(i naming.Instance, shown client.ListedInstance) (out []string) {
	if i.Enabled && !shown.Enabled {
		out = append(out, "enabled is false, so clients do not get the instance")
	}
	if raised := i.Weight > 0 && i.Weight < 0.01 && shown.Weight == 0.01; shown.Weight != i.Weight && !raised { // servers have that minimum
		out = append(out, fmt.Sprintf("weight is %g instead of %g", shown.Weight, i.Weight))
	}
	for _, key := range slices.Sorted(maps.Keys(i.Metadata)) {
		if value := shown.Metadata[key]; value != i.Metadata[key] {
			out = append(out, fmt.Sprintf("metadata %s is %q instead of %q", key, value, i.Metadata[key]))
		}
	}
	return out
}
