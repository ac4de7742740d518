package access

import (
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/unicode/norm"

	"gatehouse/appliance/base/problem"
	"gatehouse/appliance/base/usertext"
	"gatehouse/store/command"
)

// maxBranch is the length of a branch's label in characters. Its bytes always fit into a key of the state.
const maxBranch = 64

// Branch says where a client or user works.
type Branch struct {
	Label string // under which its sessions are counted; empty: none
	Own   bool   // it has no role but operator, and is limited to the label even without the safe defaults
}

// Check returns b with its label in normal form, so that spacing and the encoding of accents do not split a branch in
// two.
func (b Branch) Check(roles []string) (Branch, error) {
	b.Label = norm.NFC.String(strings.Join(strings.Fields(b.Label), " "))
	bad := func(field, format string, args ...any) (Branch, error) {
		return b, problem.New(problem.BadValue, format, args...).WithField(field)
	}
	switch {
	case b.Label == "" && b.Own:
		return bad("branch", "a credential that is limited to its branch needs a branch")
	case b.Label == "":
		return b, nil
	case !usertext.IsOneLine(b.Label) || utf8.RuneCountInString(b.Label) > maxBranch:
		return bad("branch", "a branch has up to %d characters, and no control characters", maxBranch)
	case b.Label[0] == '(':
		return bad("branch", "a branch cannot begin with a parenthesis, which marks the built-in ones")
	case b.Own && slices.ContainsFunc(roles, func(r string) bool { return r != string(Operator) }):
		return bad("own_branch", "a credential with own_branch can have no role but operator; remove its branch first")
	}
	return b, nil
}

// AddTo adds the branch's limit to the facts of an audit event. The label is left out, because it is free text.
func (b Branch) AddTo(e *command.Event) {
	if e.Facts == nil {
		e.Facts = map[string]string{}
	}
	e.Facts["own_branch"] = fmt.Sprint(b.Own)
}

// SetBranch applies a credential's branch to its caller, whose roles are set. With the safe defaults, every operator is limited
// to their branch, unless they also review, which covers the whole tenant. With b.Own, the caller keeps only the role operator,
// whatever an identity provider has granted since.
func (c *Caller) SetBranch(b Branch, hasSafeDefaults bool) {
	if b.Own {
		c.Roles = slices.DeleteFunc(c.Roles, func(r Role) bool { return r != Operator })
	}
	isOnlyOperator := c.HasRole(Operator) && !c.HasRole(Reviewer) && !c.HasRole(Compliance)
	if b.Own || (hasSafeDefaults && isOnlyOperator) {
		c.OwnBranch = b.Label
	}
}

// SetLimits applies the limits of an API client, which may be nil, to its caller.
func (c *Caller) SetLimits(row *command.Client, hasSafeDefaults bool) {
	if !hasSafeDefaults {
		c.MinVersion = int(row.GetMinApiVersion())
	}
	c.SetBranch(Branch{row.GetBranch(), row.GetOwnBranch()}, hasSafeDefaults)
}

// WithLabel returns b with another label. No form offers Own any more, so it ends with the label.
func (b Branch) WithLabel(label string) Branch {
	return Branch{Label: label, Own: b.Own && strings.TrimSpace(label) != ""}
}

// Reaches reports whether the caller's branch lets it see a session.
func (c Caller) Reaches(s *command.Session) bool {
	return c.OwnBranch == "" || c.OwnBranch == s.GetBranch()
}
