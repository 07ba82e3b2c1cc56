package delivery

import (
	"fmt"
	"strconv"
	"time"

	"rollcall/internal/protocol/applied"
	"rollcall/naming"
	"rollcall/server/internal/cluster/confirm"
	"rollcall/server/internal/config/watch"
)

// maxRoster is the number of connected, pending listeners that a node describes for a wait. It counts all.
const maxRoster = 20_000

// receipt says whether one listener has the content that it should have.
type receipt = confirm.Receipt[row]

// receiptWriter makes the receipts of one answer.
type receiptWriter struct {
	directory *Directory
	question  question
	recent    time.Time // a listener that has arrived since then can be one that has left another node
	rows      int       // that connected listeners may still get
}

// add adds the receipt of a listener, if the question needs it.
func (w *receiptWriter) add(s *share, k naming.ServiceKey, l *watch.Listener) {
	q := &w.question
	if q.Present {
		return
	}
	isOld := l.Absence == nil && l.Since.Before(w.recent)
	if isOld && !q.Waits && q.WantsReceipts { // a list has to match only the listeners that have left
		return
	}
	r := receipt{Kind: kindOf(l), Joined: confirm.MomentOf(l.Since)}
	if q.Mixed {
		r.Kind = spanOf(l).kind()
	}
	if l.Self != "" {
		r.Self = confirm.Identify(l.Self)
	}
	if l.Current() {
		r.State = confirm.Confirmed
	}
	var named bool
	switch {
	case l.Absence != nil:
		r.Leave(*l.Absence)
		isLost := !l.Current() && r.Remaining() > 0
		named = isLost || l.BetweenPolls()
	case q.Waits && !l.Current():
		named = w.rows > 0
		w.rows--
	}
	if named {
		r.Row = new(w.directory.rowOf(k, l))
	}
	if !q.WantsReceipts {
		s.addSpan(l, r)
		return
	}
	s.Receipts = append(s.Receipts, r)
}

func kindOf(l *watch.Listener) confirm.Identity {
	labels := ""
	if len(l.Labels) > 0 {
		labels = fmt.Sprint(l.Labels)
	}
	return confirm.Identify(l.Address, l.App, l.Agent, l.Tag, labels, strconv.FormatBool(l.Polls), applied.RoleOf(l.Self))
}
