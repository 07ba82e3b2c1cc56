package render

import (
	"context"

	"rollcall/internal/protocol/clienthook"
)

// report tells the node what is wrong after a round, and when that has ended. The next round repeats a lost report.
func (in *inputs) report(ctx context.Context, result clienthook.RenderResult) {
	isFine := result == clienthook.RenderResult{}
	if isFine && !in.reported {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, in.cfg.Client.CallTimeout)
	defer cancel()
	err := in.connect(ctx) // a template can fail before its first input
	if err == nil {
		err = in.hooks.Call(ctx, clienthook.RenderRequest, clienthook.RenderRequest, result, nil)
	}
	in.reported = !isFine || err != nil
}
