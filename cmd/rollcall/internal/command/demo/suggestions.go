package demo

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"rollcall/internal/text/hint"
)

// scriptName is the file in the demo's directory that runs the command line against the demo's cluster.
const scriptName = "rollcall"

// writeScript writes that file. It drops the visitor's variables, and hides their contexts and tokens with another HOME.
func writeScript(ctx context.Context, s *supervisor, server string) error {
	path := filepath.Join(s.dir, scriptName)
	script := fmt.Sprintf(`#!/bin/sh
exec env -i PATH="$PATH" TERM="$TERM" NO_COLOR="$NO_COLOR" EDITOR="$EDITOR" VISUAL="$VISUAL" \
  HOME=%[1]s TMPDIR=%[1]s ROLLCALL_DATA_DIR=%[1]s/%s ROLLCALL_SERVER=%s \
  %s "$@"
`, hint.Quote(s.dir), nodeName(0), server, hint.Quote(s.program))
	if err := os.WriteFile(path, []byte(script), 0o700); err != nil {
		return err
	}
	if err := exec.CommandContext(ctx, path, "version").Run(); err != nil {
		return fmt.Errorf("run %s: %w; set TMPDIR to a directory in which programs may run", path, err)
	}
	return nil
}

// suggestions returns the text that the visitor sees when the demo is ready.
func suggestions(dir, link, badRelease string, shop map[string]rollout) string {
	return strings.NewReplacer(
		"{link}", link, "{rollcall}", hint.Quote(filepath.Join(dir, scriptName)), "{pid}", hint.Quote(pidFile(dir, nodeName(nodeCount-1))),
		"{delay}", nodeRestartDelay.String(), "{config}", configID,
		"{trigger}", hint.Quote(filepath.Join(dir, triggerName)), "{bad}", badRelease,
		"{running}", shop[inventory].running, "{gone}", shop[orders].replaced,
	).Replace(`The shop is open: storefront calls orders, and orders calls inventory. Each has three instances.

Console: {link}
The link works once, within ten minutes. For a new one: {rollcall} console

Paste these commands into another terminal. Only this path reaches the demo, so use it in suggested fixes too.
1. Drain inventory-1, and put it back. Its calls move to the others, and none fails.
   {rollcall} instance drain inventory {running}
   {rollcall} instance undrain inventory {running}
2. Deploy a release of inventory that answers 500. It gets no call, and the deployment stops.
   touch {trigger}
   {rollcall} instance undrain inventory {bad} --wait=5s
   {rollcall} instance list inventory
3. Roll out a configuration that crashes orders. One instance gets it, and it is withdrawn.
   echo 'timeout: soon' | {rollcall} appconfig set {config} --rollout
4. Publish it at once, which crashes all three. See what changed before, and roll back.
   echo 'timeout: soon' | {rollcall} appconfig set {config}
   sleep 5; {rollcall} status
   {rollcall} appconfig rollback {config} --to 1
5. Kill a node. No call fails, and the demo restarts the node after {delay}.
   kill -9 $(cat {pid})
   sleep 3; {rollcall} node list
   {rollcall} status --wait
6. Ask why an instance has gone. A rolling restart has just replaced this one.
   {rollcall} explain orders {gone}

Ctrl-C stops the demo and removes its files.`)
}
