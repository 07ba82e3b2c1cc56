package webhook

import (
	"cmp"
	"fmt"
	"iter"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	"rollcall/internal/text/printable"
	"rollcall/naming"
)

const (
	maxMessageBytes = 1800 // of the text; WeCom accepts 2,048
	maxLineBytes    = 350
	maxLinkBytes    = 400
	maxNamesBytes   = 600 // of the names of problems; further ones wait for the next message
	countsBytes     = 100 // reserved for the line that counts the rest
)

// chatMessage is the text for a chat.
type chatMessage struct {
	lines []string
	links []link
}

// link leads to the console. Only Teams shows its label.
type link struct{ label, url string }

func (m chatMessage) String() string {
	lines := slices.Clone(m.lines)
	for _, l := range m.links {
		lines = append(lines, l.url)
	}
	return strings.TrimSpace(strings.Join(lines, "\n"))
}

// detail says which texts of users a message has. A chat may refuse a word in any of them.
type detail int

const (
	allTexts detail = iota
	problemTexts
	noTexts
)

// compose returns one message for the notices of [oneMessage]. Problems get their lines first, then proposals, then
// changes, and what does not fit is named or counted.
func compose(c *Config, cluster string, notices iter.Seq[notice], texts detail, now time.Time) chatMessage {
	m := chatMessage{lines: []string{plain("Rollcall, cluster " + cluster + " (times in UTC)")}}
	space := maxMessageBytes - len(m.lines[0]) - countsBytes
	if c.consoleURL != "" {
		space -= maxLinkBytes
	}
	if texts == noTexts {
		space = 0
	}
	empty := func() selection {
		return selection{space: space, actors: map[string]bool{}, consoleURL: c.consoleURL}
	}
	problems, proposals, changes := empty(), empty(), empty()
	if texts == problemTexts {
		proposals.space, changes.space = 0, 0
	}
	var summaries []string // of the proposals
	var ofProblems []notice
	for n := range notices {
		switch {
		case n.isProposal():
			proposals.add(n, now)
			summaries = append(summaries, proposalSummary(&n.Data))
		case n.Type == typeConfig || n.Type == typeOperator:
			changes.add(n, now)
		default:
			problems.add(n, now)
			ofProblems = append(ofProblems, n)
		}
	}
	// Each selection was filled as if it had the whole message. The problems make space for the lines that name what
	// is left out. The proposals then give up all bytes that are taken so far, and the changes do the same.
	if len(summaries) > 0 {
		problems.shrink(countsBytes/2 + len(strings.Join(summaries, ", ")))
	}
	if problems.counted > 0 {
		problems.shrink(len(strings.Join(nameProblems(ofProblems), "\n")))
	}
	unshown := nameProblems(ofProblems[len(problems.shown):])
	if texts == noTexts {
		unshown = problems.rest("message", " about problems; run `rollcall status`")
	}
	proposals.shrink(space - problems.space)
	changes.shrink(space - proposals.space)
	shown := slices.Concat(proposals.shown, changes.shown, problems.shown)
	slices.SortStableFunc(shown, func(a, b rendered) int { return a.time.Compare(b.time) })
	for _, r := range shown {
		m.lines = append(m.lines, r.lines...)
	}
	m.lines = slices.Concat(m.lines, unshown,
		proposals.rest("notice", " of proposals: "+strings.Join(summaries[len(proposals.shown):], ", ")),
		changes.rest("change", changes.authorText()))
	if c.consoleURL != "" {
		m.links = linksOf(c.consoleURL, shown)
	}
	return m
}

// linksOf returns a link to the review of each proposal, and one for all other notices.
func linksOf(consoleURL string, shown []rendered) (links []link) {
	var pages []string
	for _, r := range shown {
		if r.review == (link{}) {
			pages = append(pages, r.page)
		} else if !slices.Contains(links, r.review) {
			links = append(links, r.review)
		}
	}
	pages = slices.Compact(pages)
	switch {
	case len(pages) == 0 && len(links) > 0:
		return links
	case len(pages) == 1 && len(consoleURL+pages[0]) < maxLinkBytes:
		consoleURL += pages[0]
	}
	return append(links, link{"Open the console", consoleURL})
}

// rendered is a notice as lines of a chat.
type rendered struct {
	time   time.Time
	lines  []string
	page   string
	review link // of a proposal, if the webhook knows the console
}

func (r rendered) size() int {
	size := len(strings.Join(r.lines, "\n")) + 1
	if r.review.url != "" {
		size += len(r.review.url) + 1
	}
	return size
}

// selection has the first notices that fit into some bytes.
type selection struct {
	consoleURL string
	space      int
	shown      []rendered
	counted    int
	actors     map[string]bool // of the notices; two at most
}

func (s *selection) add(n notice, now time.Time) {
	if len(s.actors) < 2 {
		s.actors[cmp.Or(n.Data.Author, n.Data.Actor)] = true
	}
	if s.counted == 0 {
		if r := render(&n, s.consoleURL, now); r.size() <= s.space {
			s.shown, s.space = append(s.shown, r), s.space-r.size()
			return
		}
	}
	s.counted++
}

// shrink reduces the space by some bytes. The last notices that no longer fit are only counted.
func (s *selection) shrink(bytes int) {
	for s.space -= bytes; s.space < 0 && len(s.shown) > 0; s.counted++ {
		last := len(s.shown) - 1
		s.shown, s.space = s.shown[:last], s.space+s.shown[last].size()
	}
}

// authorText returns " by the same author" if the counted notices and the shown ones have one author.
func (s *selection) authorText() string {
	if len(s.actors) == 1 && len(s.shown) > 0 {
		return " by the same author"
	}
	return ""
}

// rest returns the line that counts the notices without one of their own, if there are any.
func (s *selection) rest(noun, of string) []string {
	switch s.counted {
	case 0:
		return nil
	case 1:
		return []string{"and 1 more " + noun + of}
	}
	return []string{fmt.Sprintf("and %d more %ss%s", s.counted, noun, of)}
}

func render(n *notice, consoleURL string, now time.Time) rendered {
	d, layout := &n.Data, time.TimeOnly
	if n.Time.UTC().Format(time.DateOnly) != now.UTC().Format(time.DateOnly) {
		layout = time.DateTime
	}
	text := d.Text
	if n.Type == typeStarted {
		text = n.headline() + ": " + text
	}
	r := rendered{time: n.Time, page: n.page(), lines: []string{n.Time.UTC().Format(layout) + " " + plain(text)}}
	if n.isProposal() && consoleURL != "" {
		r.review = link{"Open the proposal " + d.Proposal, consoleURL + r.page}
	}
	for _, change := range d.ChangedBefore[:min(len(d.ChangedBefore), 2)] { // more would not leave space for the problem
		r.lines = append(r.lines, "changed before: "+plain(change))
	}
	if d.Fix != "" {
		r.lines = append(r.lines, "fix: "+fixLine(d.Fix))
	}
	return r
}

// fixLine returns a fix for a chat. A command that was cut or changed could do something else, so it keeps whole
// sentences only.
func fixLine(fix string) string {
	for plain(fix) != fix {
		end := max(strings.LastIndex(fix, ". "), strings.LastIndex(fix, "; "))
		if end < 0 || strings.Count(fix[:end], "`")%2 == 1 {
			return "see `rollcall status`"
		}
		fix = fix[:end]
	}
	return fix
}

// headline says what has happened to a problem.
func (n *notice) headline() string {
	switch d := &n.Data; {
	case n.Type == typeEnded:
		return outcomeOf(d.Reason)
	case n.Type != typeStarted:
		return n.Type
	case d.PreviousCode != "":
		return "update, now " + string(d.Code)
	default:
		return strings.TrimSpace(string(d.Severity) + " " + string(d.Code))
	}
}

// subject returns the name of what a problem is about.
func (d *data) subject() string {
	name := cmp.Or(d.Service, d.DataID, d.Node, string(d.Code), "see `rollcall status`")
	if d.Group != "" && d.Group != naming.DefaultGroup {
		name = d.Group + "/" + name
	}
	if d.Namespace != "" && d.Namespace != naming.DefaultNamespace {
		name = d.Namespace + "/" + name
	}
	return plain(name)
}

// nameProblems returns the names of some problems, with one line for those in a row that have the same headline.
func nameProblems(notices []notice) (lines []string) {
	for k, n := range notices {
		if k > 0 && n.headline() == notices[k-1].headline() {
			lines[len(lines)-1] += ", " + n.Data.subject()
		} else {
			lines = append(lines, "also "+n.headline()+": "+n.Data.subject())
		}
	}
	if slices.ContainsFunc(notices, func(n notice) bool { return n.Type == typeStarted }) {
		lines = append(lines, "`rollcall status` has the fixes")
	}
	return lines
}

var mention = regexp.MustCompile(`(^|[^a-zA-Z0-9@])@+`)

// plain returns a text as one line that no chat reads as a mention, a tag, a template or a link with a label.
func plain(text string) string {
	text = strings.Map(func(r rune) rune {
		if !unicode.IsGraphic(r) {
			return ' '
		}
		return r
	}, text)
	text = strings.NewReplacer("<", "‹", ">", "›", "](", "] (", "{", "｛").Replace(text)
	return printable.Clip(mention.ReplaceAllString(text, "$1＠"), maxLineBytes)
}
