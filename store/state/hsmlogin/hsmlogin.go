// Package hsmlogin counts the nodes' logins to HSMs. A token locks itself after a few wrong PINs, and nodes that restart
// together would each try one, so every login is reserved here first. It must never learn anything about a PIN, not even a hash.
package hsmlogin

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"gatehouse/store/command"
	"gatehouse/store/state/internal/db"
	"gatehouse/store/state/internal/rule"
	"gatehouse/store/state/table"
)

// LoginsBlocked refuses a command because another HSM login could lock the token.
const LoginsBlocked rule.Refusal = "logins_blocked"

const (
	// MaxFailedLogins limits the logins to one token that were rejected or are unresolved. Many tokens lock at three.
	MaxFailedLogins = 2
	// maxTokens bounds the row. A node has one token, and only tokens with failures are listed.
	maxTokens = 64
)

// LoginView is the part of state.View that reads the logins to HSMs.
type LoginView struct{ *db.Tables }

// HSMLogins returns the count of a token's logins.
func (v LoginView) HSMLogins(token string) (*command.TokenLogins, error) {
	all, err := db.LoadOptional[command.HSMLogins](v, table.Meta, table.MetaHSMLogins)
	return tokenLogins(all, token), err
}

func tokenLogins(all *command.HSMLogins, token string) *command.TokenLogins {
	for _, t := range all.GetTokens() {
		if t.Token == token {
			return proto.CloneOf(t)
		}
	}
	return &command.TokenLogins{Token: token}
}

// AdmitLogin resolves in t what the token's flag reveals, and reports whether the login may be made. Proposers use
// it to avoid commands that would be refused.
func AdmitLogin(t *command.TokenLogins, p *command.ReserveLogin) bool {
	// A node logs in once at a time, so its earlier login was interrupted. If the token has seen no wrong PIN, that
	// costs nothing. A wrong PIN that no known login explains comes from another site or tool, and counts too.
	interrupted := dropPending(t, p.Node)
	if p.CountLow && (interrupted || FailedLogins(t) == 0) {
		t.Rejected++
	}
	return FailedLogins(t) < MaxFailedLogins && p.PinWrittenNs > t.PinAfterNs
}

// FailedLogins returns the number of logins that were rejected or are unresolved.
func FailedLogins(t *command.TokenLogins) int { return int(t.Rejected) + len(t.Pending) }

// IsPINUnproven reports whether failed logins were reset, and no login is known to have succeeded since.
func IsPINUnproven(t *command.TokenLogins) bool { return t.PinAfterNs > 0 && t.LastNs > 0 }

func dropPending(t *command.TokenLogins, node string) (found bool) {
	found = slices.Contains(t.Pending, node)
	t.Pending = slices.DeleteFunc(t.Pending, func(n string) bool { return n == node })
	return found
}

// ReserveLogin counts a login before it is made, and refuses one that could lock the token.
func ReserveLogin(a *rule.Context, p *command.ReserveLogin) error {
	return changeLogins(a, p.Token, p.Node, func(t *command.TokenLogins) error {
		if !AdmitLogin(t, p) {
			return rule.Refuse(LoginsBlocked)
		}
		t.Pending, t.LastNs = append(t.Pending, p.Node), a.ProposedAtNs
		return nil
	})
}

// SettleLogin records how a reserved login has ended.
func SettleLogin(a *rule.Context, p *command.SettleLogin) error {
	return changeLogins(a, p.Token, p.Node, func(t *command.TokenLogins) error {
		dropPending(t, p.Node)
		switch {
		case p.Accepted && p.Rejected:
			return rule.Refuse(rule.Malformed)
		case p.Accepted: // the token has reset its own count
			t.Rejected, t.Pending, t.LastNs = 0, nil, 0
		case p.Rejected:
			t.Rejected, t.LastNs = min(t.Rejected+1, MaxFailedLogins), a.ProposedAtNs
		}
		return nil
	})
}

// ResetLogins allows logins again. Any node may hold the PIN that was rejected, or that of an unresolved login, so
// each must have its PIN file written again first.
func ResetLogins(a *rule.Context, _ *command.ResetLogins) error {
	all, err := db.LoadOptional[command.HSMLogins](a, table.Meta, table.MetaHSMLogins)
	if err != nil {
		return err
	}
	var reset []*command.TokenLogins
	for _, t := range all.GetTokens() {
		after := t.PinAfterNs
		if FailedLogins(t) > 0 {
			after = max(after, t.LastNs)
		}
		reset = append(reset, &command.TokenLogins{Token: t.Token, PinAfterNs: after, LastNs: t.LastNs})
	}
	return storeLogins(a, reset)
}

func changeLogins(a *rule.Context, token, node string, change func(*command.TokenLogins) error) error {
	if !rule.IsValidName(token) || !rule.IsValidName(node) {
		return rule.Refuse(rule.Malformed)
	}
	all, err := db.LoadOptional[command.HSMLogins](a, table.Meta, table.MetaHSMLogins)
	if err != nil {
		return err
	}
	t := tokenLogins(all, token)
	if err := change(t); err != nil {
		return err
	}
	others := slices.DeleteFunc(slices.Clone(all.GetTokens()), func(o *command.TokenLogins) bool { return o.Token == token })
	if len(others) >= maxTokens {
		return rule.Refuse(LoginsBlocked)
	}
	return storeLogins(a, append(others, t))
}

func storeLogins(a *rule.Context, tokens []*command.TokenLogins) error {
	tokens = slices.DeleteFunc(tokens, func(t *command.TokenLogins) bool { return FailedLogins(t) == 0 && t.PinAfterNs == 0 })
	if len(tokens) == 0 {
		a.Del(table.Meta, table.MetaHSMLogins)
		return nil
	}
	return a.Store(table.Meta, table.MetaHSMLogins, &command.HSMLogins{Tokens: tokens})
}

// Check checks the count of logins.
func Check(c *rule.Checker) error {
	all, err := db.LoadOptional[command.HSMLogins](c, table.Meta, table.MetaHSMLogins)
	if err != nil {
		return c.AddFinding("row", table.DescribeRow(table.Meta, table.MetaHSMLogins), "the count of HSM logins cannot be decoded")
	}
	seen := map[string]bool{}
	for _, t := range all.GetTokens() {
		ok := rule.IsValidName(t.Token) && !seen[t.Token] && t.Rejected <= MaxFailedLogins && len(t.Pending) <= MaxFailedLogins
		if err := c.Expect(ok, "row", table.DescribeRow(table.Meta, table.MetaHSMLogins), "a token is listed twice or has too many logins"); err != nil {
			return err
		}
		seen[t.Token] = true
	}
	return nil
}
