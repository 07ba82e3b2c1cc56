package cli

import (
	"io"
	"time"

	"rollcall/api"
)

// PrintProblems prints problems in columns. Successive ones that share a fix show it once.
func (t *Tool) PrintProblems(w io.Writer, all []api.Problem) {
	for n, p := range all {
		if !p.MutedUntil.IsZero() {
			p.Text += " (muted until " + p.MutedUntil.Format(time.RFC3339) + ")"
		}
		Printf(w, "%s\t%s\t%s\n", p.Severity, p.Code, p.Text)
		if p.ChangedBefore != nil {
			for _, c := range p.ChangedBefore.Items {
				Printf(w, "\t\tchanged before: %s\n", c.Text)
			}
		}
		if n+1 == len(all) || all[n+1].Code != p.Code || all[n+1].Remedy != p.Remedy {
			Printf(w, "\t\t-> %s\n", p.Remedy)
		}
	}
	// The nodes write the fixes. Pasted without these flags, a command would go to the current context.
	if flags := t.GivenServer(); flags != "" && len(all) > 0 {
		Printf(w, "\nTo run a fix against this cluster, add%s\n", flags)
	}
}
