package host

import (
	"context"
	"fmt"
	"path/filepath"

	"gatehouse/appliance/base/datadir"
	"gatehouse/installer"
	"gatehouse/store/keys/hsm"
)

// checkHSM checks the configured HSM. It never logs in, so it cannot use up a PIN try. It gives up root for good,
// because root can open a token that the node cannot.
func (r *runFlags) checkHSM(ctx context.Context) []installer.Check {
	c := r.config.HSM
	if !c.IsSet() {
		return nil
	}
	as, err := r.becomeNodeUser(ctx)
	if err != nil {
		return []installer.Check{{Name: "HSM", Verdict: installer.Fail, Found: "cannot check as the node's user: " + err.Error()}}
	}
	c.LoginFile = filepath.Join(r.config.Data, datadir.HSMLoginFile)
	token, err := hsm.Inspect(ctx, c)
	check := installer.Check{Name: "HSM", Verdict: installer.Pass,
		Found: fmt.Sprintf("token %q (%s %s) is present; the PIN was not tried", c.Token, token.Manufacturer, token.Model)}
	switch {
	case err != nil && as != "":
		check.Verdict, check.Found, check.Remedy = installer.Fail, err.Error(), "correct that, and let the user "+as+" use the library's files and the token"
	case err != nil:
		check.Verdict, check.Found, check.Remedy = installer.Fail, err.Error(), "correct that; run this check as root or as the node's user"
	case token.CountLow:
		check.Verdict, check.Found = installer.Warn, fmt.Sprintf("token %q has seen a wrong PIN since its last login", c.Token)
		check.Remedy = "check the PIN file of every node and standby"
	}
	return []installer.Check{check}
}
