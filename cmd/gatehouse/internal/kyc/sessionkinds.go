package kyc

import (
	"context"
	"flag"
	"fmt"

	"gatehouse/appliance/api"
	"gatehouse/appliance/client"
	"gatehouse/cmd/gatehouse/internal/cli"
	"gatehouse/cmd/gatehouse/internal/local"
	"gatehouse/store/state"
)

const kindManual = `--kind reauthentication takes only a selfie, and compares it with the face of the
customer's approved verification. --kind document takes only a document, and verifies
no person.`

func kindError(kind string) error {
	return fmt.Errorf("%w: --kind must be identity, reauthentication or document, not %q", cli.ErrUsage, kind)
}

// checkFilesOfKind checks that 'session verify' has the files that its kind needs, and no others.
func checkFilesOfKind(kind string, f local.VerifyFiles, chipDir string) error {
	switch {
	case !api.SessionKind(kind).Valid():
		return kindError(kind)
	case kind == state.KindIdentity && (f.Document == "" || f.Selfie == ""):
		return fmt.Errorf("%w: requires --document FILE and --selfie FILE", cli.ErrUsage)
	case kind == state.KindReauthentication && (f.Selfie == "" || f.Document+f.Back+chipDir != ""):
		return fmt.Errorf("%w: --kind reauthentication requires --selfie FILE, and takes no document", cli.ErrUsage)
	case kind == state.KindDocument && (f.Document == "" || f.Selfie != ""):
		return fmt.Errorf("%w: --kind document requires --document FILE, and takes no selfie", cli.ErrUsage)
	}
	return nil
}

// shownState returns a session's state for people, who may read of a cancellation whatever the API version.
func shownState(s *api.Session) api.SessionState {
	if s.State == api.SessionStateExpired && s.CancelledAt != nil {
		return api.SessionStateCancelled
	}
	return s.State
}

func cancelCommand() cli.Command {
	return cli.Command{
		Name: "session cancel", Args: "SESSION", Online: true, Summary: "cancel a session that waits for pictures",
		Manual: `
Ends the session as if it had expired; its capture link stops working. Cancelling again
changes nothing. A session that is submitted, decided or has a case cannot be cancelled.
With --json its state is expired, or with --api-version 3 cancelled.

Example:
  gatehouse session cancel ses_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "SESSION"); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.Session, error) { return n.CancelSession(ctx, args[0]) }, describeSession)
			}
		},
	}
}

func unlockCommand() cli.Command {
	return cli.Command{
		Name: "subject unlock", Args: "SUBJECT", Online: true, Summary: "let a customer try re-authentication again",
		Manual: `
A customer whose re-authentications have failed too often in a row is locked. This gives
all attempts back, as an approved identity verification does. It requires the role
reviewer or compliance.

Example:
  gatehouse subject unlock sub_06c2t0e6o1qk5f3b2a1s9d8f7g`,
		Flags: func(*flag.FlagSet) func(context.Context, *cli.Call, []string) error {
			return func(ctx context.Context, c *cli.Call, args []string) error {
				if err := cli.CheckArgs(args, "SUBJECT"); err != nil {
					return err
				}
				return cli.CallAndPrint(c, func(n *client.Client) (*api.Unlocked, error) { return n.UnlockSubject(ctx, args[0]) },
					func(u *api.Unlocked) string { return "Unlocked " + cli.OneLine(u.Subject) + "\n" })
			}
		},
	}
}
