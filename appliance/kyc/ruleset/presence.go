package ruleset

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"gatehouse/engine"
)

// Names of the signals about whether the customer was there. Each is only present if it applies.
const (
	Challenge          = "presence.challenge"   // a try at the challenge was passed; unavailable if none was judged
	ChallengePerson    = "presence.same_person" // the passed challenge shows the person of the selfie
	Attended           = "presence.attended"    // somebody vouches for the selfie; failed if it needs that, and nobody does
	PresenceSufficient = "presence.sufficient"  // the presence reaches a minimum above PresencePhoto
)

// These are the levels of presence.
const (
	PresencePhoto     = "photo"
	PresenceAttended  = "attended"
	PresenceChallenge = "challenge"
)

// PresenceLevels returns the levels of presence, the weakest first.
func PresenceLevels() []string { return []string{PresencePhoto, PresenceAttended, PresenceChallenge} }

func presenceRank(level string) int { return max(0, slices.Index(PresenceLevels(), level)) }

// IsPresenceSignal reports whether a signal is about the customer's presence.
func IsPresenceSignal(name string) bool { return strings.HasPrefix(name, "presence.") }

// Presence returns the strongest level of presence that the signals show.
func Presence(signals []engine.Signal) string {
	switch f := collectSignals(signals); {
	case f.countPassed(Challenge, ChallengePerson) == 2:
		return PresenceChallenge
	case f.countPassed(Attended) == 1:
		return PresenceAttended
	}
	return PresencePhoto
}

// Origin says how a session's evidence came in. The zero Origin needs no presence.
type Origin struct {
	Channel   string // of the consent
	HasTicket bool
	// IsFromBank means that a client or user has uploaded the selfie, and so may vouch for it in place of the challenge.
	IsFromBank bool
}

// MinimumPresence holds a tenant's lowest accepted level of presence for each consent channel. An empty level is the default.
type MinimumPresence struct {
	// CaptureLink applies to every session with a ticket, in addition to its channel's level. Its default is
	// PresenceChallenge, unless the selfie is from the bank.
	CaptureLink string `json:"capture_link"`
	Branch      string `json:"branch"`
	Paper       string `json:"paper"`
	Phone       string `json:"phone"`
	Web         string `json:"web"`
	App         string `json:"app"`
}

// PresenceOrigins returns the members of MinimumPresence, as the settings name them.
func PresenceOrigins() []string {
	return []string{"app", "branch", "capture_link", "paper", "phone", "web"}
}

// Channels returns the levels by consent channel.
func (m MinimumPresence) Channels() map[string]string {
	return map[string]string{"branch": m.Branch, "paper": m.Paper, "phone": m.Phone, "web": m.Web, "app": m.App}
}

// OnlyChallenges returns m without the levels that ask for no more than a voucher, which every selfie needs.
func (m MinimumPresence) OnlyChallenges() MinimumPresence {
	for _, level := range []*string{&m.CaptureLink, &m.Branch, &m.Paper, &m.Phone, &m.Web, &m.App} {
		if *level != PresenceChallenge {
			*level = ""
		}
	}
	return m
}

// Apply returns the signals with PresenceSufficient as m has it, and not as the policy of a past decision did.
func (m MinimumPresence) Apply(signals []engine.Signal, from Origin) []engine.Signal {
	signals = slices.DeleteFunc(signals, func(s engine.Signal) bool { return s.Name == PresenceSufficient })
	least := m.Least(from)
	if least == PresencePhoto {
		return signals
	}
	s := boolSignal(PresenceSufficient, presenceRank(Presence(signals)) >= presenceRank(least))
	s.Note = "the minimum is “" + least + "”"
	return append(signals, s)
}

// Least returns the lowest level of presence that is accepted from an origin.
func (m MinimumPresence) Least(from Origin) string {
	least := presenceRank(m.Channels()[from.Channel])
	switch {
	case from.HasTicket && from.IsFromBank:
		least = max(least, presenceRank(m.CaptureLink))
	case from.HasTicket:
		least = max(least, presenceRank(cmp.Or(m.CaptureLink, PresenceChallenge)))
	}
	return PresenceLevels()[least]
}

// downgradePresence turns into a review each rejection that a passed challenge would have prevented. It applies to
// every set, because nobody knows how often honest customers fail the challenge.
func (r *Rules) downgradePresence(ctx context.Context, held []Reason, signals []engine.Signal) []Reason {
	return r.downgrade(ctx, held, withPassedChallenge(signals), func(was Reason) explanation { return explanation{Reason: was.Code, Text: was.Text} })
}

func withPassedChallenge(signals []engine.Signal) []engine.Signal {
	all := slices.DeleteFunc(slices.Clone(signals), func(s engine.Signal) bool {
		isVouched := s.Name == Attended && s.Status == engine.Passed
		return IsPresenceSignal(s.Name) && !isVouched
	})
	return append(all, boolSignal(Challenge, true), boolSignal(ChallengePerson, true), boolSignal(PresenceSufficient, true))
}
