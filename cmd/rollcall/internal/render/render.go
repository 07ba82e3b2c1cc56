package render

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"time"

	"rollcall/client"
	"rollcall/internal/protocol/clienthook"
	"rollcall/internal/system/pause"
)

const (
	// settleTime follows each reload. nginx -s reload returns about 100 ms before the new file is in effect.
	settleTime = time.Second
	// roundInterval is the longest time between two rounds. Rounds without a change repeat what has failed, repair a
	// file that something else has overwritten, and look up host names again.
	roundInterval = 10 * time.Second
	// answerTimeout limits the wait for a server.
	answerTimeout = 30 * time.Second
)

// Config describes one file.
type Config struct {
	Template *Template
	Target   string // path of the file
	Group    string // of the names without one

	Reload      string   // shell command; empty: the program reads the file by itself
	Environment []string // of that command
	Once        bool     // end after one round

	// Client has the servers, the namespace and the labels.
	Client client.Config
	// Token returns the caller's token, or the file that has it. It may call a server. It is called again after an
	// error, and when a server refuses the token.
	Token func(ctx context.Context) (token, file string, err error)
	// CheckNamespace returns an error if nobody has created or used the namespace.
	CheckNamespace func(ctx context.Context) error

	// Reread delivers the requests to read the template again.
	Reread <-chan os.Signal

	Out, Err io.Writer
}

type renderer struct {
	cfg     Config
	out     *output
	target  *target
	inputs  *inputs
	loaded  bool   // the last reload has succeeded
	content []byte // of that reload
	isHeld  bool   // it is not confirmed only because a program keeps the previous version open

	result clienthook.RenderResult // what the nodes are told
}

// Run keeps the file current until ctx ends, and then returns nil. It reports failed rounds and goes on, unless no
// later round can succeed. With [Config].Once it returns the result of the first round.
func Run(ctx context.Context, cfg Config) error {
	r := &renderer{cfg: cfg, out: newOutput(cfg.Out, cfg.Err)}
	var err error
	r.target, err = openTarget(cfg.Target)
	if err != nil {
		return err
	}
	defer func() { r.target.close() }()
	restored, err := r.target.restore()
	if err != nil {
		return err
	}
	if restored {
		r.out.warn("the last run ended during a reload, so the previous " + r.name() + " is back")
	}
	r.inputs = newInputs(cfg, r.target.readSources(), r.out.logger())
	defer r.inputs.close()
	if cfg.Once {
		err = r.round(ctx)
		r.inputs.unsubscribe(ctx)
		return err
	}
	return r.follow(ctx)
}

// follow makes a round after each change.
func (r *renderer) follow(ctx context.Context) error {
	for {
		// Renderers in several directories of one program would otherwise repeat a collision.
		due := time.After(roundInterval - rand.N(roundInterval/5))
		wasHeld := r.isHeld
		err := r.round(ctx)
		if r.isHeld && !wasHeld { // the program may have closed it in its reload
			err = r.round(ctx)
		}
		if _, hopeless := errors.AsType[permanentError](err); hopeless {
			return err
		}
		if err != nil && !errors.Is(err, context.Canceled) {
			r.out.fail(err)
		}
		r.result.Failed = err != nil
		r.inputs.report(ctx, r.result)
		select {
		case <-r.inputs.changed:
		case <-r.cfg.Reread:
			r.reread()
		case <-due:
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return nil //nolint:nilerr // a signal is the regular end
		}
	}
}

// reread replaces the template, unless its file has become invalid.
func (r *renderer) reread() {
	if r.cfg.Template.isCopy() {
		return
	}
	template, err := Parse(r.cfg.Template.path)
	r.result.InvalidTemplate = err != nil
	if err != nil {
		r.out.fail(fmt.Errorf("the previous template stays: %w", err))
		return
	}
	r.cfg.Template = template
	r.out.print("read " + template.path + " again")
}

// followName moves to the file that the name of the target leads to, because a link can change or be replaced.
func (r *renderer) followName() error {
	path, err := resolve(r.cfg.Target)
	if err != nil || path == r.target.path {
		return err
	}
	moved, err := openTarget(r.cfg.Target)
	if err != nil {
		return err
	}
	r.target.close()
	r.target = moved
	r.loaded = false
	return nil
}

// permanentError is the failure of a round that no later round can avoid.
type permanentError struct{ error }

func (e permanentError) Unwrap() error { return e.error }

// round renders the newest inputs, and confirms them when the program has the result.
func (r *renderer) round(ctx context.Context) error {
	answered, cancel := context.WithTimeoutCause(ctx, answerTimeout, fmt.Errorf("no server has answered within %v", answerTimeout))
	defer cancel()
	if !r.loaded && !r.cfg.Once {
		r.inputs.subscribeTo(answered, r.target.readSources())
	}
	v := r.inputs.view()
	content, err := r.cfg.Template.execute(answered, v)
	if err == nil {
		v.warnOfWeights()
		err = v.checkNames(answered)
	}
	r.result.Unknown = ""
	if err == nil { // otherwise the failure is reported
		r.result.Unknown = v.namesOf(v.unknown())
	}
	r.out.warnOfNew(v.warnings)
	if err != nil {
		v.discard()
		return fmt.Errorf("%s was not written: %w%s", r.name(), err, adviceFor(err))
	}
	var previous version
	if err = r.followName(); err == nil {
		previous, err = r.target.read()
	}
	if err != nil {
		v.discard()
		return err
	}
	if r.loaded && !previous.has(r.content) {
		if r.inputs.offline() { // an operator may have a better list than the last one of the server
			v.discard()
			return nil
		}
		r.out.warn("something else has changed or removed " + r.name())
		r.loaded = false
	}
	unchanged := previous.has(content)
	if unchanged && r.loaded {
		return r.confirm(v)
	}
	if unchanged && r.isHeld { // another reload helps only once the previous version has the content too
		if err := r.target.restoreInode(); err != nil {
			return err
		}
	}
	v.announce()
	v.reportDependencies(r.cfg.Template, content, false)
	endTurn := func() {}
	if r.cfg.Reload != "" {
		endTurn = r.target.awaitTurn(ctx)
	}
	defer endTurn()
	if !unchanged {
		err = r.target.replace(previous, content, r.cfg.Reload != "")
	}
	if err != nil {
		v.discard()
		return err
	}
	r.content = content
	err = r.reload(ctx, v, unchanged, endTurn)
	r.loaded = err == nil
	r.isHeld = errors.Is(err, errStillOpen)
	return err
}

// adviceFor returns the next step after a refusal of the server, as a further line; otherwise nothing.
func adviceFor(err error) string {
	const forbidden = 403
	if refusal, ok := errors.AsType[*client.ServerError](err); ok && refusal.Code == forbidden {
		return "\nSet ROLLCALL_TOKEN to a token that may read it; see `rollcall role allow` and `rollcall token add`"
	}
	return ""
}

// reload makes the program read the file. It returns when the next reload may begin.
func (r *renderer) reload(ctx context.Context, v *view, unchanged bool, endTurn func()) error {
	result := fmt.Sprintf("wrote %s (%s)", r.name(), v.summary())
	if unchanged {
		result = fmt.Sprintf("%s is current (%s)", r.name(), v.summary())
	}
	// The reload runs in any case: it reaches the readers by name, and can make the program close the file.
	unreached := r.target.restoreInode()
	if r.cfg.Reload == "" {
		r.out.print(result)
		return r.confirmUnless(v, unreached)
	}
	if err := runCommand(ctx, r.cfg.Reload, r.cfg.Environment); err != nil {
		restored, restoreErr := r.target.restore()
		endTurn()
		v.refuse()
		r.settle(ctx)
		if restored {
			return fmt.Errorf("the new %s was withdrawn, because %w", r.name(), err)
		}
		return errors.Join(err, restoreErr)
	}
	if err := r.target.commit(); err != nil {
		return err
	}
	endTurn()
	unreached = cmp.Or(unreached, r.readBack())
	r.out.print(result + "; reloaded")
	if !r.settle(ctx) {
		return errors.Join(unreached, r.storeSources(v))
	}
	return r.confirmUnless(v, unreached)
}

// readBack fails unless the name of the target still leads to the content.
func (r *renderer) readBack() error {
	if content, _ := os.ReadFile(r.cfg.Target); !bytes.Equal(content, r.content) {
		return fmt.Errorf("something else has changed %s during its reload", r.name())
	}
	return nil
}

// confirmUnless confirms a round, unless the program may have read another content.
func (r *renderer) confirmUnless(v *view, unreached error) error {
	if unreached != nil {
		return unreached
	}
	return r.confirm(v)
}

// settle waits until a reload is in effect. It returns false if the process ends first.
func (r *renderer) settle(ctx context.Context) bool { return !r.cfg.Once && pause.For(ctx, settleTime) }

func (r *renderer) confirm(v *view) error {
	v.reportDependencies(r.cfg.Template, r.content, true)
	v.confirm()
	return r.storeSources(v)
}

func (r *renderer) storeSources(v *view) error {
	if r.cfg.Template.isCopy() { // its one input is always subscribed
		return nil
	}
	return r.target.writeSources(v.sources())
}

func (r *renderer) name() string { return filepath.Base(r.cfg.Target) }
