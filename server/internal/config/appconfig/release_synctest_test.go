package appconfig

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"
)

func (s *Store) contentFor(t *testing.T, c Client) string {
	t.Helper()
	v, err := s.GetFor(t.Context(), id("a"), c)
	require.NoError(t, err)
	if v == nil {
		return ""
	}
	return v.Content
}

func TestRelease_Precedence(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		s.publish(t, id("a"), Write{Rule: Rule{Labels: "zone=east"}}, "zone")
		require.Empty(t, s.contentFor(t, Client{}), "a release can be first")
		s.publish(t, id("a"), Write{}, "main")
		s.publish(t, id("a"), Write{Rule: Rule{Tag: "blue"}}, "tag")
		s.publish(t, id("a"), Write{Rule: Rule{Labels: "tier=z,zone=east"}}, "both")
		s.publish(t, id("a"), Write{Rule: Rule{Addresses: "127.0.0.9"}}, "replaced")
		s.publish(t, id("a"), Write{Rule: Rule{Addresses: "127.0.0.2, 127.1.0.0/16,0:0::1,name"}}, "beta")
		east := map[string]string{"zone": "east"}
		for want, clients := range map[string][]Client{
			"main": {{}, {Address: "127.0.0.9"}, {Address: "other"}, {Tag: "green"}, {Labels: map[string]string{"tier": "z"}}},
			"beta": {{Address: "127.0.0.2", Tag: "blue", Strict: true}, {Address: "127.1.2.3"}, {Address: "::1"}, {Address: "::ffff:127.0.0.2"}, {Address: "name"}},
			"tag":  {{Tag: "blue", Labels: east}},
			"zone": {{Labels: east}},
			"both": {{Labels: map[string]string{"zone": "east", "tier": "z", "x": "y"}}},
			"":     {{Tag: "green", Strict: true}},
		} {
			for _, c := range clients {
				require.Equal(t, want, s.contentFor(t, c), "%+v", c)
			}
		}
	})
}

func TestRelease_NotifiesOnlyClientsWhoseContentChanges(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		require.NoError(t, s.set(t, id("a"), Config{Content: "main", Type: "html", Description: "d"}, ""))
		blue, plain := s.listener(), s.listener()
		blue.Identify(Client{Tag: "blue"})
		told := func(blueHas, plainHas string) []int {
			counts := []int{blue.told(), plain.told()}
			require.False(t, blue.has(t, id("a"), blueHas))
			require.False(t, plain.has(t, id("a"), plainHas))
			return counts
		}
		told("main", "main")
		gray := Write{Rule: Rule{Tag: "blue"}}
		s.publish(t, id("a"), gray, "gray")
		require.Equal(t, []int{1, 0}, told("gray", "main"))
		_, err := s.Edit(t.Context(), id("a"), Write{}, func(c *Config) error { c.Content = "next"; return nil })
		require.NoError(t, err)
		require.Equal(t, []int{0, 1}, told("gray", "next"))
		_, err = s.Stop(t.Context(), id("a"), "tag_blue", Write{})
		require.NoError(t, err)
		require.Equal(t, []int{1, 0}, told("next", "next"))
		s.publish(t, id("a"), gray, "new")
		told("new", "next")
		promoted, err := s.Promote(t.Context(), id("a"), "tag_blue", Write{})
		require.NoError(t, err)
		require.Equal(t, []int{0, 1}, told("new", "new"))
		require.True(t, promoted.Version.same(&Config{Content: "new", Type: "html", Description: "d"}))
		releases, err := s.Releases(id("a"))
		require.NoError(t, err)
		require.Empty(t, releases)
		require.Equal(t, []string{"6 promoted new", "5 created new", "4 stopped ", "3 changed next", "2 created gray", "1 created main"}, s.story(t, id("a")))

		_, err = s.Restore(t.Context(), id("a"), 1, Write{})
		require.NoError(t, err)
		require.Equal(t, "next", s.content(t, id("a")), "positions count only the main content")
		told("next", "next")
		s.publish(t, id("a"), gray, "last")
		told("last", "next")
		require.NoError(t, s.Remove(t.Context(), id("a"), Write{}))
		require.Equal(t, []int{1, 1}, told("", ""))
	})
}

func TestRelease_Refusals(t *testing.T) {
	bubble(t, func(t *testing.T, s *Store, _ *records) {
		s.publish(t, id("a"), Write{}, "main")
		for n := range maxReleases {
			s.publish(t, id("a"), Write{Rule: Rule{Tag: fmt.Sprint(n)}}, "1", "2")
		}
		for text, rule := range map[string]Rule{
			"10 gray releases": {Tag: "more"}, "the limit is 16": {Tag: "12345678901234567"}, "must consist of": {Tag: "a b"},
			"more than one": {Tag: "0", Addresses: "127.0.0.1"}, "control characters": {Addresses: "127.0.0.1\n127.0.0.2"},
		} {
			_, err := s.Set(t.Context(), id("a"), Config{Content: "x"}, Write{Rule: rule})
			require.ErrorContains(t, err, text)
		}
		for _, name := range []string{"", "beta", "0", "tag_", "tag_a b"} {
			_, err := s.Stop(t.Context(), id("a"), name, Write{})
			require.ErrorIs(t, err, ErrNoRelease, name)
			_, err = s.Promote(t.Context(), id("a"), name, Write{})
			require.ErrorIs(t, err, ErrNoRelease, name)
		}
		require.Equal(t, "main", s.content(t, id("a")))
	})
}
